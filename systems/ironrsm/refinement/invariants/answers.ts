/**
 * Invariants that relate a reply to the packet that caused it. The spec checks replies against everything a client ever
 * sent, which is too weak if the client used one seqno for two requests.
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

export const answerInvariants: readonly Invariant[] = [
  service.repliesAreToTheirRequests,
  redirectsAreOfTheView,
  statusIsTrue,
  service.suppliesAreBounded,
];
