/** The iterator of a watch. A slow consumer skips values, so its memory is bounded. */
import { isDeepStrictEqual } from 'node:util';

/** Takes values, each of which differs from the one before. */
export class LatestValues<A> implements AsyncIterableIterator<A> {
  readonly #start: () => void;
  readonly #stop: () => void;
  readonly #wakers: (() => void)[] = [];
  #queue: A[] = [];
  #delivered: A | undefined;
  #phase: 'new' | 'running' | 'ended' = 'new';
  #error: unknown;

  /** The first `next` calls `start`. */
  constructor(start: () => void, stop: () => void) {
    this.#start = start;
    this.#stop = stop;
  }

  get hasEnded(): boolean {
    return this.#phase === 'ended';
  }

  push(value: A): void {
    // A worker that saw 1 job must wake if the count went to 0 and back to 1 while it was busy, so it gets both.
    this.#queue = isDeepStrictEqual(value, this.#delivered) ? [...this.#queue.slice(-1), value] : [value];
    this.#wake();
  }

  /** With an `error`, the next `next` throws it. */
  end(error?: unknown): void {
    if (this.hasEnded) return;
    this.#phase = 'ended';
    this.#error = error;
    this.#stop();
    this.#wake();
  }

  async next(): Promise<IteratorResult<A, undefined>> {
    if (this.#phase === 'new') {
      this.#phase = 'running';
      this.#start();
    }
    while (this.#queue.length === 0 && !this.hasEnded) await new Promise<void>((wake) => this.#wakers.push(wake));
    const error = this.#error;
    this.#error = undefined;
    if (error !== undefined) throw error;
    if (this.hasEnded) return { done: true, value: undefined };
    this.#delivered = this.#queue.shift();
    return { done: false, value: this.#delivered as A };
  }

  /** Unlike a generator's, it also ends a `next` that is waiting. */
  async return(): Promise<IteratorResult<A, undefined>> {
    this.end();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #wake(): void {
    for (const wake of this.#wakers.splice(0)) wake();
  }
}
