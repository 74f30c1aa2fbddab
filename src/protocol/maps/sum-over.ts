/** Incremental sums over the values of a persistent map, for guards that need them repeatedly. */
import type { MapValue } from './map-value.js';
import { PersistentMap } from './persistent-map.js';

/**
 * Returns a function that sums `weigh` over a map. `weigh` must be pure and return integers. The function caches the
 * last map and visits only the entries that differ from it, so create one for each table.
 */
export const sumOver = <K extends string | number, V>(
  weigh: (value: V) => number,
): ((map: MapValue<K, V>) => number) => {
  let last: MapValue<K, V> = PersistentMap.empty<K, V>();
  let sum = 0;
  const weightAt = (map: MapValue<K, V>, key: K): number => (map.has(key) ? weigh(map.get(key) as V) : 0);
  return (map) => {
    sum += map.diff(last).reduce((more, key) => more + weightAt(map, key) - weightAt(last, key), 0);
    last = map;
    return sum;
  };
};
