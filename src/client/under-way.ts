/** What belongs to each request that has no outcome yet. */
import { TurnoverMap } from '../host/turnover-map.js';

/** Places of the ring at most; a power of two. */
const placesMax = 1024;

/**
 * By the request's id. Ids ascend and most requests end in their order, so they stand in a ring: a `Map` that fills and
 * empties all the time makes itself anew as often. It takes those that find their place taken.
 */
export class UnderWay<T> {
  #ids: number[] = [-1];
  #values: (T | undefined)[] = [undefined];
  readonly #others = new TurnoverMap<number, T>();
  #inRing = 0;

  get size(): number {
    return this.#inRing + this.#others.size;
  }

  /** `id`: a natural number under which nothing stands. */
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

  /** What was put under `id`, once. */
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

  /** All that is there, by ascending id; an array of the caller's own. */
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
