/** Interrupts a simulated run if a step hangs or the deadline passes. */
import { reportingWrites } from '../../protocol/purity/in-place.js';
import { endsWithin, stepMsMaxDefault } from '../../refinement/ends-within.js';

export { stepMsMaxDefault } from '../../refinement/ends-within.js';

/** Real time in milliseconds since 1970: the same in every thread of a process, and never set back. */
export const realNowMs = (): number => performance.timeOrigin + performance.now();

/** Real-time limits for a run. */
export interface Patience {
  /** The limit for one step or its check; 10 s by default. It is never less than the run's elapsed time. */
  readonly stepMsMax?: number | undefined;
  /** The deadline at which the run is aborted, on the `realNowMs` clock. */
  readonly untilMs?: number | undefined;
  /** Also aborts the run, for a limit on another clock. It is asked between steps. */
  readonly isLate?: (() => boolean) | undefined;
}

/** The reason why the watchdog interrupted the work. */
export type Interruption = 'a step without an end' | 'out of time';

/**
 * Announces the next slice of work: more steps, or a long, bounded task that is exempt from the step limit. `suspend`
 * makes `watch` return, and a further call continues the work.
 */
export type Pace = 'steps' | 'a long end' | 'suspend';

/** Work yields at about this interval, so that the timeout is reset and covers only recent steps. */
const sliceMsMax = 1_000;

/** Steps between two clock readings. */
const stepsPerLook = 16;

/** Watches one run. */
export class Watchdog {
  readonly stepMsMax: number;
  readonly #untilMs: number;
  readonly #isLate: Patience['isLate'];
  readonly #begunMs = realNowMs();
  #looks = 0;
  #lookedMs = 0;
  #sliceEndMs = 0;

  constructor({ stepMsMax = stepMsMaxDefault, untilMs = Number.POSITIVE_INFINITY, isLate }: Patience) {
    this.stepMsMax = stepMsMax;
    this.#untilMs = untilMs;
    this.#isLate = isLate;
  }

  /** Whether the work must yield. Read it after each step. */
  get sliceIsOver(): boolean {
    if (++this.#looks % stepsPerLook !== 0) return false;
    this.#lookedMs = realNowMs();
    return this.#lookedMs >= this.#sliceEndMs || this.#isLate?.() === true;
  }

  /** The real time since the work was last seen to make progress. */
  get silentMs(): number {
    return realNowMs() - this.#lookedMs;
  }

  /** Runs `work` until it finishes, suspends or is interrupted. Interrupted work cannot be resumed. */
  watch(work: Iterator<Pace, void>): Interruption | undefined {
    let pace = 'steps' as Pace | undefined;
    const goOn = (): void => {
      const next = work.next();
      pace = next.done === true ? undefined : next.value;
    };
    while (pace === 'steps' || pace === 'a long end') {
      const nowMs = realNowMs();
      if (nowMs >= this.#untilMs || (pace === 'steps' && this.#isLate?.() === true)) return 'out of time';
      this.#lookedMs = nowMs;
      const sliceMs = Math.min(sliceMsMax, this.stepMsMax);
      this.#sliceEndMs = nowMs + sliceMs;
      // The limit grows with the run, because the cost of a full check does.
      const stepMsMax = pace === 'steps' ? Math.max(this.stepMsMax, nowMs - this.#begunMs) : Number.POSITIVE_INFINITY;
      if (!reportingWrites(() => endsWithin(Math.min(sliceMs + stepMsMax, this.#untilMs - nowMs), goOn)))
        return realNowMs() >= this.#untilMs ? 'out of time' : 'a step without an end';
    }
    return undefined;
  }
}
