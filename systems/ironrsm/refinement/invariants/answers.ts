/**
 * What a replica answers to the very packet that it takes. The service judges answers by all that a client ever sent,
 * which says too little where that client asked for two things under one seqno.
 */
import type { Change, ClusterInvariant, Evidence } from '../../../../src/refinement/cluster/cluster.js';
import { equalBytes } from '../../../../src/spec/bytes.js';
import { holds, violated } from '../../../../src/spec/check.js';
import type { Replica } from '../../protocol/protocol.js';
import type { Message, RsmMessage } from '../../shared/messages.js';
import { requestName } from '../../spec.js';
import { type RsmCluster, type RsmHistory, sameBallot } from '../history/history.js';

type Invariant = ClusterInvariant<Replica, RsmMessage, RsmHistory>;

/** Of every message that a replica's step sends. It has no form from scratch: one state shows no step. */
const everyAnswer = (
  name: string,
  source: string,
  predicate: (answer: RsmMessage, change: Change<Replica, RsmMessage>, cluster: RsmCluster) => Evidence,
): Invariant => ({
  name,
  source,
  check: () => holds,
  checkChange: (cluster, change) => {
    if (change.after === undefined) return holds;
    for (const { message } of change.sends) {
      const evidence = predicate(message, change, cluster);
      if (evidence !== undefined) return violated('INVARIANT', name, evidence);
    }
    return holds;
  },
});

/** Whether the answer says that what is asked now was executed; `undefined` where it says nothing of that. */
const saysExecuted = (answer: Message<'reply' | 'refused'>): boolean | undefined => {
  if (answer.tag === 'reply' || answer.reason === 'REPLY_GONE') return true;
  return answer.reason === 'SEQNO_REUSED' ? false : undefined;
};

const repliesAreToTheirRequests = everyAnswer(
  'who asks again is answered by what it asks, byte by byte',
  'README.md, "request": a seqno that is used for another request',
  (answer, { consumed }, { history }) => {
    if (consumed?.message.tag !== 'request' || (answer.tag !== 'reply' && answer.tag !== 'refused')) return undefined;
    const { session, seqno, value } = consumed.message;
    const said = saysExecuted(answer);
    const executed = history.executed.get(requestName(session, seqno));
    if (said === undefined || (executed !== undefined && equalBytes(executed, value)) === said) return undefined;
    return { session, seqno, asked: value, executed, answer: answer.tag };
  },
);

const redirectsAreOfTheView = everyAnswer(
  'a redirect names the view that its sender believes in',
  'README.md, "redirect"',
  (answer, { after }) => {
    if (answer.tag !== 'redirect' || after === undefined || sameBallot(answer.view, after.election.view))
      return undefined;
    return { told: answer.view, view: after.election.view };
  },
);

const statusIsTrue = everyAnswer(
  'a status says where its sender is, and that it leads only in a view of its own',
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

const suppliesAreBounded = everyAnswer(
  'a catch-up brings one batch, or no more than the parameters allow',
  'README.md, "catchUpRequest"',
  (answer, { after }) => {
    if (answer.tag !== 'catchUpSupply' || after === undefined) return undefined;
    const { catchUpOpsMax, catchUpBytesMax } = after.constants.configuration.parameters;
    const batches = answer.batches.length;
    const bytes = answer.batches.reduce((sum, { length }) => sum + length, 0);
    return batches === 1 || (batches <= catchUpOpsMax && bytes <= catchUpBytesMax) ? undefined : { batches, bytes };
  },
);

/** All of them. */
export const answerInvariants: readonly Invariant[] = [
  repliesAreToTheirRequests,
  redirectsAreOfTheView,
  statusIsTrue,
  suppliesAreBounded,
];
