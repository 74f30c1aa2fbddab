/**
 * A native map for entries that come and go with each request. V8 replaces the table of a `Map` whenever its deleted
 * entries fill it, and once one table has grown old it makes all later ones among the old objects. What those held
 * outlives every collection of the young ones. A `Map` that is made anew now and then stays young.
 */

/** After so many deletions the map is made anew, unless it has more entries than that: those do not turn over. */
const deletionsMax = 1024;

/** A `Map` in all that it offers, but nothing may be set while it is iterated; entries may be deleted then. */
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
