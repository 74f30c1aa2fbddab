/** The CPU time of `ironkeel check`: what `--seconds` grants, and a bounded reserve for the work that a pass needs. */
import type { TimeLimits } from '../../../checks/simulator/campaign/timed.js';
import { workClock } from './phase.js';

/** The reserve is as long as the budget, but at least this. The self-tests of an engine take two or three seconds. */
const reserveMsMin = 15_000;

/** The share of the reserve that runs may use. The rest is left for the self-tests. */
const runsShare = 2 / 3;

/** The time for the first full run, which small systems reach even with a budget of one second. */
const fullRunMs = 2000;

export class Budget {
  /** The milliseconds that have been used. */
  readonly clock = workClock();
  readonly #ms: number;
  readonly #reserveMs: number;

  constructor(ms: number) {
    this.#ms = ms;
    this.#reserveMs = Math.max(reserveMsMin, ms);
  }

  /** The simulator repeats a service's trial on its own copy, so the trial gets only half of the time for runs. */
  readonly isLateForTrial = (): boolean => this.clock() >= (this.#ms + this.#reserveMs * runsShare) / 2;

  /** The limits of a simulation that should end at `endMs`. */
  limitsUntil(endMs: number): TimeLimits {
    const lastMs = this.#ms + this.#reserveMs * runsShare;
    return {
      clock: this.clock,
      endMs: Math.min(endMs, lastMs),
      fullRunEndMs: Math.min(endMs + fullRunMs, lastMs),
      runsEndMs: lastMs,
      selfTestsEndMs: this.#ms + this.#reserveMs,
    };
  }
}
