/**
 * A digest of the difference between two states, computed in time proportional to the change. It depends on values,
 * never on object identity, because a state read from a checkpoint shares structure differently from the original.
 *
 * Data directories store these digests, so the function must never change.
 */
import { crc32 } from 'node:zlib';
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, type PlainObject } from '../../protocol/values/kind.js';
import { searchable, sharedRun } from '../../protocol/values/shared-run.js';
import { equalValues } from '../../refinement/values/index.js';
import { equalBytes } from '../../spec/bytes.js';

const unchanged = 0;

/** Tags that keep the digests of different kinds of values apart. */
const kinds = { map: 1, array: 2, object: 3, bytes: 4 } as const;

const mix = (a: number, b: number): number => {
  let h = Math.imul(a ^ (a >>> 16), 0x85ebca6b) + b + 0x9e3779b9;
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
};

const scalarDigest = (value: unknown): number => crc32(`${typeof value} ${String(value)}`);

/** Changes are added up, so the order of the keys does not matter. */
const plus = (sum: number, key: string | number, change: number): number =>
  change === unchanged ? sum : (sum + mix(scalarDigest(key), change)) >>> 0;

const mapChange = (before: unknown, after: MapValue<string | number, unknown>): number => {
  const was = before instanceof MapValue ? before : undefined;
  let sum: number = was === undefined ? kinds.map : unchanged;
  for (const key of was === undefined ? after.keys() : after.diff(was))
    sum = plus(sum, key, changeDigest(was?.get(key), after.get(key)));
  return sum;
};

/** The maximum number of searches for a moved item per array. After that, each moved item counts as changed. */
const searchesMax = 8;

/** The index of the first equal item. One field rules out most records without a deep comparison. */
const indexOfEqual = (items: readonly unknown[], item: unknown): number => {
  const isRecord = typeof item === 'object' && item !== null && isPlainObject(item);
  const key = isRecord
    ? Object.entries(item).find(([, field]) => typeof field === 'string' || Number.isInteger(field))
    : undefined;
  const [name, value] = key ?? [];
  const all = searchable(items);
  for (let i = 0; i < all.length; i++) {
    const other = all[i];
    if ((name === undefined || (other as PlainObject | null)?.[name] === value) && equalValues(other, item)) return i;
  }
  return -1;
};

const arrayChange = (before: unknown, after: readonly unknown[]): number => {
  const was: readonly unknown[] = Array.isArray(before) ? before : [];
  let sum = was === before && was.length === after.length ? unchanged : mix(kinds.array, after.length);
  for (let i = 0, shift = 0, searches = 0; i < after.length; i++) {
    i += sharedRun(was, i + shift, after, i);
    if (i === after.length) break;
    const item = after[i];
    const change = changeDigest(was[i + shift], item);
    if (change === unchanged) continue;
    sum = plus(sum, i, change);
    // The item may only have moved, as when the head of a queue is removed. If so, expect the same shift for the rest.
    const searchesNow = i + shift < was.length && searches++ < searchesMax;
    const found = searchesNow ? indexOfEqual(was, item) : -1;
    if (found >= 0) shift = found - i;
  }
  return sum;
};

const objectChange = (before: unknown, after: PlainObject): number => {
  const was = typeof before === 'object' && before !== null && isPlainObject(before) ? before : {};
  let sum: number = was === before ? unchanged : kinds.object;
  for (const key of Object.keys(after))
    sum = plus(sum, key, changeDigest(Object.hasOwn(was, key) ? was[key] : undefined, after[key]));
  for (const key of Object.keys(was))
    if (!Object.hasOwn(after, key)) sum = plus(sum, key, changeDigest(was[key], undefined));
  return sum;
};

/**
 * An unsigned 32-bit number, which is 0 for equal values. With `before` undefined, it is a digest of all of `after`.
 */
export const changeDigest = (before: unknown, after: unknown): number => {
  if (before === after || Object.is(before, after)) return unchanged;
  if (typeof after !== 'object' || after === null) return scalarDigest(after);
  if (after instanceof MapValue) return mapChange(before, after);
  if (Array.isArray(after)) return arrayChange(before, after);
  if (!(after instanceof Uint8Array)) return objectChange(before, after as PlainObject);
  return before instanceof Uint8Array && equalBytes(before, after) ? unchanged : mix(kinds.bytes, crc32(after));
};
