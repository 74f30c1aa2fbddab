/** The part of a replica's protocol state that every engine shares. */

import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Successor } from '../../protocol/protocol.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { Configuration, ServiceParameters } from '../shared/configuration.js';
import type { Ballot, Cursor, Member, Membership, ServiceMessage } from '../shared/messages.js';
import type { Stream } from '../shared/streaming.js';
import type { Trail } from '../shared/trail.js';
import { initMachine, type Machine } from './machine.js';
import { type Queue, queueOf } from './queue.js';

/** What never changes: the cluster's configuration, and which replica this is. */
export interface Constants<P extends ServiceParameters = ServiceParameters> {
  readonly configuration: Configuration<P>;
  readonly me: EndPoint;
}

/** The next batch. The proposer of `ballot` replies to its clients. `ballot` is null for a batch from catch-up. */
export interface Decided {
  readonly ballot: Ballot | null;
  readonly batch: Uint8Array;
}

/** The part of a replica that executes decided batches, and keeps recent ones for replicas that are behind. */
export interface Executor {
  readonly opsComplete: number;
  readonly machine: Machine;
  readonly decided: Decided | null;
  readonly log: PersistentMap<number, Uint8Array>;
  readonly logStart: number;
  readonly logBytes: number;
  /** Absent until the cluster confirms results under protocol version 9. */
  readonly trail?: Trail;
}

/** A state that this replica is receiving. `sessions` holds the pieces of the encoded sessions, by offset. */
export interface Inbound {
  readonly supplier: EndPoint;
  readonly opn: number;
  readonly at: Cursor;
  readonly sessions: PersistentMap<number, Uint8Array>;
  readonly app: unknown;
  readonly fresh: boolean;
  readonly tries: number;
  /** Only in a streamed transfer: the bytes received so far. */
  readonly offset?: number;
}

/** A snapshot after `opn` operations that is being sent. The application's part is in `Transfer.outboundApps`. */
export interface Outbound {
  readonly opn: number;
  readonly sessions: Uint8Array;
  /** The rest of the encoded sessions, if they have long replies. */
  readonly tail?: readonly Uint8Array[];
  /** From protocol version 8 on: the `headDigestOf` the session tables. */
  readonly headDigest?: number;
  readonly fresh: boolean;
  /** From protocol version 5 on. It replaces `fresh`. */
  readonly stream?: Stream;
}

/** The state of catch-up: what this replica is receiving, and the snapshots that it is sending to others. */
export interface Transfer {
  readonly supplied: PersistentMap<number, Uint8Array>;
  readonly source: EndPoint | null;
  readonly askedOpn: number;
  readonly inbound: Inbound | null;
  /** The snapshots that are being sent, by recipient. */
  readonly outbound: PersistentMap<EndPoint, Outbound>;
  /** The application's part of each outbound state. */
  readonly outboundApps: PersistentMap<EndPoint, unknown>;
}

/** A read that is queued at the leader (README.md, "Reads"). */
export interface Read {
  readonly client: EndPoint;
  readonly reader: number;
  readonly number: number;
  readonly value: Uint8Array;
  /** The first round of leadership confirmation that begins after the read arrived. Later rounds count too. */
  readonly round: number;
  /** The read can be answered once all operations below this position have executed. */
  readonly opn: number;
}

/** An engine's state extends this one. */
export interface ServiceReplica<P extends ServiceParameters = ServiceParameters> {
  readonly constants: Constants<P>;
  /** The incarnation ID of a replica that is new or lost its state; 0 for a founding member. */
  readonly life: number;
  readonly executor: Executor;
  readonly transfer: Transfer;
  /** The queued reads. The engine decides when they may be answered, and may add fields for that purpose. */
  readonly reads: { readonly queue: Queue<Read> };
}

/** The result of one of the library's actions on an engine's state `S`. */
export type Effect<S> = Successor<S, ServiceMessage>;

/** No change, nothing sent. */
export const nothing = <S>(state: S): Successor<S, never> => ({ state, sends: [] });

/** The size of a majority, so that any two quorums intersect. */
export const quorumSize = (replicas: number): number => Math.floor(replicas / 2) + 1;

/** The membership after the last batch that the replica has executed. */
export const membershipOf = (s: ServiceReplica): Membership => s.executor.machine.membership;

// Not simulated: Raft does not call this; other engines do.
/** The quorum size of a replica's configuration. */
export const quorumOf = (s: ServiceReplica): number => quorumSize(membershipOf(s).members.length);

/** The index of `address` in a replica's configuration, or -1 for a non-member. */
export const indexIn = (s: ServiceReplica, address: EndPoint): number =>
  membershipOf(s).members.findIndex((member) => member.address === address);

/** A replica's own index, or -1 if it is not a member. */
export const indexOf = (s: ServiceReplica): number => indexIn(s, s.constants.me);

// Not simulated: Raft does not call this; other engines do.
/** The address of a member. */
export const addressOf = (s: ServiceReplica, index: number): EndPoint =>
  (membershipOf(s).members[index] as Member).address;

const initTransfer: Transfer = {
  supplied: PersistentMap.empty(),
  source: null,
  askedOpn: -1,
  inbound: null,
  outbound: PersistentMap.empty(),
  outboundApps: PersistentMap.empty(),
};

/** The shared state before the first step. */
export const initService = <P extends ServiceParameters>(
  configuration: Configuration<P>,
  me: EndPoint,
): ServiceReplica<P> => ({
  constants: { configuration, me },
  life: 0,
  executor: {
    opsComplete: 0,
    machine: initMachine(configuration),
    decided: null,
    log: PersistentMap.empty(),
    logStart: 0,
    logBytes: 0,
  },
  transfer: initTransfer,
  reads: { queue: queueOf(0) },
});

/** One packet from this replica. */
export const packetTo = <const M>(s: ServiceReplica, target: EndPoint, message: M): Packet<M> => ({
  source: s.constants.me,
  target,
  message,
});
