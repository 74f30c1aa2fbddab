/** Splits the comparison of a large value into many small ones, however its containers are nested. */
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, kindOf, type PlainObject } from '../../protocol/values/kind.js';
import { type Difference, firstDifference } from './difference.js';
import { areShared } from './share.js';

/** The keys that lead to a part of a value. */
export type Place = readonly (string | number)[];

type Table = MapValue<string | number, unknown>;

/** A value with at most this many parts, at any depth, is compared in one go. */
const smallPartsMax = 64;

/** In a string or byte string, this many characters or bytes count as one part. */
const lengthPerPart = 1024;

/** The size and the keys of a map, an array or a plain object. */
interface Parts {
  readonly size: number;
  keys(): Iterable<string | number>;
}

const partsOf = (value: unknown): Parts | undefined => {
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof MapValue) return value as Table;
  if (Array.isArray(value)) return { size: value.length, keys: () => value.keys() };
  if (!isPlainObject(value)) return undefined;
  const keys = Object.keys(value);
  return { size: keys.length, keys: () => keys };
};

const partAt = (value: unknown, key: string | number): unknown => {
  if (value instanceof MapValue) return BytesMap.borrowed(value as Table).get(key);
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key)
    ? (value as PlainObject)[key]
    : undefined;
};

const entriesOf = (value: unknown): Iterable<readonly [string | number, unknown]> => {
  if (value instanceof MapValue) return BytesMap.borrowed(value as Table);
  if (Array.isArray(value)) return value.entries();
  return partsOf(value) === undefined ? [] : Object.entries(value as PlainObject);
};

/** Subtracts the parts of `value` from the budget `room`. Stops counting once the result is negative. */
const roomBeside = (value: unknown, room: number): number => {
  if (typeof value === 'string' || value instanceof Uint8Array) return room - Math.floor(value.length / lengthPerPart);
  const parts = partsOf(value);
  let left = room - (parts?.size ?? 0);
  if (parts === undefined || left < 0) return left;
  for (const key of parts.keys()) if (left >= 0) left = roomBeside(partAt(value, key), left);
  return left;
};

/** Whether `value` has few parts. The cost does not grow with the size of its maps and arrays. */
export const isSmall = (value: unknown): boolean => roomBeside(value, smallPartsMax) >= 0;

/**
 * Yields the path of each part of `value`, and recurses into parts that are not small. Skips a map that `other`
 * shares. Keeps both values alive until the iteration ends.
 */
export function* placesIn(value: unknown, place: Place = [], other?: unknown): Generator<Place> {
  if (areShared(value, other)) return;
  for (const [key, part] of entriesOf(value)) {
    const inner = [...place, key];
    yield inner;
    if (!isSmall(part)) yield* placesIn(part, inner, partAt(other, key));
  }
}

/**
 * Compares `a` and `b` at `place`. If `a` has a large container there, it compares only the kind, size and field names.
 * Two values are equal if they match at the empty path and at every path of `placesIn(a)`.
 */
export const differenceAtPlace = (a: unknown, b: unknown, place: Place): Difference | undefined => {
  const left = place.reduce(partAt, a);
  const right = place.reduce(partAt, b);
  const parts = isSmall(left) ? undefined : partsOf(left);
  if (parts !== undefined && kindOf(left).kind === kindOf(right).kind) {
    const size = partsOf(right)?.size;
    if (size !== parts.size) return { path: [...place, 'size'], left: parts.size, right: size };
    // Compare field names here, because later lookups cannot distinguish an `undefined` field from a missing one.
    if (kindOf(left).kind !== 'object' || [...parts.keys()].every((key) => Object.hasOwn(right as object, key)))
      return undefined;
  }
  const found = firstDifference(left, right);
  return found && { ...found, path: [...place, ...found.path] };
};
