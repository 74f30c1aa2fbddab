/** A client's estimate of the log's time, from replies and its own clock (README.md, "The log's clock"). */
import { natMax } from '../../spec/nat.js';

/** The estimate loses 1 ms per period, so that a fast client clock cannot put it ahead of the log's time. */
const lagPeriodMs = 1024;

/** Extrapolates from the times that replicas report. */
export class LogTime {
  #time = 0;
  /** The client's clock when it received `#time`; `undefined` before the first report. */
  #heardAtMs: number | undefined;

  /** Records a time that a replica reported, unless the estimate is already later. */
  hear(time: number, nowMs: number): void {
    if (this.#heardAtMs !== undefined && time <= this.at(nowMs)) return;
    this.#time = time;
    this.#heardAtMs = nowMs;
  }

  /**
   * A low estimate of the log's time when the client's clock reads `ms`, which may be in the future. Returns `natMax`
   * for `Infinity`, and otherwise 0 before the first report.
   */
  at(ms: number): number {
    if (ms === Infinity) return natMax;
    if (this.#heardAtMs === undefined) return 0;
    const elapsedMs = Math.floor(ms - this.#heardAtMs);
    return Math.min(this.#time + elapsedMs - Math.ceil(elapsedMs / lagPeriodMs), natMax);
  }
}
