/**
 * Finds the NaN that code computes from a field which older data lacks, as in `undefined + 1`. The result decides
 * whether a logged request fails, so it depends only on the values, and a change needs a protocol version.
 */

import { MapValue } from '../protocol/maps/map-value.js';
import { pathText } from '../protocol/purity/storable.js';
import { isRecord } from '../protocol/values/kind.js';

type Key = string | number;
type Path = readonly Key[];

const partsOf = (value: unknown): Iterable<unknown> => {
  if (Array.isArray(value) || value instanceof MapValue) return value.values();
  return isRecord(value) ? Object.values(value) : [];
};

const nanCount = (value: unknown): number => {
  let count = Number.isNaN(value) ? 1 : 0;
  for (const part of partsOf(value)) count += nanCount(part);
  return count;
};

/** The lowest key wins, because the order of a map's `diff`, and of an object's keys, may differ between replicas. */
const firstOf = (keys: Iterable<Key>, lossAt: (key: Key) => Path | undefined): Path | undefined => {
  let first: Path | undefined;
  for (const key of keys) {
    const path = lossAt(key);
    if (path !== undefined && (first === undefined || String(key) < String(first[0]))) first = [key, ...path];
  }
  return first;
};

/** An item's index may change, so a NaN counts only if neither a moved item nor an added one explains it. */
const lossInArray = (before: readonly unknown[], after: readonly unknown[]): Path | undefined => {
  let path: Path | undefined;
  for (let i = 0; path === undefined && i < Math.min(before.length, after.length); i++) {
    const inItem = lossIn(before[i], after[i]);
    path = inItem && [i, ...inItem];
  }
  if (path === undefined) return undefined;
  const added = after.length - before.length;
  if (added <= 0) return nanCount(after) > nanCount(before) ? path : undefined;
  const withNan = (items: readonly unknown[]): number => items.filter((item) => nanCount(item) > 0).length;
  return withNan(after) - withNan(before) > added ? path : undefined;
};

/** New entries of maps and arrays are exempt: they replace no data, and a service may use NaN for "no value yet". */
const lossIn = (before: unknown, after: unknown): Path | undefined => {
  if (Object.is(before, after)) return undefined;
  if (Number.isNaN(after)) return [];
  if (before instanceof MapValue && after instanceof MapValue)
    return firstOf(after.diff(before), (key) =>
      before.has(key) ? lossIn(before.get(key), after.get(key)) : undefined,
    );
  if (Array.isArray(before) && Array.isArray(after)) return lossInArray(before, after);
  if (!isRecord(before) || !isRecord(after)) return undefined;
  return firstOf(Object.keys(after), (key) => lossIn(Object.hasOwn(before, key) ? before[key] : undefined, after[key]));
};

/** Why the request `tag` must not change the state `before` to `after`; `undefined` if it may. */
export const lostNumberMistake = (tag: string, before: unknown, after: unknown): string | undefined => {
  const path = lossIn(before, after);
  return (
    path &&
    `${tag} would store NaN in ${pathText(['state', ...path])}. The code was edited without a version, and may read a field that older data lacks: declare a version, and add the field in "migrate"`
  );
};
