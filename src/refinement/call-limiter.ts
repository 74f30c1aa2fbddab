/** Limits the CPU time and memory of users' code on a real node (docs/adr/0059-services-on-engines.md). */
import { E } from '../spec/prelude.js';

/**
 * Why a call did not return: it used too much CPU time or heap, it tried to end the process, or the process crashed
 * during it twice in a row. Logs hold the indices, so the order must not change.
 */
export const abortCauses = ['time', 'memory', 'exit', 'crash'] as const;

export type AbortCause = (typeof abortCauses)[number];

/** One call of a user's code. The log and the crash note show these fields, so they must hold no user's data. */
export interface UserCall {
  /** Identifies the call, also in a later process. */
  readonly key: string;
  /** The request's name, or `migrate`. */
  readonly name: string;
  readonly kind: 'request' | 'timer' | 'migration';
  /** The log position at which the call executes; absent for a rehearsal. */
  readonly position?: number | undefined;
  /** For a call in the log, the key of its rehearsal. A verdict on the call also spares that rehearsal. */
  readonly rehearsalKey?: string | undefined;
  /** Multiplies the limit on CPU time. Default: 1. */
  readonly scale?: number;
  /** Whether an abort has no consequence, so that nobody needs to be told of it. */
  readonly isTrial?: boolean;
}

export interface AbortedCall {
  readonly call: UserCall;
  readonly cause: AbortCause;
}

/** The call during which the last process ended. Without a `cause`, that may have been a coincidence. */
export interface LastCrash {
  readonly call: UserCall;
  readonly cause: AbortCause | undefined;
}

const abortWords: Readonly<Record<AbortCause, string>> = {
  time: 'used more CPU time than the parameter requestCpuMsMax allows',
  memory: 'was about to exhaust the heap',
  exit: 'tried to end the process',
  crash: 'crashed the process',
};

/** What the call with this name did, as a clause. */
export const abortClause = (name: string, cause: AbortCause): string => `${name} ${abortWords[cause]}`;

export interface CallLimiter {
  readonly lastCrash: LastCrash | undefined;
  /** Whether a `run` is in progress. */
  readonly isRunning: boolean;
  /**
   * Runs the synchronous `work` under the limits. If it exceeds one, the innermost `attempt` returns. Without an
   * `attempt`, the process ends, and `crashOf` gives the cause to the next one.
   */
  run<A>(call: UserCall, work: () => A): A;
  /** Runs Ironkeel's own `work`, which may take long, without limits. */
  whileBusy<A>(work: () => A): A;
  /**
   * Calls `listener` about every 20 ms in the middle of a long `run` or `whileBusy`. It must encode no message or text,
   * and run no regular expression, because the interrupted work shares their scratch space. Returns how to stop.
   */
  onBusy(listener: () => void): () => void;
  /** Gives the running call its limits again. The checks repeat a user's code, and a tick fires many timers. */
  renew(): void;
  /** `Left` if a `run` within `work` was aborted. No `catch` or `finally` may have run, so `work` must be pure. */
  attempt<A>(work: () => A): E.Either<AbortedCall, A>;
  /**
   * An `attempt` within which further ones cost nothing, because an abort in any of them ends the whole of `work`.
   * Returns the call that did so.
   */
  together?(work: () => void): AbortedCall | undefined;
  /** Why the call with this key ended an earlier process. A `run` of it that returns clears that. */
  crashOf(key: string): AbortCause | undefined;
  /** Whether the log is about to repeat a call with this `rehearsalKey`, during which the last process crashed. */
  awaitsRepetition(rehearsalKey: string): boolean;
}

/** A `CallLimiter` that remembers the calls that it has aborted, for a while. */
export interface Rehearser extends Pick<CallLimiter, 'run' | 'awaitsRepetition'> {
  attempt<A>(work: () => A): E.Either<AbortCause, A>;
  /** Why the call must not run now. A cause that another node has `logged` counts from when this node first sees it. */
  verdictOn(key: string, logged?: AbortCause): AbortCause | undefined;
  /** Remembers that the call with this key was aborted. */
  convict(key: string, cause: AbortCause): void;
}

/** Runs one call that changes nothing, unless there is a verdict on it. */
export const rehearse = <A>(rehearser: Rehearser, call: UserCall, work: () => A): E.Either<AbortCause, A> => {
  const verdict = rehearser.verdictOn(call.key);
  return verdict === undefined ? rehearser.attempt(() => rehearser.run(call, work)) : E.left(verdict);
};
