/** The types of a refinement suite. */

/** The size of a suite. */
export interface SuiteBudget {
  /** The seed of the first simulated run, and of fast-check. */
  readonly seed: number;
  /** Full simulated runs. */
  readonly runs: number;
  /** The host steps of a full run before its faults heal. Light runs take at most this many. */
  readonly steps: number;
  /** Messages that fast-check draws for each property of the codec. */
  readonly codecRuns: number;
  /** The number of runs whose seed, length and faults fast-check generates, and shrinks on failure. */
  readonly scheduleRuns: number;
  /** The real time after which a simulated step or its check counts as hung. */
  readonly stepMsMax: number;
}

/** A test case. `run` throws or rejects on failure. */
export interface SuiteCase {
  readonly name: string;
  readonly run: () => void | Promise<void>;
}

/** A failed case. The message gives the reason and, for a failed run, how to reproduce it. */
export class SuiteFailure extends Error {
  override readonly name = 'SuiteFailure';
}
