/**
 * A JSON form of protocol values, for traces and journals. As in the ITF format of Apalache and Quint, types that JSON
 * lacks become objects with one tagged key: `{"#map": [[key, value], ...]}`, `{"#ordered": ...}` for an `OrderedMap`,
 * `{"#bytes": base64}`, `{"#bigint": digits}`, `{"#number": "NaN"}` and `{"#undefined": true}`. Exact forms add
 * `{"#bare": pairs}` and `{"#hole": true}`. An object with a key that starts with `#` becomes `{"#object": [[key,
 * value], ...]}`. -0 is written as 0, which equals it.
 */

import { fieldAt } from '../../platform/field.js';
import { E } from '../../spec/prelude.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../maps/persistent-map.js';
import { hole, isStoredBare, itemsToStore, madeBare, withHoles } from './exact-forms.js';
import { kindOf, type PlainObject, type Primitive } from './kind.js';

/**
 * Converts `value` to a JSON-compatible form that shares no memory with it.
 * `fromPlain(JSON.parse(JSON.stringify(toPlain(v))))` restores a value equal to `v`.
 */
export const toPlain = (value: unknown): unknown => {
  if (value === hole) return { '#hole': true };
  return plainOf(Array.isArray(value) ? itemsToStore(value) : value, toPlain, storedObject);
};

/** `toPlain` with sorted fields and without `undefined` ones, unless an object needs the tag `#object`. */
export const toSortedPlain = (value: unknown): unknown =>
  typeof value === 'string' ? value : plainOf(value, toSortedPlain, sortedObject);

/** The JSON of `toSortedPlain` for users, who write a bigint as a string of digits. Reading it back needs its type. */
export const decimalJsonOf = (value: unknown): string =>
  JSON.stringify(toSortedPlain(value), (_, plain) => plain?.['#bigint'] ?? plain);

type Convert = (value: unknown) => unknown;

const plainObject = (object: PlainObject, convert: Convert): unknown => {
  const fields = Object.entries(object).map(([key, item]): [string, unknown] => [key, convert(item)]);
  return fields.some(([key]) => key.startsWith('#')) ? { '#object': fields } : Object.fromEntries(fields);
};

const storedObject = (object: PlainObject, convert: Convert): unknown =>
  isStoredBare(object)
    ? { '#bare': Object.entries(object).map(([key, item]) => [key, convert(item)]) }
    : plainObject(object, convert);

/** The names of the last record's fields, as they came and sorted. The records of a list usually have the same ones. */
let lastNames: { readonly given: readonly string[]; readonly sorted: readonly string[] } = { given: [], sorted: [] };

const sortedObject = (object: PlainObject, convert: Convert): unknown => {
  const given = Object.keys(object);
  if (given.length !== lastNames.given.length || given.some((name, i) => name !== lastNames.given[i])) {
    if (given.some((name) => name.startsWith('#'))) return plainObject(object, convert);
    lastNames = { given, sorted: given.toSorted() };
  }
  // Without a prototype, `__proto__` is an ordinary field.
  const fields: Record<string, unknown> = Object.hasOwn(object, '__proto__') ? Object.create(null) : {};
  for (const name of lastNames.sorted) {
    const field = object[name];
    if (field !== undefined) fields[name] = convert(field);
  }
  return fields;
};

const plainOf = (value: unknown, convert: Convert, convertObject: typeof plainObject): unknown => {
  const v = kindOf(value);
  switch (v.kind) {
    case 'primitive':
      return plainPrimitive(v.value);
    case 'bytes':
      return { '#bytes': base64Of(v.value) };
    case 'array':
      // `map` would keep the holes of a sparse array, which JSON turns into null.
      return (v.value.includes(undefined) ? [...v.value] : v.value).map(convert);
    case 'map':
      return {
        [v.value instanceof OrderedMap ? '#ordered' : '#map']: Array.from(v.value, ([key, item]) => [
          key,
          convert(item),
        ]),
      };
    case 'object':
      return convertObject(v.value, convert);
  }
};

/** `JSON.stringify(toPlain(value))`, with a fast path for bytes, which dominate large states and need no escaping. */
export const plainText = (value: unknown): string =>
  value instanceof Uint8Array ? `{"#bytes":"${base64Of(value)}"}` : JSON.stringify(toPlain(value));

const base64Of = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');

const plainPrimitive = (value: Primitive): unknown => {
  if (value === undefined) return { '#undefined': true };
  if (typeof value === 'bigint') return { '#bigint': value.toString() };
  if (typeof value === 'number' && !Number.isFinite(value)) return { '#number': String(value) };
  return value === 0 ? 0 : value;
};

/** The inverse of `toPlain`. Safe for untrusted JSON: it never throws, and `Left` describes the problem. */
export const fromPlain = (plain: unknown): E.Either<string, unknown> => read(plain, depthMax, true);

/** The inverse of `toSortedPlain`. It refuses the tags of exact forms, as the replicas of earlier releases do. */
export const fromSortedPlain = (plain: unknown): E.Either<string, unknown> => read(plain, depthMax, false);

/** Whether `json`, a result of `JSON.parse`, is valid and has no tags. `fromSortedPlain` would then only copy it. */
export const isUntagged = (json: unknown, depth = depthMax): boolean => {
  if (depth === 0) return false;
  if (typeof json !== 'object' || json === null) return typeof json !== 'number' || Number.isFinite(json);
  if (Array.isArray(json)) return json.every((item) => isUntagged(item, depth - 1));
  for (const key in json) if (key[0] === '#' || !isUntagged(fieldAt(json as PlainObject, key), depth - 1)) return false;
  return true;
};

/** Deeper nesting is refused, so that untrusted JSON cannot exhaust the stack. */
const depthMax = 200;

type Result = E.Either<string, unknown>;

const read = (plain: unknown, depth: number, isExact: boolean): Result => {
  if (depth === 0) return E.left(`nested deeper than ${depthMax}`);
  if (typeof plain !== 'object' || plain === null) return readPrimitive(plain);
  if (Array.isArray(plain)) return readArray(plain, depth, isExact);
  const keys = Object.keys(plain);
  const key = keys.find((k) => k.startsWith('#'));
  if (key === undefined) {
    const items = readAll(Object.values(plain), depth, isExact);
    return E.isLeft(items) ? items : E.right(Object.fromEntries(keys.map((k, i) => [k, items.right[i]])));
  }
  if (keys.length > 1) return E.left(`${JSON.stringify(key)} together with other keys`);
  return readTagged(key, (plain as Readonly<Record<string, unknown>>)[key], depth, isExact);
};

const readPrimitive = (plain: unknown): Result =>
  plain === null || typeof plain === 'string' || typeof plain === 'boolean' || Number.isFinite(plain)
    ? E.right(plain)
    : E.left(`a ${typeof plain}, which JSON cannot represent`);

const readAll = (items: readonly unknown[], depth: number, isExact: boolean): E.Either<string, unknown[]> => {
  const values: unknown[] = [];
  for (const item of items) {
    const value = read(item, depth - 1, isExact);
    if (E.isLeft(value)) return value;
    values.push(value.right);
  }
  return E.right(values);
};

const isHole = (plain: unknown): boolean => (plain as PlainObject | null)?.['#hole'] === true;

const readArray = (items: readonly unknown[], depth: number, isExact: boolean): Result => {
  if (!isExact || !items.some(isHole)) return readAll(items, depth, isExact);
  const values = readAll(
    items.map((item) => (isHole(item) ? null : item)),
    depth,
    isExact,
  );
  return E.isLeft(values)
    ? values
    : E.right(withHoles(values.right.map((value, i) => (isHole(items[i]) ? hole : value))));
};

const readTagged = (tag: string, body: unknown, depth: number, isExact: boolean): Result => {
  if (tag === '#bare' && isExact) {
    const fields = readPairs(body, depth, isExact, isText);
    return E.isLeft(fields) ? fields : E.right(madeBare(Object.fromEntries(fields.right)));
  }
  switch (tag) {
    case '#undefined':
      return body === true ? E.right(undefined) : E.left('"#undefined" without true');
    case '#bigint':
      return typeof body === 'string' && /^(0|-?[1-9]\d*)$/.test(body)
        ? E.right(BigInt(body))
        : E.left('"#bigint" without decimal digits');
    case '#number':
      return typeof body === 'string' && ['NaN', 'Infinity', '-Infinity'].includes(body)
        ? E.right(Number(body))
        : E.left('"#number" without one of NaN, Infinity, -Infinity');
    case '#bytes':
      return readBytes(body);
    case '#map': {
      const entries = readEntries(body, depth, isExact, isMapKey);
      return E.isLeft(entries) ? entries : E.right(PersistentMap.of(entries.right));
    }
    case '#ordered': {
      const entries = readEntries(body, depth, isExact, isText);
      return E.isLeft(entries) ? entries : E.right(OrderedMap.of(entries.right as readonly [string, unknown][]));
    }
    case '#object': {
      const fields = readPairs(body, depth, isExact, isText);
      return E.isLeft(fields) ? fields : E.right(Object.fromEntries(fields.right));
    }
    default:
      return E.left(`unknown tag ${JSON.stringify(tag.slice(0, 40))}`);
  }
};

const readBytes = (body: unknown): Result => {
  // The reader of checkpoints decodes long byte strings itself.
  if (body instanceof Uint8Array) return E.right(body);
  if (typeof body !== 'string') return E.left('"#bytes" without text');
  const bytes = Buffer.from(body, 'base64');
  return bytes.toString('base64') === body
    ? E.right(new Uint8Array(bytes))
    : E.left('"#bytes" without canonical base64');
};

const isText = (key: unknown): boolean => typeof key === 'string';

const isMapKey = (key: unknown): boolean =>
  isText(key) || (Number.isSafeInteger(key) && (key as number) >= 0 && !Object.is(key, -0));

const readEntries = (
  body: unknown,
  depth: number,
  isExact: boolean,
  isKey: (key: unknown) => boolean,
): ReturnType<typeof readPairs> => {
  const entries = readPairs(body, depth, isExact, isKey);
  const lacksValue = E.isRight(entries) && entries.right.some(([, value]) => value === undefined);
  return lacksValue ? E.left('a map with an undefined value') : entries;
};

/** Pairs with distinct keys. */
const readPairs = (
  body: unknown,
  depth: number,
  isExact: boolean,
  isKey: (key: unknown) => boolean,
): E.Either<string, readonly [MapKey, unknown][]> => {
  if (!Array.isArray(body)) return E.left('a tag that needs a list of pairs');
  const seen = new Set<unknown>();
  const pairs: [MapKey, unknown][] = [];
  for (const pair of body as readonly unknown[]) {
    if (!Array.isArray(pair) || pair.length !== 2 || !isKey(pair[0])) return E.left('a pair with an invalid key');
    if (seen.has(pair[0])) return E.left('a key that occurs twice');
    seen.add(pair[0]);
    const value = read(pair[1], depth - 1, isExact);
    if (E.isLeft(value)) return value;
    pairs.push([pair[0] as MapKey, value.right]);
  }
  return E.right(pairs);
};
