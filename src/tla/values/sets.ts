/** The operations of set theory. They enumerate a lazy set only if the answer needs it. */
import { compare, equalIn, indexIn, search } from './compare.js';
import { asSet, elementsOf } from './expect.js';
import { hashAdded } from './hash.js';
import { brief } from './show.js';
import {
  elementsMax,
  emptySet,
  itemsOf,
  reserveValue,
  type SetRule,
  SetValue,
  type Value,
  ValueError,
} from './value.js';

export const sizeMaxOf = (set: SetValue): number => set.rule?.sizeMax ?? itemsOf(set).length;

export const isSizeExact = (set: SetValue): boolean => set.rule?.isSizeExact ?? true;

const isListed = (set: SetValue): boolean => set.items !== undefined;

export const lazySet = (rule: SetRule): SetValue => new SetValue(undefined, rule);

/** Adds an element to a set that is being built. Throws a `ValueError` if it becomes too large. */
export const collect = (items: Value[], item: Value): void => {
  reserveValue(0);
  if (items.push(item) % elementsMax !== 0) return;
  reserveValue(4 * items.length);
  const distinct = normalized(items);
  if (distinct.length > elementsMax)
    throw new ValueError(`this set cannot be enumerated: it has more than ${elementsMax} elements`);
  if (distinct.length > elementsMax / 2) return;
  items.length = 0;
  for (const kept of distinct) items.push(kept);
};

/** Sorts `items` in place and removes duplicates. */
const normalized = (items: Value[]): Value[] => {
  let isAscending = true;
  for (let i = 1; isAscending && i < items.length; i++)
    isAscending = compare(items[i - 1] as Value, items[i] as Value) < 0;
  if (isAscending) return items;
  return items.sort(compare).filter((item, i) => i === 0 || compare(items[i - 1] as Value, item) !== 0);
};

/** The set of `items`, which are in any order. It takes over the array. */
export const setOf = (items: Value[]): SetValue => (items.length === 0 ? emptySet : new SetValue(normalized(items)));

/** The set of `items`, which are sorted and distinct. */
export const sortedSet = (items: readonly Value[]): SetValue => (items.length === 0 ? emptySet : new SetValue(items));

const contains = ({ items, rule, weight }: SetValue, value: Value): boolean => {
  if (items === undefined) return (rule as SetRule).has(value);
  // The elements of a hashed set are hashed, so a value that was just built is not among them.
  const isNew = weight > 0 && typeof value === 'object' && value.weight === 0;
  return (isNew ? equalIn(items, value) : indexIn(items, value)) >= 0;
};

/** A state shares most parts with its predecessor, so a type invariant need only look at the parts that are new. */
export const has = (set: SetValue, value: Value): boolean => {
  if (set.id === 0 || typeof value !== 'object' || value.tag === 'atom' || value.tag === 'lazy')
    return contains(set, value);
  if (value.memberOf === set.id) return true;
  if (!contains(set, value)) return false;
  value.memberOf = set.id;
  return true;
};

/** Larger lazy sets are visited without being kept. */
const listedSizeMax = 2 ** 18;
const visitsMax = 2 ** 25;

/** The elements in any order, perhaps repeated. Listing the set instead would make later filters of it eager. */
const visitsOf = (set: SetValue): IteratorObject<Value> =>
  Iterator.from(sizeMaxOf(set) === 0 ? [] : (set.rule?.visit?.() ?? set.rule?.stream?.() ?? itemsOf(set)));

/**
 * The number of elements, counted up to 1 or 2. `undefined` if that is too costly or fails. It stops early, because a
 * type invariant may build its filter in every state.
 */
export const sizeUpTo = (set: SetValue, limit: 1 | 2): number | undefined => {
  const sizeMax = sizeMaxOf(set);
  if (isSizeExact(set) || sizeMax === 0) return Math.min(sizeMax, limit);
  if (sizeMax > listedSizeMax) return undefined;
  try {
    const first = visitsOf(set).find(() => true);
    if (first === undefined) return 0;
    return limit === 2 && visitsOf(set).some((item) => compare(item, first) !== 0) ? 2 : 1;
  } catch (error) {
    // A filter may have no value for an element that no test of membership asks about.
    if (error instanceof ValueError) return undefined;
    throw error;
  }
};

function* boundedStream(rule: SetRule): Generator<Value> {
  let visits = 0;
  for (const item of rule.stream?.() ?? []) {
    if (++visits > visitsMax)
      throw new ValueError(`the set ${rule.show()} cannot be enumerated: it has more than ${visitsMax} elements`);
    reserveValue(0);
    yield item;
  }
}

/** The elements in ascending order, for loops that may end early. The result can be iterated more than once. */
export const streamOf = (value: Value): Iterable<Value> => {
  const set = asSet(value);
  return set.items ?? streamOfLazy(set);
};

const streamOfLazy = (set: SetValue): Iterable<Value> => {
  const { rule } = set;
  if (rule?.stream === undefined || rule.sizeMax <= listedSizeMax || !Number.isFinite(rule.sizeMax))
    return itemsOf(set);
  return { [Symbol.iterator]: () => boundedStream(rule) };
};

/** The number of elements of a finite set, which may exceed the range of integers. */
export const countOf = (set: SetValue): bigint =>
  set.rule?.count !== undefined && Number.isFinite(set.rule.sizeMax) ? set.rule.count() : BigInt(itemsOf(set).length);

/** The element at `index` in ascending order, which must be below `countOf(set)`. */
export const elementAt = (set: SetValue, index: bigint): Value =>
  set.rule?.at?.(index) ?? (itemsOf(set)[Number(index)] as Value);

export const isMember = (value: Value, set: Value): boolean => has(asSet(set), value);

export const isSubset = (a: Value, b: Value): boolean => {
  const superset = asSet(b);
  if (a === b) return true;
  for (const item of streamOf(a)) if (!has(superset, item)) return false;
  return true;
};

export const cardinality = (value: Value): number => {
  const { rule } = asSet(value);
  return rule?.isSizeExact === true && Number.isSafeInteger(rule.sizeMax) ? rule.sizeMax : elementsOf(value).length;
};

const withElement = (set: SetValue, item: Value): SetValue => {
  const items = itemsOf(set);
  const index = search(items, item);
  if (index >= 0) return set;
  const larger = new SetValue(items.toSpliced(-1 - index, 0, item));
  hashAdded(set, larger, item);
  return larger;
};

const merged = (a: SetValue, b: SetValue): SetValue => {
  const left = itemsOf(a);
  const right = itemsOf(b);
  if (right.length <= 1) return right.length === 0 ? a : withElement(a, right[0] as Value);
  if (left.length <= 1) return left.length === 0 ? b : withElement(b, left[0] as Value);
  reserveValue(2 * (left.length + right.length));
  const items: Value[] = [];
  let i = 0;
  let j = 0;
  while (i < left.length && j < right.length) {
    const order = compare(left[i] as Value, right[j] as Value);
    items.push((order <= 0 ? left[i] : right[j]) as Value);
    if (order <= 0) i++;
    if (order >= 0) j++;
  }
  while (i < left.length) items.push(left[i++] as Value);
  while (j < right.length) items.push(right[j++] as Value);
  return items.length === left.length ? a : new SetValue(items);
};

const allElements = (sets: readonly SetValue[]): Value[] => {
  const items: Value[] = [];
  reserveValue(4 * sets.reduce((sum, set) => sum + itemsOf(set).length, 0));
  for (const set of sets) for (const item of itemsOf(set)) items.push(item);
  return normalized(items);
};

/** The union of a list of sets. */
export const unionOf = (values: readonly Value[]): SetValue => {
  const sets = values.map(asSet);
  if (sets.every(isListed)) return sortedSet(allElements(sets));
  return lazySet({
    sizeMax: sets.reduce((sum, set) => sum + sizeMaxOf(set), 0),
    isSizeExact: false,
    has: (value) => sets.some((set) => has(set, value)),
    list: () => allElements(sets),
    visit: () => sets.values().flatMap(visitsOf),
    show: () => `(${sets.map(brief).join(' \\cup ')})`,
  });
};

export const union = (a: Value, b: Value): SetValue => {
  const left = asSet(a);
  const right = asSet(b);
  return isListed(left) && isListed(right) ? merged(left, right) : unionOf([a, b]);
};

/** `{x \in set : keeps(x)}`. */
export const filtered = (value: Value, keeps: (item: Value) => boolean): SetValue => {
  const set = asSet(value);
  if (isListed(set)) {
    const items = itemsOf(set);
    const kept: Value[] = [];
    for (const item of items) if (keeps(item)) kept.push(item);
    return kept.length === items.length ? set : sortedSet(kept);
  }
  function* stream(): Generator<Value> {
    for (const item of streamOf(set)) if (keeps(item)) yield item;
  }
  return lazySet({
    sizeMax: sizeMaxOf(set),
    isSizeExact: false,
    has: (item) => has(set, item) && keeps(item),
    list: () => {
      const kept: Value[] = [];
      for (const item of streamOf(set)) if (keeps(item)) collect(kept, item);
      return kept;
    },
    stream,
    visit: () => visitsOf(set).filter((item) => keeps(item)),
    show: () => `{x \\in ${brief(set)} : ...}`,
  });
};

export const intersection = (a: Value, b: Value): SetValue => {
  const left = asSet(a);
  const right = asSet(b);
  if (sizeMaxOf(right) < sizeMaxOf(left)) return filtered(right, (item) => has(left, item));
  return filtered(left, (item) => has(right, item));
};

export const difference = (a: Value, b: Value): SetValue => {
  const removed = asSet(b);
  return filtered(a, (item) => !has(removed, item));
};
