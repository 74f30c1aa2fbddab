/** Watches a simulated run: ends a step that does not end by itself, and a run whose time is over. */
import { reportingWrites } from '../../protocol/purity/in-place.js';
import { endsWithin, stepMsMaxDefault } from './ends-within.js';

export { stepMsMaxDefault } from './ends-within.js';

/** Real time in milliseconds since 1970: the same in every thread of a process, and never set back. */
export const realNowMs = (): number => performance.timeOrigin + performance.now();

/** How long a run may take, in real time. */
export interface Patience {
  /** One step, or its judgement: `stepMsMaxDefault` unless given, and never less than the run has taken so far. */
  readonly stepMsMax?: number | undefined;
  /** The run is given up then, whatever it does; on `realNowMs`. */
  readonly untilMs?: number | undefined;
}

/** Why watched work ended before its end. */
export type Interruption = 'a step without an end' | 'out of time';

/** What watched work yields between two steps: whether steps follow, or one thing that is long and known to end. */
export type Pace = 'steps' | 'a long end';

/** Time after which work has to yield, at most: the watch is set anew then, so that it watches few steps at a time. */
const sliceMsMax = 1_000;

/** Steps between two looks at the clock: a power of two. */
const stepsPerLook = 16;

/** Watches one run. */
export class Watchdog {
  readonly stepMsMax: number;
  readonly #untilMs: number;
  readonly #begunMs = realNowMs();
  #looks = 0;
  #lookedMs = 0;
  #sliceEndMs = 0;

  constructor({ stepMsMax = stepMsMaxDefault, untilMs = Number.POSITIVE_INFINITY }: Patience) {
    this.stepMsMax = stepMsMax;
    this.#untilMs = untilMs;
  }

  /** Asked after each step: whether the work has to yield. */
  get sliceIsOver(): boolean {
    if (++this.#looks % stepsPerLook !== 0) return false;
    this.#lookedMs = realNowMs();
    return this.#lookedMs >= this.#sliceEndMs;
  }

  /** How long it is, in real time, that the work was seen to go on. */
  get silentMs(): number {
    return realNowMs() - this.#lookedMs;
  }

  /** Does the work to its end, or until it is interrupted; it is in no state to go on then. */
  watch(work: Iterator<Pace, void>): Interruption | undefined {
    let pace: Pace | undefined = 'steps';
    const goOn = (): void => {
      const next = work.next();
      pace = next.done === true ? undefined : next.value;
    };
    while (pace !== undefined) {
      const nowMs = realNowMs();
      if (nowMs >= this.#untilMs) return 'out of time';
      this.#lookedMs = nowMs;
      const sliceMs = Math.min(sliceMsMax, this.stepMsMax);
      this.#sliceEndMs = nowMs + sliceMs;
      // From scratch, a long run is judged at a cost that grows with it.
      const stepMsMax = pace === 'steps' ? Math.max(this.stepMsMax, nowMs - this.#begunMs) : Number.POSITIVE_INFINITY;
      if (!reportingWrites(() => endsWithin(Math.min(sliceMs + stepMsMax, this.#untilMs - nowMs), goOn)))
        return realNowMs() >= this.#untilMs ? 'out of time' : 'a step without an end';
    }
    return undefined;
  }
}
