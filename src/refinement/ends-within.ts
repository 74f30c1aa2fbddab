/**
 * Interrupts synchronous code that hangs, such as `while (true)` in a host. The timeout of `node:vm` runs on a separate
 * thread, so it fires even though the event loop is blocked.
 */
import { createContext, Script } from 'node:vm';
import { savePurityState } from '../protocol/purity/interruption.js';

/**
 * The real time after which a host step or its check counts as hung. With sixteen processes on two cores, the longest
 * of 700,000 steps across all systems took half a second.
 */
export const stepMsMaxDefault = 10_000;

/** The longest timeout that is passed to `node:vm`. */
const timerMsMax = 2 ** 31 - 1;

const place: { work: () => void } = { work: () => undefined };
const context = createContext(place);
const call = new Script('work(), true');

/** Calls `work`. After `msMax`, aborts it without running its `finally` blocks, and returns false. */
export const endsWithin = (msMax: number, work: () => void): boolean => {
  if (msMax === Number.POSITIVE_INFINITY) {
    work();
    return true;
  }
  const restore = savePurityState();
  place.work = work;
  try {
    const timeout = Math.ceil(Math.min(msMax, timerMsMax));
    if (call.runInContext(context, { timeout, displayErrors: false }) === true) return true;
    // A terminated worker may go on for a moment, and Node then skips scripts. A caller's loop would never end.
    throw new Error('the work did not run, because its thread is being terminated');
  } catch (error) {
    if ((error as NodeJS.ErrnoException | undefined)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    restore();
    return false;
  }
};
