/** Describes one version of a value by another, in space that is proportional to the parts that they do not share. */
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

const indexed = (items: readonly unknown[]): ((item: unknown) => number | undefined) => {
  let indices: Map<unknown, number> | undefined;
  return (item) => {
    indices ??= new Map(items.map((one, i) => [one, i]));
    return indices.get(item);
  };
};

/** Writes `count` items as runs of the source's items, and the rest through `change`. */
const writeRuns = (
  out: unknown[],
  count: number,
  isSame: (at: number, sourceAt: number) => boolean,
  find: (at: number) => number | undefined,
  change: (at: number, sourceAt: number) => void,
): void => {
  for (let at = 0, expected = 0; at < count; ) {
    const start = isSame(at, expected) ? expected : (find(at) ?? expected);
    let length = 0;
    while (at + length < count && isSame(at + length, start + length)) length++;
    out.push(length || changedMark, start);
    if (length === 0) change(at, start);
    at += length || 1;
    expected = start + (length || 1);
  }
  out.push(endMark);
};

const writeArray = (out: unknown[], source: readonly unknown[], wanted: readonly unknown[]): void => {
  const indexOf = indexed(source);
  out.push(kinds.array);
  writeRuns(
    out,
    wanted.length,
    (at, from) => from < source.length && Object.is(source[from], wanted[at]),
    (at) => indexOf(wanted[at]),
    (at, from) => write(out, source[from], wanted[at]),
  );
};

const writeFields = (out: unknown[], source: PlainObject, wanted: PlainObject): void => {
  const sourceKeys = Object.keys(source);
  const keys = Object.keys(wanted);
  const indexOf = indexed(sourceKeys);
  const keyAt = (at: number): string => keys[at] as string;
  out.push(kinds.object);
  writeRuns(
    out,
    keys.length,
    (at, from) => sourceKeys[from] === keys[at] && Object.is(source[keyAt(at)], wanted[keyAt(at)]),
    (at) => indexOf(keys[at]),
    (at, from) => {
      out.push(keys[at]);
      write(out, sourceKeys[from] === keys[at] ? source[keyAt(at)] : undefined, wanted[keyAt(at)]);
    },
  );
};

const write = (out: unknown[], source: unknown, wanted: unknown): void => {
  if (Object.is(source, wanted)) out.push(kinds.same);
  else if (Array.isArray(source) && Array.isArray(wanted)) writeArray(out, source, wanted);
  else if (isFields(source) && isFields(wanted)) writeFields(out, source, wanted);
  else if (isMap(source) && isMap(wanted) && source instanceof OrderedMap === wanted instanceof OrderedMap) {
    const keys = wanted.diff(source);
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
  let at = 0;
  const next = <T>(): T => patch[at++] as T;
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
