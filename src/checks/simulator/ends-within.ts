/**
 * Ends what does not end by itself, such as `while (true)` in a host: a thread of its own watches the time, and has V8
 * stop the thread that runs. Nothing in that thread could.
 */
import { createContext, Script } from 'node:vm';
import { abandonProbe } from '../../protocol/purity/ambient.js';
import { backToOwnClock } from '../../refinement/host/other-clock.js';

/**
 * Real time after which a step of a host, or its judgement, counts as one without an end. On two cores that sixteen
 * programs shared, the longest of 700,000 steps of all systems took half a second.
 */
export const stepMsMaxDefault = 10_000;

/** What a timer of `node:vm` can hold. */
const timerMsMax = 2 ** 31 - 1;

const place: { work: () => void } = { work: () => undefined };
const context = createContext(place);
const call = new Script('work()');

/**
 * Calls `work`; false where it had not ended after `msMax` and was stopped in the midst of it, without its `finally`
 * blocks.
 */
export const endsWithin = (msMax: number, work: () => void): boolean => {
  if (msMax === Number.POSITIVE_INFINITY) {
    work();
    return true;
  }
  place.work = work;
  try {
    call.runInContext(context, { timeout: Math.ceil(Math.min(msMax, timerMsMax)), displayErrors: false });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | undefined)?.code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    abandonProbe();
    backToOwnClock();
    return false;
  }
};
