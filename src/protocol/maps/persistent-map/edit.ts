/**
 * Updates of a single trie node. A node is mutated in place if the current draft owns it and its length stays the same,
 * and is copied otherwise. Array literals are avoided: once many arrays from a literal have survived, V8 allocates the
 * later ones in the old generation, where only a full garbage collection frees them.
 */
import type { MapKey } from './hash.js';
import {
  childPlace,
  dataMap,
  type Edit,
  emptyNode,
  entryPlace,
  firstEntry,
  keyAt,
  type Node,
  nodeMap,
  valueAt,
} from './node.js';

/** Turns a new array into a node owned by `edit`. */
const made = <K extends MapKey, V>(parts: unknown[], edit: Edit, entries: number, children: number): Node<K, V> => {
  parts[0] = edit;
  parts[1] = entries;
  parts[2] = children;
  return parts as Node<K, V>;
};

/** `node` with the value or child at index `at` replaced. */
export const withPart = <K extends MapKey, V>(
  node: Node<K, V>,
  at: number,
  part: V | Node<K, V>,
  edit: Edit,
): Node<K, V> => {
  const own = edit.inPlace && node[0] === edit ? node : (node.slice() as Node<K, V>);
  own[0] = edit;
  own[at] = part;
  return own;
};

/** `node` with a new value for the entry at index `at`. */
export const withValue = <K extends MapKey, V>(node: Node<K, V>, at: number, value: V, edit: Edit): Node<K, V> =>
  // With this argument order, `Object.is` avoids dereferencing the old value, a likely cache miss. `===` does not.
  Object.is(value, valueAt(node, at)) ? node : withPart(node, at + 1, value, edit);

/** `node` with a new entry at index `at`. */
export const withEntry = <K extends MapKey, V>(
  node: Node<K, V>,
  bit: number,
  at: number,
  key: K,
  value: V,
  edit: Edit,
): Node<K, V> => made(node.toSpliced(at, 0, key, value), edit, node[dataMap] | bit, node[nodeMap]);

/** `node` without the entry at index `at`. */
export const withoutEntry = <K extends MapKey, V>(node: Node<K, V>, bit: number, at: number, edit: Edit): Node<K, V> =>
  made(node.toSpliced(at, 2), edit, node[dataMap] & ~bit, node[nodeMap]);

/** A node of one entry. */
export const ofEntry = <K extends MapKey, V>(bit: number, key: K, value: V, edit: Edit): Node<K, V> =>
  withEntry<K, V>(emptyNode, bit, firstEntry, key, value, edit);

/** `node` with its entry at `bit` replaced by `child`, which holds that entry and one more. */
export const entryToChild = <K extends MapKey, V>(
  node: Node<K, V>,
  bit: number,
  child: Node<K, V>,
  edit: Edit,
): Node<K, V> => {
  const from = entryPlace(node, bit);
  const to = childPlace(node, bit) - 1;
  const parts = node.toSpliced(to, 2, child);
  for (let at = from; at < to; at++) parts[at] = node[at + 2] as V;
  return made(parts, edit, node[dataMap] & ~bit, node[nodeMap] | bit);
};

/** `node` with its child at `bit` replaced by the one entry that is left in `child`. */
export const childToEntry = <K extends MapKey, V>(
  node: Node<K, V>,
  bit: number,
  child: Node<K, V>,
  edit: Edit,
): Node<K, V> => {
  const from = childPlace(node, bit);
  const to = entryPlace(node, bit);
  const parts = node.toSpliced(to, 1, keyAt(child, firstEntry), valueAt(child, firstEntry));
  for (let at = to; at < from; at++) parts[at + 2] = node[at] as V;
  return made(parts, edit, node[dataMap] | bit, node[nodeMap] & ~bit);
};
