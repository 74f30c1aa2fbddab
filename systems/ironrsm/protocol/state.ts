/**
 * The state of an IronRSM replica in the protocol (README.md, "A replica's state"; IronFleet, SOSP 2015, section 5.1).
 */
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { Successor } from '../../../src/protocol/protocol.js';
import type { RequestKey } from '../../../src/replication/protocol/admission.js';
import type { LogClock } from '../../../src/replication/protocol/log-clock.js';
import { type Queue, queueOf } from '../../../src/replication/protocol/queue.js';
import {
  type Executor,
  initService,
  membershipOf,
  packetTo,
  type Read,
  type Transfer,
} from '../../../src/replication/protocol/state.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { Configuration } from '../shared/configuration.js';
import type { Ballot, Membership, Request, RsmMessage } from '../shared/messages.js';

export type { RequestKey } from '../../../src/replication/protocol/admission.js';
export type { LogClock } from '../../../src/replication/protocol/log-clock.js';
export {
  addressOf,
  type Decided,
  type Executor,
  type Inbound,
  indexIn,
  indexOf,
  membershipOf,
  nothing,
  type Outbound,
  packetTo,
  quorumOf,
  quorumSize,
  type Read,
  type Transfer,
} from '../../../src/replication/protocol/state.js';

/** A replica's constants: the cluster configuration and its own address. */
export interface Constants {
  readonly configuration: Configuration;
  readonly me: EndPoint;
}

/** An acceptor's vote; `digest` is that of the batch. */
export interface Vote {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
  readonly digest: Uint8Array;
}

/** A vote that a 1b reported. */
export interface PromisedVote {
  readonly ballot: Ballot;
  readonly batch: Uint8Array;
}

/** A 1b as the proposer keeps it. */
export interface Promised {
  readonly truncationPoint: number;
  /** How far the log's time is ahead of the proposer's clock, as its sender estimates. */
  readonly ahead: number;
  readonly votes: PersistentMap<number, PromisedVote>;
  /** The highest operation number of `votes`; -1 for none. */
  readonly votedMax: number;
}

export interface Proposer {
  readonly phase: 'idle' | 'phase1' | 'phase2';
  readonly ballot: Ballot;
  readonly queue: Queue<Request>;
  /** By replica index. */
  readonly promises: PersistentMap<number, Promised>;
  readonly nextOpn: number;
  /** The highest `ahead` among the promises. The leader stamps batches with its clock plus this offset. */
  readonly ahead: number;
}

export interface Acceptor {
  readonly maxBal: Ballot;
  readonly votes: PersistentMap<number, Vote>;
  readonly voteBytes: number;
  readonly truncationPoint: number;
  /** The highest `opsComplete` that each replica has reported, by replica index. */
  readonly checkpoints: readonly number[];
  readonly clock: LogClock;
}

/** The 2b's of one operation at the learner's ballot; `senders` are replica indices, ascending. */
export interface Slot {
  readonly digest: Uint8Array;
  readonly senders: readonly number[];
  readonly batch: Uint8Array | null;
}

export interface Learner {
  readonly maxBal: Ballot;
  readonly slots: PersistentMap<number, Slot>;
}

export interface Reads {
  /** The last round that began in this ballot; 0 before the first. */
  readonly round: number;
  /** By replica index, the last round that it confirmed. */
  readonly confirmed: readonly number[];
  readonly queue: Queue<Read>;
}

export interface Election {
  readonly view: Ballot;
  readonly suspectors: readonly number[];
  readonly epochEndMs: number;
  readonly epochLengthMs: number;
  readonly fresh: PersistentMap<RequestKey, Request>;
  readonly waiting: PersistentMap<RequestKey, Request>;
}

export interface Timers {
  readonly nextHeartbeatMs: number;
  readonly nextProgressCheckMs: number;
  readonly retransmitMs: number;
  readonly opsAtLastCheck: number;
}

/** A replica's protocol state: the Multi-Paxos roles and their shared state. */
export interface Replica {
  readonly constants: Constants;
  /** The incarnation ID: 0 at bootstrap, and random for a replica that rejoins after losing its state. */
  readonly life: number;
  readonly proposer: Proposer;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly executor: Executor;
  readonly transfer: Transfer;
  readonly election: Election;
  readonly timers: Timers;
  readonly reads: Reads;
}

/** An action's next state and sent packets. */
export type Effect = Successor<Replica, RsmMessage>;

/**
 * Equivalent to `{ ...s, ...roles }`, but keeps a single object shape. Use it even in rare steps: each spread creates
 * another shape, and once V8 has seen five at an access, it falls back to slow table lookups.
 */
export const withRoles = (s: Replica, roles: Partial<Omit<Replica, 'constants' | 'life'>>): Replica => ({
  constants: s.constants,
  life: s.life,
  proposer: roles.proposer ?? s.proposer,
  acceptor: roles.acceptor ?? s.acceptor,
  learner: roles.learner ?? s.learner,
  executor: roles.executor ?? s.executor,
  transfer: roles.transfer ?? s.transfer,
  election: roles.election ?? s.election,
  timers: roles.timers ?? s.timers,
  reads: roles.reads ?? s.reads,
});

/** Equivalent to `{ ...a, ...change }`; see `withRoles`. */
export const acceptorWith = (a: Acceptor, change: Partial<Acceptor>): Acceptor => ({
  maxBal: change.maxBal ?? a.maxBal,
  votes: change.votes ?? a.votes,
  voteBytes: change.voteBytes ?? a.voteBytes,
  truncationPoint: change.truncationPoint ?? a.truncationPoint,
  checkpoints: change.checkpoints ?? a.checkpoints,
  clock: change.clock ?? a.clock,
});

/** Equivalent to `{ ...t, ...change }`; see `withRoles`. */
export const timersWith = (t: Timers, change: Partial<Timers>): Timers => ({
  nextHeartbeatMs: change.nextHeartbeatMs ?? t.nextHeartbeatMs,
  nextProgressCheckMs: change.nextProgressCheckMs ?? t.nextProgressCheckMs,
  retransmitMs: change.retransmitMs ?? t.retransmitMs,
  opsAtLastCheck: change.opsAtLastCheck ?? t.opsAtLastCheck,
});

/** The empty read state of a new ballot. Its queue starts at position `next`. */
export const noReads = ({ members }: Pick<Membership, 'members'>, next: number): Reads => ({
  round: 0,
  confirmed: members.map(() => 0),
  queue: queueOf(next),
});

/** The initial state of a replica, whether it is an initial member or joins later. */
export const initReplica = (configuration: Configuration, me: EndPoint): Replica => {
  const index = configuration.replicas.indexOf(me);
  const { viewTimeoutMs, retransmitPeriodMs } = configuration.parameters;
  const { constants, life, executor, transfer } = initService(configuration, me);
  return {
    constants,
    life,
    proposer: {
      phase: 'idle',
      ballot: { seqno: 0, proposer: Math.max(index, 0) },
      queue: queueOf(0),
      promises: PersistentMap.empty(),
      nextOpn: 0,
      ahead: 0,
    },
    acceptor: {
      maxBal: { seqno: 0, proposer: 0 },
      votes: PersistentMap.empty(),
      voteBytes: 0,
      truncationPoint: 0,
      checkpoints: configuration.replicas.map(() => 0),
      clock: { stamp: 0, atMs: 0 },
    },
    learner: { maxBal: { seqno: 0, proposer: 0 }, slots: PersistentMap.empty() },
    executor,
    transfer,
    election: {
      view: { seqno: 1, proposer: 0 },
      suspectors: [],
      epochEndMs: 0,
      epochLengthMs: viewTimeoutMs,
      fresh: PersistentMap.empty(),
      waiting: PersistentMap.empty(),
    },
    timers: { nextHeartbeatMs: 0, nextProgressCheckMs: 0, retransmitMs: retransmitPeriodMs, opsAtLastCheck: 0 },
    reads: noReads(executor.machine.membership, 0),
  };
};

/** A packet to every member, including this replica. */
export const toAll = (s: Replica, message: RsmMessage): readonly Packet<RsmMessage>[] =>
  membershipOf(s).members.map(({ address }) => packetTo(s, address, message));

/** A packet to every other member. */
export const toOthers = (s: Replica, message: RsmMessage): readonly Packet<RsmMessage>[] =>
  toAll(s, message).filter((p) => p.target !== s.constants.me);
