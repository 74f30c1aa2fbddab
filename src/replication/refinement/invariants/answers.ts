/**
 * Invariants about a replica's answers. The spec is weaker: it accepts an answer to any message that the client sent.
 */

import type { Change, Cluster } from '../../../refinement/cluster/cluster.js';
import { type ClusterInvariant, type Evidence, everyPacket } from '../../../refinement/cluster/cluster.js';
import { holds, violated } from '../../../spec/check.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { Message, ServiceMessage } from '../../shared/messages.js';
import { supplyScaleMax } from '../../shared/streaming.js';
import { readName, requestName, standsFor } from '../../spec.js';
import type { ServiceHistory } from '../history/history.js';
import { reachedBy } from './states.js';

type Invariant = ClusterInvariant<ServiceReplica, ServiceMessage, ServiceHistory>;

/** An invariant on every message that a replica's step sends. It checks only steps, so a full-state check passes. */
export const everyAnswer = <S, M extends { readonly tag: string }, G>(
  name: string,
  source: string,
  predicate: (answer: M, change: Change<S, M>, cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => ({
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

/** Whether the answer claims that this same request was executed; `undefined` if it makes no claim. */
const saysExecuted = (answer: Message<'reply' | 'refused'>): boolean | undefined => {
  if (answer.tag === 'reply' || answer.reason === 'REPLY_GONE') return true;
  return answer.reason === 'SEQNO_REUSED' ? false : undefined;
};

export const repliesAreToTheirRequests: Invariant = everyAnswer(
  'a retry gets the stored reply only if its request is identical',
  'src/replication/README.md, "request": a seqno that is used for another request',
  (answer, { consumed }, { history }) => {
    if (consumed?.message.tag !== 'request' || (answer.tag !== 'reply' && answer.tag !== 'refused')) return undefined;
    const { session, seqno, value } = consumed.message;
    const said = saysExecuted(answer);
    const executed = history.executed.get(requestName(session, seqno));
    // Both claims need an execution on record. Otherwise a wrong `SEQNO_REUSED` would pass once an audit has pruned it.
    if (said === undefined || (executed !== undefined && standsFor(executed, value) === said)) return undefined;
    return { session, seqno, asked: value, executed, answer: answer.tag };
  },
);

export const suppliesAreBounded: Invariant = everyAnswer(
  'a catch-up brings one batch, or no more than the parameters allow',
  'src/replication/README.md, "catchUpRequest"',
  (answer, { after }) => {
    if (answer.tag !== 'catchUpSupply' || after === undefined) return undefined;
    const { catchUpOpsMax, catchUpBytesMax } = after.constants.configuration.parameters;
    const batches = answer.batches.length;
    const bytes = answer.batches.reduce((sum, { length }) => sum + length, 0);
    const bytesMax = catchUpBytesMax * supplyScaleMax(catchUpBytesMax);
    return batches === 1 || (batches <= catchUpOpsMax && bytes <= bytesMax) ? undefined : { batches, bytes };
  },
);

// Checking each packet once is sound, because `reachedBy` never decreases, even across incarnations.
export const answersHoldWhatWasChosen: Invariant = everyPacket(
  'a replica answers a read only after executing every operation chosen before the read',
  'Ongaro, Consensus: Bridging Theory and Practice, section 6.4; IronFleet RSL answers no reads without the log',
  'answer',
  ({ source, target, message }, c) => {
    const chosen = c.history.reads.get(readName(target, message))?.opn;
    if (!c.hosts.has(source) || message.value === null) return undefined;
    const opsComplete = reachedBy(source, c);
    return chosen !== undefined && chosen <= opsComplete ? undefined : { chosen: chosen ?? 'never asked', opsComplete };
  },
);
