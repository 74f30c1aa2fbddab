/** The state of an IronKV host in the protocol (README.md, "A host's state"; IronFleet, SOSP 2015, section 5.2.1). */

import type { Quota } from '../../../src/key-value/quota.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { Successor } from '../../../src/protocol/protocol.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { Configuration } from '../shared/configuration.js';
import type { Delegate } from '../shared/delegate.js';
import type { SnapshotEntry } from '../shared/key-snapshots.js';
import type { Body, KvMessage, Roster, Session, ShardRefusal, WriteRecord } from '../shared/messages.js';
import { type DelegationMap, initialMap } from './delegation-map.js';

/** The cluster's initial configuration, and this host's address. */
export interface Constants {
  readonly configuration: Configuration;
  readonly me: EndPoint;
}

/**
 * A host's deduplication state for one session. The client no longer waits for any seqno below `floor`. `next` is one
 * more than the highest seqno executed as ordered, or 0. `records` has the outcomes of executed writes, ascending by
 * seqno. `stamp` is the value of `Counts.stamp` at the entry's last change.
 */
export interface SessionEntry {
  readonly session: Session;
  readonly floor: number;
  readonly next: number;
  readonly records: readonly WriteRecord[];
  readonly stamp: number;
}

/** A delegate in the stream to a peer. */
export interface Piece {
  readonly seqno: number;
  readonly takenBack: boolean;
}

/**
 * The streams to and from another host. README.md, "A host's state", defines each field. The unacked bodies are in
 * `HostState.unacked`.
 */
export interface Peer {
  readonly received: number;
  readonly sent: number;
  readonly acked: number;
  /** The total size of the unacked bodies, cached so that no step has to scan them. */
  readonly unackedBytes: number;
  readonly told: number;
  readonly announced: number;
  readonly warned: number;
  readonly introduced: number;
  readonly knows: number;
  /** The unsettled delegates sent to the peer, ascending. */
  readonly pieces: readonly Piece[];
  readonly resendAtMs: number;
  readonly waitMs: number;
  readonly ackedAtCheck: number;
}

/**
 * An outgoing move, of which `[next, hi)` has yet to be sent. `last` is null until the last piece is sent, then that
 * piece's seqno, and finally the seqno of its `settle`. `next` can be null only once `last` is set.
 */
export interface Move {
  readonly administrator: EndPoint;
  readonly seqno: number;
  readonly next: string | null;
  readonly hi: string | null;
  readonly recipient: number;
  readonly last: number | null;
}

/** An administrator's latest command and its verdict. */
export interface ShardEntry {
  readonly seqno: number;
  readonly verdict: 'accepted' | ShardRefusal;
}

/**
 * `stamp` counts the changes to this host's session entries, so that a peer can be sent only the newer ones. `opened`
 * is the lowest session count (`number div 256`) that this host has not yet issued or skipped.
 */
export interface Counts {
  readonly stamp: number;
  readonly opened: number;
}

/** The owned keys whose version a client has requested, and that have not changed since. */
export interface Watched {
  /** The version of each such key, by `textOfKey`. */
  readonly versions: OrderedMap<number>;
  /** How many versions this host has issued. */
  readonly issued: number;
}

/** A host's key snapshots (README.md, "Key snapshots"). */
export interface KeySnapshots {
  /** The oldest first. Never empty. */
  readonly entries: readonly SnapshotEntry[];
  /** The keys that are present now or in a listing, but not in both, each after its listing's `flippedPrefix`. */
  readonly flipped: OrderedMap<Uint8Array>;
  /** The sum of `flipBytes` over `flipped`. */
  readonly flippedBytes: number;
}

/** A host of IronKV as its protocol sees it. */
export interface HostState {
  readonly constants: Constants;
  /** This host's index in the roster, or -1 until it has joined. */
  readonly index: number;
  readonly roster: Roster;
  /** The stored values, by `textOfKey`. */
  readonly table: OrderedMap<Uint8Array>;
  /** The expiry time of each key with a TTL, by key text, in milliseconds of `ttlTime`. */
  readonly ends: PersistentMap<string, number>;
  readonly map: DelegationMap;
  /** By `textOfSession`. */
  readonly sessions: PersistentMap<string, SessionEntry>;
  /** By host index: the session number below which that host's sessions are expired. */
  readonly horizons: readonly number[];
  /** By host index: the count (`number div 256`) below which that host's sessions are announced, and may be used. */
  readonly bounds: readonly number[];
  readonly counts: Counts;
  /** By index: every other host that has not left. */
  readonly peers: PersistentMap<number, Peer>;
  /** The bodies that were sent to peers and are not yet acknowledged, by `unackedKey`. */
  readonly unacked: PersistentMap<string, Body>;
  /** Received pieces that are not yet settled, by `unackedKey` of their sender and seqno. */
  readonly held: PersistentMap<string, Delegate>;
  readonly moves: readonly Move[];
  readonly shards: PersistentMap<EndPoint, ShardEntry>;
  /** The active protocol version. Absent at version 1, so that those states keep the form that older builds have. */
  readonly protocolVersion?: number;
  /** The clock reading of the last `tick`. Absent at version 1, and while no key has a TTL. */
  readonly seenMs?: number;
  /** The total time that has not counted toward TTLs, such as clock leaps. Absent while 0, and before version 3. */
  readonly pausedMs?: number;
  /** Absent until the host issues its first key version. */
  readonly watched?: Watched;
  /** The memory quota and its usage. Absent until the node's runtime sets a quota, which needs protocol version 3. */
  readonly quota?: Quota;
  /** Absent while the host has no entry. */
  readonly keySnapshots?: KeySnapshots;
}

/** The protocol version whose semantics the host uses. */
export const versionOf = ({ protocolVersion }: HostState): number => protocolVersion ?? 1;

/** Converts the clock reading `nowMs` to the clock that `ends` uses, which excludes the time when TTLs were paused. */
export const ttlTime = ({ pausedMs = 0 }: HostState, nowMs: number): number => nowMs - pausedMs;

/** The map key for body `seqno` of a peer's stream. */
export const unackedKey = (peer: number, seqno: number): string => `${peer}/${seqno}`;

/** The inverse of `unackedKey`. */
export const placeOf = (key: string): { readonly peer: number; readonly seqno: number } => {
  const slash = key.indexOf('/');
  return { peer: Number(key.slice(0, slash)), seqno: Number(key.slice(slash + 1)) };
};

/** The initial state of a peer's streams. */
export const firstPeer = ({ resendMs, sessionsAnnounced }: Configuration['parameters']): Peer => ({
  received: 0,
  sent: 0,
  acked: 0,
  unackedBytes: 0,
  told: 0,
  announced: sessionsAnnounced,
  warned: 0,
  introduced: 0,
  knows: 0,
  pieces: [],
  resendAtMs: 0,
  waitMs: resendMs,
  ackedAtCheck: 0,
});

/** A host's initial state. A host that is not among the initial hosts waits to be introduced. */
export const initHost = (configuration: Configuration, me: EndPoint): HostState => {
  const index = configuration.hosts.indexOf(me);
  const others = configuration.hosts.map((_, i) => i).filter((i) => i !== index);
  const peer = firstPeer(configuration.parameters);
  return {
    constants: { configuration, me },
    index,
    roster: { version: 0, hosts: configuration.hosts.map((address) => ({ address, key: '', standing: 'member' })) },
    table: OrderedMap.empty(),
    ends: PersistentMap.empty(),
    map: initialMap,
    sessions: PersistentMap.empty(),
    horizons: configuration.hosts.map(() => 0),
    bounds: configuration.hosts.map(() => configuration.parameters.sessionsAnnounced),
    counts: { stamp: 0, opened: 0 },
    peers: PersistentMap.of(others.map((i): [number, Peer] => [i, peer])),
    unacked: PersistentMap.empty(),
    held: PersistentMap.empty(),
    moves: [],
    shards: PersistentMap.empty(),
  };
};

/** An action's next state and outgoing packets. */
export type Effect = Successor<HostState, KvMessage>;

/** One packet from this host. */
export const packetTo = (s: HostState, target: EndPoint, message: KvMessage): Packet<KvMessage> => ({
  source: s.constants.me,
  target,
  message,
});
