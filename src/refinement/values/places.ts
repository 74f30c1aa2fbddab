/** A large value as many small comparisons, however its maps, arrays and objects are nested. */
import { BytesMap } from '../../protocol/maps/bytes-map.js';
import { MapValue } from '../../protocol/maps/map-value.js';
import { isPlainObject, kindOf, type PlainObject } from '../../protocol/values/kind.js';
import { type Difference, firstDifference } from './difference.js';

/** The keys that lead to a part of a value. */
export type Place = readonly (string | number)[];

type Table = MapValue<string | number, unknown>;

/** A value of at most so many parts, at any depth, is compared at once. */
const smallPartsMax = 64;

/** Of a byte string or a text, so many bytes or characters count as one part. */
const lengthPerPart = 1024;

/** A map, an array or a plain object, by key. */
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

/** What is left of `room` beside the parts of `value`; negative where they are more. */
const roomBeside = (value: unknown, room: number): number => {
  if (typeof value === 'string' || value instanceof Uint8Array) return room - Math.floor(value.length / lengthPerPart);
  const parts = partsOf(value);
  let left = room - (parts?.size ?? 0);
  if (parts === undefined || left < 0) return left;
  for (const key of parts.keys()) if (left >= 0) left = roomBeside(partAt(value, key), left);
  return left;
};

/** Whether `value` has few parts; in time that does not grow with its maps and arrays. */
export const isSmall = (value: unknown): boolean => roomBeside(value, smallPartsMax) >= 0;

/**
 * The places of the parts of `value`, and so on within each that is not small. Skips the entries of a map that `other`
 * shares. Holds `value` and `other` until the last place.
 */
export function* placesIn(value: unknown, place: Place = [], other?: unknown): Generator<Place> {
  if (value instanceof BytesMap && value.isSharedWith(other)) return;
  for (const [key, part] of entriesOf(value)) {
    const inner = [...place, key];
    yield inner;
    if (!isSmall(part)) yield* placesIn(part, inner, partAt(other, key));
  }
}

/**
 * How `a` and `b` differ at `place`: in anything where the part of `a` is small or has no parts, else in its kind, its
 * size or the names of its fields. Values are equal if they differ neither at the empty place nor at any of
 * `placesIn(a)`.
 */
export const differenceAtPlace = (a: unknown, b: unknown, place: Place): Difference | undefined => {
  const left = place.reduce(partAt, a);
  const right = place.reduce(partAt, b);
  const parts = isSmall(left) ? undefined : partsOf(left);
  if (parts !== undefined && kindOf(left).kind === kindOf(right).kind) {
    const size = partsOf(right)?.size;
    if (size !== parts.size) return { path: [...place, 'size'], left: parts.size, right: size };
    // A field that is `undefined` would be taken for one that is not there.
    if (kindOf(left).kind !== 'object' || [...parts.keys()].every((key) => Object.hasOwn(right as object, key)))
      return undefined;
  }
  const found = firstDifference(left, right);
  return found && { ...found, path: [...place, ...found.path] };
};
