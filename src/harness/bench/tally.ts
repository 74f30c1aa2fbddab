/** What a load counts while it is measured. */
import { createHistogram } from 'node:perf_hooks';
import type { Known } from '../../client/failure.js';
import type { LoadResult } from '../../system/tools/bench.js';

/** How a request ended, in every system. */
export type Ending =
  | { readonly tag: 'reply' | 'outcome' }
  | { readonly tag: 'failed'; readonly error: { readonly tag: string; readonly known: Known } };

/** The longest latency that is told apart from longer ones, in microseconds: an hour. */
const latencyMax = 3_600_000_000;

/** Counts what ends from `start` on. */
export class Tally {
  /** Of microseconds, to three figures (`HdrHistogram`). */
  readonly #latencies = createHistogram({ lowest: 1, highest: latencyMax, figures: 3 });
  #failures: Record<string, number> = {};
  #answered = 0;
  #errors = 0;
  #startedAt: number | undefined;

  /** Forgets what was counted, and counts from now on. */
  start(): void {
    this.#latencies.reset();
    this.#failures = {};
    this.#answered = 0;
    this.#errors = 0;
    this.#startedAt = performance.now();
  }

  /** Something that was to begin at `sinceMs` has ended, and was `accepted` or not. */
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

  /** So many ended without an answer. */
  fail(why: string, count: number): void {
    if (this.#startedAt === undefined) return;
    this.#errors += count;
    this.#failures[why] = (this.#failures[why] ?? 0) + count;
  }

  /** How many were accepted since `start`. */
  get answered(): number {
    return this.#answered;
  }

  /** Stops counting; what was counted. */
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
