/** What the main thread and its watchdog thread share. */

/** How often the watchdog looks. A loop that allocates needs about 400 ms to fill a heap of 128 MiB. */
export const pollMs = 20;

/** How often the event loop shows that it runs, while somebody watches it. */
export const beatMs = 500;

export interface WatchdogSettings {
  /** A number that identifies the running call, or is 0 between calls. Then one that the event loop keeps changing. */
  readonly running: Int32Array;
  /** The memory of the `CallBoard`. */
  readonly board: SharedArrayBuffer;
  /** The main thread's global variable that holds its `WatchdogHooks`. */
  readonly hooksName: string;
  readonly watchesSigterm: boolean;
}

/** What to do about a running call: nothing, terminate it, or end the process. */
export type Decision = 'continue' | 'terminate' | 'end';

/** The watchdog calls these on the main thread, in the middle of whatever runs there. */
export interface WatchdogHooks {
  inspect(): Decision;
  end(): void;
  endAfterSigterm(): void;
}
