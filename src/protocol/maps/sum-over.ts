/** Sums over the values of a persistent map, for guards that ask for one again and again. */
import type { MapValue } from './map-value.js';
import { PersistentMap } from './persistent-map.js';

/**
 * The function that adds up `weigh`, a whole number that depends on the value alone, over a map. Its result depends on
 * that map alone. It keeps the last map that it was given, and takes time for the entries that differ from it: so make
 * one for each table.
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
