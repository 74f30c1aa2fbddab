/** The log's time as a client knows it, from what it was told and its own clock (README.md, "The log's clock"). */
import { natMax } from '../../spec/nat.js';

/**
 * One millisecond in so many is left out: what a client says to be the log's time should not be later than any replica
 * takes it to be.
 */
const lagPeriodMs = 1024;

/** What one client knows. */
export class LogTime {
  #time = 0;
  /** By the client's clock, which has nothing to do with the log's; `undefined` before it heard of any time. */
  #heardAtMs: number | undefined;

  /** A replica told `time`. */
  hear(time: number, nowMs: number): void {
    if (this.#heardAtMs !== undefined && time <= this.at(nowMs)) return;
    this.#time = time;
    this.#heardAtMs = nowMs;
  }

  /**
   * The log's time at `ms` of the client's clock, which may lie ahead, at the latest; of `Infinity`, the last of all. 0
   * for who never heard of one.
   */
  at(ms: number): number {
    if (ms === Infinity) return natMax;
    if (this.#heardAtMs === undefined) return 0;
    const elapsedMs = Math.floor(ms - this.#heardAtMs);
    return Math.min(this.#time + elapsedMs - Math.ceil(elapsedMs / lagPeriodMs), natMax);
  }
}
