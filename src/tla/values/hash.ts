/**
 * 64-bit hashes of values, in two independent 32-bit lanes. The hash of a set or function is the sum over its entries,
 * so that adding an element or replacing a value updates it in constant time. Hashes are the same in every thread.
 */
import {
  type Atom,
  type FunctionValue,
  itemsOf,
  type LazyFunction,
  type SetValue,
  smallIntegerMax,
  tableOf,
  type Value,
} from './value.js';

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

const scalarA = (value: number | boolean): number => {
  if (typeof value === 'boolean') return value ? 0x13198a2e : 0x03707344;
  return mixA((value + Math.imul(highWord(value), 0x7feb352d) + 0x243f6a88) | 0);
};

const scalarB = (value: number | boolean): number => {
  if (typeof value === 'boolean') return value ? 0x082efa98 : 0x452821e6;
  return mixB((value + Math.imul(highWord(value), 0x68e31da5) + 0x299f31d0) | 0);
};

type Hashed = Atom | SetValue | FunctionValue;

const hashed = (value: Hashed | LazyFunction): Hashed => (value.weight > 0 ? (value as Hashed) : computeHash(value));

/** The first lane. It enumerates everything lazy in `value`. */
export const hashA = (value: Value): number => (typeof value === 'object' ? hashed(value).hashA : scalarA(value));

/** The second lane. */
export const hashB = (value: Value): number => (typeof value === 'object' ? hashed(value).hashB : scalarB(value));

/** Roughly the 8-byte words that `value` would take if it shared no parts. It hashes the value. */
export const weightOf = (value: Value): number => (typeof value === 'object' ? hashed(value).weight : 1);

/** The words of a set or function without its entries. */
const emptyWeight = 16;

const elementA = (itemHash: number): number => mixA((itemHash + 0x38d01377) | 0);
const elementB = (itemHash: number): number => mixB((itemHash + 0x34e90c6c) | 0);
const entryA = (keyHash: number, hash: number): number => mixA((Math.imul(keyHash, 0x9e3779b1) + hash) | 0);
const entryB = (keyHash: number, hash: number): number => mixB((Math.imul(keyHash, 0x27d4eb2f) + hash) | 0);

/** The element of the domain that belongs to `values[index]`. */
export const keyAt = (f: FunctionValue, index: number): Value =>
  f.isSequence ? index + 1 : ((f.domain.items as readonly Value[])[index] as Value);

const store = (value: SetValue | FunctionValue, a: number, b: number, weight: number): Hashed => {
  value.hashA = a | 0;
  value.hashB = b | 0;
  value.weight = Math.min(weight, smallIntegerMax);
  return value;
};

const hashFunction = (f: FunctionValue): Hashed => {
  let a = 0x2ffd72db;
  let b = 0x6a267e96;
  let weight = emptyWeight;
  const { values } = f;
  for (let i = 0; i < values.length; i++) {
    const key = keyAt(f, i);
    const value = values[i] as Value;
    a = (a + entryA(hashA(key), hashA(value))) | 0;
    b = (b + entryB(hashB(key), hashB(value))) | 0;
    weight += weightOf(key) + weightOf(value);
  }
  return store(f, a, b, weight);
};

const hashSet = (set: SetValue): Hashed => {
  let a = 0x3f84d5b5;
  let b = 0x5b547091;
  let weight = emptyWeight;
  for (const item of itemsOf(set)) {
    a = (a + elementA(hashA(item))) | 0;
    b = (b + elementB(hashB(item))) | 0;
    weight += weightOf(item);
  }
  return store(set, a, b, weight);
};

const computeHash = (value: Hashed | LazyFunction): Hashed => {
  if (value.tag === 'function') return hashFunction(value);
  if (value.tag === 'set') return hashSet(value);
  return value.tag === 'lazy' ? hashed(tableOf(value)) : value;
};

/** Whether hashing `value` costs nothing and cannot fail. */
const isHashKnown = (value: Value): boolean => typeof value !== 'object' || value.weight > 0;

/** Whether nothing in `value` is lazy, so that hashing it evaluates nothing and cannot fail. */
export const isComputed = (value: Value): boolean => {
  if (typeof value !== 'object' || value.weight > 0) return true;
  if (value.tag === 'set') return value.items?.every(isComputed) ?? false;
  return value.tag === 'function' && value.values.every(isComputed) && (value.isSequence || isComputed(value.domain));
};

/** Derives the hash of `after`, which is `before` with one more element. */
export const hashAdded = (before: SetValue, after: SetValue, item: Value): void => {
  if (before.weight === 0 || !isComputed(item)) return;
  const a = before.hashA + elementA(hashA(item));
  store(after, a, before.hashB + elementB(hashB(item)), before.weight + weightOf(item));
};

/** Derives the hash of `after`, which is `before` with one more entry. */
export const hashExtended = (before: FunctionValue, after: FunctionValue, key: Value, value: Value): void => {
  if (before.weight === 0 || !isComputed(key) || !isComputed(value)) return;
  const a = before.hashA + entryA(hashA(key), hashA(value));
  const b = before.hashB + entryB(hashB(key), hashB(value));
  store(after, a, b, before.weight + weightOf(key) + weightOf(value));
};

/** Derives the hash of `after`, which is `before` with another value at `index`. */
export const hashReplaced = (before: FunctionValue, after: FunctionValue, index: number): void => {
  const value = after.values[index] as Value;
  if (before.weight === 0 || !isComputed(value)) return;
  const old = before.values[index] as Value;
  const key = keyAt(before, index);
  const keyA = hashA(key);
  const keyB = hashB(key);
  const a = before.hashA - entryA(keyA, hashA(old)) + entryA(keyA, hashA(value));
  const b = before.hashB - entryB(keyB, hashB(old)) + entryB(keyB, hashB(value));
  store(after, a, b, before.weight - weightOf(old) + weightOf(value));
};

/** `value` with nothing left to compute, as a state holds it. */
export const settled = (value: Value): Value =>
  isHashKnown(value) ? value : computeHash(value as Hashed | LazyFunction);
