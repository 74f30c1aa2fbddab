/** Holds a value for each pending request. */
import { TurnoverMap } from '../host/turnover-map.js';

/** The ring's maximum capacity. It must be a power of two. */
const placesMax = 1024;

/**
 * A map keyed by request ID. IDs ascend and most requests finish in order, so it uses a ring buffer: a `Map` that keeps
 * filling and emptying would keep reallocating. Once the ring cannot grow, collisions go to an overflow map.
 */
export class PendingRequests<T> {
  #ids: number[] = [-1];
  #values: (T | undefined)[] = [undefined];
  readonly #others = new TurnoverMap<number, T>();
  #inRing = 0;

  get size(): number {
    return this.#inRing + this.#others.size;
  }

  /** `id` must be a natural number that is not in use. */
  put(id: number, value: T): void {
    const at = id & (this.#ids.length - 1);
    if (this.#ids[at] === -1) {
      this.#ids[at] = id;
      this.#values[at] = value;
      this.#inRing++;
    } else if (this.#ids.length < placesMax) {
      this.#grow();
      this.put(id, value);
    } else this.#others.set(id, value);
  }

  /** Removes and returns the value for `id`. */
  take(id: number): T | undefined {
    const at = id & (this.#ids.length - 1);
    if (this.#ids[at] !== id) {
      const other = this.#others.get(id);
      this.#others.delete(id);
      return other;
    }
    const value = this.#values[at];
    this.#ids[at] = -1;
    this.#values[at] = undefined;
    this.#inRing--;
    return value;
  }

  /** Returns all values in ID order, as a new array. */
  all(): T[] {
    const inRing = this.#ids.flatMap((id, at) => (id === -1 ? [] : [[id, this.#values[at] as T] as const]));
    return [...inRing, ...this.#others].sort(([a], [b]) => a - b).map(([, value]) => value);
  }

  clear(): void {
    this.#ids.fill(-1);
    this.#values.fill(undefined);
    this.#others.clear();
    this.#inRing = 0;
  }

  #grow(): void {
    const [ids, values] = [this.#ids, this.#values];
    this.#ids = [...ids, ...ids].fill(-1);
    this.#values = [...values, ...values].fill(undefined);
    this.#inRing = 0;
    for (const [at, id] of ids.entries()) if (id !== -1) this.put(id, values[at] as T);
  }
}
