/** The counters and latencies of a load. */
import { createHistogram } from 'node:perf_hooks';
import type { Known } from '../../client/failure.js';
import type { LoadResult } from '../../define/tools/bench.js';

/** How a request ended, in every system. */
export type Ending =
  | { readonly tag: 'reply' | 'outcome' }
  | { readonly tag: 'failed'; readonly error: { readonly tag: string; readonly known: Known } };

/** The histogram's upper limit: one hour, in microseconds. */
const latencyMax = 3_600_000_000;

/** Counts the operations that end after `start`. */
export class Tally {
  /** Microseconds, with three significant digits (`HdrHistogram`). */
  readonly #latencies = createHistogram({ lowest: 1, highest: latencyMax, figures: 3 });
  #failures: Record<string, number> = {};
  #answered = 0;
  #errors = 0;
  #startedAt: number | undefined;

  /** Resets the counts and starts measuring. */
  start(): void {
    this.#latencies.reset();
    this.#failures = {};
    this.#answered = 0;
    this.#errors = 0;
    this.#startedAt = performance.now();
  }

  /** Counts an operation that was scheduled for `sinceMs` and has just ended. */
  count(sinceMs: number, ending: Ending, accepted: boolean): void {
    if (this.#startedAt === undefined) return;
    if (accepted) {
      this.#answered++;
      const micros = Math.round((performance.now() - sinceMs) * 1000);
      this.#latencies.record(Math.min(Math.max(micros, 1), latencyMax));
      return;
    }
    const why = ending.tag === 'failed' ? `${ending.error.tag}, ${ending.error.known}` : 'another answer than expected';
    this.fail(why, 1);
  }

  /** Counts `count` failures with the reason `why`. */
  fail(why: string, count: number): void {
    if (this.#startedAt === undefined) return;
    this.#errors += count;
    this.#failures[why] = (this.#failures[why] ?? 0) + count;
  }

  /** How many were accepted since `start`. */
  get answered(): number {
    return this.#answered;
  }

  /** Stops measuring and returns the result. */
  result(): LoadResult {
    const seconds = (performance.now() - (this.#startedAt ?? 0)) / 1000;
    this.#startedAt = undefined;
    const ms = (share: number): number => (this.#answered === 0 ? 0 : this.#latencies.percentile(share) / 1000);
    return {
      ...{ seconds, answered: this.#answered, errors: this.#errors },
      ...{ p50Ms: ms(50), p99Ms: ms(99), p999Ms: ms(99.9), failures: this.#failures },
    };
  }
}
