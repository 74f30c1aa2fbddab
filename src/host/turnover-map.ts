/**
 * A map for short-lived, per-request entries. V8 reallocates a `Map`'s table whenever deleted entries fill it. Once a
 * table is in the old generation, so are its successors, and their entries survive every minor garbage collection.
 * Recreating the `Map` periodically keeps it in the young generation.
 */

/**
 * The map is recreated after this many deletions, unless it has more entries than that, which are likely long-lived.
 */
const deletionsMax = 1024;

/** A subset of `Map`. During iteration, entries may be deleted but must not be set. */
export class TurnoverMap<K, V> implements Iterable<[K, V]> {
  #entries = new Map<K, V>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  set(key: K, value: V): void {
    if (this.#deletions >= deletionsMax) {
      this.#deletions = 0;
      if (this.#entries.size <= deletionsMax) this.#entries = new Map(this.#entries);
    }
    this.#entries.set(key, value);
  }

  delete(key: K): boolean {
    this.#deletions++;
    return this.#entries.delete(key);
  }

  clear(): void {
    this.#entries.clear();
  }

  keys(): IterableIterator<K> {
    return this.#entries.keys();
  }

  values(): IterableIterator<V> {
    return this.#entries.values();
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.#entries.entries();
  }
}
