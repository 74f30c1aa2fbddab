/**
 * Pipelines an ordered session's reads over a lossy link (README.md, "What clients add"). A host refuses the retry of a
 * read once it has executed a later request, so a run is never retried. If a reply is missing, that read and all later
 * ones start again under new seqnos, and their first replies are discarded. Only reads may be repeated like this, so no
 * write follows a run until it has ended.
 */
import type { RetryClock } from '../../../src/client/retry-clock.js';
import { isRead, type Outcome } from '../shared/commands.js';
import type { Pending, Window } from './pending.js';

/** The expected size of a run's replies, and the limit on those that wait for an earlier one. */
const runBytesMax = 2 ** 20;

/** The size to expect before the first value has arrived. */
const firstValueBytes = runBytesMax / 8;

/** A run takes longer than one request, and starting it again costs more than one retry. */
const waitFactor = 3;

/** What runs need from their client. */
export interface ReadRunEffects {
  /** The host to ask; `undefined` if a run must not go there. */
  targetOf(pending: Pending): number | undefined;
  send(pending: Pending, host: number, nowMs: number): void;
  settle(pending: Pending, host: number, outcome: Outcome, nowMs: number): void;
  /** Moves all requests of the window back to the queue, as if they had never been sent. */
  requeue(window: Window): void;
}

interface Run {
  readonly window: Window;
  readonly host: number;
  readonly length: number;
  /** The first seqno whose reply is not awaited. */
  end: number;
  isCut: boolean;
  readonly early: Map<number, Outcome>;
  earlyBytes: number;
  retryAtMs: number;
}

const bytesOf = (outcome: Outcome): number => (outcome.tag === 'value' ? (outcome.value?.length ?? 0) : 0);

/** The runs of one client. It has at most one in flight, which starts at its window's floor. */
export class ReadRuns {
  readonly #clock: RetryClock;
  readonly #lengthMin: number;
  readonly #effects: ReadRunEffects;
  #run: Run | undefined;
  /** Halved after a failed run, so that a slow host or a lossy link does not fail them all. */
  #lengthMax = Infinity;
  /** After a failed run, one read goes alone. It follows redirects and probes other hosts. */
  #goesAlone = false;
  #valueBytes: number | undefined;

  constructor(clock: RetryClock, lengthMin: number, effects: ReadRunEffects) {
    this.#clock = clock;
    this.#lengthMin = lengthMin;
    this.#effects = effects;
  }

  get isInFlight(): boolean {
    return this.#run !== undefined;
  }

  get wakeAtMs(): number {
    return this.#run?.retryAtMs ?? Infinity;
  }

  /** Starts a run if one is due. Returns whether one is in flight, in which case nothing else may be sent. */
  advance(window: Window, nowMs: number): boolean {
    if (this.#run !== undefined) return true;
    const first = window.get(window.floor);
    if (first === undefined || this.#goesAlone || window.size < this.#lengthMin || !isUnsentRead(first)) return false;
    const host = this.#effects.targetOf(first);
    const reads = host === undefined ? [] : this.#readsFor(window, host);
    const { length } = reads;
    if (host === undefined || length < this.#lengthMin) return false;
    const [end, retryAtMs] = [window.floor + length, this.#retryAtMs(nowMs)];
    this.#run = { window, host, length, end, isCut: false, early: new Map(), earlyBytes: 0, retryAtMs };
    for (const pending of reads) {
      this.#effects.send(pending, host, nowMs);
      pending.retryAtMs = Infinity;
    }
    return true;
  }

  /** Call it for each reply that settles a request, in a run or not. */
  note(outcome: Outcome): void {
    this.#goesAlone = false;
    if (outcome.tag === 'value') this.#valueBytes = Math.max(bytesOf(outcome), (7 / 8) * (this.#valueBytes ?? 0));
  }

  /** Handles a host's answer during a run. `outcome` is `undefined` for a refusal or a redirect. */
  onAnswer({ seqno }: Pending, host: number, outcome: Outcome | undefined, nowMs: number): void {
    const run = this.#run;
    if (run === undefined || host !== run.host || seqno >= run.end || run.early.has(seqno)) return;
    if (outcome !== undefined && (seqno === run.window.floor || run.earlyBytes < runBytesMax)) {
      run.early.set(seqno, outcome);
      run.earlyBytes += bytesOf(outcome);
    } else {
      run.end = seqno;
      run.isCut = true;
    }
    run.retryAtMs = this.#retryAtMs(nowMs);
    this.#release(run, nowMs);
  }

  onTime(nowMs: number): void {
    if (nowMs >= this.wakeAtMs) this.cancel();
  }

  /** Ends the run, if there is one, and queues its unsettled reads again. */
  cancel(): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    this.#lengthMax = Math.max(this.#lengthMin, run.length / 2);
    this.#goesAlone = true;
    this.#effects.requeue(run.window);
  }

  /** Drops the run, because its session has ended. */
  forget(): void {
    this.#run = undefined;
  }

  #release(run: Run, nowMs: number): void {
    const { window, early } = run;
    // A callback may close the client.
    while (this.#run === run && window.floor < run.end) {
      const [pending, outcome] = [window.get(window.floor), early.get(window.floor)];
      if (pending === undefined || outcome === undefined) return;
      early.delete(pending.seqno);
      run.earlyBytes -= bytesOf(outcome);
      this.#effects.settle(pending, run.host, outcome, nowMs);
    }
    if (run.isCut) this.cancel();
    else {
      this.#run = undefined;
      this.#lengthMax *= 2;
    }
  }

  #readsFor(window: Window, host: number): readonly Pending[] {
    const reads: Pending[] = [];
    for (let bytes = 0; bytes < runBytesMax && reads.length < this.#lengthMax;) {
      const pending = window.get(window.floor + reads.length);
      if (pending === undefined || !isUnsentRead(pending) || this.#effects.targetOf(pending) !== host) break;
      if (pending.asked.tag === 'get') bytes += this.#valueBytes ?? firstValueBytes;
      reads.push(pending);
    }
    return reads;
  }

  #retryAtMs(nowMs: number): number {
    return this.#clock.after(nowMs, waitFactor * this.#clock.firstWaitMs);
  }
}

/** A page of keys or of values has no known size, so it goes alone. */
const isUnsentRead = ({ asked, sentAtMs }: Pending): boolean =>
  sentAtMs === undefined && isRead(asked) && asked.tag !== 'keys' && asked.tag !== 'readAll';
