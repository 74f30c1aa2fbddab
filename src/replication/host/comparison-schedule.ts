/**
 * Chooses the batches after which replicas compare their states (README.md, "Replicas compare themselves"). Only
 * digests of the same batch can be compared, so the choice depends on nothing but the log.
 */

/** A busy replica compares once in each interval of the log's time, and a quiet one once in each second. */
const intervalMs = 100;
const intervalsPerSecond = 10;

/** With this many requests in an interval, a comparison is a small share of the work. */
const busyRequestsMin = 16;

/** One replica's schedule. */
export class ComparisonSchedule {
  /** The interval of the last batch. */
  interval = 0;
  /** The requests up to the first batch of that interval. Unknown after a state was installed. */
  #requests: number | undefined = 0;

  /**
   * Called after each batch, with the log's time and the count of all executed requests. If a comparison is due,
   * returns its turn, which selects the sampled part of the state.
   */
  turnAfter(timeMs: number, requests: number, followsLoad: boolean): number | undefined {
    const interval = Math.floor(timeMs / intervalMs);
    if (interval <= this.interval) return undefined;
    const second = Math.floor(interval / intervalsPerSecond);
    const isNewSecond = second > Math.floor(this.interval / intervalsPerSecond);
    const isBusy = requests - (this.#requests ?? requests) >= busyRequestsMin;
    this.interval = interval;
    this.#requests = requests;
    if (!followsLoad) return interval;
    // Each kind of comparison has consecutive turns. With every tenth turn, a quiet store would never sample the parts
    // with odd numbers.
    if (isNewSecond) return second;
    return isBusy ? interval - second : undefined;
  }

  /** Called when a state with the log's time `timeMs` was installed. The next comparison of the peers may be missed. */
  installed(timeMs: number): void {
    this.interval = Math.floor(timeMs / intervalMs);
    this.#requests = undefined;
  }
}
