/** The part of a service's replicated state that its leader computes. */
import type { Layout } from '../../services/layout.js';
import type { Timers } from '../service/timers.js';
import type { EventLog } from './event-log.js';
import type { KeptReplies } from './kept-replies.js';

/** What the log says about the code that last led. */
export interface LoggedCode {
  /** The builds that have led under the active version, the latest last. None has, just after a protocol upgrade. */
  readonly builds: readonly number[];
  /** When the node that logged the latest build had first run it, by its wall clock. */
  readonly sinceMs: number;
  /** Whether the code has changed since the data got its version. */
  readonly isEdited: boolean;
  /** An outline of the latest build's `init`, and the names of its invariants. */
  readonly init: unknown;
  readonly invariants: readonly string[];
  /** The signatures of all versions so far, whose code may be gone. */
  readonly signatures: string;
  /** What each position of an argument has meant. */
  readonly layout: Layout;
}

/** The part of a store that patches cover. */
export interface Contents {
  /** The active version of the service. */
  readonly version: number;
  readonly state: unknown;
  readonly timers: Timers;
  /** The footprint of `state`, `timers`, `keys`, and the events that a consumer has not passed. */
  readonly usedBytes: number;
  /** Null until the first effect. Each replica has computed `state` from its own `init` until then. */
  readonly code: LoggedCode | null;
  /** Each is absent until the service needs it. */
  readonly events?: EventLog | undefined;
  readonly keys?: KeptReplies | undefined;
}

/** Contents with the quota and the service's time under which the next call runs. */
export interface Draft extends Contents {
  readonly limitBytes: number | null;
  readonly nowMs: number;
}
