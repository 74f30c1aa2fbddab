/**
 * The policies of a replica without host code: batch sizes, which peer to ask, and what to do first. Safety does not
 * depend on them, and a host may choose differently.
 */
import { fittingCount } from '../../../src/replication/protocol/batching.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { RsmMessage } from '../shared/messages.js';
import { replicasAhead } from './catch-up.js';
import { holdersOfMissing } from './learner.js';
import type { Asked } from './progress.js';
import { highestVote, isLeading, nextProposal, votedMax } from './proposer.js';
import type { Replica } from './state.js';

/** Whether a batch of `count` requests has room, and far more requests than that are in flight. */
const isSmall = ({ proposer, election, constants }: Replica, count: number): boolean => {
  const { batchRequestsMax, pipelineMax } = constants.configuration.parameters;
  const hasRoom = count === proposer.queue.items.size && count < batchRequestsMax;
  return hasRoom && election.fresh.size + election.waiting.size > 2 * count + pipelineMax;
};

/**
 * The request count for the next proposal. The list is empty if the pipeline is full, or if it is busy and the batch
 * would be small.
 */
export const batchCounts = (s: Replica): readonly number[] => {
  if (!isLeading(s)) return [];
  const underWay = s.proposer.nextOpn - Math.max(s.executor.opsComplete, s.acceptor.truncationPoint);
  if (underWay >= s.constants.configuration.parameters.pipelineMax) return [];
  const opn = nextProposal(s);
  if (highestVote(s.proposer, opn) !== undefined) return [0];
  const count = fittingCount(s.proposer.queue, s.constants.configuration.parameters);
  return underWay > 0 && opn > votedMax(s.proposer) && isSmall(s, count) ? [] : [count];
};

/**
 * Rotates through the peers by the clock, so that a slow or faulty peer cannot block the replica. During a stall,
 * checks are `retransmitMs` apart, so they pick successive peers once the backoff has reached its limit.
 */
const inTurn = (replicas: readonly number[], { timers }: Replica, nowMs: number): number | null =>
  replicas[Math.floor(nowMs / timers.retransmitMs) % replicas.length] ?? null;

/** The peers that a progress check asks. */
export const whomToAsk = (s: Replica, _: unknown, nowMs: number): readonly Asked[] => {
  const isStalled = s.executor.opsComplete === s.timers.opsAtLastCheck;
  if (!isStalled || s.transfer.inbound !== null) return [{ fetchFrom: null, askFrom: null }];
  return [{ fetchFrom: inTurn(holdersOfMissing(s), s, nowMs), askFrom: inTurn(replicasAhead(s), s, nowMs) }];
};

/** The size from which executing a batch takes longer than an extra step. */
const longBatchBytes = 1024;

/**
 * Whether to send the vote now and execute in a later step, since clients wait only for the vote. An execution may
 * change the members, so only proposals and votes may overtake it (docs/adr/0025-tuning.md).
 */
export const votesFirst = (packets: readonly Packet<RsmMessage>[]): boolean =>
  packets.every(({ message: { tag } }) => tag === '2a' || tag === '2b') &&
  packets.some(({ message }) => message.tag === '2a' && message.batch.length >= longBatchBytes);
