/** Finite sets. Adding or removing an element of a large one takes logarithmic time. */
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { asBoolean, asInteger, elementsOf, mismatch } from './contents.js';
import { type Data, DataError, isLargeSet, isSmallSet, type LargeSet, smallSizeMax } from './data.js';
import { compare, search } from './order.js';
import { keyOf } from './text.js';

export const emptySet: Data = { $set: [] };

const fromMembers = ($members: LargeSet['$members']): Data =>
  $members.size > smallSizeMax ? { $members } : { $set: [...$members.values()].sort(compare) };

/** The set of `items`, which may be in any order and repeat. */
export const setOf = (items: readonly Data[]): Data => {
  if (items.length > smallSizeMax) return fromMembers(PersistentMap.of(items.map((item) => [keyOf(item), item])));
  if (items.length < 2) return { $set: items };
  const sorted = items.toSorted(compare);
  return { $set: sorted.filter((item, i) => i === 0 || compare(sorted[i - 1] as Data, item) !== 0) };
};

/** `value \in set`. */
export const has = (set: Data, value: Data): boolean => {
  if (isSmallSet(set)) return search(set.$set, value) >= 0;
  return isLargeSet(set) ? set.$members.has(keyOf(value)) : mismatch(set, 'a set');
};

/** `Cardinality(set)`. */
export const cardinality = (set: Data): number => (isLargeSet(set) ? set.$members.size : elementsOf(set).length);

/** `a \cup b`. */
export const union = (a: Data, b: Data): Data => {
  if (cardinality(a) < cardinality(b)) return union(b, a);
  const added = elementsOf(b).filter((item) => !has(a, item));
  if (added.length === 0) return a;
  if (!isLargeSet(a)) return setOf([...elementsOf(a), ...added]);
  return {
    $members: added.reduce((members: LargeSet['$members'], item) => members.set(keyOf(item), item), a.$members),
  };
};

/** `{x \in set : keeps(x)}`. */
export const filter = (set: Data, keeps: (item: Data) => Data): Data => {
  const items = elementsOf(set);
  const kept = items.filter((item) => asBoolean(keeps(item)));
  if (kept.length === items.length) return set;
  return isSmallSet(set) ? { $set: kept } : setOf(kept);
};

/** `a \ b`. */
export const difference = (a: Data, b: Data): Data => {
  if (!isLargeSet(a) || cardinality(a) <= cardinality(b)) return filter(a, (item) => !has(b, item));
  return fromMembers(
    elementsOf(b).reduce((members: LargeSet['$members'], item) => members.delete(keyOf(item)), a.$members),
  );
};

/** `a \cap b`. */
export const intersection = (a: Data, b: Data): Data =>
  cardinality(a) > cardinality(b) ? intersection(b, a) : filter(a, (item) => has(b, item));

/** `UNION sets`. */
export const unionOf = (sets: Data): Data => elementsOf(sets).reduce(union, emptySet);

/** `{image(x) : x \in set}`. */
export const imageOf = (set: Data, image: (item: Data) => Data): Data =>
  setOf(elementsOf(set).map((item) => image(item)));

/** `\A x \in set : holds(x)`. */
export const forAll = (set: Data, holds: (item: Data) => Data): boolean =>
  elementsOf(set).every((item) => asBoolean(holds(item)));

/** `\E x \in set : holds(x)`. */
export const exists = (set: Data, holds: (item: Data) => Data): boolean =>
  elementsOf(set).some((item) => asBoolean(holds(item)));

const rangeSizeMax = 5_000_000;

/** `low..high`. */
export const range = (low: Data, high: Data): Data => {
  const [first, last] = [asInteger(low), asInteger(high)];
  if (last - first >= rangeSizeMax) throw new DataError(`${first}..${last} has more than ${rangeSizeMax} elements`);
  const items: number[] = [];
  for (let n = first; n <= last; n++) items.push(n);
  return items.length > smallSizeMax ? setOf(items) : { $set: items };
};
