/** What belongs to each request that has no outcome yet. */
import { TurnoverMap } from '../host/turnover-map.js';

/** By the request's id. */
export class UnderWay<T> {
  readonly #byId = new TurnoverMap<number, T>();

  put(id: number, value: T): void {
    this.#byId.set(id, value);
  }

  /** What was put under `id`, once. */
  take(id: number): T | undefined {
    const value = this.#byId.get(id);
    this.#byId.delete(id);
    return value;
  }

  clear(): void {
    this.#byId.clear();
  }
}
