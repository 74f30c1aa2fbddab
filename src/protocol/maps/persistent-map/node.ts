/**
 * The trie behind `PersistentMap`: a hash array mapped trie (Bagwell, Ideal Hash Trees, 2001) in the canonical form of
 * CHAMP (Steindorfer and Vinju, OOPSLA 2015), so that its shape, and with it the order of iteration, is a function of
 * the contents alone.
 *
 * A node at level 0 to 6 takes the next five bits of the hash (the top bits of what is left of it; a caller hands on
 * `hash << 5`). At level 7 the hash is used up and the node is a bucket: its keys have one hash and are kept sorted.
 * Below the root no node holds fewer than two entries.
 */
import { compareKeys, type MapKey } from './hash.js';

/**
 * One change, or the changes of one draft. Nodes made by a draft are its own: it changes them in place. Nodes made by a
 * single change are never changed again. The fields are private, so that a deep comparison of two maps ignores them.
 */
export class Edit {
  #growth = 0;
  readonly #inPlace: boolean;

  constructor(inPlace: boolean) {
    this.#inPlace = inPlace;
  }

  get inPlace(): boolean {
    return this.#inPlace;
  }

  /** How many entries the changes have added, less those removed. */
  get growth(): number {
    return this.#growth;
  }

  set growth(growth: number) {
    this.#growth = growth;
  }
}

/**
 * One node is one array, so that a step down reads one place in memory and a copy is one allocation: who made it, the
 * bits of its entries and of its children, each entry as key and value, and from the end backwards the children, both
 * in the order of their bits.
 */
export type Node<K extends MapKey, V> = [owner: Edit, dataMap: number, nodeMap: number, ...(K | V | Node<K, V>)[]];

/** The place of a node's first key. */
export const firstEntry = 3;

/** The level at which the 32 bits of a hash are used up. */
export const bucketLevel = 7;

/** The root of every empty map. */
export const emptyNode: Node<never, never> = [new Edit(false), 0, 0];

/** What is left of `hash` at `level`; nothing at the bucket level. */
export const restOf = (hash: number, level: number): number => (level >= bucketLevel ? 0 : hash << (5 * level));

/** The bit of a node's maps that stands for the top five bits of `hash`. */
export const bitOf = (hash: number): number => 1 << (hash >>> 27);

const bitCount = (map: number): number => {
  let n = map - ((map >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
};

type AnyNode = Node<MapKey, unknown>;

/** The bits at which `node` has an entry; none in a bucket. */
export const dataMap = (node: AnyNode): number => node[1];

/** The bits at which it has a child. */
export const nodeMap = (node: AnyNode): number => node[2];

/** Whether both have entries, and children, at the same bits. */
export const isShapedLike = (a: AnyNode, b: AnyNode): boolean => dataMap(a) === dataMap(b) && nodeMap(a) === nodeMap(b);

/** The place of the key that `node` has, or would have, at `bit`; its value stands behind it. */
export const entryPlace = (node: AnyNode, bit: number): number => firstEntry + 2 * bitCount(dataMap(node) & (bit - 1));

/** The place of the child at `bit`. */
export const childPlace = (node: AnyNode, bit: number): number => node.length - 1 - bitCount(nodeMap(node) & (bit - 1));

/** The place behind the last entry, from which on children stand. */
export const entriesEnd = (node: AnyNode): number => node.length - bitCount(nodeMap(node));

/** The key of the entry at a place. */
export const keyAt = <K extends MapKey, V>(node: Node<K, V>, at: number): K => node[at] as K;

/** The value of the entry at a place. */
export const valueAt = <K extends MapKey, V>(node: Node<K, V>, at: number): V => node[at + 1] as V;

/** The child at a place. */
export const childAt = <K extends MapKey, V>(node: Node<K, V>, at: number): Node<K, V> => node[at] as Node<K, V>;

/**
 * The value at `key` in the subtree `from` at `level`, `undefined` where there is none; `hash` is what is left of its
 * hash.
 */
export const lookup = <K extends MapKey, V>(from: Node<K, V>, level: number, hash: number, key: K): V | undefined => {
  let node = from;
  let rest = hash;
  for (let l = level; l < bucketLevel; l++) {
    const bit = bitOf(rest);
    if ((dataMap(node) & bit) !== 0) {
      const at = entryPlace(node, bit);
      return keyAt(node, at) === key ? valueAt(node, at) : undefined;
    }
    if ((nodeMap(node) & bit) === 0) return undefined;
    node = childAt(node, childPlace(node, bit));
    rest <<= 5;
  }
  const at = placeInBucket(node, key);
  return node[at] === key ? valueAt(node, at) : undefined;
};

/** Where `key` is, or belongs, in a bucket. By halving: colliding keys can be chosen by a stranger. */
export const placeInBucket = (bucket: AnyNode, key: MapKey): number => {
  let low = 0;
  let high = (bucket.length - firstEntry) / 2;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareKeys(keyAt(bucket, firstEntry + 2 * middle), key) < 0) low = middle + 1;
    else high = middle;
  }
  return firstEntry + 2 * low;
};
