/** What the queue needs to know about one kind of work. */

import type { Conclusion } from '../../platform/outcome.js';
import type { Campaign } from './records.js';

/** The worker's own name for each module of a campaign, by the submitter's name. */
export type LocalNames = Readonly<Record<string, string>>;

/** What `submit` has worked out. */
export type Plan = Pick<Campaign, 'kind' | 'settings' | 'items' | 'modules'> & {
  /** For people, such as "100 seeds of lock from seed 1". */
  readonly summary: string;
};

/** What running one item gave. `value` must survive JSON. */
export interface Outcome<Value = unknown> {
  readonly value: Value;
  /** Set if the items after this one cannot change the campaign's result. */
  readonly lastItem?: number | undefined;
  /** The text of a counterexample file. */
  readonly counterexample?: string | undefined;
}

/** The result of the items that have run. */
export interface Report extends Pick<Conclusion, 'exitCode' | 'fields'> {
  /** The item whose counterexample belongs to the reported violation, and the ending of its file name. */
  readonly counterexample?: { readonly item: number; readonly suffix: string; readonly replayFlags?: string };
}

/** Adds up values. It gets them in ascending order, with gaps where an item crashed or has not run. */
export interface Tally<Value> {
  add(item: number, value: Value): void;
  /** Prints the report, as the command for one machine does. */
  report(): Report;
}

/** A kind of work. Only `open` and `plantOf` run on a worker, and only `open` may load a user's code. */
export interface Kind<Settings, Value> {
  /** The plural for the progress line. */
  readonly unit: string;
  /** Leading items that prepare the campaign, and do not count as results. */
  readonly preparatoryItems: number;
  /** Whether every item starts processes, which read the code from disk again. */
  readonly startsProcesses: boolean;
  /** Such as "seed 17". */
  label(settings: Settings, item: number): string;
  /** The command that runs the item on one machine. */
  replay(settings: Settings, item: number): string;
  /** The full name of the plant that the job process must start with. */
  plantOf?(settings: Settings, names: LocalNames): string | undefined;
  open(settings: Settings, names: LocalNames): Promise<(item: number) => Promise<Outcome<Value>>>;
  tally(settings: Settings): Tally<Value>;
}
