/** Finds the steps that led into a stall. Thousands of retries follow them, so the end of the run omits the cause. */
import { kindIfAny } from '../../protocol/values/kind.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { equalValues, UnsupportedValue } from '../../refinement/values/index.js';
import type { ExecutedStep } from './scheduled-run.js';

const changesMax = 12;

/** Fields that change on every retry: timers, and the seed of the random backoff. */
const isTimerField = (name: string): boolean => name.endsWith('Ms') || name === 'seed';

/** A value that cannot be compared, such as a native `Map`, counts as changed once it is replaced. */
const differs = (before: unknown, after: unknown): boolean => {
  try {
    return !equalValues(before, after);
  } catch (error) {
    if (error instanceof UnsupportedValue) return true;
    throw error;
  }
};

const differsBeyondTimers = (before: unknown, after: unknown): boolean => {
  if (before === after) return false;
  const [was, is] = [kindIfAny(before), kindIfAny(after)];
  if (was?.kind !== 'object' || is?.kind !== 'object') return differs(before, after);
  return Object.keys({ ...was.value, ...is.value }).some(
    (name) => !isTimerField(name) && differsBeyondTimers(was.value[name], is.value[name]),
  );
};

/** The last steps of an execution that changed more of a node's state than its timers. */
export class LastChanges<T extends SystemTypes> {
  /** `number` counts all steps, from 1. */
  readonly changes: { readonly number: number; readonly step: ExecutedStep<T> }[] = [];
  #count = 0;

  add(step: ExecutedStep<T>): void {
    this.#count++;
    if (!differsBeyondTimers(step.before, step.after)) return;
    this.changes.push({ number: this.#count, step });
    if (this.changes.length > changesMax) this.changes.shift();
  }
}
