/**
 * What a replica answers to the very packet that it takes. The service judges answers by all that a client ever sent,
 * which says too little where that client asked for two things under one seqno.
 */

import type { ClusterInvariant } from '../../../../src/refinement/cluster/cluster.js';
import { everyAnswer } from '../../../../src/replication/refinement/invariants/answers.js';
import { namedServiceInvariants } from '../../../../src/replication/refinement/invariants/invariants.js';
import type { Replica } from '../../protocol/protocol.js';
import type { RsmMessage } from '../../shared/messages.js';
import { type RsmHistory, sameBallot } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

const redirectsAreOfTheView: Invariant = everyAnswer(
  'a redirect names the view that its sender believes in',
  'README.md, "redirect"',
  (answer, { after }) => {
    if (answer.tag !== 'redirect' || after === undefined || sameBallot(answer.view, after.election.view))
      return undefined;
    return { told: answer.view, view: after.election.view };
  },
);

const statusIsTrue: Invariant = everyAnswer(
  'a status reports the position of its sender, which claims to lead only in its own view',
  'README.md, "status"',
  (answer, { after }) => {
    if (answer.tag !== 'status' || after === undefined) return undefined;
    const { election, proposer, executor } = after;
    const leading = proposer.phase === 'phase2' && sameBallot(proposer.ballot, election.view);
    const isTrue =
      answer.leading === leading &&
      sameBallot(answer.view, election.view) &&
      answer.opsComplete === executor.opsComplete;
    return isTrue ? undefined : { answer, leading, view: election.view, opsComplete: executor.opsComplete };
  },
);

const service = namedServiceInvariants<Replica, RsmMessage, RsmHistory>();

/** All of them. */
export const answerInvariants: readonly Invariant[] = [
  service.repliesAreToTheirRequests,
  redirectsAreOfTheView,
  statusIsTrue,
  service.suppliesAreBounded,
];
