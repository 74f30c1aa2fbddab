/**
 * The rule of release 0.8.0, which only its logs still need: a user's code gets a `Buffer` back as the plain
 * `Uint8Array` that a reload gives. Later protocol versions have the general rule of reloaded.ts.
 */

import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { PersistentMap } from '../maps/persistent-map.js';
import { isPlainObject, type PlainObject } from '../values/kind.js';
import { warnOfLoss } from './reloaded.js';
import { freeze, mayHoldBuffers, storageMistake } from './storable.js';

type AnyMap = MapValue<string | number, unknown>;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** A state that is not storable may be circular. */
const depthMax = 200;

/** The plain form of each state and each map that has been searched. A step runs several times on the same state. */
const plainForms = new WeakMap<object, unknown>();

const remembered = (value: object, convert: () => unknown): unknown => {
  const result = plainForms.get(value) ?? convert();
  plainForms.set(value, result).set(result as object, result);
  return result;
};

const plainMap = (known: unknown, map: AnyMap, depth: number): unknown => {
  const was: AnyMap | undefined = known instanceof MapValue && known.size <= 2 * map.size ? known : undefined;
  const changes = new Map<string | number, unknown>();
  for (const key of was === undefined ? map.keys() : map.diff(was)) {
    const value = map.get(key);
    const converted = plain(was?.get(key), value, depth);
    if (!Object.is(converted, value)) changes.set(key, converted);
  }
  if (changes.size === 0) return map;
  const base = map instanceof PersistentMap || map instanceof OrderedMap ? map : PersistentMap.of([...map]);
  return (base as PersistentMap<string | number, unknown>).withMutations((draft) => {
    for (const [key, value] of changes) draft.set(key, value);
  });
};

/** `value`, or a copy with plain bytes. The parts that it shares with `known` are skipped. */
const plain = (known: unknown, value: unknown, depth = 0): unknown => {
  if (value === known || !isObject(value) || depth === depthMax) return value;
  if (value instanceof Uint8Array)
    return Object.getPrototypeOf(value) === Uint8Array.prototype ? value : new Uint8Array(value);
  if (value instanceof MapValue) return remembered(value, () => plainMap(known, value, depth + 1));
  const was = (isObject(known) ? known : {}) as PlainObject;
  if (Array.isArray(value)) {
    const items = value.map((item, i) => plain(was[i], item, depth + 1));
    return items.every((item, i) => Object.is(item, value[i])) ? value : items;
  }
  if (!isPlainObject(value)) return value;
  const fields = Object.entries(value).map(([key, field]) => [key, plain(was[key], field, depth + 1)] as const);
  if (fields.every(([key, field]) => Object.is(field, value[key]))) return value;
  return Object.setPrototypeOf(Object.fromEntries(fields), Object.getPrototypeOf(value));
};

const plainBeside = <S>(knownOf: ((state: S) => unknown) | undefined, state: S): S => {
  if (!mayHoldBuffers() || !isObject(state)) return state;
  return remembered(state, () => {
    const result = plain(knownOf?.(state), state);
    if (result === state) return state;
    // This freezes only the copied parts, whereas `freeze` would visit every value of a changed map.
    storageMistake(state, result);
    warnOfLoss('Buffer');
    return result;
  }) as S;
};

/**
 * `state` without the Buffers that it has from its initial value or from an earlier protocol version. `fixedOf` returns
 * the fields that are never stored, and so keep theirs.
 */
export const plainState = <S>(state: S, fixedOf?: (state: S) => unknown): S => {
  freeze(state);
  return plainBeside(fixedOf, state);
};

/**
 * Runs `step`, which must check that its state is storable, with plain bytes before and after. An unchanged state keeps
 * its identity, by which a leader recognizes a read.
 */
export const withPlainBytes = <S, R extends { readonly state: unknown } | undefined>(
  state: S,
  step: (state: S) => R,
  fixedOf?: (state: S) => unknown,
): R => {
  const before = plainState(state, fixedOf);
  const result = step(before);
  if (result === undefined) return result;
  const after = result.state === before ? state : plainBeside(() => before, result.state);
  return Object.is(after, result.state) ? result : { ...result, state: after };
};
