/**
 * What the protocol leaves open, as a replica that runs by itself decides it: how much goes into a batch, whom to ask,
 * and what comes first. Nothing is safe only because of it: a host may decide otherwise.
 */
import { fittingCount } from '../../../src/replication/protocol/batching.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { RsmMessage } from '../shared/messages.js';
import { replicasAhead } from './catch-up.js';
import { holdersOfMissing } from './learner.js';
import type { Asked } from './progress.js';
import { highestVote, isLeading, nextProposal, votedMax } from './proposer.js';
import type { Replica } from './state.js';

/** Whether a batch of `count` has room, and would follow many more requests than that. */
const isSmall = ({ proposer, election, constants }: Replica, count: number): boolean => {
  const { batchRequestsMax, pipelineMax } = constants.configuration.parameters;
  const hasRoom = count === proposer.queue.items.size && count < batchRequestsMax;
  return hasRoom && election.fresh.size + election.waiting.size > 2 * count + pipelineMax;
};

/**
 * How many requests the next proposal takes; none while as many as may be are proposed and not executed, or some are
 * and it would be small.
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
 * Another of them at each check, so that one that is slow or wrong does not hold the replica up. While nothing moves,
 * checks are `retransmitMs` apart.
 */
const inTurn = (replicas: readonly number[], { timers }: Replica, nowMs: number): number | null =>
  replicas[Math.floor(nowMs / timers.retransmitMs) % replicas.length] ?? null;

/** Whom a progress check asks. */
export const whomToAsk = (s: Replica, _: unknown, nowMs: number): readonly Asked[] => {
  const isStalled = s.executor.opsComplete === s.timers.opsAtLastCheck;
  if (!isStalled || s.transfer.inbound !== null) return [{ fetchFrom: null, askFrom: null }];
  return [{ fetchFrom: inTurn(holdersOfMissing(s), s, nowMs), askFrom: inTurn(replicasAhead(s), s, nowMs) }];
};

/** Bytes of a batch that takes longer to execute than a step more does. */
const longBatchBytes = 1024;

/**
 * Whether a replica votes, and executes in a later step: clients wait for the vote alone. Nothing but proposals and
 * votes may overtake an execution, which may change the members (docs/adr/0030-the-vote-leaves-first.md).
 */
export const votesFirst = (packets: readonly Packet<RsmMessage>[]): boolean =>
  packets.every(({ message: { tag } }) => tag === '2a' || tag === '2b') &&
  packets.some(({ message }) => message.tag === '2a' && message.batch.length >= longBatchBytes);
