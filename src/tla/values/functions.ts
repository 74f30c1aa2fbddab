/** Builds, applies and updates functions. */
import { compare, indexIn, isSame } from './compare.js';
import { asFunction, asSet, mismatch } from './expect.js';
import { hashA, hashReplaced, keyAt } from './hash.js';
import { range } from './ranges.js';
import { has, sizeMaxOf, sortedSet } from './sets.js';
import { brief } from './show.js';
import { FunctionValue, functionFrom, itemsOf, LazyFunction, type SetValue, type Value, ValueError } from './value.js';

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
  if (f instanceof FunctionValue) {
    const index = indexOfKey(f, key);
    return index < 0 ? outsideDomain(f, key) : (f.values[index] as Value);
  }
  if (!(f instanceof LazyFunction)) return mismatch(f, 'a function, a sequence or a record');
  if (f.table !== undefined) return apply(f.table, key);
  return has(f.domain, key) ? f.at(key) : outsideDomain(f, key);
};

export const domainOf = (f: Value): SetValue => (f instanceof LazyFunction ? f : asFunction(f)).domain;

/** `f` with another value at `index`. */
export const replaced = (f: FunctionValue, index: number, value: Value): FunctionValue => {
  if (f.values[index] === value) return f;
  const values = f.values.slice();
  values[index] = value;
  const changed = new FunctionValue(f.domain, values, f.isSequence);
  hashReplaced(f, changed, index);
  return changed;
};

const eagerSizeMax = 1_024;

/** `[x \in domain |-> at(x)]`. It is lazy if the domain is large and has not been enumerated. */
export const mapped = (domain: Value, at: (key: Value) => Value): Value => {
  const set = asSet(domain);
  if (set.items === undefined && sizeMaxOf(set) > eagerSizeMax) return new LazyFunction(set, (key) => at(key));
  const values: Value[] = [];
  for (const key of itemsOf(set)) values.push(at(key));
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
    known.set(hash, [...(known.get(hash) ?? []), [key, value]]);
    return value;
  });
  return self;
};
