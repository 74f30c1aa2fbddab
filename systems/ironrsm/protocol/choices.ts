/**
 * What the protocol leaves open, as a replica that runs by itself decides it: how much goes into a batch, whom to ask,
 * and what comes first. Nothing is safe only because of it: a host may decide otherwise.
 */
import { endPointExtraBytes } from '../../../src/network/codec/packed-endpoint.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { Request, RsmMessage } from '../shared/messages.js';
import { holdersOfMissing } from './learner.js';
import type { Asked } from './progress.js';
import { highestVote, isLeading, nextProposal, votedMax } from './proposer.js';
import type { Replica } from './state.js';
import { replicasAhead } from './transfer.js';

/** Bytes of an encoded batch without its requests, and of a request without its value, at most. */
const emptyBatchBytesMax = 16;
const emptyRequestBytesMax = 64;

/** The endpoints in a request. `emptyRequestBytesMax` allows for IPv4 ones only. */
const endPointsIn = (r: Request | undefined): readonly EndPoint[] => {
  if (r?.tag === 'change') return [r.add?.address, r.remove].flatMap((e) => e ?? []);
  return r !== undefined && 'client' in r ? [r.client] : [];
};

/** The bytes of a request's public key that `emptyRequestBytesMax` does not cover. */
const keyBytesIn = (r: Request | undefined): number => {
  if (r?.tag === 'change') return Buffer.byteLength(r.add?.key ?? '');
  return r?.tag === 'open' ? Math.max(0, Buffer.byteLength(r.opener) - 32) : 0;
};

/** How many of the oldest requests surely fit into one batch; one alone may be larger. */
const fittingCount = ({ proposer: { queue: q }, constants }: Replica): number => {
  const { batchRequestsMax, batchBytesMax } = constants.configuration.parameters;
  const countMax = Math.min(q.next - q.first, batchRequestsMax);
  let bytes = emptyBatchBytesMax;
  for (let count = 0; count < countMax; count++) {
    const r = q.items.get(q.first + count);
    bytes += emptyRequestBytesMax + (r?.tag === 'execute' ? r.value.length : 0) + keyBytesIn(r);
    for (const e of endPointsIn(r)) bytes += endPointExtraBytes(e);
    if (bytes > batchBytesMax && count > 0) return count;
  }
  return countMax;
};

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
  const count = fittingCount(s);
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
