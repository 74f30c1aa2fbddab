/** The operations of set theory. They enumerate a lazy set only if the answer needs it. */
import { compare, indexIn, search } from './compare.js';
import { asSet, elementsOf } from './expect.js';
import { hashA, hashAdded } from './hash.js';
import { brief } from './show.js';
import { emptySet, FunctionValue, itemsOf, type SetRule, SetValue, type Value } from './value.js';

export const sizeMaxOf = (set: SetValue): number => set.rule?.sizeMax ?? itemsOf(set).length;

export const isSizeExact = (set: SetValue): boolean => set.rule?.isSizeExact ?? true;

const isListed = (set: SetValue): boolean => set.items !== undefined;

export const lazySet = (rule: SetRule): SetValue => new SetValue(undefined, rule);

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

/** In a set up to this size whose elements have their hashes, scanning the hashes is faster than a binary search. */
const scanSizeMax = 32;

export const has = (set: SetValue, value: Value): boolean => {
  const { items } = set;
  if (items === undefined) return (set.rule as SetRule).has(value);
  if (!set.isHashed || items.length > scanSizeMax || !(value instanceof FunctionValue))
    return indexIn(items, value) >= 0;
  const hash = hashA(value);
  for (const item of items) if (hashA(item) === hash && compare(item, value) === 0) return true;
  return false;
};

export const isMember = (value: Value, set: Value): boolean => has(asSet(set), value);

export const isSubset = (a: Value, b: Value): boolean => {
  const superset = asSet(b);
  if (a === b) return true;
  for (const item of elementsOf(a)) if (!has(superset, item)) return false;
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
  return lazySet({
    sizeMax: sizeMaxOf(set),
    isSizeExact: false,
    has: (item) => has(set, item) && keeps(item),
    list: () => itemsOf(set).filter((item) => keeps(item)),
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
