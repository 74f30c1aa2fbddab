/** The times of hosts as clients know them, from what they were told and their own clock (README.md, "Deadlines"). */
import { natMax } from '../../../src/spec/nat.js';

/**
 * One millisecond in so many is left out, and one besides for what rounding hides: a host whose clock is a little slow
 * is to be as far when its client gives up.
 */
const lagPeriodMs = 1024;

/** What clients that share a clock know. */
export class HostTimes {
  /** By the host's index: the time that it told last, and when that was heard. */
  readonly #told: number[] = [];
  readonly #heardAtMs: number[] = [];

  /**
   * The host told `time`. The last one counts, even if it is less: one that is too low costs a question, one of a clock
   * that began anew would be too high for ever.
   */
  heard(host: number, time: number, nowMs: number): void {
    this.#told[host] = time;
    this.#heardAtMs[host] = nowMs;
  }

  /**
   * A time that the host has reached when the client's clock reads `ms`, which may lie ahead; 0 where it told none. Of
   * `Infinity`, the last of all.
   */
  at(host: number, ms: number): number {
    if (ms === Infinity) return natMax;
    const told = this.#told[host];
    if (told === undefined) return 0;
    const elapsedMs = Math.floor(ms - (this.#heardAtMs[host] as number));
    return Math.min(told + Math.max(0, elapsedMs - Math.ceil(elapsedMs / lagPeriodMs) - 1), natMax);
  }
}
