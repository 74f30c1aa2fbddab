/**
 * Captures and restores an image: the snapshot of a replicated host that a Raft leader sends to a lagging member
 * (ironkv-replicated/README.md, "State transfer").
 */
import type { CapturedImage } from '../../raft/public/shared.js';
import { textOfKey } from '../shared/commands.js';
import { headOf, keysIn, pieceOf, type StoredKey, sorted, stateIn } from '../shared/image.js';
import type { KvHost, PastState } from './host.js';

type Entries<V> = Iterable<readonly [string, V]>;

/** A point-in-time copy of a host's table. It can share the values, because the host never modifies one in place. */
export interface FrozenKeys {
  /** `entriesFrom` gives the entries from the key `lo` on, ascending. */
  readonly table: Entries<Uint8Array> & { entriesFrom(lo: string): Entries<Uint8Array> };
  readonly ends: Entries<number> & Pick<ReadonlyMap<string, number>, 'get'>;
}

const frozenKeysOf = (host: KvHost): FrozenKeys => {
  const { table, ttls } = host.parts();
  const copy = table.copy();
  const { get } = ttls.frozen();
  const hasTtls = ttls.ends.size > 0;
  function* ends(): Iterator<readonly [string, number]> {
    for (const [key] of hasTtls ? copy.from('') : []) {
      const endsAtMs = get(key);
      if (endsAtMs !== undefined) yield [key, endsAtMs];
    }
  }
  return {
    table: { entriesFrom: (lo) => copy.from(lo), [Symbol.iterator]: () => copy.from('')[Symbol.iterator]() },
    ends: { get, [Symbol.iterator]: ends },
  };
};

const snapshotsOf = (
  { keySnapshots: { entries, flipped, flippedBytes } }: KvHost,
  copy: (keys: Entries<Uint8Array>) => unknown,
) => entries.length > 0 && { keySnapshots: { entries, flipped: copy(flipped), flippedBytes } };

/** The state without its keys, in the form that the protocol has. The judge notices any field that is missing. */
const headStateOf = (host: KvHost): unknown => {
  const { index, roster, sessions, horizons, bounds, held, moves, shards, seenMs, quota, versions } = host;
  const peers = new Map<number, unknown>();
  const unacked = new Map<string, unknown>();
  for (const [at, { unacked: bodies, ...peer }] of host.peers) {
    peers.set(at, peer);
    for (const [i, body] of bodies.entries()) unacked.set(`${at}/${peer.acked + 1 + i}`, body);
  }
  return {
    index,
    roster,
    map: host.map.entries(),
    sessions,
    horizons,
    bounds,
    counts: { stamp: host.stamp, opened: host.opened },
    peers,
    unacked,
    held,
    moves,
    shards,
    seenMs,
    quota,
    ...(host.protocolVersion > 1 && { protocolVersion: host.protocolVersion }),
    ...(host.pausedMs > 0 && { pausedMs: host.pausedMs }),
    ...(versions.issued > 0 && { watched: { versions: versions.entries, issued: versions.issued } }),
    ...snapshotsOf(host, (flipped) => new Map(flipped)),
  };
};

/** The state of `host` as it is now. */
export const imageOf = (host: KvHost): CapturedImage => {
  const { roster, horizons, bounds, moves, stamp, opened, seenMs, protocolVersion, versions } = host;
  const head = headOf({
    roster,
    map: host.map.entries(),
    horizons,
    bounds,
    moves,
    stamp,
    opened,
    seenMs,
    ...(host.pausedMs > 0 && { pausedMs: host.pausedMs }),
    quota: host.quota,
    protocolVersion,
    sessions: sorted(host.sessions),
    peers: sorted(host.peers),
    held: sorted(host.held),
    shards: sorted(host.shards),
    watched: { versions: sorted(versions.entries), issued: versions.issued },
    ...snapshotsOf(host, sorted),
  });
  return { head, app: frozenKeysOf(host), headState: headStateOf(host) };
};

function* keysFrom({ table, ends }: FrozenKeys, lo: string): Iterable<StoredKey> {
  for (const [key, value] of table.entriesFrom(lo)) yield [key, value, ends.get(key)];
}

/** Encodes the chunk of a captured table (`app`, a `FrozenKeys`) that starts at the key `from`. */
export const pieceOfImage = (app: unknown, from: Uint8Array | null, bytesMax: number) =>
  pieceOf(keysFrom(app as FrozenKeys, from === null ? '' : textOfKey(from)), bytesMax);

/** The state in an image; `undefined` if it is malformed. */
export const pastStateIn = (head: Uint8Array, pieces: readonly Uint8Array[]): PastState | undefined => {
  const state = stateIn(head) as Omit<PastState, 'table' | 'ends'> | undefined;
  const keys = keysIn(pieces);
  if (state === undefined || keys === undefined) return undefined;
  return {
    ...state,
    table: keys.map(([key, value]) => [key, value] as const),
    ends: keys.flatMap(([key, , endsAtMs]) => (endsAtMs === undefined ? [] : [[key, endsAtMs] as const])),
  };
};
