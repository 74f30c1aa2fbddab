/** The items of a queue, by position (docs/adr/0003-persistent-map.md, "Queues"). */
import { beforeDeepComparison, MapValue } from './map-value.js';

/** The number of positions in a page. */
const width = 128;

const pageOf = (position: number): number => Math.floor(position / width);

/** Shared between versions. A page is append-only, so no version can overwrite another's values. */
type Page<V> = (V | undefined)[];

/** Adds the numbers from `from` up to `to`. */
const addRange = (keys: number[], from: number, to: number): void => {
  for (let key = from; key < to; key++) keys.push(key);
};

/**
 * An immutable map whose keys are the natural numbers from `first` up to `next`. It grows at the end and shrinks at the
 * start, without hashing, and holds no references to dropped values. A checkpoint restores it as a `PersistentMap`.
 */
export class SequenceMap<V> extends MapValue<number, V> {
  /** The lowest key, or `next` if the map is empty. */
  readonly first: number;
  /** The key that the next value gets. */
  readonly next: number;
  /** Starts with the page that contains `first`. */
  readonly #pages: readonly Page<V>[];

  private constructor(first: number, next: number, pages: readonly Page<V>[]) {
    super();
    this.first = first;
    this.next = next;
    this.#pages = pages;
  }

  /** A map of `values` under consecutive keys, starting at `first`. */
  static of<V>(first: number, values: readonly V[] = []): SequenceMap<V> {
    return values.reduce((map, value) => map.appended(value), new SequenceMap<V>(first, first, []));
  }

  get size(): number {
    return this.next - this.first;
  }

  get(key: number): V | undefined {
    if (!Number.isInteger(key) || key < this.first || key >= this.next) return undefined;
    return this.#pageAt(key)?.[key % width];
  }

  /** The map with `value` at `next`. Throws on `undefined`. */
  appended(value: V): SequenceMap<V> {
    const { first, next } = this;
    if (value === undefined) throw new TypeError(`the value at ${next} is undefined`);
    const place = next % width;
    const shared = this.#pageAt(next);
    if (shared?.length === place) {
      shared.push(value);
      return new SequenceMap(first, next + 1, this.#pages);
    }
    // There is no page yet, or another version has already appended at this position.
    const own: Page<V> = shared?.slice(0, place) ?? new Array<undefined>(place).fill(undefined);
    own.push(value);
    return new SequenceMap(first, next + 1, [...this.#pages.slice(0, pageOf(next) - pageOf(first)), own]);
  }

  /** Returns a map without the first `count` values. Throws if there are fewer. */
  dropped(count: number): SequenceMap<V> {
    if (count > this.size) throw new RangeError(`cannot drop ${count} of ${this.size} values`);
    const { next } = this;
    const first = this.first + count;
    if (first === next) return new SequenceMap(first, next, []);
    const pages = this.#pages.slice(pageOf(first) - pageOf(this.first));
    const place = first % width;
    pages[0] = (pages[0] as Page<V>).slice(0, place + (next - first)).fill(undefined, 0, place);
    return new SequenceMap(first, next, pages);
  }

  /** Like `MapValue.diff`, but skips the pages that both maps share. */
  override diff(other: MapValue<number, V>): readonly number[] {
    if (!(other instanceof SequenceMap)) return super.diff(other);
    const keys: number[] = [];
    const from = Math.max(this.first, other.first);
    const to = Math.max(from, Math.min(this.next, other.next));
    for (const { first, next } of [this, other]) {
      addRange(keys, first, Math.min(from, next));
      addRange(keys, to, next);
    }
    for (let key = from; key < to;) {
      const own = this.#pageAt(key) as Page<V>;
      const others = other.#pageAt(key) as Page<V>;
      const end = Math.min(to, key - (key % width) + width);
      if (own === others) key = end;
      for (; key < end; key++) if (own[key % width] !== others[key % width]) keys.push(key);
    }
    return keys;
  }

  *keys(): IterableIterator<number> {
    for (let key = this.first; key < this.next; key++) yield key;
  }

  *[Symbol.iterator](): IterableIterator<readonly [number, V]> {
    for (const key of this.keys()) yield [key, this.get(key) as V];
  }

  #pageAt(key: number): Page<V> | undefined {
    return this.#pages[pageOf(key) - pageOf(this.first)];
  }
}

const comparedValues = Symbol('values');

// The pages are private, so any two maps with the same keys would otherwise be deeply equal.
beforeDeepComparison(SequenceMap.prototype, (map) =>
  Reflect.defineProperty(map, comparedValues, { enumerable: true, get: () => [...map.values()] }),
);
