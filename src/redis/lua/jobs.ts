/** The messages between the gateway and a worker thread that runs its Lua scripts. */
import { requestBudgetBytes } from '../../key-value/budget.js';
import type { RespVersion } from '../resp-reply.js';
import type { RespStore } from '../store.js';
import type { Entries } from './changes.js';

/** The limits on a gateway's scripts. */
export interface ScriptLimits {
  /** The wall-clock time of one run. */
  readonly runMsMax: number;
  /** The size of the interpreter's memory. Half of it is also the most that one script may write. */
  readonly memoryBytesMax: number;
  /** Only one script at a time may use more memory than this. */
  readonly concurrentBytesMax?: number;
  /** After this time in the queue or in retries, a script is not started again. */
  readonly waitMsMax: number;
  readonly cachedScriptsMax: number;
  readonly cachedBytesMax: number;
}

/** The default limits. */
export const scriptLimits: ScriptLimits = {
  runMsMax: 5000,
  memoryBytesMax: 128 * 1024 * 1024,
  waitMsMax: 30_000,
  cachedScriptsMax: 10_000,
  cachedBytesMax: 32 * 1024 * 1024,
};

/** One call of a script, as a client sent it. */
export interface ScriptCall {
  readonly sha: string;
  /** Without the shebang. */
  readonly source: Uint8Array;
  readonly keys: readonly Uint8Array[];
  readonly args: readonly Uint8Array[];
  readonly isReadOnly: boolean;
  /** Whether the user may only read, whatever the script and its command declare. */
  readonly isOfReader: boolean;
  /** Seeds `math.random`. It stays the same on a retry, so that the script asks for the same keys again. */
  readonly seed: number;
  /** The protocol version of the client's connection. */
  readonly version: RespVersion;
  readonly replyBytesMax: number;
}

/** The store's limits on keys and values. */
export type StoreLimits = Pick<RespStore, 'keyBytesMax' | 'valueBytesMax'>;

/** Runs a script on a copy of its keys. */
export interface RunJob {
  readonly tag: 'run';
  readonly call: ScriptCall;
  readonly entries: Entries;
  readonly limits: StoreLimits;
}

/** A worker's job. A `compile` job only checks the syntax. */
export type Job = RunJob | { readonly tag: 'compile'; readonly source: Uint8Array };

/** The script used keys that were not among its entries. */
export interface NeedsKeys {
  readonly tag: 'needsKeys';
  readonly keys: readonly string[];
}

/** The script exceeded a limit, was killed or never started. It must not be run again. */
export interface Stopped {
  readonly tag: 'stopped';
  readonly message: string;
  readonly isOutOfMemory?: true;
}

/** Asked before each attempt. Returns a result if the script should no longer start. */
export type Refusal = () => Stopped | undefined;

/** How a job ended. Only `returned` has an effect. Messages are complete Redis errors. */
export type JobResult =
  | { readonly tag: 'compiled' }
  /** The reply is in RESP, and `written` holds the keys that the script wrote. */
  | { readonly tag: 'returned'; readonly reply: Uint8Array; readonly written: Entries }
  /** The script raised an error, which may depend on what its keys held. */
  | { readonly tag: 'raised'; readonly message: string }
  | NeedsKeys
  | Stopped;

/** The message that starts a job. */
export interface WorkerOrder {
  readonly job: Job;
  readonly memoryBytesMax: number;
}

/** A worker sends `ready` once, and then one `done` for each job. */
export type WorkerMessage =
  | { readonly tag: 'ready' }
  /** `isBloated`: the worker holds much memory, which only its termination returns to the system. */
  | { readonly tag: 'done'; readonly result: JobResult; readonly isBloated: boolean };

/** The result of a script that was stopped. `what` completes "the script ...". */
export const stopped = (what: string): Stopped => ({
  tag: 'stopped',
  message: `ERR the script ${what}; nothing was written`,
});

/** Ends a script from within the worker. It is a JavaScript exception, so the script's `pcall` cannot catch it. */
export class Abort {
  readonly result: JobResult;

  constructor(result: JobResult) {
    this.result = result;
  }
}

/** A size for messages. */
export const mebibytes = (bytes: number): string => `${Number((bytes / 2 ** 20).toPrecision(3))} MiB`;

/** The result of a script that needed more than `bytesMax`. */
export const outOfMemory = (bytesMax: number): Stopped => ({
  ...stopped(`exceeded the memory limit of ${mebibytes(bytesMax)}`),
  isOutOfMemory: true,
});

/** The result of a script whose commands exceeded the budget of a request. */
export const overBudget: Stopped = stopped(`created or copied more than ${mebibytes(requestBudgetBytes)} of values`);
