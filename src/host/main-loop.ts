/**
 * The main loop of a node: one host step after the other, each judged before its packets leave (IronFleet, SOSP 2015,
 * section 3.5, figure 8). The judge is handed in: this layer knows no protocol.
 */

import type { Violation } from '../spec/check.js';
import { E } from '../spec/prelude.js';
import { stackOf } from '../spec/stack.js';
import { afterOthers, type Host, StopNode } from './host.js';
import type { Journal } from './journal/journal.js';
import { PhaseError, type StepRecord } from './step/step-io.js';

/** The part of a step's IO that the loop alone uses. */
export interface LoopIo<M, W> {
  begin(step: number): Parameters<Host<M, W>['next']>[0];
  finish(): StepRecord<W>;
  /** What the last step took is taken again by the next one. */
  putBack(): void;
}

/** Where released packets go, and whether packets wait. */
export interface LoopTransport {
  readonly pending: number;
  send(target: StepSend['target'], bytes: Uint8Array): void;
  flush(): void;
}

type StepSend = Extract<StepRecord<unknown>['events'][number], { tag: 'send' }>;

/** Judges one step, as the host left it. `Right` lets its packets leave. */
export type StepJudge<W> = (record: StepRecord<W>) => E.Either<Violation, unknown>;

/**
 * Who goes on in a host's place after a violation, if anybody. `record` is the refused step, absent where the host
 * threw.
 */
export type Understudy<M, W> = (violation: Violation, record: StepRecord<W> | undefined) => Host<M, W> | undefined;

/** Time as the loop needs it: a clock in whole milliseconds, and a way to be called. Both are virtual in simulation. */
export interface LoopTime {
  nowMs(): number;
  /** Calls back after pending IO was taken in. */
  soon(callback: () => void): void;
  /** Calls back at or after `timeMs`; the result cancels it. */
  at(timeMs: number, callback: () => void): () => void;
  /** Lets other processes run first that wait for this one's core, if there are any. */
  giveWay?(): void;
}

/** Holds back what steps send until they may leave. */
export interface ReleaseGate {
  /** Whether so much waits that no further step should be taken. */
  readonly full: boolean;
  /**
   * Calls `leave` once the step that was kept last may leave, in the order of the calls; or never. `bytes`: of the
   * messages that wait until then; none by default.
   */
  hold(leave: () => void, bytes?: number): void;
  /** Calls back once it is no longer full. */
  onRoom(callback: () => void): void;
}

/** Everything that a loop runs on. */
export interface LoopParts<M, W> {
  readonly host: Host<M, W>;
  readonly io: LoopIo<M, W>;
  readonly transport: LoopTransport;
  readonly journal: Journal<W>;
  readonly time: LoopTime;
  readonly judge: StepJudge<W>;
  /**
   * Writes a step that passed to a lasting journal, before its packets leave. Throwing stops the node, and nothing of
   * the step leaves.
   */
  readonly keep?: ((record: StepRecord<W>) => void) | undefined;
  /** Where a step must be durable before its packets leave; later steps go on meanwhile. */
  readonly gate?: ReleaseGate | undefined;
  /** Who goes on in the host's place once a step of it was refused, if anybody; asked before `onViolation`. */
  readonly understudy?: Understudy<M, W> | undefined;
  /**
   * Called when a step was refused: nothing of it has left or will leave. The loop has stopped, unless there is an
   * understudy.
   */
  readonly onViolation: (violation: Violation, record: StepRecord<W> | undefined) => void;
}

/** Runs the steps of one host. */
export class MainLoop<M, W> {
  readonly #parts: LoopParts<M, W>;
  #host: Host<M, W>;
  #step = 0;
  /** What the host asked for in its last step. */
  #wakeAtMs = 0;
  #stopped = false;
  #soon = false;
  #timer: { readonly atMs: number; readonly cancel: () => void } | undefined;

  constructor(parts: LoopParts<M, W>) {
    this.#parts = parts;
    this.#host = parts.host;
  }

  /** Steps that were begun in this incarnation. */
  get steps(): number {
    return this.#step;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** Asks for a step: packets came in, or the node starts. */
  readonly wake = (): void => {
    if (this.#soon || this.#stopped) return;
    this.#soon = true;
    this.#parts.time.soon(this.#run);
  };

  /** Takes no further step. */
  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  readonly #run = (): void => {
    this.#soon = false;
    if (this.#stopped) return;
    const { gate } = this.#parts;
    if (gate?.full === true) {
      gate.onRoom(this.wake);
      return;
    }
    this.step();
    if (!this.#stopped) this.#sleep();
  };

  readonly #onTimer = (): void => {
    this.#timer = undefined;
    if (this.#stopped) return;
    // A timer that was armed for an earlier wish of the host is no reason for a step.
    if (this.#wakeAtMs <= this.#parts.time.nowMs()) this.wake();
    else this.#sleep();
  };

  #sleep(): void {
    const wakeAtMs = this.#wakeAtMs;
    if (this.#parts.transport.pending > 0 || wakeAtMs <= this.#parts.time.nowMs()) {
      this.wake();
      return;
    }
    if (wakeAtMs === Infinity || (this.#timer !== undefined && this.#timer.atMs <= wakeAtMs)) return;
    this.#timer?.cancel();
    this.#timer = { atMs: wakeAtMs, cancel: this.#parts.time.at(wakeAtMs, this.#onTimer) };
  }

  /** One host step, judged, then released. Called by the loop itself and by tests. */
  step(): void {
    const { io, journal, judge } = this.#parts;
    this.#step++;
    let record: StepRecord<W> | undefined;
    try {
      this.#host.next(io.begin(this.#step));
      this.#wakeAtMs = this.#host.wakeAtMs();
      record = io.finish();
      journal.append(record);
    } catch (error) {
      this.#refuse(thrown(error), record, !stopsNode(error));
      return;
    }
    const verdict = this.#judged(judge, record);
    const kept = E.isLeft(verdict) ? verdict : this.#kept(record);
    if (E.isLeft(kept)) this.#refuse(kept.left, record);
    else this.#release(record);
  }

  #kept(record: StepRecord<W>): E.Either<Violation, unknown> {
    try {
      this.#parts.keep?.(record);
      return passed;
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      const rule = 'a step is in the journal before its packets leave';
      return E.left({ code: 'JOURNAL_NOT_WRITTEN', rule, evidence: { message } });
    }
  }

  #judged(judge: StepJudge<W>, record: StepRecord<W>): E.Either<Violation, unknown> {
    try {
      return judge(record);
    } catch (error) {
      // A judge that cannot finish has not passed the step.
      return E.left({ ...thrown(error), code: 'JUDGE_THREW', rule: 'the judge reaches a verdict on every step' });
    }
  }

  #refuse(violation: Violation, record: StepRecord<W> | undefined, replaceable = true): void {
    const understudy = replaceable ? this.#parts.understudy?.(violation, record) : undefined;
    if (understudy === undefined) this.stop();
    this.#parts.onViolation(violation, record);
    if (understudy === undefined) return;
    this.#host = understudy;
    this.#parts.io.putBack();
    // What was refused is no step: the next one takes its number.
    this.#step--;
    this.wake();
  }

  #release({ step, events }: StepRecord<W>): void {
    const { gate } = this.#parts;
    const sends = events.filter((event) => event.tag === 'send');
    if (gate === undefined) {
      this.#sendLast(sends, step);
      return;
    }
    const waiting = sends.filter(({ settled }) => settled !== true);
    if (waiting.length < sends.length) this.#send(sends.filter(({ settled }) => settled === true));
    const bytes = waiting.reduce((sum, send) => sum + send.bytes.length, 0);
    if (waiting.length > 0) gate.hold(() => this.#sendLast(waiting, step), bytes);
  }

  #sendLast(sends: readonly StepSend[], step: number): void {
    this.#send(sends);
    // Behind a slow disk later steps were taken meanwhile, whose packets are not to wait.
    if (sends.length > 0 && step === this.#step && this.#wakeAtMs === afterOthers) this.#parts.time.giveWay?.();
  }

  #send(sends: readonly StepSend[]): void {
    const { transport } = this.#parts;
    for (const { target, bytes } of sends) transport.send(target, bytes);
    if (sends.length > 0) transport.flush();
  }
}

const passed = E.right(undefined);

const stopsNode = (error: unknown): boolean =>
  error instanceof StopNode || (error instanceof Error && error.cause !== undefined && stopsNode(error.cause));

const thrown = (error: unknown): Violation => {
  const message = error instanceof Error ? error.message : String(error);
  if (error instanceof PhaseError) {
    return {
      code: 'REDUCTION_OBLIGATION',
      rule: 'a host step receives, then reads the clock or times out at most once, then sends',
      evidence: { message },
    };
  }
  const stack = stackOf(error);
  return { code: 'HOST_THREW', rule: 'a host step ends without an exception', evidence: { message, stack } };
};
