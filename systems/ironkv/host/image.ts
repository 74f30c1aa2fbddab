/**
 * Captures and restores an image: the snapshot of a replicated host that a Raft leader sends to a lagging member
 * (ironkv-replicated/README.md, "State transfer").
 */
import type { Image } from '../../raft/public/shared.js';
import { textOfKey } from '../shared/commands.js';
import { headOf, keysIn, pieceOf, type StoredKey, sorted, stateIn } from '../shared/image.js';
import type { KvHost, PastState } from './host.js';

/** A point-in-time copy of a host's table. It can share the values, because the host never modifies one in place. */
export interface FrozenKeys {
  /** The entries from the key `lo` on, ascending. */
  readonly from: (lo: string) => Iterable<readonly [string, Uint8Array]>;
  readonly ends: Pick<ReadonlyMap<string, number>, 'get'>;
}

/** The state of `host` as it is now. */
export const imageOf = (host: KvHost): Image => {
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
  });
  const { table, ttls } = host.parts();
  const copy = table.copy();
  const app: FrozenKeys = { from: (lo) => copy.from(lo), ends: ttls.frozen() };
  return { head, app };
};

function* keysFrom({ from, ends }: FrozenKeys, lo: string): Iterable<StoredKey> {
  for (const [key, value] of from(lo)) yield [key, value, ends.get(key)];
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
