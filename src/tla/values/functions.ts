/** Builds, applies and updates functions. */
import type { Span } from '../syntax/source.js';
import { compare, indexIn, isSame, search } from './compare.js';
import { asFunction, asSet, mismatch } from './expect.js';
import { hashA, hashAdded, hashExtended, hashReplaced, keyAt } from './hash.js';
import { range } from './ranges.js';
import { has, sizeMaxOf, sortedSet } from './sets.js';
import { brief } from './show.js';
import {
  FunctionValue,
  functionFrom,
  itemsOf,
  LazyFunction,
  reserveValue,
  type SetValue,
  type StringTable,
  type Value,
  ValueError,
} from './value.js';

export type Entry = readonly [key: Value, value: Value];

/** The sequence of `values`. It takes over the array. */
export const sequenceOf = (values: readonly Value[]): FunctionValue =>
  new FunctionValue(range(1, values.length), values, true);

/** The function with these entries, whose keys are distinct and in any order. */
export const functionOfEntries = (entries: readonly Entry[]): FunctionValue => {
  const sorted = entries.toSorted(([a], [b]) => compare(a, b));
  return functionFrom(
    sortedSet(sorted.map(([key]) => key)),
    sorted.map(([, value]) => value),
  );
};

/** The record with these fields. */
export const recordOf = (table: StringTable, fields: Readonly<Record<string, Value | string>>): FunctionValue =>
  functionOfEntries(
    Object.entries(fields).map(([name, value]) => [
      table.string(name),
      typeof value === 'string' ? table.string(value) : value,
    ]),
  );

export const entriesOf = (f: FunctionValue): Entry[] => f.values.map((value, i) => [keyAt(f, i), value]);

/** The index of `key`'s value in `f.values`; negative if `key` is outside the domain. */
export const indexOfKey = (f: FunctionValue, key: Value): number => {
  if (f.isSequence) return typeof key === 'number' && key <= f.values.length ? key - 1 : -1;
  return indexIn(f.domain.items as readonly Value[], key);
};

const outsideDomain = (f: Value, key: Value): never => {
  throw new ValueError(`${brief(key)} is not in the domain of ${brief(f)}`);
};

/** `f[key]`. */
export const apply = (f: Value, key: Value): Value => {
  if (typeof f !== 'object' || f.tag !== 'function') return applyLazy(f, key);
  const index = indexOfKey(f, key);
  return index < 0 ? outsideDomain(f, key) : (f.values[index] as Value);
};

const applyLazy = (f: Value, key: Value): Value => {
  if (!(f instanceof LazyFunction)) return mismatch(f, 'a function, a sequence or a record');
  if (f.table !== undefined) return apply(f.table, key);
  return has(f.domain, key) ? f.at(key) : outsideDomain(f, key);
};

export const domainOf = (f: Value): SetValue => (typeof f === 'object' && f.tag === 'lazy' ? f : asFunction(f)).domain;

/** `f @@ key :> value`, which is how a message joins a bag. */
export const extended = (f: FunctionValue, key: Value, value: Value): FunctionValue => {
  const keys = itemsOf(f.domain);
  const index = -1 - search(keys, key);
  if (index < 0) return f;
  const larger = functionFrom(sortedSet(keys.toSpliced(index, 0, key)), f.values.toSpliced(index, 0, value));
  hashExtended(f, larger, key, value);
  hashAdded(f.domain, larger.domain, key);
  return larger;
};

/** `f` with another value at `index`. */
export const replaced = (f: FunctionValue, index: number, value: Value): FunctionValue => {
  if (f.values[index] === value) return f;
  const values = f.values.slice();
  values[index] = value;
  const changed = new FunctionValue(f.domain, values, f.isSequence);
  hashReplaced(f, changed, index);
  return changed;
};

const isPartial = (f: Value): f is LazyFunction => f instanceof LazyFunction && f.isPartial;

/**
 * The table in which EXCEPT looks for `key`. Of a partial function it has only that key, with its value if `needsOld`.
 */
export const tableAround = (f: Value, key: Value, needsOld: boolean): FunctionValue => {
  if (typeof f === 'object' && f.tag === 'function') return f;
  if (!isPartial(f)) return asFunction(f);
  return functionOfEntries(has(f.domain, key) ? [[key, needsOld && f.at(key)]] : []);
};

/** `f` with another value at `index` of its `tableAround`. */
export const updated = (f: Value, table: FunctionValue, index: number, value: Value): Value =>
  f === table || !isPartial(f) ? replaced(table, index, value) : overlaid(f, keyAt(table, index), value);

const overlaid = (f: LazyFunction, key: Value, value: Value): Value =>
  new LazyFunction(f.domain, (other) => (isSame(other, key) ? value : f.at(other)), true);

const eagerSizeMax = 1_024;

/**
 * `[x \in domain |-> at(x)]`. It is lazy if the domain is large and has not been enumerated. It is also lazy if a value
 * is undefined, because that is an error only where the value is used. `site` gives the place of the last error.
 */
export const mapped = (domain: Value, at: (key: Value) => Value, site: () => Span | undefined): Value => {
  const set = asSet(domain);
  if (set.items === undefined && sizeMaxOf(set) > eagerSizeMax) return new LazyFunction(set, (key) => at(key));
  const keys = itemsOf(set);
  // An array that grows by `push` has spare room, which every queued state would keep.
  const values = keys.slice();
  let count = 0;
  try {
    for (; count < keys.length; count++) values[count] = at(keys[count] as Value);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    error.span ??= site();
    const onDemand = (key: Value): Value => {
      const index = indexIn(keys, key);
      if (index === count) throw error;
      return index >= 0 && index < count ? (values[index] as Value) : at(key);
    };
    return new LazyFunction(set, onDemand, true);
  }
  return functionFrom(set, values);
};

/** `f[x \in domain] == at(x, f)`. Each value is computed once, when it is first needed. */
export const recursiveFunction = (domain: Value, at: (key: Value, self: Value) => Value): LazyFunction => {
  const known = new Map<number, Entry[]>();
  const self: LazyFunction = new LazyFunction(asSet(domain), (key) => {
    const hash = hashA(key);
    const found = known.get(hash)?.find(([other]) => isSame(key, other));
    if (found !== undefined) return found[1];
    const value = at(key, self);
    reserveValue(0);
    known.set(hash, [...(known.get(hash) ?? []), [key, value]]);
    return value;
  });
  return self;
};
