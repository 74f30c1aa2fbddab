/** What the main thread and its watchdog thread share. */

export interface WatchdogSettings {
  /** One number that identifies the running call, or is 0 between calls. */
  readonly running: Int32Array;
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
