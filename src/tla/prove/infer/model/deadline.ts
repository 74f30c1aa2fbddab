/** The limits on time. Nothing else depends on a clock, so a seed gives the same lemmas on any machine. */

export class OutOfTime extends Error {}

/** A search without a time limit has not converged. */
export class OutOfPatience extends OutOfTime {}

/** `endMs` is in the clock of `performance.now`. */
export const checkDeadline = (endMs: number): void => {
  if (performance.now() >= endMs) throw new OutOfTime();
};

/** An allowance of CPU time, so that a busy machine does not end a search early. */
export class Patience {
  readonly #start = process.threadCpuUsage();
  #leftSeconds: number;

  constructor(seconds: number) {
    this.#leftSeconds = seconds;
  }

  /** Counts work that another process has done. */
  charge(seconds: number): void {
    this.#leftSeconds -= seconds;
  }

  /** Throws `OutOfPatience`. */
  check(): void {
    if (process.threadCpuUsage(this.#start).user >= this.#leftSeconds * 1e6) throw new OutOfPatience();
  }
}
