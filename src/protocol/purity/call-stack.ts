/**
 * Stack overflows in a service's code. Whether a call overflows depends on the depth of its caller and on what V8 has
 * compiled, so it can differ between replicas (docs/adr/0059-services-on-engines.md).
 */
import type { Session } from 'node:inspector';
import { ownMessage } from '../../spec/error-stack.js';

export const isStackOverflow = (error: unknown): error is RangeError =>
  error instanceof RangeError && ownMessage(error).includes('call stack');

/**
 * Calls `run` with `slots` fewer words of stack, by passing it that many unused arguments. Unlike nested calls,
 * arguments take the same space in compiled and interpreted code.
 */
export const withLessStack = <A>(slots: number, run: () => A): A => {
  const padding = paddings.get(slots) ?? new Array(slots).fill(0);
  paddings.set(slots, padding);
  return Reflect.apply(run, undefined, padding);
};

const paddings = new Map<number, readonly number[]>();
let measuredSlots: number | undefined;

/** About how many words the stack of this thread holds. */
export const stackSlots = (): number => {
  if (measuredSlots !== undefined) return measuredSlots;
  measuredSlots = 0;
  for (let step = 2 ** 19; step >= 256; step /= 2) {
    try {
      measuredSlots += withLessStack(measuredSlots + step, () => step);
    } catch (error) {
      if (!isStackOverflow(error)) throw error;
    }
  }
  paddings.clear();
  return measuredSlots;
};

/** Whether an overflow came from recursion, and not from a long list of arguments. */
export const isRecursion = ({ stack = '' }: Error): boolean => {
  const frames = stack.split('\n');
  return new Set(frames).size < frames.length;
};

/** The inspector session that keeps code unoptimized. */
let coverage: Session | undefined;

const stopCoverage = (session: Session): void => {
  coverage = undefined;
  session.post('Profiler.stopPreciseCoverage');
  session.disconnect();
};

/** Returns the function that ends a later call of `unoptimized`, if that call was terminated. */
export const saveOptimization = (): (() => void) => {
  const outer = coverage;
  return () => {
    if (coverage !== undefined && coverage !== outer) stopCoverage(coverage);
  };
};

/**
 * Calls `run` without optimized code, so that its frames have the same size in every process. To do so, it turns on
 * precise code coverage, during which V8 discards optimized code and generates none. The process is slower for some
 * seconds afterwards. Returns `undefined` if the inspector is absent or refuses.
 */
export const unoptimized = <A>(run: () => A): { readonly result: A } | undefined => {
  if (!process.features.inspector || Reflect.has(process, 'permission')) return undefined;
  const session = new (process.getBuiltinModule('node:inspector').Session)();
  session.connect();
  session.post('Profiler.enable');
  // A session on its own thread answers before `post` returns.
  session.post('Profiler.startPreciseCoverage', { callCount: true }, (error) => {
    coverage = error === null ? session : undefined;
  });
  try {
    return coverage !== undefined ? { result: run() } : undefined;
  } finally {
    stopCoverage(session);
  }
};

const attemptsMax = { quick: 32, patient: 200 } as const;
const pauseMs = 5;
const sleeper = new Int32Array(new SharedArrayBuffer(4));

/**
 * Calls `run`, and retries if a recursion overflows the stack. The retries get V8 to optimize the code, which usually
 * shrinks its frames. Without them, a replica that has just started could fail on a request that the others executed.
 *
 * With `isPatient`, the attempts are spread over about a second, to give V8's background compiler time. A final attempt
 * then uses unoptimized code, whose frames are smaller for some functions.
 */
export const warmedUp = <A>(run: () => A, isPatient = false): A => {
  for (let attempt = 1; ; attempt++) {
    try {
      return run();
    } catch (error) {
      if (coverage !== undefined || !isStackOverflow(error) || !isRecursion(error)) throw error;
      if (attempt === attemptsMax[isPatient ? 'patient' : 'quick']) {
        const last = isPatient ? unoptimized(run) : undefined;
        if (last === undefined) throw error;
        return last.result;
      }
      if (isPatient) Atomics.wait(sleeper, 0, 0, pauseMs);
    }
  }
};
