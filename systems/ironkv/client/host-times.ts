/** Estimates each host's clock from its last reported time and the client's own clock (README.md, "Deadlines"). */
import { natMax } from '../../../src/spec/nat.js';

/**
 * An estimate is lowered by 1 ms for every `lagPeriodMs` of elapsed time, and by 1 ms for rounding. A host whose clock
 * is up to about 0.1% slow has then still reached a request's deadline when the client gives up.
 */
const lagPeriodMs = 1024;

/** Lower bounds on the hosts' clocks. Clients that use the same clock and host numbers can share an instance. */
export class HostTimes {
  /** By host: its last reported time, and when that report arrived. */
  readonly #told: number[] = [];
  readonly #heardAtMs: number[] = [];

  /**
   * Records a host's reported time. The latest report wins even if it is lower: an underestimate costs one retry, but a
   * reading from before a clock reset would stay too high forever.
   */
  heard(host: number, time: number, nowMs: number): void {
    this.#told[host] = time;
    this.#heardAtMs[host] = nowMs;
  }

  /**
   * A lower bound on the host's clock when the client's clock reads `ms`, which may be in the future. Returns the
   * maximum time for `Infinity`, and otherwise 0 if the host has reported no time.
   */
  at(host: number, ms: number): number {
    if (ms === Infinity) return natMax;
    const told = this.#told[host];
    if (told === undefined) return 0;
    const elapsedMs = Math.floor(ms - (this.#heardAtMs[host] as number));
    return Math.min(told + Math.max(0, elapsedMs - Math.ceil(elapsedMs / lagPeriodMs) - 1), natMax);
  }
}
