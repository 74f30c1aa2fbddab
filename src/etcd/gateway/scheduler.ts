/** Runs the gateway's long computations between the node's steps, so that none of them delays a heartbeat. */
import type { Work } from '../store/work.js';

/** The event loop, which is virtual in a simulation. */
export interface Turns {
  /** Calls back in a later turn. */
  soon(callback: () => void): void;
  nowMs(): number;
  /** Whether `nowMs` keeps pace with the leader's clock. Simulated clocks jump, and run at up to twice the speed. */
  readonly isSteady?: boolean;
  /** The date, as `Date.now` gives it, which is the default. */
  readonly dateMs?: () => number;
}

const turnMsMax = 4;

/** A round-robin queue of computations. */
export class Scheduler {
  readonly #turns: Turns;
  readonly #jobs = new Set<Work<void>>();
  #isScheduled = false;

  constructor(turns: Turns) {
    this.#turns = turns;
  }

  /** Runs `job`, but not within this call. */
  add(job: Work<void>): void {
    this.#jobs.add(job);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#turns.soon(this.#turn);
  }

  readonly #turn = (): void => {
    const untilMs = this.#turns.nowMs() + turnMsMax;
    for (const job of this.#jobs) {
      this.#jobs.delete(job);
      if (!job.next().done) this.#jobs.add(job);
      if (this.#turns.nowMs() >= untilMs) break;
    }
    this.#isScheduled = this.#jobs.size > 0;
    if (this.#isScheduled) this.#turns.soon(this.#turn);
  };
}
