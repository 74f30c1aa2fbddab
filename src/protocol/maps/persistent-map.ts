/**
 * Immutable maps with structural sharing, for the parts of a protocol's state that can grow, such as logs and sessions.
 * Each is a hash array mapped trie (Bagwell, Ideal Hash Trees, 2001) in canonical form. No library is used because the
 * judge needs a structural `diff` (docs/adr/0003-persistent-map.md).
 */
import { beforeDeepComparison, type ChangedKeys, MapValue, type OnReplaced } from './map-value.js';
import { hashOf, type MapKey } from './persistent-map/hash.js';
import { bucketLevel, bucketSize, Edit, emptyNode, lookup, type Node } from './persistent-map/node.js';
import { PairedDiff } from './persistent-map/paired-diff.js';
import { buckets, insert, remove } from './persistent-map/update.js';
import { diffTries, equalTries, mapTrie, partAt, Walk } from './persistent-map/walk.js';

export type { MapKey } from './persistent-map/hash.js';

/** The mutable view that `withMutations` provides. Any use after that call throws. */
export interface MapDraft<K extends MapKey, V> {
  readonly size: number;
  get(key: K): V | undefined;
  has(key: K): boolean;
  set(key: K, value: V): void;
  delete(key: K): void;
  /** Copies the draft's current entries into a new array, in linear time. */
  entries(): readonly (readonly [K, V])[];
}

/** The number of cursor positions for `PersistentMap.partFrom`. A key's hash determines its position. */
export const positions = 32 ** (bucketLevel - 1);

/** A batch of entries, and the position of the next batch, or `null` after the last. */
export interface MapPart<K extends MapKey, V> {
  readonly entries: Iterable<readonly [K, V]>;
  readonly next: number | null;
}

/** The maximum number of writes that a map defers. */
const deferredMax = 1024;

/** A bucket with so many keys is full. Only keys that were chosen to collide fill one. */
export const collidingMax = 2 * deferredMax;

/** Whether any map can have a full bucket. The answer is no without applying a map's deferred writes. */
export const mayHaveFullBucket = (): boolean => buckets.longest + deferredMax >= collidingMax;

/**
 * Lets `peek` avoid scanning a map's deferred writes. The deferred writes of all maps get ascending numbers, and this
 * table holds the latest number for each hash bucket. If a list started after the last write to a key's bucket, the key
 * cannot be in that list.
 */
const lastWrites = new Float64Array(16 * deferredMax);
let writeCount = 0;

const slotOf = (hash: number): number => hash & (lastWrites.length - 1);

/** A write that is not in the trie yet, linked to the earlier ones. */
class Deferred<K extends MapKey, V> {
  readonly hash: number;
  readonly key: K;
  readonly value: V;
  readonly earlier: Deferred<K, V> | undefined;
  /** The length of the list, including this write. */
  readonly length: number;
  /** The sequence number of the earliest write in the list. */
  readonly first: number;

  constructor(key: K, value: V, earlier: Deferred<K, V> | undefined) {
    this.hash = hashOf(key);
    this.key = key;
    this.value = value;
    this.earlier = earlier;
    this.length = (earlier?.length ?? 0) + 1;
    lastWrites[slotOf(this.hash)] = ++writeCount;
    this.first = earlier?.first ?? writeCount;
  }
}

/**
 * An immutable map with structural sharing. Keys are strings, or whole numbers from 0 to 2^53 - 1; 1 and '1' are
 * different keys, and other numbers throw. Values cannot be `undefined`. Each update takes O(log32 size) and returns a
 * new map. The iteration order depends only on the contents, not on the order of updates. An iterator reads an
 * unchanging snapshot, so a large map can be traversed in several steps.
 */
export class PersistentMap<K extends MapKey, V> extends MapValue<K, V> {
  /** `trie` and `count` exclude the `deferred` writes. */
  private trie: Node<K, V>;
  private count: number;
  private deferred: Deferred<K, V> | undefined;

  protected constructor(trie: Node<K, V> = emptyNode, count = 0, deferred?: Deferred<K, V>) {
    super();
    this.trie = trie;
    this.count = count;
    this.deferred = deferred;
  }

  /** The number of entries. */
  get size(): number {
    if (this.deferred !== undefined) this.writeDeferred(this.deferred);
    return this.count;
  }

  private get root(): Node<K, V> {
    if (this.deferred !== undefined) this.writeDeferred(this.deferred);
    return this.trie;
  }

  private writeDeferred(last: Deferred<K, V>): void {
    const edit = new Edit(true);
    const writes = new Array<Deferred<K, V>>(last.length);
    for (let write: typeof last | undefined = last; write !== undefined; write = write.earlier)
      writes[write.length - 1] = write;
    let { trie } = this;
    for (const { hash, key, value } of writes) trie = insert(trie, 0, hash, key, value, edit);
    this.trie = trie;
    this.count += edit.growth;
    this.deferred = undefined;
  }

  /** The empty map. */
  static empty<K extends MapKey, V>(): PersistentMap<K, V> {
    return new PersistentMap<K, V>(emptyNode, 0);
  }

  /** The map of `entries`. If a key appears twice, the last entry wins. */
  static of<K extends MapKey, V>(entries: Iterable<readonly [K, V]>): PersistentMap<K, V> {
    return PersistentMap.empty<K, V>().withMutations((draft) => {
      for (const [key, value] of entries) draft.set(key, value);
    });
  }

  /** A map with the keys of `map`, and `change` applied to each value. Throws if `change` returns `undefined`. */
  static mapValues<K extends MapKey, V, W>(map: PersistentMap<K, V>, change: (value: V) => W): PersistentMap<K, W> {
    return (hasTrie(map) ? map : PersistentMap.of<K, V>(map)).withValues(change);
  }

  /** A method, so that a view of the map can see the values that `change` gets. */
  private withValues<W>(change: (value: V) => W): PersistentMap<K, W> {
    return new PersistentMap(mapTrie(this.root, change), this.size);
  }

  /** The number of keys in the bucket of `key`. */
  protected static collidingWith<K extends MapKey, V>(map: PersistentMap<K, V>, key: K): number {
    return bucketSize(map.root, hashOf(key));
  }

  /** The value at `key`, or `undefined` if there is none. */
  get(key: K): V | undefined {
    if (this.deferred !== undefined) this.writeDeferred(this.deferred);
    return lookup(this.trie, 0, hashOf(key), key);
  }

  /** Like `get`, but does not apply the deferred writes, so a series of `put` calls stays in one batch. */
  protected static peek<K extends MapKey, V>(map: PersistentMap<K, V>, key: K): V | undefined {
    const hash = hashOf(key);
    let write = map.deferred;
    if (write !== undefined && (lastWrites[slotOf(hash)] as number) >= write.first)
      for (; write !== undefined; write = write.earlier)
        if (write.hash === hash && write.key === key) return write.value;
    return lookup(map.trie, 0, hash, key);
  }

  /** Whether both maps share a trie and have equal deferred writes. If so, only one needs to apply the writes. */
  protected static haveSameWrites<K extends MapKey, V>(
    a: PersistentMap<K, V>,
    b: PersistentMap<K, V>,
    equal: (a: V, b: V) => boolean,
  ): boolean {
    if (a.trie !== b.trie) return false;
    for (let x = a.deferred, y = b.deferred; x !== y; x = x.earlier, y = y.earlier)
      if (x === undefined || y === undefined || x.key !== y.key || !equal(x.value, y.value)) return false;
    return true;
  }

  /** If both maps have identical entries, `own` drops its trie and uses that of `other`. No reader can notice. */
  protected static adoptTrie<K extends MapKey, V>(own: PersistentMap<K, V>, other: PersistentMap<K, V>): void {
    if (hasTrie(own) && hasTrie(other) && own.root !== other.root && own.diff(other).length === 0)
      own.trie = other.trie;
  }

  override has(key: K): boolean {
    return lookup(this.root, 0, hashOf(key), key) !== undefined;
  }

  /** A map with `value` at `key`. Returns this map if the value is unchanged. Throws if `value` is `undefined`. */
  set(key: K, value: V): PersistentMap<K, V> {
    if (value === undefined) throw new TypeError(`the value at ${key} is undefined`);
    single.growth = 0;
    const root = insert(this.root, 0, hashOf(key), key, value, single);
    return root === this.trie ? this : new PersistentMap(root, this.count + single.growth);
  }

  /**
   * Like `set`, but faster for a series of writes without reads: they are applied in one batch at the next read. Always
   * returns a new map. Until that read, up to 1,024 replaced values stay in memory, and the map must not be passed to
   * `Object.freeze`.
   */
  put(key: K, value: V): PersistentMap<K, V> {
    if (value === undefined) throw new TypeError(`the value at ${key} is undefined`);
    if (this.deferred?.length === deferredMax) this.writeDeferred(this.deferred);
    return new PersistentMap(this.trie, this.count, new Deferred(key, value, this.deferred));
  }

  /** Returns a map without `key`, or this map if the key is absent. */
  delete(key: K): PersistentMap<K, V> {
    single.growth = 0;
    const root = remove(this.root, 0, hashOf(key), key, single);
    return root === this.trie ? this : new PersistentMap(root, this.count + single.growth);
  }

  /**
   * Returns a map with the edits that `change` makes to a draft, or this map if there are none. It is cheaper than
   * separate updates, because the draft can mutate the nodes that it has already copied.
   */
  withMutations(change: (draft: MapDraft<K, V>) => void): PersistentMap<K, V> {
    const draft = new Draft(this.root, this.count);
    let root: Node<K, V>;
    try {
      change(draft);
    } finally {
      root = draft.finish();
    }
    return root === this.trie ? this : new PersistentMap(root, draft.finalSize);
  }

  /** Like `MapValue.diff`, but skips the subtrees that both maps share. */
  override diff(other: MapValue<K, V>, isExact = false): readonly K[] {
    if (!(hasTrie(this) && hasTrie(other))) return super.diff(other, isExact);
    const keys: K[] = [];
    diffTries(this.root, other.root, 0, keys, isExact);
    return keys;
  }

  override diffBeside(
    before: MapValue<K, V>,
    other: MapValue<K, V>,
    otherBefore: MapValue<K, V>,
    onReplaced: OnReplaced<V>,
  ): ChangedKeys<K> | undefined {
    if (!(hasTrie(this) && hasTrie(before) && hasTrie(other) && hasTrie(otherBefore)))
      return super.diffBeside(before, other, otherBefore, onReplaced);
    const diff = new PairedDiff<K, V>(onReplaced);
    return diff.walk(before.root, this.root, otherBefore.root, other.root, 0) ? [diff.aKeys, diff.bKeys] : undefined;
  }

  override equals(other: MapValue<K, V>, equal: (a: V, b: V) => boolean): boolean {
    if (!(hasTrie(this) && hasTrie(other))) return super.equals(other, equal);
    return this.size === other.size && equalTries(this.root, other.root, equal);
  }

  entries(): IterableIterator<readonly [K, V]> {
    return new Walk(this.root, pickEntry<K, V>);
  }

  /**
   * Resumes `entries` after `key`, at the cost of one lookup, or starts from the beginning if `key` is `undefined`.
   * Returns `undefined` if the key is absent, because its position would depend on the other entries.
   */
  entriesAfter(key: K | undefined): IterableIterator<readonly [K, V]> | undefined {
    const walk = new Walk(this.root, pickEntry<K, V>);
    return key === undefined || walk.skipTo(key) ? walk : undefined;
  }

  /**
   * Splits the entries by hash into 1, 32, 1024 or more parts, the fewest that average at most `most` entries, and
   * returns the part for `turn`. Successive turns cycle through all parts. The result depends only on the map's
   * contents, and the cost only on the part's size.
   */
  part(turn: number, most: number): IterableIterator<readonly [K, V]> {
    return new Walk(partAt(this.root, turn, this.levelsFor(most)), pickEntry<K, V>);
  }

  /**
   * Returns up to about `most` entries at `position`, which must be below `positions`, and the next position. As with
   * Redis's SCAN, a full scan from 0 visits every key that is present throughout, even if the map changes.
   */
  partFrom(position: number, most: number): MapPart<K, V> {
    const levels = this.levelsFor(most);
    const width = positions / 32 ** levels;
    const turn = Math.floor(position / width);
    const next = (turn + 1) * width;
    const entries = new Walk(partAt(this.root, turn, levels), pickEntry<K, V>);
    return { entries, next: next < positions ? next : null };
  }

  private levelsFor(most: number): number {
    let levels = 0;
    for (let { size } = this; size > most && levels < bucketLevel - 1; size /= 32) levels++;
    return levels;
  }

  keys(): IterableIterator<K> {
    return new Walk(this.root, pickKey<K>);
  }

  override values(): IterableIterator<V> {
    return new Walk(this.root, pickValue<V>);
  }

  [Symbol.iterator](): IterableIterator<readonly [K, V]> {
    return this.entries();
  }
}

// Reading the size completes the deferred writes, after which the fields depend only on the entries.
beforeDeepComparison(PersistentMap.prototype, (map) => map.size);

/** Whether `map` keeps its entries in its own trie. That excludes subclasses such as `BytesMap`, and lent maps. */
const hasTrie = <K extends MapKey, V>(map: MapValue<K, V>): map is PersistentMap<K, V> =>
  Object.getPrototypeOf(map) === PersistentMap.prototype;

/** Shared by all updates outside drafts. That is safe because an update calls no user code, so none can overlap. */
const single = new Edit(false);

const pickEntry = <K, V>(key: K, value: V): readonly [K, V] => [key, value];
const pickKey = <K>(key: K): K => key;
const pickValue = <V>(_key: unknown, value: V): V => value;

class Draft<K extends MapKey, V> implements MapDraft<K, V> {
  /** `undefined` once the draft is finished. */
  private root: Node<K, V> | undefined;
  private readonly edit = new Edit(true);
  private readonly baseSize: number;

  constructor(root: Node<K, V>, size: number) {
    this.root = root;
    this.baseSize = size;
  }

  get size(): number {
    this.live();
    return this.finalSize;
  }

  get finalSize(): number {
    return this.baseSize + this.edit.growth;
  }

  get(key: K): V | undefined {
    return lookup(this.live(), 0, hashOf(key), key);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): void {
    if (value === undefined) throw new TypeError(`the value at ${key} is undefined`);
    this.root = insert(this.live(), 0, hashOf(key), key, value, this.edit);
  }

  delete(key: K): void {
    this.root = remove(this.live(), 0, hashOf(key), key, this.edit);
  }

  entries(): readonly (readonly [K, V])[] {
    return [...new Walk(this.live(), pickEntry<K, V>)];
  }

  /** Ends the draft; from now on nothing changes its nodes. */
  finish(): Node<K, V> {
    const root = this.live();
    this.root = undefined;
    return root;
  }

  private live(): Node<K, V> {
    if (this.root === undefined) throw new Error('this map draft cannot be used after withMutations has returned');
    return this.root;
  }
}
