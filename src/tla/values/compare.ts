/** Equality, and the total order that keeps sets sorted and decides CHOOSE. Within one kind it is TLC's order. */
import { asFunction } from './expect.js';
import { hashA, hashB } from './hash.js';
import { brief } from './show.js';
import { type Atom, evaluation, type FunctionValue, itemsOf, type SetValue, type Value, ValueError } from './value.js';

const kinds = { modelValue: 0, boolean: 1, number: 2, string: 3, set: 4, function: 5 } as const;

const kindOf = (value: Value): number => {
  if (typeof value !== 'object') return typeof value === 'number' ? kinds.number : kinds.boolean;
  if (value.tag === 'atom') return value.isModelValue ? kinds.modelValue : kinds.string;
  return value.tag === 'set' ? kinds.set : kinds.function;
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

/** Most time goes to tuples and records of numbers and atoms, so the loop handles those without a call. */
const compareLists = (a: readonly Value[], b: readonly Value[]): number => {
  if (a.length !== b.length) return a.length - b.length;
  for (let i = 0; i < a.length; i++) {
    const x = a[i] as Value;
    const y = b[i] as Value;
    let order: number;
    if (typeof x === 'number' && typeof y === 'number') order = x - y;
    else if (typeof x !== 'object' || typeof y !== 'object') order = compareRarely(x, y);
    else if (x === y) continue;
    else if (x.tag === 'function' && y.tag === 'function' && x.domain === y.domain)
      order = compareLists(x.values, y.values);
    else if (x.tag === 'atom' && y.tag === 'atom' && x.isModelValue === y.isModelValue) return compareAtoms(x, y);
    else order = compare(x, y);
    if (order !== 0) return order;
  }
  return 0;
};

/** For different atoms of one kind. */
const compareAtoms = (a: Atom, b: Atom): number => a.rank - b.rank || (a.text < b.text ? -1 : 1);

const compareFunctions = (a: FunctionValue, b: FunctionValue): number => {
  const mayDiffer = a.domain !== b.domain && !(a.isSequence && b.isSequence) && a.values.length === b.values.length;
  return (mayDiffer ? compareLists(itemsOf(a.domain), itemsOf(b.domain)) : 0) || compareLists(a.values, b.values);
};

const compareRarely = (a: Value, b: Value): number => {
  const kindA = kindOf(a);
  const kindB = kindOf(b);
  if (kindA !== kindB)
    return evaluation.mode === 'strict' && kindA !== kinds.modelValue && kindB !== kinds.modelValue
      ? incomparable(a, b)
      : kindA - kindB;
  if (a === b) return 0;
  return typeof a === 'boolean' ? (a ? 1 : -1) : compareFunctions(asFunction(a), asFunction(b));
};

/** Negative if `a` comes first, zero if the values are equal, and positive otherwise. */
export const compare = (a: Value, b: Value): number => {
  if (typeof a !== 'object' || typeof b !== 'object')
    return typeof a === 'number' && typeof b === 'number' ? a - b : compareRarely(a, b);
  if (a === b) return 0;
  if (a.tag === 'function' && b.tag === 'function') return compareFunctions(a, b);
  if (a.tag === 'atom' && b.tag === 'atom' && a.isModelValue === b.isModelValue) return compareAtoms(a, b);
  return a.tag === 'set' && b.tag === 'set' ? compareLists(itemsOf(a), itemsOf(b)) : compareRarely(a, b);
};

/** Whether the sizes tell a lazy set from a listed one, so that it need not be enumerated. */
const differInSize = (a: SetValue, b: SetValue): boolean =>
  (a.rule?.isSizeExact === true && b.items !== undefined && a.rule.sizeMax !== b.items.length) ||
  (b.rule?.isSizeExact === true && a.items !== undefined && b.rule.sizeMax !== a.items.length);

/** Whether the lists have equal values in the same order. */
export const areSame = (a: readonly Value[], b: readonly Value[]): boolean => {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !isSame(a[i] as Value, b[i] as Value)) return false;
  return true;
};

/** Whether the values are equal. Values of different kinds are not. Equal hashes alone never decide it. */
export const isSame = (a: Value, b: Value): boolean => {
  if (typeof a !== 'object' || typeof b !== 'object') return a === b;
  if (a === b) return true;
  if (a.tag === 'atom' || b.tag === 'atom') return false;
  if (a.tag === 'set' && b.tag === 'set' && differInSize(a, b)) return false;
  if (hashA(a) !== hashA(b) || hashB(a) !== hashB(b)) return false;
  if (a.tag === 'set' || b.tag === 'set') return a.tag === 'set' && b.tag === 'set' && areSame(itemsOf(a), itemsOf(b));
  const f = asFunction(a);
  const g = asFunction(b);
  return areSame(f.values, g.values) && ((f.isSequence && g.isSequence) || isSame(f.domain, g.domain));
};

/** `a = b`. As in TLC, only a model value may be compared with a value of another kind. */
export const equal = (a: Value, b: Value): boolean => {
  if (typeof a === 'number' && typeof b === 'number') return a === b;
  if (typeof a === 'object' && typeof b === 'object' && a.tag === 'atom' && b.tag === 'atom') return a === b;
  return equalOthers(a, b);
};

const equalOthers = (a: Value, b: Value): boolean => {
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
  const index = items.length <= identityLengthMax ? identicalIn(items, value) : -1;
  return index >= 0 ? index : equalIn(items, value);
};

/** V8 compares inline only where it has seen one type of operand, so objects and numbers each have their own loop. */
const identicalIn = (items: readonly Value[], value: Value): number => {
  if (typeof value === 'object') {
    for (let i = 0; i < items.length; i++) if (value === items[i]) return i;
  } else for (let i = 0; i < items.length; i++) if (items[i] === value) return i;
  return -1;
};

/** Like `indexIn`, for a value that is not itself among `items`. */
export const equalIn = (items: readonly Value[], value: Value): number => {
  if (items.length > scanLengthMax || (typeof value === 'object' && value.tag !== 'atom')) return search(items, value);
  // Model values come first, so the last item shows whether the kinds agree.
  if (items.length > 0) compare(items[items.length - 1] as Value, value);
  return -1;
};
