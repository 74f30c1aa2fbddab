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
  /** The `entriesEnd` of `node`. */
  private end: number;

  constructor(root: Node<K, V>, pick: (key: K, value: V) => T) {
    this.node = root;
    this.end = entriesEnd(root);
    this.pick = pick;
  }

  next(): IteratorResult<T, undefined> {
    while (this.at === this.end) {
      this.putOff(this.node.length);
      const node = this.later.pop();
      if (node === undefined) return { done: true, value: undefined };
      this.node = node;
      this.end = entriesEnd(node);
      this.at = firstEntry;
    }
    const { node, at } = this;
    this.at += 2;
    return { done: false, value: this.pick(node[at] as K, node[at + 1] as V) };
  }

  [Symbol.iterator](): this {
    return this;
  }

  /** Positions a fresh iterator after `key`, in one descent. Returns whether the key exists. */
  skipTo(key: K): boolean {
    let rest = hashOf(key);
    for (let level = 0; level < bucketLevel; level++, rest <<= 5) {
      const bit = bitOf(rest);
      if ((this.node[dataMap] & bit) !== 0) return this.skipEntry(entryPlace(this.node, bit), key);
      if ((this.node[nodeMap] & bit) === 0) return false;
      const at = childPlace(this.node, bit);
      this.putOff(at);
      this.node = childAt(this.node, at);
      this.end = entriesEnd(this.node);
    }
    return this.skipEntry(placeInBucket(this.node, key), key);
  }

  private skipEntry(at: number, key: K): boolean {
    this.at = at + 2;
    return this.node[at] === key;
  }

  /** Pushes the current node's children below index `end`, to visit them later. */
  private putOff(end: number): void {
    for (let at = this.end; at < end; at++) this.later.push(this.node[at] as Node<K, V>);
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
  else if (a[dataMap] === b[dataMap] && a[nodeMap] === b[nodeMap]) {
    // Most parts are shared. `===` would dereference each of them, a likely cache miss.
    const end = entriesEnd(a);
    for (let at = firstEntry; at < end; at += 2)
      if (!Object.is(a[at], b[at]) || !Object.is(a[at + 1], b[at + 1])) diffEntries(a, at, b, at, out, isExact);
    for (let at = a.length - 1; at >= end; at--)
      if (!Object.is(a[at], b[at])) diffTries(a[at] as Node<K, V>, b[at] as Node<K, V>, level + 1, out, isExact);
  } else diffBits(a, b, level, out, isExact);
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
  if (!Object.is(a[i], b[j])) out.push(a[i] as K, b[j] as K);
  else if (!Object.is(a[i + 1], b[j + 1]) && (isExact || a[i + 1] !== b[j + 1])) out.push(a[i] as K);
};

/** Visits the slots of both nodes in bit order, with a cursor into each node's entries and children. */
const diffBits = <K extends MapKey, V>(
  a: Node<K, V>,
  b: Node<K, V>,
  level: number,
  out: K[],
  isExact: boolean,
): void => {
  const aEntries = a[dataMap];
  const aChildren = a[nodeMap];
  const bEntries = b[dataMap];
  const bChildren = b[nodeMap];
  let i = firstEntry;
  let j = firstEntry;
  let aChild = a.length;
  let bChild = b.length;
  for (let rest = aEntries | aChildren | bEntries | bChildren; rest !== 0; rest &= rest - 1) {
    const bit = rest & -rest;
    const childA = (aChildren & bit) === 0 ? undefined : (a[--aChild] as Node<K, V>);
    const childB = (bChildren & bit) === 0 ? undefined : (b[--bChild] as Node<K, V>);
    if (childA !== undefined && childB !== undefined) {
      if (!Object.is(childA, childB)) diffTries(childA, childB, level + 1, out, isExact);
    } else if (childA !== undefined) diffSlot(childA, b, bit, level, out, isExact);
    else if (childB !== undefined) diffSlot(childB, a, bit, level, out, isExact);
    else if ((aEntries & bit) === 0) out.push(b[j] as K);
    else if ((bEntries & bit) === 0) out.push(a[i] as K);
    else if (!Object.is(a[i], b[j]) || !Object.is(a[i + 1], b[j + 1])) diffEntries(a, i, b, j, out, isExact);
    if ((aEntries & bit) !== 0) i += 2;
    if ((bEntries & bit) !== 0) j += 2;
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
  if ((other[dataMap] & bit) === 0) {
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
    if ((node[nodeMap] & bit) !== 0) {
      node = childAt(node, childPlace(node, bit));
      continue;
    }
    if ((node[dataMap] & bit) === 0) return emptyNode;
    // An entry that is stored above the depth of the parts still belongs to the one part that its hash selects. Other
    // keys can move it up or down during a scan, and the scan would miss it if that changed its part.
    const at = entryPlace(node, bit);
    const own = Math.floor((hashOf(keyAt(node, at)) >>> 0) / 2 ** (32 - 5 * levels));
    if (own !== turn % 32 ** levels) return emptyNode;
    return ofEntry(bit, keyAt(node, at), valueAt(node, at), new Edit(false));
  }
  return node;
};
