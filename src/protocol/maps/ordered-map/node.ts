/**
 * The tree behind `OrderedMap`: a 16-way radix tree with path compression (Morrison, PATRICIA, JACM 1968) and dense
 * child arrays (Bagwell, Ideal Hash Trees, 2001). A subtree with few keys is a single sorted leaf. The shape depends
 * only on the keys, and no path is longer than a key's digits. Nothing recurses, because a client can choose keys that
 * make the tree deep.
 */

/** The maximum number of keys in a leaf. A larger subtree is a branch. */
export const leafKeysMax = 32;

/** An ownership token that lets a draft mutate its own nodes in place. */
export class Edit {}

/**
 * The owner of nodes that no draft owns. Deep comparison treats all `Edit` objects as equal, but not `undefined`, so
 * this placeholder keeps maps with the same entries deeply equal.
 */
const noOwner = new Edit();

// Nodes are class instances instead of object literals. Once most objects from a literal survive, as nodes do while a
// table fills, V8 allocates the later ones in the old generation (pretenuring). A replaced node would then keep its
// subtree, including young objects, alive until the next full garbage collection.

/**
 * Keys in ascending UTF-16 order, with their values. Only the empty map has an empty leaf. A leaf owns its `values`
 * array, but shares `keys` with other versions that have the same keys.
 */
export class Leaf<V> {
  readonly owner: Edit;
  readonly keys: readonly string[];
  readonly values: V[];

  constructor(owner: Edit | undefined, keys: readonly string[], values: V[]) {
    this.owner = owner ?? noOwner;
    this.keys = keys;
    this.values = values;
  }
}

/**
 * Two or more subtrees with more than `leafKeysMax` keys in total. All keys share the digits before `place`, and each
 * subtree has a different digit at `place`.
 */
export class Branch<V> {
  readonly owner: Edit;
  readonly place: number;
  /** Bit `d` is set if there is a child with digit `d`. */
  digits: number;
  /** Ascending by digit. */
  children: Node<V>[];
  size: number;

  constructor(owner: Edit | undefined, place: number, digits: number, children: Node<V>[], size: number) {
    this.owner = owner ?? noOwner;
    this.place = place;
    this.digits = digits;
    this.children = children;
    this.size = size;
  }
}

export type Node<V> = Leaf<V> | Branch<V>;

/** A UTF-16 code unit has four digits: its nibbles, most significant first. */
const placesPerUnit = 4;

export const isBranch = <V>(node: Node<V>): node is Branch<V> => 'place' in node;

/** The number of keys in a subtree. */
export const sizeOf = <V>(node: Node<V>): number => (isBranch(node) ? node.size : node.keys.length);

/** Users' modules load without a type check, and a tree with another kind of key could not be read or stored. */
export const assertKey = (key: string): void => {
  if (typeof key !== 'string')
    throw new TypeError(
      `a key of an OrderedMap must be a string, but has the type ${typeof key}: convert it, or use PersistentMap for numbers`,
    );
};

/** The digit of `key` at `place`, from 1 to 16. It is 0 past the end, so that a prefix sorts first. */
export const digitAt = (key: string, place: number): number => {
  const unit = place >>> 2;
  return unit < key.length ? 1 + ((key.charCodeAt(unit) >>> (12 - ((place & 3) << 2))) & 15) : 0;
};

/** The first place at which two different texts differ. */
export const criticalPlace = (a: string, b: string): number => {
  const shorter = Math.min(a.length, b.length);
  let unit = 0;
  while (unit < shorter && a.charCodeAt(unit) === b.charCodeAt(unit)) unit++;
  if (unit === shorter) return unit * placesPerUnit;
  return unit * placesPerUnit + ((Math.clz32(a.charCodeAt(unit) ^ b.charCodeAt(unit)) - 16) >>> 2);
};

/** The index of the child for `digit`, given a branch's bitmap `digits`. */
export const rankIn = (digits: number, digit: number): number => {
  let n = digits & ((1 << digit) - 1);
  n -= (n >>> 1) & 0x15555;
  n = (n & 0x13333) + ((n >>> 2) & 0x13333);
  n = (n + (n >>> 4)) & 0x10f0f;
  return (n + (n >>> 8) + (n >>> 16)) & 31;
};

/** The child of a branch to which the digits of `key` lead; `undefined` if there is none. */
export const childFor = <V>({ place, digits, children }: Branch<V>, key: string): Node<V> | undefined => {
  const digit = digitAt(key, place);
  return (digits & (1 << digit)) === 0 ? undefined : children[rankIn(digits, digit)];
};

/** The leaf to which the digits of `key` lead, or `undefined` if a branch has no matching child. */
export const leafFor = <V>(root: Node<V>, key: string): Leaf<V> | undefined => {
  let at: Node<V> | undefined = root;
  while (at !== undefined && isBranch(at)) at = childFor(at, key);
  return at;
};

/** Like `leafFor`, but if a branch has no matching child, returns that branch's lowest leaf. */
export const leafNear = <V>(root: Node<V>, key: string): Leaf<V> => {
  let at = root;
  while (isBranch(at)) {
    const child = childFor(at, key);
    if (child === undefined) return lowestLeaf(at);
    at = child;
  }
  return at;
};

/** The leftmost leaf of a subtree. */
export const lowestLeaf = <V>(node: Node<V>): Leaf<V> => {
  let at = node;
  while (isBranch(at)) at = at.children[0] as Node<V>;
  return at;
};

/** The highest key of a subtree, or '' if it is empty. */
export const highestKey = <V>(node: Node<V>): string => {
  let at = node;
  while (isBranch(at)) at = at.children.at(-1) as Node<V>;
  return at.keys.at(-1) ?? '';
};

/** The position of the first of ascending `keys` that is not below `key`. */
export const positionIn = (keys: readonly string[], key: string): number => {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as string) < key) low = middle + 1;
    else high = middle;
  }
  return low;
};
