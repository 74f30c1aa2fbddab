/**
 * Decides what happens to a step that modifies its arguments. A node runs it again on copies, which makes it pure. The
 * choice depends only on the code and the arguments, so replicas and WAL replay make the same one.
 */
import { caughtWritesAdvice, keepsCaughtWrites } from './caught-writes.js';
import { inMode, stepMode } from './mode.js';
import { isFreezing } from './storable.js';

/**
 * What is copied before a step runs: nothing, the arguments other than the state, also the state except for its maps,
 * or also the values in maps.
 */
export type CopyScope = 'nothing' | 'input' | 'state' | 'maps';

/** Runs the synchronous `work` of a checker, which reports a write to the state instead of copying the state. */
export const reportingWrites = <A>(work: () => A): A => inMode({ reportsWrites: true }, work);

const wrapped = new WeakMap<object, readonly (object | undefined)[]>();

/** Returns `wrapper`, and notes the user's functions that it calls. */
export const wrapping = <F extends object>(wrapper: F, ...inner: readonly (object | undefined)[]): F => {
  wrapped.set(wrapper, inner);
  return wrapper;
};

const catchesErrors = (step: object | undefined): boolean =>
  step !== undefined && (wrapped.get(step)?.some(catchesErrors) ?? /\bcatch\s*[({]/.test(String(step)));

/**
 * Returns a function that lists the scopes to try for `step`, cheapest first. Normally a write to a frozen argument
 * throws, and the step is retried on copies. A `catch` in the step could swallow that error, and non-strict code throws
 * none, so the write would be lost silently. Such code gets copies from the start.
 */
export const scopesFor = (step: object): (() => readonly CopyScope[]) => {
  const catches = catchesErrors(step);
  return () => {
    const { reportsWrites } = stepMode();
    if ((catches && keepsCaughtWrites()) || !isFreezing()) return reportsWrites ? ['state'] : ['state', 'maps'];
    return reportsWrites ? ['nothing', 'input'] : ['nothing', 'input', 'state', 'maps'];
  };
};

/** Whether a step may write to its copy of the state. */
export const mayWriteState = (): boolean => !stepMode().reportsWrites;

const warned = new Set<string>();

/** Warns once for each name. A node writes the warning to its log. */
export const warnOfWrite = (name: string, step: object): void => {
  if (warned.has(name)) return;
  warned.add(name);
  const advice = catchesErrors(step) ? `. ${caughtWritesAdvice}` : '';
  process.emitWarning(
    `${name} modifies its state or another argument in place, so it runs on copies. That is slow for a large state, and a call that returns undefined keeps no change. Return a changed copy instead${advice}`,
    'Warning',
    'IRONKEEL_IN_PLACE',
  );
};
