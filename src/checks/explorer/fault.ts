/** Errors in a model that stop the search without a verdict on its properties. */

import { thrownAt } from '../../platform/text/thrown-at.js';
import { stackOf } from '../../spec/error-stack.js';

/**
 * Why a model cannot be explored. `not-deterministic` makes the result inconclusive; the others are errors in the
 * model.
 */
export type FaultKind = 'threw' | 'endless' | 'not-serializable' | 'not-deterministic' | 'no-initial-state';

/** An error in the model itself. The message says where it occurred. */
export class ModelFault extends Error {
  override readonly name = 'ModelFault';
  readonly kind: FaultKind;

  constructor(kind: FaultKind, sentence: string) {
    super(sentence);
    this.kind = kind;
  }
}

/** The error message for a step that gives a different state when it is repeated. */
export const elsewhere = 'the model is not deterministic: a step led to a different state when it was repeated';

/** Whether the runtime says that an array or a map can be no larger. */
export const isOutOfMemory = (error: unknown): boolean =>
  error instanceof RangeError && /allocation|array length|maximum size/i.test(error.message);

/** An error in one line, for a sentence. */
export const errorWords = (error: unknown): string => {
  const text = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  return text.split('\n')[0] ?? text;
};

/** An exception of a model's code in one line, with its file and line. */
export const thrownWords = (error: unknown): string => {
  const place = thrownAt(stackOf(error));
  return `${errorWords(error)}${place === undefined ? '' : ` (${place})`}`;
};
