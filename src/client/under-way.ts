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

  /** `id`: a natural number under which nothing stands. */
  put(id: number, value: T): void {
    const at = id & (this.#ids.length - 1);
    if (this.#ids[at] === -1) {
      this.#ids[at] = id;
      this.#values[at] = value;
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
    return value;
  }

  clear(): void {
    this.#ids.fill(-1);
    this.#values.fill(undefined);
    this.#others.clear();
  }

  #grow(): void {
    const [ids, values] = [this.#ids, this.#values];
    this.#ids = [...ids, ...ids].fill(-1);
    this.#values = [...values, ...values].fill(undefined);
    for (const [at, id] of ids.entries()) if (id !== -1) this.put(id, values[at] as T);
  }
}
