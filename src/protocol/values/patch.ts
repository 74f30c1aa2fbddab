/**
 * Describes one version of a value by another, in space that is proportional to their difference. A patch depends on
 * values and never on identity, so that a recovered state has the same stored form as the original.
 */
import { equalBytes } from '../../spec/bytes.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import { isPlainObject, type PlainObject } from './kind.js';

/** A tree in prefix order. It is flat, so that it nests no deeper than the values in it. Checkpoints store it. */
export type Patch = readonly unknown[];

/** The first token of each node. */
const kinds = { same: 0, value: 1, array: 2, object: 3, map: 4 } as const;

/** In an array or an object, these stand in the place of a run's length. */
const [endMark, changedMark] = [0, -1];

type AnyMap = PersistentMap<string | number, unknown>;

const isMap = (value: unknown): value is AnyMap => value instanceof PersistentMap || value instanceof OrderedMap;

const isFields = (value: unknown): value is PlainObject =>
  typeof value === 'object' && value !== null && isPlainObject(value);

const areLikeMaps = (a: AnyMap, b: AnyMap): boolean => a instanceof OrderedMap === b instanceof OrderedMap;

const areEqualItems = (a: readonly unknown[], b: readonly unknown[]): boolean => {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!isEqual(a[i], b[i])) return false;
  return true;
};

/** The order of fields and the sign of zero count, and identity does not. */
export const isEqual = (a: unknown, b: unknown): boolean => {
  if (Object.is(a, b)) return true;
  if (Array.isArray(a)) return Array.isArray(b) && areEqualItems(a, b);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && equalBytes(a, b);
  if (isMap(a)) return isMap(b) && areLikeMaps(a, b) && a.equals(b, isEqual);
  if (!isFields(a) || !isFields(b)) return false;
  return areEqualItems(Object.keys(a), Object.keys(b)) && areEqualItems(Object.values(a), Object.values(b));
};

/** Each search may read the rest of an array. After this many, items that have moved count as changed. */
const searchesMax = 16;

/** How far after `from` the first item that equals `item` is; `Infinity` if there is none. */
const distanceTo = (items: readonly unknown[], from: number, item: unknown): number => {
  for (let at = from + 1; at < items.length; at++) if (isEqual(items[at], item)) return at - from;
  return Infinity;
};

/** It uses each item of `source` at most once, or the result would have one object in two places. */
const writeArray = (out: unknown[], source: readonly unknown[], wanted: readonly unknown[]): void => {
  const isSame = (at: number, from: number): boolean =>
    at < wanted.length && from < source.length && isEqual(source[from], wanted[at]);
  const writeChanged = (at: number, from: number): void => {
    out.push(changedMark, from);
    write(out, source[from], wanted[at]);
  };
  out.push(kinds.array);
  for (let at = 0, from = 0, searches = 0; at < wanted.length;) {
    let length = 0;
    while (isSame(at + length, from + length)) length++;
    if (length > 0) out.push(length, from);
    at += length;
    from += length;
    if (at === wanted.length) break;
    const mayHaveMoved = from < source.length && !isSame(at + 1, from + 1) && searches++ < searchesMax;
    const added = mayHaveMoved ? distanceTo(source, from, wanted[at]) : Infinity;
    const removed = mayHaveMoved ? distanceTo(wanted, at, source[from]) : Infinity;
    if (added < removed) from += added;
    else if (removed === Infinity) writeChanged(at++, from++);
    else for (const end = at + removed; at < end; at++) writeChanged(at, source.length);
  }
  out.push(endMark);
};

const writeFields = (out: unknown[], source: PlainObject, wanted: PlainObject): void => {
  const indices = new Map(Object.keys(source).map((key, i) => [key, i]));
  const keys = Object.keys(wanted);
  const isSame = (key: string | undefined, from: number): boolean =>
    key !== undefined && indices.get(key) === from && isEqual(source[key], wanted[key]);
  out.push(kinds.object);
  for (let at = 0; at < keys.length;) {
    const key = keys[at] as string;
    const from = indices.get(key) ?? indices.size;
    let length = 0;
    while (isSame(keys[at + length], from + length)) length++;
    out.push(length || changedMark, from);
    at += length || 1;
    if (length > 0) continue;
    out.push(key);
    write(out, indices.has(key) ? source[key] : undefined, wanted[key]);
  }
  out.push(endMark);
};

const inOrder = (a: string | number, b: string | number): number =>
  typeof a === typeof b ? Number(a > b) - Number(a < b) : Number(typeof a === 'string') - Number(typeof b === 'string');

const write = (out: unknown[], source: unknown, wanted: unknown): void => {
  if (isEqual(source, wanted)) out.push(kinds.same);
  else if (Array.isArray(source) && Array.isArray(wanted)) writeArray(out, source, wanted);
  else if (isFields(source) && isFields(wanted)) writeFields(out, source, wanted);
  else if (isMap(source) && isMap(wanted) && areLikeMaps(source, wanted)) {
    const keys = wanted
      .diff(source)
      .filter((key) => !isEqual(source.get(key), wanted.get(key)))
      .sort(inOrder);
    out.push(kinds.map, keys.length);
    for (const key of keys) {
      out.push(key);
      write(out, source.get(key), wanted.get(key));
    }
  } else out.push(kinds.value, wanted);
};

/** What `patched` needs in order to make `wanted` from `source`. */
export const patchOf = (source: unknown, wanted: unknown): Patch => {
  const out: unknown[] = [];
  write(out, source, wanted);
  return out;
};

/** The inverse of `patchOf`. With another source, as when a backup leaves out the data, it returns some value. */
export const patched = (root: unknown, patch: Patch): unknown => {
  if (!Array.isArray(patch)) throw new TypeError('the patch is not a list');
  let at = 0;
  const next = <T>(): T => {
    if (at >= patch.length) throw new RangeError('the patch ends early');
    return patch[at++] as T;
  };
  const readRuns = <T>(items: readonly T[], changed: (item: T | undefined) => T): T[] => {
    const result: T[] = [];
    for (let length = next<number>(); length !== endMark; length = next<number>()) {
      const start = next<number>();
      if (length === changedMark) result.push(changed(items[start]));
      else for (const item of items.slice(start, start + length)) result.push(item);
    }
    return result;
  };
  const readMap = (source: AnyMap): AnyMap => {
    let map = source;
    for (let count = next<number>(); count > 0; count--) {
      const key = next<string | number>();
      const value = read(source.get(key));
      map = value === undefined ? map.delete(key) : map.set(key, value);
    }
    return map;
  };
  const read = (source: unknown): unknown => {
    const kind = next<number>();
    if (kind === kinds.same) return source;
    if (kind === kinds.value) return next();
    if (kind === kinds.map) return readMap(isMap(source) ? source : PersistentMap.empty());
    if (kind === kinds.array) return readRuns(Array.isArray(source) ? source : [], read);
    const entries = readRuns(isFields(source) ? Object.entries(source) : [], (entry): [string, unknown] => {
      const key = next<string>();
      return [key, read(entry?.[0] === key ? entry[1] : undefined)];
    });
    return Object.fromEntries(entries);
  };
  return read(root);
};
