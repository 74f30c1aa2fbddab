/** Walks over tries: iteration, equality, and the keys at which two tries differ. */

import { ofEntry } from './edit.js';
import { compareKeys, hashOf, type MapKey } from './hash.js';
import {
  bitOf,
  bucketLevel,
  childAt,
  childPlace,
  dataMap,
  Edit,
  emptyNode,
  entriesEnd,
  entryPlace,
  firstEntry,
  isShapedLike,
  keyAt,
  lookup,
  type Node,
  nodeMap,
  placeInBucket,
  restOf,
  valueAt,
} from './node.js';

/** Iterates over the entries below `root`, mapped by `pick`. A node's entries precede its children, in hash order. */
export class Walk<K extends MapKey, V, T> implements IterableIterator<T> {
  /** A stack of unvisited nodes. */
  private readonly later: Node<K, V>[] = [];
  private readonly pick: (key: K, value: V) => T;
  private node: Node<K, V>;
  private at = firstEntry;

  constructor(root: Node<K, V>, pick: (key: K, value: V) => T) {
    this.node = root;
    this.pick = pick;
  }

  next(): IteratorResult<T, undefined> {
    while (this.at === entriesEnd(this.node)) {
      this.putOff(this.node.length);
      const node = this.later.pop();
      if (node === undefined) return { done: true, value: undefined };
      this.node = node;
      this.at = firstEntry;
    }
    const { node, at } = this;
    this.at += 2;
    return { done: false, value: this.pick(keyAt(node, at), valueAt(node, at)) };
  }

  [Symbol.iterator](): this {
    return this;
  }

  /** Positions a fresh iterator after `key`, in one descent. Returns whether the key exists. */
  skipTo(key: K): boolean {
    let rest = hashOf(key);
    for (let level = 0; level < bucketLevel; level++, rest <<= 5) {
      const bit = bitOf(rest);
      if ((dataMap(this.node) & bit) !== 0) return this.skipEntry(entryPlace(this.node, bit), key);
      if ((nodeMap(this.node) & bit) === 0) return false;
      const at = childPlace(this.node, bit);
      this.putOff(at);
      this.node = childAt(this.node, at);
    }
    return this.skipEntry(placeInBucket(this.node, key), key);
  }

  private skipEntry(at: number, key: K): boolean {
    this.at = at + 2;
    return this.node[at] === key;
  }

  /** Pushes the current node's children below index `end`, to visit them later. */
  private putOff(end: number): void {
    for (let at = entriesEnd(this.node); at < end; at++) this.later.push(childAt(this.node, at));
  }
}

/** A trie of the same shape, with `change` applied to each value. It shares no node with `node`. */
export const mapTrie = <K extends MapKey, V, W>(node: Node<K, V>, change: (value: V) => W): Node<K, W> => {
  const copy = node.slice() as Node<K, W>;
  const end = entriesEnd(node);
  for (let at = firstEntry; at < end; at += 2) {
    const value = change(valueAt(node, at));
    if (value === undefined) throw new TypeError(`the value at ${keyAt(node, at)} is undefined`);
    copy[at + 1] = value;
  }
  for (let at = end; at < node.length; at++) copy[at] = mapTrie(childAt(node, at), change);
  return copy;
};

/**
 * Whether two tries hold the same keys with values that are `equal`. Canonical tries of equal contents have one shape.
 */
export const equalTries = <K extends MapKey, V>(
  a: Node<K, V>,
  b: Node<K, V>,
  equal: (a: V, b: V) => boolean,
): boolean => {
  if (a === b) return true;
  if (!isShapedLike(a, b) || a.length !== b.length) return false;
  const end = entriesEnd(a);
  for (let at = firstEntry; at < end; at += 2) if (keyAt(a, at) !== keyAt(b, at)) return false;
  for (let at = firstEntry; at < end; at += 2) {
    const x = valueAt(a, at);
    const y = valueAt(b, at);
    if (x !== y && !equal(x, y)) return false;
  }
  for (let at = a.length - 1; at >= end; at--) if (!equalTries(childAt(a, at), childAt(b, at), equal)) return false;
  return true;
};

/**
 * Adds to `out` the keys that have unequal (`!==`) values in `a` and `b`, or a value in one only. Skips what is shared.
 */
export const diffTries = <K extends MapKey, V>(
  a: Node<K, V>,
  b: Node<K, V>,
  level: number,
  out: K[],
  isExact = false,
): void => {
  if (a === b) return;
  if (level === bucketLevel) diffBuckets(a, b, out, isExact);
  else if (isShapedLike(a, b)) {
    const end = entriesEnd(a);
    for (let at = firstEntry; at < end; at += 2) diffEntries(a, at, b, at, out, isExact);
    for (let at = a.length - 1; at >= end; at--) diffChildren(childAt(a, at), childAt(b, at), level, out, isExact);
  } else diffBits(a, b, level, out, isExact);
};

// Most children are shared. `===` alone would dereference each of them, a likely cache miss.
const diffChildren = <K extends MapKey, V>(
  a: Node<K, V>,
  b: Node<K, V>,
  level: number,
  out: K[],
  isExact: boolean,
): void => {
  if (!Object.is(a, b)) diffTries(a, b, level + 1, out, isExact);
};

/** Compares two entries in the same slot. */
const diffEntries = <K extends MapKey, V>(
  a: Node<K, V>,
  i: number,
  b: Node<K, V>,
  j: number,
  out: K[],
  isExact: boolean,
): void => {
  if (!Object.is(keyAt(a, i), keyAt(b, j))) out.push(keyAt(a, i), keyAt(b, j));
  else if (!Object.is(valueAt(a, i), valueAt(b, j)) && (isExact || valueAt(a, i) !== valueAt(b, j)))
    out.push(keyAt(a, i));
};

const diffBits = <K extends MapKey, V>(
  a: Node<K, V>,
  b: Node<K, V>,
  level: number,
  out: K[],
  isExact: boolean,
): void => {
  for (let rest = dataMap(a) | nodeMap(a) | dataMap(b) | nodeMap(b); rest !== 0; rest &= rest - 1) {
    const bit = rest & -rest;
    const childA = (nodeMap(a) & bit) === 0 ? undefined : childAt(a, childPlace(a, bit));
    const childB = (nodeMap(b) & bit) === 0 ? undefined : childAt(b, childPlace(b, bit));
    if (childA !== undefined && childB !== undefined) diffChildren(childA, childB, level, out, isExact);
    else if (childA !== undefined) diffSlot(childA, b, bit, level, out, isExact);
    else if (childB !== undefined) diffSlot(childB, a, bit, level, out, isExact);
    else if ((dataMap(a) & bit) === 0) out.push(keyAt(b, entryPlace(b, bit)));
    else if ((dataMap(b) & bit) === 0) out.push(keyAt(a, entryPlace(a, bit)));
    else diffEntries(a, entryPlace(a, bit), b, entryPlace(b, bit), out, isExact);
  }
};

/** Diffs the slot `bit`, in which one trie has the subtree `child` and the node `other` has at most one entry. */
const diffSlot = <K extends MapKey, V>(
  child: Node<K, V>,
  other: Node<K, V>,
  bit: number,
  level: number,
  out: K[],
  isExact: boolean,
): void => {
  if ((dataMap(other) & bit) === 0) {
    addKeys(child, out);
    return;
  }
  const at = entryPlace(other, bit);
  const key = keyAt(other, at);
  const from = out.length;
  addKeys(child, out);
  const value = lookup(child, level + 1, restOf(hashOf(key), level + 1), key);
  if (value === undefined) out.push(key);
  else if (isExact ? Object.is(value, valueAt(other, at)) : value === valueAt(other, at))
    out.splice(out.indexOf(key, from), 1);
};

/** Adds every key below `node`. */
const addKeys = <K extends MapKey, V>(node: Node<K, V>, out: K[]): void => {
  const end = entriesEnd(node);
  for (let at = firstEntry; at < end; at += 2) out.push(keyAt(node, at));
  for (let at = node.length - 1; at >= end; at--) addKeys(childAt(node, at), out);
};

/** Both buckets are sorted, so a single merge finds the differences. */
const diffBuckets = <K extends MapKey, V>(a: Node<K, V>, b: Node<K, V>, out: K[], isExact: boolean): void => {
  let i = firstEntry;
  let j = firstEntry;
  while (i < a.length || j < b.length) {
    const order = i === a.length ? 1 : j === b.length ? -1 : compareKeys(keyAt(a, i), keyAt(b, j));
    if (order === 0) diffEntries(a, i, b, j, out, isExact);
    else out.push(order < 0 ? keyAt(a, i) : keyAt(b, j));
    if (order <= 0) i += 2;
    if (order >= 0) j += 2;
  }
};

/** A trie of the entries below `root` whose first `5 * levels` hash bits equal `turn`, modulo the number of parts. */
export const partAt = <K extends MapKey, V>(root: Node<K, V>, turn: number, levels: number): Node<K, V> => {
  let node = root;
  let rest = turn % 32 ** levels;
  for (let left = levels; left > 0; left--) {
    const bit = 1 << Math.floor(rest / 32 ** (left - 1));
    rest %= 32 ** (left - 1);
    if ((nodeMap(node) & bit) !== 0) {
      node = childAt(node, childPlace(node, bit));
      continue;
    }
    if ((dataMap(node) & bit) === 0) return emptyNode;
    // An entry that is stored above the depth of the parts still belongs to the one part that its hash selects. Other
    // keys can move it up or down during a scan, and the scan would miss it if that changed its part.
    const at = entryPlace(node, bit);
    const own = Math.floor((hashOf(keyAt(node, at)) >>> 0) / 2 ** (32 - 5 * levels));
    if (own !== turn % 32 ** levels) return emptyNode;
    return ofEntry(bit, keyAt(node, at), valueAt(node, at), new Edit(false));
  }
  return node;
};
