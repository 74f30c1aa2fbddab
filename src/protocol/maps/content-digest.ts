/**
 * A digest of all that a value contains, for verifying a copy of a state. It reads the value itself, so it shares no
 * code with the encoders that make copies. It detects accidental differences, and is not cryptographic.
 *
 * A container's digest is a sum over its entries. A sender can therefore compute it in slices, and a receiver can
 * update it for each piece. Both only fill a cache: `contentDigest` has the same result without them.
 *
 * The class of a map does not count, nor does what a serialized state may lose: the sign of zero, the bits of a NaN,
 * and `undefined` entries. Peers exchange these digests and snapshots store them, so the function must never change.
 */
import { BytesMap } from './bytes-map.js';
import { MapValue } from './map-value.js';
import { SharedOrderedMap } from './shared-ordered-map.js';
import { bothDigests, digestRange, everyTurn, leafDigest, saltOf, storedTextDigest } from './value-digest.js';

type Key = string | number;
type Entry = readonly [Key, unknown];

/** A container whose first entries are in `sum`. */
interface Progress {
  readonly entries: Iterator<Entry>;
  readonly sum: number;
  /** An entry that was read, and is not in `sum` yet. */
  readonly pending: Entry;
}

/** Work is counted in about the bytes that an encoder would write. */
const entryWork = 4;

/** A cheaper container is hashed again when it is needed. */
const cachedWorkMin = 1024;

/** A sender hashes this many times faster than it sends, so that little is left for the last piece. */
const leadFactor = 4;

const sums = new WeakMap<object, number>();
const paused = new WeakMap<object, Progress>();

const isContainer = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !(value instanceof Uint8Array);

/** A host and its judge wrap one store in two objects. */
const identityOf = (container: object): object =>
  container instanceof BytesMap || container instanceof SharedOrderedMap ? container.asStored() : container;

const entriesOf = (container: object): Iterator<Entry> => {
  if (Array.isArray(container)) return container.entries();
  if (container instanceof BytesMap) return container.asStored().entries();
  if (Symbol.iterator in container) return (container as Iterable<Entry>)[Symbol.iterator]();
  return Object.entries(container).values();
};

const itemOf = (container: object, key: Key): unknown => {
  if (container instanceof BytesMap) return container.asStored().get(key as string);
  if (container instanceof MapValue) return container.get(key);
  return Object.hasOwn(container, key) ? (container as Record<Key, unknown>)[key] : undefined;
};

/** Distinguishes maps, objects, and arrays of each length. */
const shapeOf = (container: object): number => {
  if (Array.isArray(container)) return container.length;
  return Symbol.iterator in container ? -1 : -2;
};

const lengthOf = (leaf: unknown): number => (typeof leaf === 'string' || leaf instanceof Uint8Array ? leaf.length : 0);

/** One stretch of hashing. A method returns `undefined` if it has reached `workMax` before its end. */
class Hashing {
  work = 0;
  readonly #workMax: number;
  readonly #isImmutable: boolean;

  constructor(workMax = Infinity, isImmutable = true) {
    this.#workMax = workMax;
    this.#isImmutable = isImmutable;
  }

  /** `before` is an earlier form of `value`. If its digest is cached, only the differences are hashed. */
  digest(value: unknown, salt: number, before?: unknown): number | undefined {
    if (!isContainer(value)) {
      this.work += lengthOf(value);
      return Number.isNaN(value) ? leafDigest('NaN', ~salt, everyTurn) : leafDigest(value, salt, everyTurn);
    }
    const sum = this.#sum(value, before);
    return sum === undefined ? undefined : leafDigest(sum, saltOf(~salt, shapeOf(value)), everyTurn);
  }

  #sum(container: object, before: unknown): number | undefined {
    if (!this.#isImmutable) return this.#walk(container, undefined);
    const identity = identityOf(container);
    const cached = sums.get(identity);
    if (cached !== undefined) return cached;
    const isOfSameClass = isContainer(before) && Object.getPrototypeOf(before) === Object.getPrototypeOf(container);
    const sumBefore = isOfSameClass ? sums.get(identityOf(before)) : undefined;
    const progress = paused.get(identity);
    const workBefore = this.work;
    const sum =
      sumBefore === undefined ? this.#walk(container, progress) : this.#update(container, before as object, sumBefore);
    if (sum === undefined) return undefined;
    if (progress !== undefined) paused.delete(identity);
    if (sumBefore !== undefined || progress !== undefined || this.work - workBefore >= cachedWorkMin)
      sums.set(identity, sum);
    return sum;
  }

  #walk(container: object, progress: Progress | undefined): number | undefined {
    const entries = progress?.entries ?? entriesOf(container);
    let sum = progress?.sum ?? 0;
    let entry: Entry | undefined = progress?.pending ?? entries.next().value;
    for (; entry !== undefined; entry = entries.next().value) {
      const digest = this.work < this.#workMax ? this.#entry(container, entry[0], entry[1]) : undefined;
      if (digest === undefined) {
        paused.set(identityOf(container), { entries, sum, pending: entry });
        return undefined;
      }
      sum = bothDigests(sum, digest);
    }
    return sum;
  }

  /** Only for a stretch without a limit. */
  #update(container: object, before: object, sumBefore: number): number {
    let sum = sumBefore;
    for (const key of this.#changedKeys(container, before)) {
      const was = itemOf(before, key);
      const removed = this.#entry(before, key, was) as number;
      const added = this.#entry(container, key, itemOf(container, key), was) as number;
      sum = bothDigests(bothDigests(sum, added), (digestRange - removed) % digestRange);
    }
    return sum;
  }

  #changedKeys(container: object, before: object): readonly Key[] {
    if (container instanceof MapValue) return container.diff(before as typeof container);
    if (Array.isArray(container)) {
      const items = before as readonly unknown[];
      const length = Math.max(container.length, items.length);
      const changed: number[] = [];
      for (let i = 0; i < length; i++) if (container[i] !== items[i]) changed.push(i);
      this.work += length;
      return changed;
    }
    const names = [...new Set([...Object.keys(before), ...Object.keys(container)])];
    this.work += entryWork * names.length;
    return names.filter((name) => itemOf(container, name) !== itemOf(before, name));
  }

  #entry(container: object, key: Key, item: unknown, before?: unknown): number | undefined {
    if (item === undefined) return 0;
    const salt = saltOf(0, key);
    const isStoredText = typeof item === 'string' && container instanceof BytesMap;
    const digest = isStoredText ? storedTextDigest(item, salt) : this.digest(item, salt, before);
    this.work += entryWork + lengthOf(key) + (isStoredText ? item.length : 0);
    return digest;
  }
}

/**
 * The digest of a plain value that never changes: a natural number below 2^52. Any iterable of pairs, other than an
 * array, counts as a map.
 */
export const contentDigest = (value: unknown): number => new Hashing().digest(value, 0) as number;

/** The `contentDigest` of a value that may change later. It caches nothing. */
export const currentDigest = (value: unknown): number => new Hashing(Infinity, false).digest(value, 0) as number;

/** A sender has encoded `bytes` more of `value`. Does a share of the work of `contentDigest(value)`. */
export const hashWhileSending = (value: unknown, bytes: number): void => {
  if (isContainer(value)) new Hashing(leadFactor * bytes).digest(value, 0);
};

/** For a partly assembled value: its last form that was hashed, and the bytes until the next one is. */
const assemblies = new WeakMap<object, { readonly hashed: unknown; readonly waitBytes: number }>();

/** A piece of `bytes` has turned `before` into `after`. Does a share of the work of the final `contentDigest`. */
export const hashWhileAssembling = (before: unknown, after: unknown, bytes: number): void => {
  if (!isContainer(after)) return;
  const { hashed = before, waitBytes = 0 } = (isContainer(before) && assemblies.get(before)) || {};
  if (waitBytes > bytes) {
    assemblies.set(after, { hashed, waitBytes: waitBytes - bytes });
    return;
  }
  const hashing = new Hashing();
  hashing.digest(after, 0, hashed);
  // A long string that grows with each piece is hashed from its start. Without the wait, that takes quadratic time.
  assemblies.set(after, { hashed: after, waitBytes: hashing.work / leadFactor });
};
