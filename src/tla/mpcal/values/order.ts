/** Equality, and the total order that keeps small sets and functions sorted. */
import { fieldAt } from '../../../platform/field.js';
import { MapValue } from '../../../protocol/maps/map-value.js';
import { elementsOf, entriesOf, itemsOf } from './contents.js';
import {
  type Data,
  type Entry,
  isLargeFunction,
  isModelValue,
  isRecord,
  isSequence,
  isSet,
  isSmallSet,
  type ModelValue,
} from './data.js';

type Fields = Readonly<Record<string, unknown>>;

const sameParts = (a: unknown, b: unknown): boolean => {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !sameParts(a[i], b[i])) return false;
    return true;
  }
  if (Array.isArray(b)) return false;
  if (a instanceof MapValue) return b instanceof MapValue && a.equals(b, sameParts);
  let fields = 0;
  for (const field in a) {
    if (!sameParts(fieldAt(a as Fields, field), fieldAt(b as Fields, field))) return false;
    fields++;
  }
  for (const _ in b) fields--;
  return fields === 0;
};

/** `a = b`. Parts that the two share cost nothing. Values of different kinds are unequal. */
export const same: (a: Data, b: Data) => boolean = sameParts;

const kindOf = (value: Data): number => {
  if (typeof value === 'boolean') return 1;
  if (typeof value === 'number') return 2;
  if (typeof value === 'string') return 3;
  if (isSequence(value)) return 5;
  if (isRecord(value)) return 6;
  return isModelValue(value) ? 0 : isSet(value) ? 4 : 7;
};

const compareLists = (a: readonly Data[], b: readonly Data[]): number => {
  if (a.length !== b.length) return a.length - b.length;
  for (let i = 0; i < a.length; i++) {
    const order = compare(a[i] as Data, b[i] as Data);
    if (order !== 0) return order;
  }
  return 0;
};

export const byKey = (a: Entry, b: Entry): number => compare(a[0], b[0]);

const sortedElements = (set: Data): readonly Data[] => (isSmallSet(set) ? set.$set : elementsOf(set).toSorted(compare));

const sortedEntries = (f: Data): readonly Entry[] => (isLargeFunction(f) ? entriesOf(f).toSorted(byKey) : entriesOf(f));

/** Negative if `a` comes first, zero if the values are equal, and positive otherwise. */
export const compare = (a: Data, b: Data): number => {
  if (a === b) return 0;
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  const order = kindOf(a) - kindOf(b);
  if (order !== 0) return order;
  if (typeof a !== 'object') return a < b ? -1 : 1;
  if (isSequence(a)) return compareLists(itemsOf(a), itemsOf(b));
  if (isRecord(a))
    return compareLists(Object.keys(a), Object.keys(b)) || compareLists(Object.values(a), Object.values(b));
  if (isModelValue(a)) return compare(a.$model, (b as ModelValue).$model);
  if (isSet(a)) return compareLists(sortedElements(a), sortedElements(b));
  return compareLists(sortedEntries(a), sortedEntries(b));
};

/** The index of `value` in sorted `items`, or `-1 - i` if it would be inserted at `i`. */
export const search = (items: readonly Data[], value: Data): number => {
  let low = 0;
  let high = items.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    const order = compare(items[middle] as Data, value);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return -1 - low;
};
