/**
 * Copies the changed parts of a state into the form that a reload gives: a frozen tree, in which no object occurs twice
 * and none is known to the user's module. A new object cannot be told from a constant of the module, so both are
 * copied. A part of the previous state is reused only within its own container, and at most once.
 *
 * The result and the refusals are part of executing a log, so a change of them needs a protocol version.
 */

import { isDeepStrictEqual } from 'node:util';
import { fieldAt } from '../../platform/field.js';
import { BytesMap } from '../maps/bytes-map.js';
import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../maps/persistent-map.js';
import { SequenceMap } from '../maps/sequence-map.js';
import { SharedOrderedMap } from '../maps/shared-ordered-map.js';
import { hole, isStoredBare, isStoredSparse, madeBare, withHoles } from '../values/exact-forms.js';
import { isRecord, type PlainObject } from '../values/kind.js';
import { searchable } from '../values/shared-run.js';
import {
  depthMax,
  freeze,
  isFreezing,
  noteFrozen,
  pathText,
  symbolKeyWords,
  tooDeepWords,
  unstorableWords,
} from './storable.js';

type AnyMap = MapValue<MapKey, unknown>;
type Fields = Record<string, unknown>;

/**
 * Whose value is copied. A `request` can fail alone, so it is refused if a property would be lost or the copies would
 * be excessive. Any other `step` could only stop its node, so it loses the property. A `reload` stands for writing and
 * reading a value, which also loses the forms that exact-forms.ts has not registered.
 */
export type Occasion = 'request' | 'step' | 'reload';

/** What a copy has lost, without failing. */
export type Loss = 'Buffer' | 'property';

/** A part cannot be stored. The message has its path, and no full stop. */
export class NotStorable extends Error {
  override readonly name = 'NotStorable';
}

/**
 * How many values a request may add by storing objects repeatedly, or by leaving holes. Each other value that it stores
 * raises the limit, so that a migration can give the same defaults to any number of records.
 */
const repeats = { valuesMax: 2_000_000, perValue: 32, bytesPerValue: 16 };

/** A change of fewer values is far from that limit, so its objects are not recorded. */
const untrackedValuesMax = 1024;

/** The linear searches for moved items in one array. After that, an index of its items costs less. */
const searchesMax = 4;

/** From this length on, listing an array's keys costs far more than copying it. */
const longArrayMin = 64;

const noItems: readonly unknown[] = [];
const noFields: PlainObject = Object.freeze({});

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/** The usual primitives, which need no conversion. It excludes both zeros and NaN. */
const isStoredScalar = (value: unknown): boolean =>
  typeof value === 'string' || typeof value === 'boolean' || value === null || (typeof value === 'number' && !!value);

/** False for most new objects, which then need no search among the stored ones. */
const mayBeStored = (value: object): boolean =>
  !Object.isExtensible(value) || value instanceof MapValue || value instanceof Uint8Array || !isFreezing();

/** The first own property of `items` that is not an item. In a long array, only enumerable ones are found. */
const extraKeyOf = (items: readonly unknown[]): string | symbol | undefined => {
  // This comparison lists the keys that are not indexes without visiting the others, which JavaScript itself cannot.
  if (items.length >= longArrayMin && isDeepStrictEqual(items, noItems.concat(items))) return undefined;
  const keys = Reflect.ownKeys(items);
  return keys[keys.lastIndexOf('length') + 1];
};

const copiedMapWords =
  'holds the private fields of a map, as structuredClone, JSON or a spread copies them, and is no longer a map. Keep the map itself, which never changes, and copy only the plain parts of the state';

/** Such a copy could be stored, but no request could read its entries again. */
const isCopiedMap = (firstKey: string | undefined, fields: PlainObject): boolean => {
  if (firstKey !== 'trie' && firstKey !== 'tree') return false;
  const { trie, count, tree } = fields;
  if (Array.isArray(trie)) return isObject(trie[0]) && typeof trie[1] === 'number' && typeof count === 'number';
  return isObject(tree) && 'owner' in tree && ('digits' in tree || ('keys' in tree && 'values' in tree));
};

/** The items of the previous array, each of which can be taken once. */
class EarlierItems {
  readonly items: readonly unknown[];
  readonly #isTaken: Uint8Array;
  #searches = 0;
  #positions: Map<unknown, number> | undefined;

  constructor(items: readonly unknown[]) {
    this.items = searchable(items);
    this.#isTaken = new Uint8Array(items.length);
  }

  /** Whether the item at `position` was still free. */
  take(position: number): boolean {
    if (this.#isTaken[position] !== 0) return false;
    this.#isTaken[position] = 1;
    return true;
  }

  /** -1 if `item` is absent. */
  positionOf(item: object): number {
    if (this.items.length === 0 || !mayBeStored(item)) return -1;
    if (this.#searches++ < searchesMax) return this.items.indexOf(item);
    this.#positions ??= new Map(this.items.map((one, i) => [one, i] as const).filter(([one]) => isObject(one)));
    return this.#positions.get(item) ?? -1;
  }
}

class Copier {
  readonly #occasion: Occasion;
  readonly #onLoss: ((loss: Loss) => void) | undefined;
  readonly #path: MapKey[] = [];
  #copied: Set<object> | undefined;
  #firstValues = 0;
  #repeatedValues = 0;

  constructor(occasion: Occasion, onLoss: ((loss: Loss) => void) | undefined) {
    this.#occasion = occasion;
    this.#onLoss = onLoss;
  }

  /** The stored form of `value`. It may use parts of `was`, which no other part of the result does. */
  part(was: unknown, value: unknown): unknown {
    if (typeof value === 'number') return Number.isNaN(value) ? Number.NaN : value + 0;
    if (typeof value === 'function' || typeof value === 'symbol') this.#refuse(unstorableWords(value));
    if (value === was || !isObject(value)) return value;
    if (this.#path.length >= depthMax) this.#refuse(tooDeepWords);
    const prototype: unknown = Object.getPrototypeOf(value);
    if (prototype === Object.prototype || (prototype === null && value !== Object.prototype))
      return this.#object(isRecord(was) ? was : noFields, value as PlainObject, prototype === null);
    if (prototype === Array.prototype && Array.isArray(value))
      return this.#array(Array.isArray(was) ? was : noItems, value);
    if (value instanceof MapValue) return this.#map(was, value);
    if (!(value instanceof Uint8Array)) return this.#refuse(unstorableWords(value));
    if (prototype !== Uint8Array.prototype) this.#onLoss?.('Buffer');
    this.#charge(value, Math.ceil(value.length / repeats.bytesPerValue));
    const bytes = new Uint8Array(value);
    freeze(bytes);
    return bytes;
  }

  #partAt(key: MapKey, was: unknown, value: unknown): unknown {
    this.#path.push(key);
    const part = this.part(was, value);
    this.#path.pop();
    return part;
  }

  #object(was: PlainObject, value: PlainObject, isBare: boolean): object {
    const copy: Fields = { ...value };
    const keys = Object.keys(copy);
    this.#charge(value, keys.length);
    if (Object.getOwnPropertySymbols(value).length > 0) this.#refuse(symbolKeyWords);
    if (this.#occasion !== 'reload') {
      if (isCopiedMap(keys[0], copy)) this.#refuse(copiedMapWords);
      const names = Object.getOwnPropertyNames(value);
      if (names.length > keys.length) this.#lose(names.find((name) => !Object.hasOwn(copy, name)));
    }
    let mayHaveMoved = false;
    const changed: string[] = [];
    for (const key of keys) {
      const field = fieldAt(copy, key);
      if (isStoredScalar(field)) continue;
      // A fixed field may hold a function, but a step may also have copied an inherited one, such as `constructor`.
      if (field !== 0 && field === fieldAt(was, key) && Object.hasOwn(was, key)) continue;
      mayHaveMoved ||= isObject(field) && mayBeStored(field);
      changed.push(key);
    }
    const moved = mayHaveMoved && was !== noFields ? movedFields(was, copy, changed) : undefined;
    for (const key of changed) {
      const field = fieldAt(copy, key);
      const old = Object.hasOwn(was, key) ? fieldAt(was, key) : undefined;
      if (moved?.get(field) !== key) copy[key] = this.#partAt(key, moved?.has(old) ? undefined : old, field);
    }
    if (isBare && (this.#occasion !== 'reload' || isStoredBare(value))) madeBare(copy);
    return isFreezing() ? Object.freeze(copy) : copy;
  }

  #array(was: readonly unknown[], value: readonly unknown[]): readonly unknown[] {
    const earlier = new EarlierItems(was);
    const keepsHoles = this.#occasion !== 'reload' || isStoredSparse(value);
    const copy: unknown[] = [];
    // Pairs of an index and the position of the item that it has probably replaced.
    const changed: number[] = [];
    let holes = 0;
    for (let i = 0, shift = 0; i < value.length; i++) {
      const item = value[i];
      copy.push(item);
      if (!isObject(item)) {
        if (isStoredScalar(item)) continue;
        if (item !== undefined || i in value) copy[i] = this.#partAt(i, undefined, item);
        else {
          if (keepsHoles) copy[i] = hole;
          holes++;
          this.#chargeRepeats(1);
        }
        continue;
      }
      const position = item === earlier.items[i + shift] ? i + shift : earlier.positionOf(item);
      if (position >= 0 && earlier.take(position)) shift = position - i;
      else changed.push(i, i + shift);
    }
    this.#charge(value, value.length - holes);
    if (this.#occasion !== 'reload') this.#lose(extraKeyOf(value));
    for (let n = 0; n < changed.length; n += 2) {
      const i = changed[n] as number;
      const position = changed[n + 1] as number;
      copy[i] = this.#partAt(i, earlier.take(position) ? earlier.items[position] : undefined, copy[i]);
    }
    // The slice has no spare capacity.
    const items = holes > 0 ? withHoles(copy.slice()) : copy.slice();
    return isFreezing() ? Object.freeze(items) : items;
  }

  /** The result is built on the previous map, because `diff` does not report a 0 that has become -0. */
  #map(before: unknown, value: AnyMap): AnyMap {
    // An application can extend a built-in store. Its maps hold packed copies, and a reload restores their classes.
    if (value instanceof BytesMap || value instanceof SharedOrderedMap) return value;
    const empty = value instanceof OrderedMap ? OrderedMap.empty() : PersistentMap.empty();
    // A difference from a much larger map, as after clearing one, would cost more than the new map itself.
    const isRelated = before instanceof MapValue && before.constructor === empty.constructor;
    const was = (isRelated && before.size <= 2 * value.size ? before : empty) as PersistentMap<MapKey, unknown>;
    let keys = was === empty ? [...value.keys()] : value.diff(was);
    // The order of a tree's difference depends on its history, but all replicas must refuse the same part.
    if (value instanceof OrderedMap && was !== empty && keys.length > 1) keys = keys.toSorted();
    if (was === empty) this.#charge(value, keys.length);
    if (this.#occasion !== 'reload' && !(value instanceof SequenceMap))
      for (const name in value) if (!(name in empty)) this.#lose(name);
    const moved = was !== empty && keys.length > 1 ? movedEntries(was, value, keys) : undefined;
    const map = was.withMutations((draft) => {
      for (const key of keys) {
        if (typeof key !== 'string' && (typeof key !== 'number' || value instanceof OrderedMap))
          this.#refuse(`has a key of type ${typeof key}, which cannot be stored. Use a string`);
        const item = value.get(key);
        // Whether `diff` reports an unchanged NaN depends on the nodes that the maps share.
        if (was !== empty && !Number.isNaN(item)) this.#firstValues++;
        const old = isObject(item) ? was.get(key) : undefined;
        if (item === undefined) draft.delete(key);
        else if (moved?.get(item) === key) draft.set(key, item);
        else draft.set(key, this.#partAt(key, moved?.has(old) ? undefined : old, item));
      }
    });
    noteFrozen(map);
    return map;
  }

  #charge(container: object, values: number): void {
    if (this.#occasion !== 'request') return;
    if (this.#copied?.has(container)) this.#chargeRepeats(values + 1);
    else {
      this.#firstValues += values + 1;
      if (this.#firstValues > untrackedValuesMax) this.#copied = (this.#copied ?? new Set()).add(container);
    }
  }

  #chargeRepeats(values: number): void {
    this.#repeatedValues += values;
    if (this.#occasion === 'request' && this.#repeatedValues > repeats.valuesMax + repeats.perValue * this.#firstValues)
      this.#refuse(
        `expands to more than ${repeats.valuesMax} values, because each reference to an object is stored as a copy, and each hole of an array as an item. Store a shared object once and refer to it by a key, and use PersistentMap for a sparse array`,
      );
  }

  #lose(key: string | symbol | undefined): void {
    if (key === undefined) return;
    if (this.#occasion === 'request')
      this.#refuse(
        `has the extra or non-enumerable property ${JSON.stringify(String(key))}, which a restart would lose. Copy what you need into a plain object or array, such as { ...match.groups } or [...match]`,
      );
    this.#onLoss?.('property');
  }

  #refuse(what: string): never {
    throw new NotStorable(`${pathText(['state', ...this.#path])} ${what}`);
  }
}

/** Gives each of the `released` objects to the first of `keys` that has it now. */
const claims = <K>(released: readonly unknown[], keys: readonly K[], at: (key: K) => unknown): Map<unknown, K> => {
  const free = new Set(released);
  const claimed = new Map<unknown, K>();
  for (const key of keys) {
    const value = at(key);
    if (isObject(value) && free.delete(value)) claimed.set(value, key);
  }
  return claimed;
};

/** The new field of each object that has left its field of `was`. */
const movedFields = (
  was: PlainObject,
  now: PlainObject,
  changed: readonly string[],
): Map<unknown, string> | undefined => {
  const released: unknown[] = [];
  let isAnyMoved = changed.length > 1;
  for (const key in was) {
    const old = fieldAt(was, key);
    if (!isObject(old) || old === fieldAt(now, key)) continue;
    released.push(old);
    isAnyMoved ||= key !== changed[0];
  }
  return isAnyMoved ? claims(released, changed, (key) => fieldAt(now, key)) : undefined;
};

/** The new key of each object that has left its entry of `was`. */
const movedEntries = (was: AnyMap, now: AnyMap, keys: readonly MapKey[]): Map<unknown, MapKey> | undefined => {
  const at = (key: MapKey): unknown => now.get(key);
  const candidates = keys.filter((key) => isObject(at(key)) && mayBeStored(at(key) as object));
  if (candidates.length === 0) return undefined;
  return claims(
    keys.map((key) => was.get(key)),
    candidates,
    at,
  );
};

/**
 * `after` in its stored form. It shares the unchanged parts with `before`, which must be in that form. The cost is
 * proportional to the change. Throws a `NotStorable`.
 */
export const storedForm = <S>(before: unknown, after: S, occasion: Occasion, onLoss?: (loss: Loss) => void): S =>
  new Copier(occasion, onLoss).part(before, after) as S;
