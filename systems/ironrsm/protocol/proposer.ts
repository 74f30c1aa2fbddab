/** The proposer's steps (README.md, "open", "request", "1b", "enterNewView", "enterPhase2", "nominate"). */

import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { admit } from '../../../src/replication/protocol/admission.js';
import { appended, dropped, type Queue, queueOf } from '../../../src/replication/protocol/queue.js';
import { informed } from '../../../src/replication/protocol/verdicts.js';
import { measuredSince, measurementBytes } from '../../../src/replication/shared/measured-time.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add, successor } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import {
  type AdmittedMessage,
  ballotOrd,
  batchCodec,
  isOfClient,
  type Message,
  type Request,
  type RsmMessage,
} from '../shared/messages.js';
import { measuresTime, truncatedTo, withLastBatch } from './acceptor.js';
import { isQueueFull } from './capacity.js';
import { isMember } from './configurations.js';
import { ballotBefore, heldOrFull, keyOf, merged, withHeld } from './election.js';
import {
  acceptorWith,
  type Effect,
  type Election,
  indexOf,
  membershipOf,
  noReads,
  nothing,
  type PromisedVote,
  type Proposer,
  packetTo,
  quorumOf,
  type Replica,
  type RequestKey,
  toAll,
  withRoles,
} from './state.js';

/** Whether this replica's ballot is the view, and it has begun to prepare or lead it. */
export const isMine = (s: Replica): boolean =>
  s.proposer.phase !== 'idle' && ballotOrd.equals(s.proposer.ballot, s.election.view);

/** Whether this replica's ballot is the view, and it may propose. */
export const isLeading = (s: Replica): boolean => s.proposer.phase === 'phase2' && isMine(s);

/** Copies `p` with this queue and position, field by field for the same reason as `withRoles`. */
const withQueue = (p: Proposer, queue: Queue<Request>, nextOpn: number): Proposer => {
  const { phase, ballot, promises, ahead } = p;
  return { phase, ballot, queue, promises, nextOpn, ahead };
};

const holding = (s: Replica, fresh: Election['fresh'], queue: Queue<Request>): Replica =>
  withRoles(s, {
    proposer: withQueue(s.proposer, queue, s.proposer.nextOpn),
    election: withHeld(s.election, fresh, s.election.waiting),
  });

/** Holds a request until it is executed, and queues it if this replica prepares or leads its view. */
export const held = (s: Replica, r: Request): Effect => {
  const mine = isMine(s);
  const { view } = s.election;
  const elsewhere = !mine && view.proposer !== indexOf(s);
  const sends: readonly Packet<RsmMessage>[] =
    elsewhere && isOfClient(r) ? [packetTo(s, r.client, { tag: 'redirect', view })] : [];
  const key = keyOf(r, s.constants.configuration.parameters.sessionWindow);
  // The queue needs its own limit. If another leader's batch executes a request, the request leaves the election's
  // tables but stays in this queue.
  if (heldOrFull(s, key, r) || (mine && isQueueFull(s, r))) return { state: s, sends };
  const { queue } = s.proposer;
  return { state: holding(s, s.election.fresh.set(key, r), mine ? appended(queue, r) : queue), sends };
};

/** Handles a message that may become a request. Followers hold most requests too, so the next leader proposes them. */
export const processAdmitted = (s: Replica, source: EndPoint, m: AdmittedMessage): Effect => {
  const executor = informed(s, source, m);
  if (executor !== undefined) return nothing(withRoles(s, { executor }));
  const { answer, request } = admit(s, source, m);
  if (answer !== undefined) return { state: s, sends: [packetTo(s, source, answer)] };
  // A follower drops quotas and service commands, because only those from the leader's own node count. It holds
  // a rollback, so that it suspects a leader that is too far behind to propose one.
  if (m.tag === 'upgrade' && (m.quotaBytes ?? m.command) !== undefined && !isMine(s)) return nothing(s);
  // A follower drops a `close`, because a pending close must not make it suspect the leader. If the close is lost, the
  // idle session can be evicted later.
  return request === undefined || (request.tag === 'close' && !isMine(s)) ? nothing(s) : held(s, request);
};

export const process1b = (s: Replica, sender: number, m: Message<'1b'>): Effect => {
  const p = s.proposer;
  const counts = p.phase === 'phase1' && ballotOrd.equals(m.ballot, p.ballot) && !p.promises.has(sender);
  if (!counts) return nothing(s);
  const votes = PersistentMap.of(
    m.votes.map((v): [number, PromisedVote] => [v.opn, { ballot: v.ballot, batch: v.batch }]),
  );
  const promises = p.promises.set(sender, {
    truncationPoint: m.truncationPoint,
    ahead: m.time - m.sentMs,
    votes,
    votedMax: m.votes.reduce((max, v) => Math.max(max, v.opn), -1),
  });
  const acceptor = truncatedTo(s.acceptor, m.truncationPoint);
  return nothing(withRoles(s, { acceptor, proposer: { ...p, promises } }));
};

type Held = readonly [key: RequestKey, request: Request];

/** Sorts `execute` requests by session and seqno, as ordered sessions require. All other requests follow, by key. */
const inOrder = ([x, a]: Held, [y, b]: Held): number => {
  if (a.tag === 'execute') return b.tag === 'execute' ? a.session - b.session || a.seqno - b.seqno : -1;
  if (b.tag === 'execute') return 1;
  // Not simulated: no two held requests have the same key.
  return x < y ? -1 : x > y ? 1 : 0;
};

/** The queue of a new ballot: every request that this replica holds. */
const queueAnew = (s: Replica): Queue<Request> => {
  const known = [...merged(s.election.waiting, s.election.fresh)].sort(inOrder);
  return queueOf(
    s.proposer.queue.next,
    known.map(([, r]) => r),
  );
};

/** Starts phase 1. Returns `undefined` unless this replica is a member, and the proposer of a view above its ballot. */
export const newViewEntered = (s: Replica, now: number): Effect | undefined => {
  const { view } = s.election;
  if (view.proposer !== indexOf(s) || !ballotBefore(s.proposer.ballot, view) || !isMember(s)) return undefined;
  const proposer: Proposer = {
    ...s.proposer,
    queue: queueAnew(s),
    phase: 'phase1',
    ballot: view,
    promises: PersistentMap.empty(),
  };
  // Confirmations of an earlier ballot do not count for this ballot.
  const reads = noReads(membershipOf(s), s.reads.queue.next);
  return { state: withRoles(s, { proposer, reads }), sends: toAll(s, { tag: '1a', ballot: view, sentMs: now }) };
};

/** Starts phase 2. Returns `undefined` unless the proposer is in phase 1 and a quorum has promised. */
export const phase2Entered = (s: Replica): Effect | undefined => {
  const p = s.proposer;
  if (p.phase !== 'phase1' || p.promises.size < quorumOf(s)) return undefined;
  const ahead = Math.max(...[...p.promises.values()].map((promise) => promise.ahead));
  return nothing(withRoles(s, { proposer: { ...p, phase: 'phase2', nextOpn: s.acceptor.truncationPoint, ahead } }));
};

/** The highest operation number for which a promise has a vote; -1 for none. */
export const votedMax = ({ promises }: Proposer): number => {
  let max = -1;
  for (const promise of promises.values()) max = Math.max(max, promise.votedMax);
  return max;
};

/** The highest-ballot vote that the promises report for `opn` (Paxos Made Simple, phase 2a). */
export const highestVote = (p: Proposer, opn: number): PromisedVote | undefined => {
  let highest: PromisedVote | undefined;
  for (const promise of p.promises.values()) {
    const vote = promise.votes.get(opn);
    if (vote !== undefined && (highest === undefined || ballotBefore(highest.ballot, vote.ballot))) highest = vote;
  }
  return highest;
};

/** Encodes the first `count` requests as a batch. Returns `undefined` if there are fewer, or a limit is exceeded. */
const batchOf = (s: Replica, count: number, now: number): Uint8Array | undefined => {
  const { queue: q } = s.proposer;
  const { batchRequestsMax, batchBytesMax, voteBytesMax } = s.constants.configuration.parameters;
  if (!Number.isInteger(count) || count < 0 || count > batchRequestsMax || count > q.next - q.first) return undefined;
  // An empty batch may only fill a gap below a reported vote.
  if (count === 0 && votedMax(s.proposer) <= nextProposal(s)) return undefined;
  if (count > 0 && s.acceptor.voteBytes >= voteBytesMax) return undefined;
  const requests: Request[] = [];
  for (let i = q.first; i < q.first + count; i++) requests.push(q.items.get(i) as Request);
  const measured = measuresTime(s) ? measuredSince(s.acceptor.clock.lastBatch, now) : undefined;
  // A faulty promise can make the sum negative, which a batch cannot hold.
  const batch = batchCodec.encode({ stamp: Math.max(0, add(now, s.proposer.ahead)), measured, requests });
  return count > 1 && batch.length > batchBytesMax + (measured ? measurementBytes : 0) ? undefined : batch;
};

/** The position of the next proposal. Everything below the truncation point is already decided. */
export const nextProposal = ({ proposer, acceptor }: Replica): number =>
  Math.max(proposer.nextOpn, acceptor.truncationPoint);

/**
 * Proposes a batch for the next position: the highest vote that the promises report, or else the first `count` queued
 * requests. Returns `undefined` if the proposal is not allowed.
 */
export const nominated = (s: Replica, now: number, count: number): Effect | undefined => {
  const p = s.proposer;
  const { truncationPoint } = s.acceptor;
  const opn = nextProposal(s);
  if (!isLeading(s) || opn - truncationPoint >= s.constants.configuration.parameters.logLengthMax) return undefined;
  const vote = highestVote(p, opn);
  if (vote !== undefined && count !== 0) return undefined;
  const batch = vote === undefined ? batchOf(s, count, now) : vote.batch;
  if (batch === undefined) return undefined;
  const proposer = withQueue(p, dropped(p.queue, count), successor(opn));
  const a = s.acceptor;
  const acceptor =
    vote === undefined && measuresTime(s) ? acceptorWith(a, { clock: withLastBatch(a.clock, batch, now) }) : a;
  return { state: withRoles(s, { proposer, acceptor }), sends: toAll(s, { tag: '2a', ballot: p.ballot, opn, batch }) };
};
