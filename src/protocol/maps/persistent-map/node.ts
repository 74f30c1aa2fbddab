/**
 * The trie behind `PersistentMap`: a hash array mapped trie (Bagwell, Ideal Hash Trees, 2001) in the canonical form of
 * CHAMP (Steindorfer and Vinju, OOPSLA 2015). Its shape and iteration order depend only on its contents.
 *
 * A node at levels 0 to 6 consumes the top five bits of the remaining hash, and passes `hash << 5` down. A node at
 * level 7 is a bucket of colliding keys, kept sorted. Every subtree below the root has at least two entries.
 */
import { compareKeys, type MapKey } from './hash.js';

/**
 * The context of a single update or of a draft. A draft owns the nodes that it creates, and mutates them in place.
 * Nodes from a single update never change. The fields are private, so that a deep comparison of two maps ignores them.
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

  /** The number of entries added, minus the number removed. */
  get growth(): number {
    return this.#growth;
  }

  set growth(growth: number) {
    this.#growth = growth;
  }
}

/**
 * A node is a single array, for locality and so that a copy is one allocation. It holds the owner, the entry bitmap,
 * the child bitmap, the keys and values in bit order, and the children in reverse bit order.
 */
export type Node<K extends MapKey, V> = [owner: Edit, dataMap: number, nodeMap: number, ...(K | V | Node<K, V>)[]];

/** The index of the bits at which a node has an entry; none in a bucket. */
export const dataMap = 1;

/** The index of the bits at which a node has a child. */
export const nodeMap = 2;

/** The index of a node's first key. */
export const firstEntry = 3;

/** The level at which the 32 bits of a hash are used up. */
export const bucketLevel = 7;

/** The root of a new empty map. */
export const emptyNode: Node<never, never> = [new Edit(false), 0, 0];

/** The bits of `hash` that remain at `level`; 0 at the bucket level. */
export const restOf = (hash: number, level: number): number => (level >= bucketLevel ? 0 : hash << (5 * level));

/** The bitmap bit that the top five bits of `hash` select. */
export const bitOf = (hash: number): number => 1 << (hash >>> 27);

const bitCount = (map: number): number => {
  let n = map - ((map >>> 1) & 0x55555555);
  n = (n & 0x33333333) + ((n >>> 2) & 0x33333333);
  return Math.imul((n + (n >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
};

type AnyNode = Node<MapKey, unknown>;

/** Whether both have entries, and children, at the same bits. */
export const isShapedLike = (a: AnyNode, b: AnyNode): boolean => a[dataMap] === b[dataMap] && a[nodeMap] === b[nodeMap];

/** The index at which `node` has, or would insert, the key for `bit`. The value follows the key. */
export const entryPlace = (node: AnyNode, bit: number): number => {
  const earlier = node[dataMap] & (bit - 1);
  return earlier === 0 ? firstEntry : firstEntry + 2 * bitCount(earlier);
};

/** The index of the child for `bit`. */
export const childPlace = (node: AnyNode, bit: number): number => {
  const earlier = node[nodeMap] & (bit - 1);
  return earlier === 0 ? node.length - 1 : node.length - 1 - bitCount(earlier);
};

/** The index after the last entry, at which the children start. */
export const entriesEnd = (node: AnyNode): number =>
  node[nodeMap] === 0 ? node.length : node.length - bitCount(node[nodeMap]);

/** The key of the entry at index `at`. */
export const keyAt = <K extends MapKey, V>(node: Node<K, V>, at: number): K => node[at] as K;

/** The value of the entry at index `at`. */
export const valueAt = <K extends MapKey, V>(node: Node<K, V>, at: number): V => node[at + 1] as V;

/** The child at index `at`. */
export const childAt = <K extends MapKey, V>(node: Node<K, V>, at: number): Node<K, V> => node[at] as Node<K, V>;

/**
 * Looks up `key` in the subtree `from` at `level`. `hash` holds the key's remaining hash bits. Like the other hot
 * loops, it indexes nodes directly: until V8 has optimized it, a call for each field would be most of its cost.
 */
export const lookup = <K extends MapKey, V>(from: Node<K, V>, level: number, hash: number, key: K): V | undefined => {
  let node = from;
  let rest = hash;
  for (let l = level; l < bucketLevel; l++) {
    const bit = 1 << (rest >>> 27);
    if ((node[dataMap] & bit) !== 0) {
      const at = firstEntry + 2 * bitCount(node[dataMap] & (bit - 1));
      return node[at] === key ? (node[at + 1] as V) : undefined;
    }
    if ((node[nodeMap] & bit) === 0) return undefined;
    node = node[node.length - 1 - bitCount(node[nodeMap] & (bit - 1))] as Node<K, V>;
    rest <<= 5;
  }
  const at = placeInBucket(node, key);
  return node[at] === key ? valueAt(node, at) : undefined;
};

/** The index or insertion point of `key` in a bucket. Uses binary search, because a client can craft collisions. */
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

/** The number of keys in the bucket of `hash`; 0 if at most one key has that hash. */
export const bucketSize = (root: AnyNode, hash: number): number => {
  let node = root;
  for (let level = 0; level < bucketLevel; level++) {
    const bit = bitOf(restOf(hash, level));
    if ((node[nodeMap] & bit) === 0) return 0;
    node = childAt(node, childPlace(node, bit));
  }
  return (node.length - firstEntry) / 2;
};
