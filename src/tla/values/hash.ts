/**
 * 64-bit hashes of values, in two independent 32-bit lanes. The hash of a set or function is the sum over its entries,
 * so that adding an element or replacing a value updates it in constant time. Hashes are the same in every thread.
 */
import { Atom, FunctionValue, itemsOf, LazyFunction, type SetValue, tableOf, type Value } from './value.js';

export const mixA = (word: number): number => {
  let x = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return x ^ (x >>> 16);
};

export const mixB = (word: number): number => {
  let x = Math.imul(word ^ (word >>> 15), 0x2c1b3c6d);
  x = Math.imul(x ^ (x >>> 12), 0x297a2d39);
  return x ^ (x >>> 15);
};

const highWord = (n: number): number => ((n | 0) === n ? 0 : (n - (n | 0)) / 0x1_0000_0000);

/** The first lane. It enumerates everything lazy in `value`. */
export const hashA = (value: Value): number => {
  if (typeof value === 'number') return mixA((value + Math.imul(highWord(value), 0x7feb352d) + 0x243f6a88) | 0);
  if (typeof value === 'boolean') return value ? 0x13198a2e : 0x03707344;
  if (value instanceof Atom) return value.hashA;
  if (value instanceof LazyFunction) return hashA(tableOf(value));
  if (!value.isHashed) computeHash(value);
  return value.hashA;
};

/** The second lane. */
export const hashB = (value: Value): number => {
  if (typeof value === 'number') return mixB((value + Math.imul(highWord(value), 0x68e31da5) + 0x299f31d0) | 0);
  if (typeof value === 'boolean') return value ? 0x082efa98 : 0x452821e6;
  if (value instanceof Atom) return value.hashB;
  if (value instanceof LazyFunction) return hashB(tableOf(value));
  if (!value.isHashed) computeHash(value);
  return value.hashB;
};

const elementA = (item: Value): number => mixA((hashA(item) + 0x38d01377) | 0);
const elementB = (item: Value): number => mixB((hashB(item) + 0x34e90c6c) | 0);
const entryA = (keyHash: number, value: Value): number => mixA((Math.imul(keyHash, 0x9e3779b1) + hashA(value)) | 0);
const entryB = (keyHash: number, value: Value): number => mixB((Math.imul(keyHash, 0x27d4eb2f) + hashB(value)) | 0);

/** The element of the domain that belongs to `values[index]`. */
export const keyAt = (f: FunctionValue, index: number): Value =>
  f.isSequence ? index + 1 : ((f.domain.items as readonly Value[])[index] as Value);

const computeHash = (value: SetValue | FunctionValue): void => {
  let a = 0x3f84d5b5;
  let b = 0x5b547091;
  if (value instanceof FunctionValue) {
    a = 0x2ffd72db;
    b = 0x6a267e96;
    const { values } = value;
    for (let i = 0; i < values.length; i++) {
      const key = keyAt(value, i);
      a = (a + entryA(hashA(key), values[i] as Value)) | 0;
      b = (b + entryB(hashB(key), values[i] as Value)) | 0;
    }
  } else {
    for (const item of itemsOf(value)) {
      a = (a + elementA(item)) | 0;
      b = (b + elementB(item)) | 0;
    }
  }
  value.hashA = a;
  value.hashB = b;
  value.isHashed = true;
};

/** Whether hashing `value` costs nothing and cannot fail. */
const isHashKnown = (value: Value): boolean =>
  typeof value !== 'object' || value instanceof Atom || (!(value instanceof LazyFunction) && value.isHashed);

/** Derives the hash of `after`, which is `before` with one more element. */
export const hashAdded = (before: SetValue, after: SetValue, item: Value): void => {
  if (!before.isHashed || !isHashKnown(item)) return;
  after.hashA = (before.hashA + elementA(item)) | 0;
  after.hashB = (before.hashB + elementB(item)) | 0;
  after.isHashed = true;
};

/** Derives the hash of `after`, which is `before` with one more entry. */
export const hashExtended = (before: FunctionValue, after: FunctionValue, key: Value, value: Value): void => {
  const isCheap = isHashKnown(key) || (key instanceof FunctionValue && key.values.every(isHashKnown));
  if (!before.isHashed || !isCheap || !isHashKnown(value)) return;
  after.hashA = (before.hashA + entryA(hashA(key), value)) | 0;
  after.hashB = (before.hashB + entryB(hashB(key), value)) | 0;
  after.isHashed = true;
};

/** Derives the hash of `after`, which is `before` with another value at `index`. */
export const hashReplaced = (before: FunctionValue, after: FunctionValue, index: number): void => {
  const value = after.values[index] as Value;
  if (!before.isHashed || !isHashKnown(value)) return;
  const old = before.values[index] as Value;
  const key = keyAt(before, index);
  const keyA = hashA(key);
  const keyB = hashB(key);
  after.hashA = (before.hashA - entryA(keyA, old) + entryA(keyA, value)) | 0;
  after.hashB = (before.hashB - entryB(keyB, old) + entryB(keyB, value)) | 0;
  after.isHashed = true;
};

/** `value` with nothing left to compute, as a state holds it. */
export const settled = (value: Value): Value => {
  if (isHashKnown(value)) return value;
  hashA(value);
  return value instanceof LazyFunction ? tableOf(value) : value;
};
