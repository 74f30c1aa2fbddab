/**
 * Immutable maps with structural sharing, ordered by the UTF-16 code units of their string keys. They suit tables that
 * read, remove and insert ranges: adjacent keys share nodes, so a range update copies few nodes, whereas a hash trie
 * copies one per key. docs/adr/0003-persistent-map.md explains why they do not come from a library.
 */
import { MapValue } from './map-value.js';
import { assertKey, Edit, highestKey, Leaf, leafFor, type Node, positionIn, sizeOf } from './ordered-map/node.js';
import { concatenated, insert, ofAscending, remove, update } from './ordered-map/update.js';
import { diffTrees, equalTrees, keyAtRank, leavesFrom, rankOf } from './ordered-map/walk.js';

/** The mutable view that `withMutations` provides. Any use after that call throws. */
export interface OrderedDraft<V> {
  set(key: string, value: V): void;
  delete(key: string): void;
  /** Like `OrderedMap.update`. `change` must not use the draft. */
  update(key: string, change: (value: V | undefined) => V | undefined): void;
}

/** An immutable ordered map; values are never `undefined`. Iteration is ascending; an iterator holds its snapshot. */
export class OrderedMap<V> extends MapValue<string, V> {
  private tree: Node<V> = emptyRoot;

  protected constructor() {
    super();
  }

  private static withRoot<V>(root: Node<V>): OrderedMap<V> {
    const map = new OrderedMap<V>();
    map.tree = root;
    return map;
  }

  /** The map whose tree holds the entries. An internal subclass that defers its writes applies them here. */
  protected settled(): OrderedMap<V> {
    return this;
  }

  /** Two trees can be compared directly only if their values have the same form. */
  protected get storedForm(): unknown {
    return undefined;
  }

  private get root(): Node<V> {
    return this.settled().tree;
  }

  /** The map without entries. */
  static empty<V>(): OrderedMap<V> {
    return new OrderedMap<V>();
  }

  /** The map of `entries`. If a key appears twice, the last entry wins. */
  static of<V>(entries: Iterable<readonly [string, V]>): OrderedMap<V> {
    // Checkpoints and copies provide ascending keys, from which the tree is built without searches.
    const keys: string[] = [];
    const values: V[] = [];
    const others: (readonly [string, V])[] = [];
    for (const [key, value] of entries) {
      if (value !== undefined && typeof key === 'string' && key > (keys.at(-1) ?? '')) {
        keys.push(key);
        values.push(value);
      } else others.push([key, value]);
    }
    return OrderedMap.withRoot(ofAscending(keys, values)).withMutations((draft) => {
      for (const [key, value] of others) draft.set(key, value);
    });
  }

  get size(): number {
    return sizeOf(this.root);
  }

  get(key: string): V | undefined {
    const at = leafFor(this.root, key);
    if (at === undefined) return undefined;
    const i = positionIn(at.keys, key);
    return at.keys[i] === key ? at.values[i] : undefined;
  }

  /** Returns a map with `value` at `key`, or this map if nothing changes. Throws if `value` is `undefined`. */
  set(key: string, value: V): OrderedMap<V> {
    if (value === undefined) throw new TypeError(`the value at ${key} is undefined`);
    return this.over(insert(this.root, key, value, undefined));
  }

  /** Returns a map without `key`, or this map if the key is absent. */
  delete(key: string): OrderedMap<V> {
    return this.over(remove(this.root, key, undefined));
  }

  /**
   * Replaces the value at `key` with the result of `change`, in a single search. `undefined` means no entry, both as
   * the argument and as the result. Returns this map if nothing changes.
   */
  update(key: string, change: (value: V | undefined) => V | undefined): OrderedMap<V> {
    return this.over(update(this.root, key, change, undefined));
  }

  /**
   * Returns a map with the edits that `change` makes to a draft, or this map if there are none. Each node is copied at
   * most once, except that every insertion or removal copies a leaf.
   */
  withMutations(change: (draft: OrderedDraft<V>) => void): OrderedMap<V> {
    const draft = new Draft(this.root);
    let root: Node<V>;
    try {
      change(draft);
    } finally {
      root = draft.finish();
    }
    return this.over(root);
  }

  private over(root: Node<V>): OrderedMap<V> {
    return root === this.root ? this : OrderedMap.withRoot(root);
  }

  /** Like `MapValue.diff`, but skips the subtrees that both maps share. */
  override diff(other: MapValue<string, V>, isExact = false): readonly string[] {
    if (!(other instanceof OrderedMap) || other.storedForm !== this.storedForm) return super.diff(other, isExact);
    const keys: string[] = [];
    diffTrees(this.root, other.root as Node<V>, keys, isExact);
    return keys;
  }

  override equals(other: MapValue<string, V>, equal: (a: V, b: V) => boolean): boolean {
    if (!(other instanceof OrderedMap) || other.storedForm !== this.storedForm) return super.equals(other, equal);
    return equalTrees(this.root, other.root as Node<V>, equal);
  }

  /** The number of keys below `key`. The cost is proportional to the tree's depth. */
  rank(key: string): number {
    return rankOf(this.root, key);
  }

  /** The key that has `rank` keys below it, if any. The cost is proportional to the tree's depth. */
  keyAt(rank: number): string | undefined {
    return keyAtRank(this.root, rank);
  }

  /** The entries with keys at or above `from`, ascending. Finding the first costs one descent of the tree. */
  *entriesFrom(from: string): Generator<readonly [string, V], undefined> {
    for (const { leaf, at } of leavesFrom(this.root, from)) {
      for (let i = at; i < leaf.keys.length; i++) yield [leaf.keys[i] as string, leaf.values[i] as V];
    }
    return undefined;
  }

  /** The keys at or above `from`, ascending. */
  *keysFrom(from: string): Generator<string, undefined> {
    for (const { leaf, at } of leavesFrom(this.root, from)) {
      for (let i = at; i < leaf.keys.length; i++) yield leaf.keys[i] as string;
    }
    return undefined;
  }

  /** The entries with keys below `before`, or else all, descending. Each costs a few descents of the tree. */
  *entriesBefore(before?: string): Generator<readonly [string, V], undefined> {
    for (const key of this.keysBefore(before)) yield [key, this.get(key) as V];
    return undefined;
  }

  /** The keys below `before`, or else all, descending. */
  *keysBefore(before?: string): Generator<string, undefined> {
    const { root } = this;
    const count = before === undefined ? sizeOf(root) : rankOf(root, before);
    for (let rank = count - 1; rank >= 0; rank--) yield keyAtRank(root, rank) as string;
    return undefined;
  }

  entries(): IterableIterator<readonly [string, V]> {
    return this.entriesFrom('');
  }

  keys(): IterableIterator<string> {
    return this.keysFrom('');
  }

  [Symbol.iterator](): IterableIterator<readonly [string, V]> {
    return this.entriesFrom('');
  }
}

/** The root of a new empty map. No edit owns it, so it never changes. */
const emptyRoot: Node<never> = new Leaf<never>(undefined, [], []);

/** A draft with fewer writes than this does not look for ascending keys. */
const bulkWritesMin = 8;

class Draft<V> implements OrderedDraft<V> {
  /** `undefined` once the draft is finished. */
  private root: Node<V> | undefined;
  private readonly edit = new Edit();
  private writes = 0;
  /** No key is above this one. `undefined` if that is not known. */
  private highest: string | undefined;
  /** Ascending entries above those of `root`. A state transfer adds thousands, and each insertion would copy a leaf. */
  private appended: { readonly keys: string[]; readonly values: V[] } | undefined;

  constructor(root: Node<V>) {
    this.root = root;
  }

  set(key: string, value: V): void {
    if (value === undefined) throw new TypeError(`the value at ${key} is undefined`);
    if (++this.writes > bulkWritesMin) this.highest ??= highestKey(this.live());
    if (this.highest !== undefined && key > this.highest) {
      assertKey(key);
      this.highest = key;
      this.appended ??= { keys: [], values: [] };
      this.appended.keys.push(key);
      this.appended.values.push(value);
    } else this.root = insert(this.live(), key, value, this.edit);
  }

  delete(key: string): void {
    this.root = remove(this.live(), key, this.edit);
  }

  update(key: string, change: (value: V | undefined) => V | undefined): void {
    this.root = update(this.live(), key, change, this.edit);
    this.highest = undefined;
  }

  /** Ends the draft; from now on nothing changes its nodes. */
  finish(): Node<V> {
    const root = this.live();
    this.root = undefined;
    this.highest = undefined;
    return root;
  }

  private live(): Node<V> {
    if (this.root === undefined) throw new Error('this map draft cannot be used after withMutations has returned');
    if (this.appended !== undefined) {
      this.root = concatenated(this.root, ofAscending(this.appended.keys, this.appended.values));
      this.appended = undefined;
    }
    return this.root;
  }
}
