/** Runs long work in slices, so that timers, Ctrl-C and worker messages are still handled. */
import { sliceMs, statesPerLook, type Watch } from './watch.js';

/** Yields to the event loop. */
export const rest = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const sliceOf = <T>(work: Generator<void, T>): IteratorResult<void, T> => {
  const until = performance.now() + sliceMs;
  for (let rests = 1; ; rests++) {
    const next = work.next();
    if (next.done === true || (rests % statesPerLook === 0 && performance.now() >= until)) return next;
  }
};

/** Runs `work`, which yields after each state. Returns its result, or `undefined` if it was `stopped`. */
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
