/** Insertion and removal in the trie, keeping its canonical form. */
import { childToEntry, entryToChild, ofEntry, withEntry, withoutEntry, withPart, withValue } from './edit.js';
import { hashOf, type MapKey } from './hash.js';
import {
  bucketLevel,
  childPlace,
  dataMap,
  type Edit,
  entryPlace,
  firstEntry,
  keyAt,
  type Node,
  nodeMap,
  placeInBucket,
  restOf,
  valueAt,
} from './node.js';

/** The most keys that any bucket of this process has had. */
export const buckets = { longest: 0 };

/** The bitmap bit for the remaining hash at `level`; 0 in a bucket. */
const bitAt = (level: number, hash: number): number => (level === bucketLevel ? 0 : 1 << (hash >>> 27));

/**
 * Sets `key` to `value`, and returns `node` if nothing changes. A new key increments `edit.growth`. `hash` holds the
 * key's remaining hash bits at `level`.
 */
export const insert = <K extends MapKey, V>(
  node: Node<K, V>,
  level: number,
  hash: number,
  key: K,
  value: V,
  edit: Edit,
): Node<K, V> => {
  const bit = bitAt(level, hash);
  if ((node[nodeMap] & bit) !== 0) {
    const at = childPlace(node, bit);
    const child = node[at] as Node<K, V>;
    const next = insert(child, level + 1, hash << 5, key, value, edit);
    return next === child ? node : withPart(node, at, next, edit);
  }
  const at = bit === 0 ? placeInBucket(node, key) : entryPlace(node, bit);
  const isTaken = (node[dataMap] & bit) !== 0;
  if ((isTaken || bit === 0) && node[at] === key) return withValue(node, at, value, edit);
  if (!isTaken) {
    edit.growth++;
    if (bit === 0) buckets.longest = Math.max(buckets.longest, (node.length - firstEntry) / 2 + 1);
    return withEntry(node, bit, at, key, value, edit);
  }
  const other = keyAt(node, at);
  const below = ofEntry(bitAt(level + 1, restOf(hashOf(other), level + 1)), other, valueAt(node, at), edit);
  return entryToChild(node, bit, insert(below, level + 1, hash << 5, key, value, edit), edit);
};

/** The trie without `key`, and `edit.growth` lowered; the same node if the key is not there. */
export const remove = <K extends MapKey, V>(
  node: Node<K, V>,
  level: number,
  hash: number,
  key: K,
  edit: Edit,
): Node<K, V> => {
  const bit = bitAt(level, hash);
  if (bit === 0 || (node[dataMap] & bit) !== 0) {
    const at = bit === 0 ? placeInBucket(node, key) : entryPlace(node, bit);
    if (node[at] !== key) return node;
    edit.growth--;
    return withoutEntry(node, bit, at, edit);
  }
  if ((node[nodeMap] & bit) === 0) return node;
  const at = childPlace(node, bit);
  const child = node[at] as Node<K, V>;
  const next = remove(child, level + 1, hash << 5, key, edit);
  // Move a lone entry up to keep the canonical form: it would be there had the removed key never existed.
  if (next.length === firstEntry + 2 && next[nodeMap] === 0) return childToEntry(node, bit, next, edit);
  return next === child ? node : withPart(node, at, next, edit);
};
