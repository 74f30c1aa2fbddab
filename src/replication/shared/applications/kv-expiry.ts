/** Removes the expired keys of the key-value application in bulk, when the log executes a tick. */

import { isOver } from '../../../key-value/applied.js';
import { BytesMap } from '../../../protocol/maps/bytes-map.js';
import type { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import type { Expiry } from '../application.js';
import { charged, type KvQuota } from './kv-quota.js';
import { type Watched, withoutVersion } from './kv-versions.js';

/** The application's state. `swept` is the position in `ends` at which the next search starts. */
export interface Swept {
  readonly values: PersistentMap<string, Uint8Array>;
  readonly ends: PersistentMap<string, number>;
  readonly swept: number;
  readonly watched?: Watched;
  readonly quota?: KvQuota;
}

/**
 * The number of keys with a TTL that one tick inspects. Changing it requires a new protocol version, because replicas
 * with different values would reach different states from the same log.
 */
const sweptPerTick = 1024;

const sampledKeys = 32;

/** A sample with at least this share of expired keys is a backlog. */
const backlogShare = 1 / 8;

/** Inspects about `count` keys from the cursor on, wrapping around at the end. */
const inspect = ({ ends, swept }: Swept, count: number, timeMs: number) => {
  const expired = new Set<string>();
  let inspected = 0;
  let position = swept;
  while (inspected < Math.min(count, ends.size)) {
    const { entries, next } = ends.partFrom(position, sampledKeys);
    for (const [key, endsAtMs] of entries) {
      inspected++;
      if (isOver({ endsAtMs }, timeMs)) expired.add(key);
    }
    position = next ?? 0;
  }
  return { expired, inspected, position };
};

const without = <V>(map: PersistentMap<string, V>, keys: ReadonlySet<string>): PersistentMap<string, V> =>
  map.withMutations((draft) => {
    for (const key of keys) draft.delete(key);
  });

/**
 * Scans the keys with a TTL in rotation, like Redis's active expiry. While a sample contains many expired keys,
 * `hasBacklog` makes the leader tick more often.
 */
export const kvExpiry: Expiry<Swept> = {
  isPending: ({ ends }) => ends.size > 0,
  hasBacklog: (state, timeMs) => {
    const { expired, inspected } = inspect(state, sampledKeys, timeMs);
    return expired.size > 0 && expired.size >= inspected * backlogShare;
  },
  sweep: (state, timeMs) => {
    const { expired, position } = inspect(state, sweptPerTick, timeMs);
    let { watched, quota } = state;
    for (const key of expired) quota = charged(quota, key, BytesMap.sizeAt(state.values, key), undefined, -1);
    for (const key of expired) watched = withoutVersion(watched, key);
    const values = without(state.values, expired);
    return {
      values,
      ends: without(state.ends, expired),
      swept: position,
      ...(watched && { watched }),
      ...(quota && { quota }),
    };
  },
};
