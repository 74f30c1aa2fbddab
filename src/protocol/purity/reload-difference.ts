/**
 * Explains to an author why code computes another result on a reloaded state than on the objects that it has returned.
 * Only checkers use it. A node never sees those objects again.
 */
import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../maps/persistent-map.js';
import { isRecord } from '../values/kind.js';
import { pathText } from './storable.js';

interface Place {
  readonly path: readonly MapKey[];
  readonly value: unknown;
}

/** Bounds each search. The states of checkers are small, and a failing sequence is shrunk. */
const placesMax = 500;

const entriesOf = (value: unknown): Iterable<readonly [MapKey, unknown]> => {
  if (value instanceof MapValue) return value;
  if (Array.isArray(value)) return value.entries();
  return isRecord(value) ? Object.entries(value) : [];
};

/** The objects and negative zeros below `root`, breadth first. */
const placesIn = (root: unknown): readonly Place[] => {
  const places: Place[] = [{ path: [], value: root }];
  for (const { path, value } of places)
    for (const [key, part] of entriesOf(value)) {
      if (places.length > placesMax) return places.slice(1);
      if ((typeof part === 'object' && part !== null) || Object.is(part, -0))
        places.push({ path: [...path, key], value: part });
    }
  return places.slice(1);
};

/** Whether one of the first objects in `state` occurs twice. A state with a `Buffer` differs anyway, and is skipped. */
export const hasSharedPart = (state: unknown): boolean => {
  const objects = placesIn(state).filter(({ value }) => typeof value === 'object');
  if (objects.some(({ value }) => Buffer.isBuffer(value))) return false;
  return new Set(objects.map(({ value }) => value)).size < objects.length;
};

/** `value`, in which the part at `path` and its containers are new objects. That part keeps its own parts. */
const renewedAt = (value: unknown, [key, ...rest]: Place['path']): unknown => {
  if (typeof value === 'number') return value + 0;
  if (value instanceof Uint8Array) return new Uint8Array(value);
  const renewed = (name: MapKey, part: unknown): unknown => (name === key ? renewedAt(part, rest) : part);
  if (Array.isArray(value)) return value.map((item, i) => renewed(i, item));
  const entries = Array.from(entriesOf(value), ([name, part]) => [name as string, renewed(name, part)] as const);
  if (value instanceof MapValue)
    return value instanceof OrderedMap ? OrderedMap.of(entries) : PersistentMap.of(entries);
  return Object.setPrototypeOf(Object.fromEntries(entries), Object.getPrototypeOf(value));
};

const remedy = 'Compare IDs or contents instead of using ===, !==, indexOf, includes or a Set on objects';

const causeAt = ({ path, value }: Place, places: readonly Place[]): string => {
  const name = pathText([...path]);
  if (typeof value === 'number') return `${name} being -0, which is stored as 0. Keep the sign in a field of its own`;
  const twin = places.find((other) => other.value === value && other.path !== path);
  if (twin !== undefined)
    return `${name} and ${pathText([...twin.path])} being the same object, but each is stored as a separate copy. ${remedy}`;
  if (value instanceof Uint8Array && value.buffer.byteLength > value.length)
    return `the buffer around ${name}, of which only these bytes are stored. Store all the bytes that you read`;
  if (Array.isArray(value) && Object.keys(value).some((key) => !/^\d+$/.test(key)))
    return `an extra property of the array ${name}, of which only the items are stored. Use a plain object`;
  return `${name} being the same object as init or another constant of the module, but the state holds a copy. ${remedy}`;
};

/**
 * Says what the function `name` depends on, without a full stop. `given` holds its arguments by name, with the objects
 * as the code has returned them. `differs` runs it on other arguments, and compares the result with that on `given`.
 */
export const reloadDifference = <G extends object>(name: string, given: G, differs: (other: G) => boolean): string => {
  const places = placesIn(given);
  const cause = places.find(({ path }) => {
    try {
      return differs(renewedAt(given, path) as G);
    } catch {
      return true;
    }
  });
  const what = cause
    ? causeAt(cause, places)
    : `which objects in the state are the same, but each is stored as a separate copy. ${remedy}`;
  return `the result of ${name} depends on ${what}`;
};
