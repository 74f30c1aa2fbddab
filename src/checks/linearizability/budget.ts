/** Resource limits of a linearizability check. A search that exceeds them answers `unknown`. */

/** The limits of one check. Without `time`, the check never reads a clock. */
export interface CheckLimits {
  /**
   * The number of model steps, over all partitions, after which the search stops. Verifying a proposed order does not
   * count. This limit is deterministic.
   */
  readonly stepsMax?: number;
  /** The approximate memory limit for searching one partition. */
  readonly memoryBytesMax?: number;
  readonly time?: { readonly limitMs: number; readonly nowMs: () => number };
}

/** Which limit was reached. */
export type Limit = 'steps' | 'memory' | 'time';

/** The default memory limit for searching one partition. */
export const memoryBytesMaxDefault = 512 * 1024 * 1024;

/** The number of steps between clock readings. */
const stepsPerLook = 512;

/** Tracks one check's usage against its limits. */
export class Budget {
  readonly memoryBytesMax: number;
  readonly #stepsMax: number;
  readonly #time: CheckLimits['time'];
  readonly #startMs: number;
  #steps = 0;
  #exceeded: Limit | undefined;

  constructor(limits: CheckLimits) {
    this.memoryBytesMax = limits.memoryBytesMax ?? memoryBytesMaxDefault;
    this.#stepsMax = limits.stepsMax ?? Number.POSITIVE_INFINITY;
    this.#time = limits.time;
    this.#startMs = limits.time?.nowMs() ?? 0;
  }

  /** Steps of the model so far. */
  get steps(): number {
    return this.#steps;
  }

  /** The step or time limit, once it is reached. The memory limit applies to each partition separately. */
  get exceeded(): Limit | undefined {
    return this.#exceeded;
  }

  /** Counts one step of the model. */
  spend(): void {
    this.#steps++;
    if (this.#steps >= this.#stepsMax) this.#exceeded ??= 'steps';
    if (this.#steps % stepsPerLook === 1) this.look();
  }

  /** Checks the time limit. */
  look(): void {
    if (this.#time !== undefined && this.#time.nowMs() - this.#startMs >= this.#time.limitMs) this.#exceeded ??= 'time';
  }
}
