/**
 * Insertion and removal that keep an `OrderedMap`'s tree in its canonical shape. Nodes that the edit owns are mutated
 * in place, except for a leaf's keys. Other nodes are copied.
 */
import {
  assertKey,
  Branch,
  childFor,
  criticalPlace,
  digitAt,
  type Edit,
  highestKey,
  isBranch,
  Leaf,
  leafFor,
  leafKeysMax,
  lowestLeaf,
  type Node,
  positionIn,
  rankIn,
  sizeOf,
} from './node.js';

/** The ownership token of the current draft, or `undefined` outside a draft, where no node is changed in place. */
type Maybe = Edit | undefined;

const isOwn = <V>(node: Node<V>, edit: Maybe): boolean => edit !== undefined && node.owner === edit;

/** The branches through which the digits of a key lead, from the root on. */
const pathTo = <V>(root: Node<V>, key: string): readonly Branch<V>[] => {
  const path: Branch<V>[] = [];
  for (let at: Node<V> | undefined = root; at !== undefined && isBranch(at); at = childFor(at, key)) path.push(at);
  return path;
};

/** Puts `part` below the first `depth` branches of `path`, and adds `growth` to their sizes. Returns the new root. */
const rebuilt = <V>(
  path: readonly Branch<V>[],
  depth: number,
  key: string,
  part: Node<V>,
  growth: number,
  owner: Maybe,
): Node<V> => {
  let child = part;
  for (let i = depth - 1; i >= 0; i--) {
    const old = path[i] as Branch<V>;
    const { place, digits } = old;
    if (isOwn(old, owner)) {
      if (child !== path[i + 1]) old.children[rankIn(digits, digitAt(key, place))] = child;
      old.size += growth;
      child = old;
    } else {
      const children = old.children.slice();
      children[rankIn(digits, digitAt(key, place))] = child;
      child = new Branch(owner, place, digits, children, old.size + growth);
    }
  }
  return child;
};

/** Splits an overfull leaf into a branch. */
const cut = <V>({ keys, values }: Leaf<V>, owner: Maybe): Branch<V> => {
  const place = criticalPlace(keys[0] as string, keys.at(-1) as string);
  const branch = new Branch<V>(owner, place, 0, [], keys.length);
  for (let from = 0; from < keys.length;) {
    const digit = digitAt(keys[from] as string, place);
    // A binary search, because a checkpoint is loaded as one leaf with all keys.
    let to = from + 1;
    for (let above = keys.length; to < above;) {
      const middle = (to + above) >>> 1;
      if (digitAt(keys[middle] as string, place) === digit) to = middle + 1;
      else above = middle;
    }
    branch.digits |= 1 << digit;
    branch.children.push(new Leaf(owner, keys.slice(from, to), values.slice(from, to)));
    from = to;
  }
  return branch;
};

/** Returns `node` if `edit` owns it, and otherwise a copy that `edit` owns. */
const owned = <V>(node: Node<V>, edit: Maybe): Node<V> => {
  if (isOwn(node, edit)) return node;
  return isBranch(node)
    ? new Branch(edit, node.place, node.digits, node.children.slice(), node.size)
    : new Leaf(edit, node.keys, node.values.slice());
};

/** Replaces the value of `key`, at index `i` of its leaf. The shape does not change, so no path is needed. */
const withValue = <V>(root: Node<V>, key: string, i: number, value: V, edit: Maybe): Node<V> => {
  const top = owned(root, edit);
  let at = top;
  while (isBranch(at)) {
    const rank = rankIn(at.digits, digitAt(key, at.place));
    const child = owned(at.children[rank] as Node<V>, edit);
    at.children[rank] = child;
    at = child;
  }
  at.values[i] = value;
  return top;
};

/** A copy of the leaf with `key` inserted at index `i`. */
const withOneMore = <V>({ keys, values }: Leaf<V>, i: number, key: string, value: V, edit: Maybe): Leaf<V> =>
  new Leaf(edit, keys.toSpliced(i, 0, key), values.toSpliced(i, 0, value));

/** The leaf without the key at position `i`. */
const withOneLess = <V>({ keys, values }: Leaf<V>, i: number, edit: Maybe): Leaf<V> =>
  new Leaf(edit, keys.toSpliced(i, 1), values.toSpliced(i, 1));

/** Joins two subtrees whose keys first differ at `place`. */
const branchOf = <V>(place: number, part: Branch<V>, leaf: Leaf<V>, owner: Maybe): Branch<V> => {
  const [key, other] = [leaf.keys[0] as string, lowestLeaf(part).keys[0] as string];
  const digits = (1 << digitAt(key, place)) | (1 << digitAt(other, place));
  const children = key < other ? [leaf, part] : [part, leaf];
  return new Branch<V>(owner, place, digits, children, part.size + leaf.keys.length);
};

/** Replaces a branch's children, in place if `edit` owns it. */
const branchWith = <V>(
  branch: Branch<V>,
  digits: number,
  children: Node<V>[],
  size: number,
  edit: Maybe,
): Branch<V> => {
  if (!isOwn(branch, edit)) return new Branch(edit, branch.place, digits, children, size);
  branch.digits = digits;
  branch.children = children;
  branch.size = size;
  return branch;
};

/** Adds a single-key leaf to a branch. */
const withChild = <V>(branch: Branch<V>, key: string, leaf: Leaf<V>, edit: Maybe): Branch<V> => {
  const { place, digits, children, size } = branch;
  const digit = digitAt(key, place);
  const more = children.toSpliced(rankIn(digits, digit), 0, leaf);
  return branchWith(branch, digits | (1 << digit), more, size + 1, edit);
};

/** Removes the single-key child at `rank`. If only one child remains, it replaces the branch. */
const withoutChild = <V>(branch: Branch<V>, key: string, rank: number, edit: Maybe): Node<V> => {
  const { place, digits, children, size } = branch;
  if (children.length === 2) return children[1 - rank] as Node<V>;
  return branchWith(branch, digits & ~(1 << digitAt(key, place)), children.toSpliced(rank, 1), size - 1, edit);
};

/** Merges adjacent leaves. */
const joined = <V>(leaves: readonly Leaf<V>[], owner: Maybe): Leaf<V> =>
  new Leaf(
    owner,
    ([] as string[]).concat(...leaves.map(({ keys }) => keys)),
    ([] as V[]).concat(...leaves.map(({ values }) => values)),
  );

/** Inserts a new key. `path` and `leaf` come from following its digits, and `i` is its insertion index in `leaf`. */
const withKey = <V>(
  path: readonly Branch<V>[],
  leaf: Leaf<V> | undefined,
  i: number,
  key: string,
  value: V,
  edit: Maybe,
): Node<V> => {
  assertKey(key);
  const near = leaf ?? lowestLeaf(path[path.length - 1] as Branch<V>);
  const first = near.keys[0];
  if (first === undefined) return new Leaf(edit, [key], [value]);
  const place = criticalPlace(first, key);
  let depth = path.length;
  while (depth > 0 && (path[depth - 1] as Branch<V>).place > place) depth--;
  const parent = path[depth - 1];
  // The key shares this branch's prefix but matches no child, so it becomes a new child.
  if (parent?.place === place) {
    const more = withChild(parent, key, new Leaf(edit, [key], [value]), edit);
    return rebuilt(path, depth - 1, key, more, 1, edit);
  }
  const above = path[depth];
  // The key diverges inside this subtree's common prefix, so a new branch goes above the subtree.
  if (above !== undefined) {
    const both = branchOf(place, above, new Leaf(edit, [key], [value]), edit);
    return rebuilt(path, depth, key, both, 1, edit);
  }
  const grown = withOneMore(near, i, key, value, edit);
  return rebuilt(path, depth, key, grown.keys.length > leafKeysMax ? cut(grown, edit) : grown, 1, edit);
};

/** The tree without the key at position `i` of the leaf to which `path` leads. */
const withoutKey = <V>(path: readonly Branch<V>[], leaf: Leaf<V>, i: number, key: string, edit: Maybe): Node<V> => {
  const left = withOneLess(leaf, i, edit);
  const depth = path.length - 1;
  const parent = path[depth];
  if (parent === undefined) return left;
  const rank = rankIn(parent.digits, digitAt(key, parent.place));
  // Collapse a subtree that now fits in a leaf. Its children are too small to be branches.
  if (parent.size - 1 <= leafKeysMax) {
    const leaves = parent.children.with(rank, left) as Leaf<V>[];
    return rebuilt(path, depth, key, joined(leaves, edit), -1, edit);
  }
  if (left.keys.length === 0) return rebuilt(path, depth, key, withoutChild(parent, key, rank, edit), -1, edit);
  return rebuilt(path, path.length, key, left, -1, edit);
};

/** Applies `change` to the value at `key`, with `undefined` meaning no entry. Returns `root` if nothing changes. */
export const update = <V>(
  root: Node<V>,
  key: string,
  change: (value: V | undefined) => V | undefined,
  edit: Maybe,
): Node<V> => {
  const leaf = leafFor(root, key);
  const i = leaf === undefined ? 0 : positionIn(leaf.keys, key);
  const isThere = leaf?.keys[i] === key;
  const was = isThere ? leaf.values[i] : undefined;
  const is = change(was);
  // `===` would dereference both objects if they differ, and the old value is unlikely to be in the CPU cache.
  if (Object.is(is, was)) return root;
  if (!isThere) return withKey(pathTo(root, key), leaf, i, key, is as V, edit);
  if (is === undefined) return withoutKey(pathTo(root, key), leaf, i, key, edit);
  return withValue(root, key, i, is, edit);
};

/** The tree with `value` at `key`; the same node if it was there already. */
export const insert = <V>(root: Node<V>, key: string, value: V, edit: Maybe): Node<V> =>
  update(root, key, () => value, edit);

/** The tree without `key`; the same node if it is not there. */
export const remove = <V>(root: Node<V>, key: string, edit: Maybe): Node<V> => update(root, key, () => undefined, edit);

/** Builds the tree of strictly ascending `keys`. It takes ownership of both arrays. */
export const ofAscending = <V>(keys: string[], values: V[]): Node<V> => {
  const top: Node<V>[] = [new Leaf(undefined, keys, values)];
  const unsplit = [top];
  for (let nodes = unsplit.pop(); nodes !== undefined; nodes = unsplit.pop()) {
    for (const [i, leaf] of (nodes as Leaf<V>[]).entries()) {
      if (leaf.keys.length <= leafKeysMax) continue;
      const branch = cut(leaf, undefined);
      nodes[i] = branch;
      unsplit.push(branch.children);
    }
  }
  return top[0] as Node<V>;
};

/** The subtrees of `node` by their digits at `place`. Its keys must not differ before that place. */
const splitAt = <V>(node: Node<V>, place: number): Pick<Branch<V>, 'digits' | 'children'> => {
  const digit = digitAt(lowestLeaf(node).keys[0] as string, place);
  if (digit === digitAt(highestKey(node), place)) return { digits: 1 << digit, children: [node] };
  return isBranch(node) ? node : cut(node, undefined);
};

/** Joins two trees, and builds only the nodes along their seam. `high` has keys, and all are above those of `low`. */
export const concatenated = <V>(low: Node<V>, high: Node<V>): Node<V> => {
  if (sizeOf(low) === 0) return high;
  const top: Node<V>[] = [];
  for (let siblings = top, rank = 0, a = low, b = high; ;) {
    const size = sizeOf(a) + sizeOf(b);
    if (size <= leafKeysMax) {
      siblings[rank] = joined([a, b] as Leaf<V>[], undefined);
      break;
    }
    const place = criticalPlace(lowestLeaf(a).keys[0] as string, highestKey(b));
    const [left, right] = [splitAt(a, place), splitAt(b, place)];
    const sharesDigit = (left.digits & right.digits) !== 0;
    const children = left.children.concat(right.children.slice(Number(sharesDigit)));
    siblings[rank] = new Branch(undefined, place, left.digits | right.digits, children, size);
    if (!sharesDigit) break;
    siblings = children;
    rank = left.children.length - 1;
    a = children[rank] as Node<V>;
    b = right.children[0] as Node<V>;
  }
  return top[0] as Node<V>;
};
