/** What a worker needs from the program that runs it. The queue itself knows no system and no command. */
import type { Kind, LocalNames } from './kind.js';
import type { Campaign } from './records.js';

/** The code that a worker was started with. */
export interface WorkerCode {
  /** The main module of a job process, which answers each `JobRequest`. */
  readonly jobModule: URL;
  kindOf(campaign: Campaign): Promise<Kind<unknown, unknown>>;
  /** Why this worker must leave the campaign alone, as the end of a sentence; `undefined` if it has the code. */
  mismatch(campaign: Campaign): string | undefined;
  /** For a campaign without a mismatch. */
  namesFor(campaign: Campaign): LocalNames;
  /** Throws a `UsageError` if the files have changed. A process that loaded them since then ran another build. */
  requireUnchanged(campaign: Campaign): void;
}
