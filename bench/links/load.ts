/** Times calls, one after another or at a fixed rate. */
import { setTimeout as sleep } from 'node:timers/promises';

type Call = (index: number) => Promise<unknown>;

/** The value at the share `q` of the sorted values. */
export const quantile = (values: readonly number[], q: number): number =>
  values.toSorted((a, b) => a - b)[Math.round((values.length - 1) * q)] ?? NaN;

/** The median time of `count` calls in a row. Rejects if one fails. */
export const medianMs = async (count: number, call: Call): Promise<number> => {
  const timesMs: number[] = [];
  for (let i = 0; i < count; i++) {
    const sentMs = performance.now();
    await call(i);
    timesMs.push(performance.now() - sentMs);
  }
  return quantile(timesMs, 0.5);
};

/** Makes calls at random times, however slow the replies are. */
export class OpenLoad {
  /** A failed call counts with the time that it took. */
  readonly timesMs: number[] = [];
  readonly errors: unknown[] = [];
  /** When the latest successful call began. */
  servedSinceMs = 0;
  /** The longest time between two successful calls. */
  gapMs = 0;
  #servedAtMs = performance.now();
  #isStopped = false;
  readonly #ended: Promise<unknown>;

  constructor(perSecond: number, call: Call) {
    this.#ended = this.#run(perSecond, call);
  }

  /** Waits for the calls in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #run(perSecond: number, call: Call): Promise<unknown> {
    const calls: Promise<void>[] = [];
    for (let dueMs = performance.now(); !this.#isStopped;) {
      calls.push(this.#time(call, calls.length));
      dueMs += (2000 * Math.random()) / perSecond;
      await sleep(Math.max(0, dueMs - performance.now()));
    }
    return Promise.all(calls);
  }

  async #time(call: Call, index: number): Promise<void> {
    const sentMs = performance.now();
    try {
      await call(index);
      this.gapMs = Math.max(this.gapMs, performance.now() - this.#servedAtMs);
      this.#servedAtMs = performance.now();
      this.servedSinceMs = Math.max(this.servedSinceMs, sentMs);
    } catch (error) {
      this.errors.push(error);
    }
    this.timesMs.push(performance.now() - sentMs);
  }
}
