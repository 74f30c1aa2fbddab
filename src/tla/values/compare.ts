/** Equality, and the total order that keeps sets sorted and decides CHOOSE. Within one kind it is TLC's order. */
import { asFunction } from './expect.js';
import { hashA, hashB, keyAt } from './hash.js';
import { brief } from './show.js';
import { Atom, evaluation, FunctionValue, itemsOf, SetValue, type Value, ValueError } from './value.js';

const kinds = { modelValue: 0, boolean: 1, number: 2, string: 3, set: 4, function: 5 } as const;

const kindOf = (value: Value): number => {
  if (typeof value === 'number') return kinds.number;
  if (typeof value === 'boolean') return kinds.boolean;
  if (value instanceof Atom) return value.isModelValue ? kinds.modelValue : kinds.string;
  return value instanceof SetValue ? kinds.set : kinds.function;
};

const incomparable = (a: Value, b: Value): never => {
  throw new ValueError(`${brief(a)} cannot be compared with ${brief(b)}, which is another kind of value`);
};

/** `value \in set`, if the set's elements are of another kind. As in TLC, that is an error except for a model value. */
export const foreignMember = (value: Value, set: string): false => {
  if (evaluation.mode !== 'strict' || kindOf(value) === kinds.modelValue) return false;
  throw new ValueError(
    `${brief(value)} cannot be compared with the elements of ${set}, which are another kind of value`,
  );
};

/** Whether the sorted `items` all have other kinds than `value`. Model values do not count. */
export const isForeignTo = (items: readonly Value[], value: Value): boolean => {
  const [kind, last] = [kindOf(value), items.at(-1)];
  if (last === undefined || kind === kinds.modelValue || kindOf(last) === kinds.modelValue) return false;
  return items.every((item) => kindOf(item) !== kind);
};

const compareLists = (a: readonly Value[], b: readonly Value[]): number => {
  if (a.length !== b.length) return a.length - b.length;
  for (let i = 0; i < a.length; i++) {
    const x = a[i] as Value;
    const y = b[i] as Value;
    const order = x === y ? 0 : compare(x, y);
    if (order !== 0) return order;
  }
  return 0;
};

const compareFunctions = (a: FunctionValue, b: FunctionValue): number => {
  if (a.domain !== b.domain && !(a.isSequence && b.isSequence) && a.values.length === b.values.length) {
    for (let i = 0; i < a.values.length; i++) {
      const order = compare(keyAt(a, i), keyAt(b, i));
      if (order !== 0) return order;
    }
  }
  return compareLists(a.values, b.values);
};

/** Negative if `a` comes first, zero if the values are equal, and positive otherwise. */
export const compare = (a: Value, b: Value): number => {
  if (a === b) return 0;
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  if (a instanceof FunctionValue && b instanceof FunctionValue) return compareFunctions(a, b);
  if (a instanceof Atom && b instanceof Atom && a.isModelValue === b.isModelValue)
    return a.rank - b.rank || (a.text < b.text ? -1 : 1);
  if (a instanceof SetValue && b instanceof SetValue) return compareLists(itemsOf(a), itemsOf(b));
  const [kindA, kindB] = [kindOf(a), kindOf(b)];
  if (kindA !== kindB)
    return evaluation.mode === 'strict' && kindA !== kinds.modelValue && kindB !== kinds.modelValue
      ? incomparable(a, b)
      : kindA - kindB;
  return typeof a === 'boolean' ? (a ? 1 : -1) : compareFunctions(asFunction(a), asFunction(b));
};

/** Whether the sizes tell a lazy set from a listed one, so that it need not be enumerated. */
const differInSize = (a: SetValue, b: SetValue): boolean =>
  (a.rule?.isSizeExact === true && b.items !== undefined && a.rule.sizeMax !== b.items.length) ||
  (b.rule?.isSizeExact === true && a.items !== undefined && b.rule.sizeMax !== a.items.length);

/** Whether the values are equal. Values of different kinds are not. */
export const isSame = (a: Value, b: Value): boolean => {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a instanceof Atom || b instanceof Atom) return false;
  if (a instanceof SetValue && b instanceof SetValue && differInSize(a, b)) return false;
  // Only the comparison of equal values is sure not to meet different kinds.
  return hashA(a) === hashA(b) && hashB(a) === hashB(b) && compare(a, b) === 0;
};

/** `a = b`. As in TLC, only a model value may be compared with a value of another kind. */
export const equal = (a: Value, b: Value): boolean => {
  if (a === b) return true;
  const kindA = kindOf(a);
  const kindB = kindOf(b);
  if (kindA !== kindB) return kindA !== kinds.modelValue && kindB !== kinds.modelValue && incomparable(a, b);
  if (kindA < kinds.set || (kindA === kinds.set && differInSize(a as SetValue, b as SetValue))) return false;
  return compare(a, b) === 0;
};

/** Lists up to this length are scanned for an atom or a number, which is faster than comparing. */
const scanLengthMax = 16;

/** The index of `value` in sorted `items`, or `-1 - i` if it would be inserted at `i`. */
export const search = (items: readonly Value[], value: Value): number => {
  let low = 0;
  let high = items.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    const order = compare(items[middle] as Value, value);
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return -1 - low;
};

/** In lists up to this length, a value is first looked for by identity: a key usually comes from the domain itself. */
const identityLengthMax = 64;

/** The index of `value` in sorted `items`; negative if it is not there. */
export const indexIn = (items: readonly Value[], value: Value): number => {
  if (items.length <= identityLengthMax) for (let i = 0; i < items.length; i++) if (items[i] === value) return i;
  if (items.length > scanLengthMax || (typeof value === 'object' && !(value instanceof Atom)))
    return search(items, value);
  // Model values come first, so the last item shows whether the kinds agree.
  if (items.length > 0) compare(items[items.length - 1] as Value, value);
  return -1;
};
