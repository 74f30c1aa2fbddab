/**
 * Captures and restores an image: the snapshot of a replicated host that a Raft leader sends to a lagging member
 * (ironkv-replicated/README.md, "State transfer").
 */

import type { Quota } from '../../../src/key-value/quota.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Image } from '../../raft/public/shared.js';
import { textOfKey } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import { headOf, keysIn, pieceOf, type StoredKey, sorted, stateIn } from '../shared/image.js';
import type { Body } from '../shared/messages.js';
import type { Contents } from './contents.js';
import {
  type HostState,
  type KeySnapshots,
  type Peer,
  type SessionEntry,
  type ShardEntry,
  unackedKey,
  versionOf,
} from './state.js';
import { ownCopy } from './values.js';
import { watchedIn } from './versions.js';

type Entries<K, V> = readonly (readonly [K, V])[];

interface Head extends Pick<HostState, 'roster' | 'map' | 'horizons' | 'bounds' | 'moves' | 'seenMs' | 'pausedMs'> {
  readonly quota?: Quota;
  readonly stamp: number;
  readonly opened: number;
  readonly protocolVersion: number;
  readonly sessions: Entries<string, SessionEntry>;
  readonly peers: Entries<number, Peer & { readonly unacked: readonly Body[] }>;
  readonly held: Entries<string, Delegate>;
  readonly shards: Entries<EndPoint, ShardEntry>;
  readonly watched: { readonly versions: Entries<string, number>; readonly issued: number };
  readonly keySnapshots?: Omit<KeySnapshots, 'flipped'> & { readonly flipped: Entries<string, Uint8Array> };
}

const capture = (s: HostState): Image => {
  const { roster, map, horizons, bounds, moves, seenMs, pausedMs, counts, table, ends } = s;
  const unackedOf = (index: number, { acked, sent }: Peer): readonly Body[] =>
    Array.from({ length: sent - acked }, (_, i) => s.unacked.get(unackedKey(index, acked + 1 + i)) as Body);
  const head: Head = {
    roster,
    map,
    horizons,
    bounds,
    moves,
    ...counts,
    ...(seenMs !== undefined && { seenMs }),
    ...(pausedMs !== undefined && { pausedMs }),
    ...(s.quota && { quota: s.quota }),
    protocolVersion: versionOf(s),
    sessions: sorted(s.sessions),
    peers: sorted(s.peers).map(([index, peer]) => [index, { ...peer, unacked: unackedOf(index, peer) }]),
    held: sorted(s.held),
    shards: sorted(s.shards),
    watched: { versions: sorted(watchedIn(s).versions), issued: watchedIn(s).issued },
    ...(s.keySnapshots && { keySnapshots: { ...s.keySnapshots, flipped: sorted(s.keySnapshots.flipped) } }),
  };
  return { head: headOf(head), app: { table, ends } };
};

function* keysFrom({ table, ends }: Contents, lo: string): Iterable<StoredKey> {
  for (const key of table.keysFrom(lo)) yield [key, table.get(key) as Uint8Array, ends.get(key)];
}

const restore = ({ constants }: HostState, bytes: Uint8Array, pieces: readonly Uint8Array[]): HostState | undefined => {
  const head = stateIn(bytes) as Head | undefined;
  const keys = keysIn(pieces);
  if (head === undefined || keys === undefined) return undefined;
  const { roster, map, horizons, bounds, moves, stamp, opened, protocolVersion, seenMs, pausedMs, watched } = head;
  const unacked = head.peers.flatMap(([index, { acked, unacked: bodies }]) =>
    bodies.map((body, i) => [unackedKey(index, acked + 1 + i), body] as const),
  );
  return {
    constants,
    index: roster.hosts.findIndex(({ address }) => address === constants.me),
    roster,
    table: OrderedMap.of(keys.map(([key, value]) => [key, ownCopy(value)] as const)),
    ends: PersistentMap.of(keys.flatMap(([key, , end]) => (end === undefined ? [] : [[key, end] as const]))),
    map,
    sessions: PersistentMap.of(head.sessions),
    horizons,
    bounds,
    counts: { stamp, opened },
    peers: PersistentMap.of(head.peers.map(([index, { unacked: _, ...peer }]) => [index, peer] as const)),
    unacked: PersistentMap.of(unacked),
    held: PersistentMap.of(head.held),
    moves,
    shards: PersistentMap.of(head.shards),
    ...(protocolVersion > 1 && { protocolVersion }),
    ...(seenMs !== undefined && { seenMs }),
    ...(pausedMs !== undefined && { pausedMs }),
    ...(head.quota && { quota: head.quota }),
    ...(head.keySnapshots && {
      keySnapshots: { ...head.keySnapshots, flipped: OrderedMap.of(head.keySnapshots.flipped) },
    }),
    ...(watched.issued > 0 && { watched: { versions: OrderedMap.of(watched.versions), issued: watched.issued } }),
  };
};

/**
 * The protocol's snapshot operations. The table is immutable, so `capture` does not copy it, and each piece is encoded
 * only when it is requested.
 */
export const hostImage = {
  capture,
  piece: (app: unknown, from: Uint8Array | null, bytesMax: number) =>
    pieceOf(keysFrom(app as Contents, from === null ? '' : textOfKey(from)), bytesMax),
  restore,
};
