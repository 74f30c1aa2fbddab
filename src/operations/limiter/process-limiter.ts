/** The `CallLimiter` of a node in this process. */
import Module from 'node:module';
import type { PostedCall } from '../../platform/watchdog/call-board.js';
import type { Decision } from '../../platform/watchdog/settings.js';
import {
  awaitTermination,
  canWatch,
  useWatchdog,
  type Watchdog,
  type Watched,
} from '../../platform/watchdog/watchdog.js';
import { outsideProbe } from '../../protocol/purity/ambient.js';
import {
  outsideUserCall,
  ownerOfRunningCode,
  ownNextCalls,
  refuseDetachedExit,
} from '../../protocol/purity/detached-errors.js';
import { savePurityState } from '../../protocol/purity/interruption.js';
import type { AbortCause, AbortedCall, CallLimiter, LastCrash, UserCall } from '../../refinement/call-limiter.js';
import { endsWithin } from '../../refinement/ends-within.js';
import { outsideOtherClock } from '../../refinement/host/other-clock.js';
import { isBundled } from '../../spec/bundled.js';
import { E } from '../../spec/prelude.js';
import { leaveEnclosure } from '../builds/copy/enclosure.js';
import { CallMeter, cpuMs, elapsedMsMax, processGauges } from './call-meter.js';
import { CrashNote } from './crash-note.js';
import { trapExits } from './exit-trap.js';

export interface LimiterEvents {
  /** With `endsProcess`, the process exits as soon as this returns. */
  readonly onCallAborted?: ((aborted: AbortedCall, endsProcess: boolean) => void) | undefined;
  /** The last process ended during a call. */
  readonly onCrashFound?: ((crash: LastCrash) => void) | undefined;
}

export interface LimiterSettings extends LimiterEvents {
  readonly cpuMsMax: number;
  /** Where the crash note is kept. */
  readonly directory: string | undefined;
  /** Whether an earlier process has used the directory. */
  readonly isRestart: boolean;
  /** Whether the process is killed if a call exceeds its limit inside a built-in function, which takes no interrupt. */
  readonly killsHangs?: boolean;
  /** The limiter adds the time that each `attempt` and `whileBusy` has occupied the thread. */
  readonly calls?: { sumMs: number } | undefined;
}

/**
 * Most calls are too short for the watchdog to see, and noting them would cost two system calls each. For this long
 * after a restart all are noted, so that one that crashes the process at once is found too.
 */
const notesAllMs = 60_000;

/** The exit code of an internal error, after which a supervisor restarts the node. */
const restartExitCode = 3;

/** The watchdog needs about 40 ms to terminate a call, unless its thread has failed. */
const terminationMsMax = 2000;

/** Covers a garbage collection, which takes no interrupt either. */
const hangGraceMs = 1000;

/** The checks of users' code replace `performance.now`. */
const nowMs = performance.now.bind(performance);

/** Saves all that a call changes in the process, and that a termination would leave changed. */
const saveProcessState = (): (() => void) => {
  const restorePurity = savePurityState();
  const { require } = Module.prototype;
  return () => {
    leaveEnclosure();
    Module.prototype.require = require;
    restorePurity();
  };
};

export class ProcessLimiter implements CallLimiter {
  readonly #settings: LimiterSettings;
  readonly #note: CrashNote;
  readonly #gauges = processGauges();
  readonly #restoreProcess = saveProcessState();
  readonly #watchdog: Watchdog | undefined;
  readonly #stops: (() => void)[] = [];
  readonly #watched = { inspect: () => this.#inspect(), end: () => this.#endProcess(), abandon: () => this.#abandon() };
  readonly #busyListeners = new Set<() => void>();
  readonly #busy: Watched = { ...this.#watched, inspect: () => this.#reportBusy() };
  #call: UserCall | undefined;
  #meter: CallMeter | undefined;
  /** Without a watchdog, the CPU time at which the running call got its limit. */
  #startMs = 0;
  #attempts = 0;
  #isTogether = false;
  #aborted: AbortedCall | undefined;
  #isInterruptDue = false;
  #notesAll: boolean;
  #isNoted = false;
  #isTimed = false;

  constructor(settings: LimiterSettings) {
    this.#settings = settings;
    this.#note = new CrashNote(settings.directory);
    this.#notesAll = settings.isRestart;
    const timer = setTimeout(() => {
      this.#notesAll = false;
    }, notesAllMs).unref();
    const [watchdog, release] = canWatch() && !isBundled ? useWatchdog() : [undefined, () => undefined];
    this.#watchdog = watchdog;
    const stopTrap = trapExits(() => this.#preventExit());
    // Code that took a reference to `process.exit` while it loaded gets past the trap.
    const noteExit = (): void => this.#call && this.#note.write(this.#call, 'exit');
    process.on('exit', noteExit);
    this.#stops.push(
      release,
      stopTrap,
      () => clearTimeout(timer),
      () => process.off('exit', noteExit),
    );
    const leftovers: Watched = { ...this.#watched, inspect: () => this.#inspectLeftover() };
    if (settings.killsHangs && watchdog !== undefined)
      this.#stops.unshift(watchdog.watchLoop(leftovers, () => this.renew()));
    if (this.lastCrash !== undefined) settings.onCrashFound?.(this.lastCrash);
  }

  get lastCrash(): LastCrash | undefined {
    return this.#note.lastCrash;
  }

  get isRunning(): boolean {
    return this.#call !== undefined;
  }

  crashOf(key: string): AbortCause | undefined {
    return this.#note.causeOf(key);
  }

  awaitsRepetition(rehearsalKey: string): boolean {
    // A state transfer may have replaced the repetition.
    return this.#notesAll && this.#note.awaitsRepetition(rehearsalKey);
  }

  renew(): void {
    this.#meter = undefined;
    if (this.#watchdog === undefined && this.#call !== undefined) this.#startMs = cpuMs();
  }

  run<A>(call: UserCall, work: () => A): A {
    const outer = this.#call;
    this.#enter(call);
    try {
      return work();
    } finally {
      this.#leave(call, outer);
    }
  }

  whileBusy<A>(work: () => A): A {
    if (this.#call !== undefined) return work();
    this.#watchdog?.watch(this.#busy);
    try {
      return this.#timed(work);
    } finally {
      this.#watchdog?.watch(undefined);
    }
  }

  onBusy(listener: () => void): () => void {
    this.#busyListeners.add(listener);
    return () => void this.#busyListeners.delete(listener);
  }

  together(work: () => void): AbortedCall | undefined {
    // Without a watchdog, the timeout would cover all calls.
    if (this.#watchdog === undefined) return void work();
    try {
      const outcome = this.attempt(() => {
        this.#isTogether = true;
        work();
      });
      return E.isLeft(outcome) ? outcome.left : undefined;
    } finally {
      this.#isTogether = false;
    }
  }

  attempt<A>(work: () => A): E.Either<AbortedCall, A> {
    if (this.#isTogether) return E.right(work());
    const outer = this.#call;
    const attempts = this.#attempts;
    const restore = saveProcessState();
    let outcome: E.Either<unknown, A> | undefined;
    const caught = (): void => {
      this.#attempts = attempts + 1;
      outcome = E.tryCatch(work, (error) => error);
    };
    this.#timed(() => {
      if (this.#watchdog === undefined) this.#withTimeout(caught, restore);
      else this.#watchdog.terminable(caught);
    });
    this.#attempts = attempts;
    const aborted = this.#aborted;
    if (aborted !== undefined) {
      restore();
      this.#aborted = undefined;
      this.#isInterruptDue = false;
      this.#enter(outer);
      if (aborted.call.isTrial !== true) this.#settings.onCallAborted?.(aborted, false);
      return E.left(aborted);
    }
    if (outcome === undefined) throw new Error("the inspector did not run the call of the user's code");
    if (E.isLeft(outcome)) throw outcome.left;
    return outcome;
  }

  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
    this.#note.close();
  }

  /** Only the outermost work counts. No termination reaches it, so its `finally` always runs. */
  #timed<A>(work: () => A): A {
    const { calls } = this.#settings;
    if (calls === undefined || this.#isTimed) return work();
    const startMs = nowMs();
    this.#isTimed = true;
    try {
      return work();
    } finally {
      this.#isTimed = false;
      calls.sumMs += nowMs() - startMs;
    }
  }

  #enter(call: UserCall | undefined): void {
    this.#call = call;
    ownNextCalls(call);
    this.renew();
    this.#watchdog?.watch(call && this.#watched, call && this.#posted(call));
    const needsNote = call !== undefined && (this.#notesAll || this.#note.isSuspect(call.key));
    if (needsNote || this.#isNoted) this.#note.write(needsNote ? call : undefined);
    this.#isNoted = needsNote;
  }

  /**
   * Killing the process costs far more than an abort, so a reduced limit does not apply. A replay cannot skip a call.
   */
  #posted(call: UserCall): PostedCall | undefined {
    if (call.position !== undefined || !this.#settings.killsHangs) return undefined;
    const cpuMsMax = Math.max(this.#cpuMsMaxOf(call), this.#settings.cpuMsMax);
    return {
      note: this.#note.hangNoteOf(call),
      cpuMsMax: cpuMsMax + hangGraceMs,
      elapsedMsMax: elapsedMsMax(cpuMsMax),
    };
  }

  #leave(call: UserCall, outer: UserCall | undefined): void {
    // From here on, the watchdog starts no termination. One that it has started would hit the node's own code.
    this.#call = undefined;
    if (this.#isInterruptDue) awaitTermination();
    if (this.#aborted !== undefined) throw new Error('the call was aborted');
    if (this.#isNoted) this.#note.clear(call.key);
    this.#enter(outer);
  }

  #reportBusy(): Decision {
    // With a fake clock, a listener would note that the node is busy for years, and no election would begin.
    // The timers that a listener starts are the node's own, and so are their errors and exits.
    for (const listener of this.#busyListeners) outsideUserCall(() => outsideOtherClock(() => outsideProbe(listener)));
    return 'continue';
  }

  #inspect(): Decision {
    const call = this.#call;
    if (call === undefined || this.#isInterruptDue) return 'continue';
    this.#meter ??= new CallMeter(this.#gauges, this.#cpuMsMaxOf(call));
    const cause = this.#aborted?.cause ?? this.#meter.exceeded();
    // If the heap runs out before the next look or the termination, the next process knows why.
    this.#note.write(call, cause ?? (this.#meter.isRisky ? 'memory' : undefined));
    this.#isNoted = true;
    if (cause === undefined) return this.#reportBusy();
    this.#aborted = { call, cause };
    this.#isInterruptDue = true;
    return this.#attempts > 0 ? 'terminate' : 'end';
  }

  /**
   * A callback or a promise that a call has left behind gets a call's limit for each turn of the event loop. To
   * terminate it would drop the node's own microtasks too, so the process ends.
   */
  #inspectLeftover(): Decision {
    const call = ownerOfRunningCode() as UserCall | undefined;
    if (call === undefined || this.#aborted !== undefined) return 'continue';
    this.#meter ??= new CallMeter(this.#gauges, this.#settings.cpuMsMax);
    const cause = this.#meter.exceeded();
    if (cause === undefined) return 'continue';
    this.#aborted = { call, cause };
    return 'end';
  }

  #cpuMsMaxOf(call: UserCall | undefined): number {
    return this.#settings.cpuMsMax * (call?.scale ?? 1);
  }

  #preventExit(): void {
    const call = this.#call;
    if (call === undefined) {
      refuseDetachedExit();
      return;
    }
    this.#aborted ??= { call, cause: 'exit' };
    if (this.#attempts === 0) this.#endProcess();
    // An exception would reach the `catch` blocks of the call, and be logged as a second, unrelated failure.
    if (this.#watchdog !== undefined) awaitTermination(terminationMsMax);
    throw new Error('a service must not end the process');
  }

  /** Otherwise the node's own exit would count as the call's. The next process would skip it, and be outvoted. */
  #abandon(): void {
    this.#call = undefined;
    this.#note.write(undefined);
    this.#restoreProcess();
  }

  #endProcess(): void {
    const aborted = this.#aborted as AbortedCall;
    this.#call = undefined;
    this.#note.write(aborted.call, aborted.cause);
    this.#restoreProcess();
    this.#settings.onCallAborted?.(aborted, true);
    process.exit(restartExitCode);
  }

  /** Without a watchdog, only elapsed time can end a call. One that had too little of the CPU is repeated. */
  #withTimeout(work: () => void, restore: () => void): void {
    for (let ms = this.#settings.cpuMsMax * 1.25; ; ms *= 2) {
      if (endsWithin(ms, work) || this.#aborted !== undefined) return;
      restore();
      const call = this.#call;
      this.#call = undefined;
      if (call === undefined || cpuMs() - this.#startMs <= this.#cpuMsMaxOf(call)) continue;
      this.#aborted = { call, cause: 'time' };
      return;
    }
  }
}
