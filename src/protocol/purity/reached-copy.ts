/** A writable copy of the parts of a state that a run on views has reached. The other parts stay shared. */

import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import { isPlainObject } from '../values/kind.js';
import { Copies } from './copies.js';
import type { Views } from './views.js';

type Key = string | number;

/** The recorded keys include the first item of any array that has left the map, and a lookup of that could throw. */
const mayHold = (map: MapValue<Key, unknown>, key: unknown): boolean =>
  typeof key === 'string' ||
  (map instanceof PersistentMap && Number.isSafeInteger(key) && Object.is(key, Math.abs(key as number)));

const ofMap = (map: MapValue<Key, unknown>, views: Views): unknown => {
  if (!(map instanceof PersistentMap || map instanceof OrderedMap)) return new Copies(true).of(map);
  const reads = views.readsOf(map);
  const keys = reads?.isWhole === false && reads.keys.size < map.size ? [...reads.keys] : [...map.keys()];
  return (map as PersistentMap<Key, unknown>).withMutations((draft) => {
    for (const key of keys) {
      if (views.isOnLeader && !mayHold(map, key)) continue;
      const value = typeof key === 'string' || typeof key === 'number' ? map.get(key as never) : undefined;
      const copy = reachedCopy(value, views);
      if (!Object.is(copy, value)) draft.set(key as Key, copy);
    }
  });
};

/**
 * An object that is reachable twice becomes two copies. A replica that has loaded a checkpoint shares no objects, and
 * must get the same result as one that does.
 */
export const reachedCopy = (value: unknown, views: Views): unknown => {
  if (typeof value !== 'object' || value === null || !views.hasReached(value)) return value;
  if (value instanceof MapValue) return ofMap(value, views);
  if (Array.isArray(value)) return value.map((item) => reachedCopy(item, views));
  if (!isPlainObject(value)) return value;
  const fields = Object.entries(value).map(([key, field]) => [key, reachedCopy(field, views)]);
  return Object.setPrototypeOf(Object.fromEntries(fields), Object.getPrototypeOf(value));
};
