/** Long work on a thread that others need too: limits, Ctrl-C, workers that report. */
import { sliceMs, statesPerLook, type Watch } from './watch.js';

/** Lets others on this thread have a turn. */
export const rest = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const sliceOf = <T>(work: Generator<void, T>): IteratorResult<void, T> => {
  const until = performance.now() + sliceMs;
  for (let rests = 1; ; rests++) {
    const next = work.next();
    if (next.done === true || (rests % statesPerLook === 0 && performance.now() >= until)) return next;
  }
};

/** What `work` comes to, which rests after each state; `undefined` where it was `stopped`. */
export const inSlices = async <T>(
  watch: Watch,
  work: Generator<void, T>,
  stopped: () => boolean,
): Promise<T | undefined> => {
  for (;;) {
    const { done, value } = watch(() => sliceOf(work));
    if (done === true) return value;
    await rest();
    if (stopped()) return undefined;
  }
};
