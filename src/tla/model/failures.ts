/**
 * Evaluation errors and failed assertions as violations. That gives them what violations have: a shortest trace, in
 * any thread, and shrinking in random walks.
 */

import { type Check, type Violation, violated } from '../../spec/check.js';
import type { E } from '../../spec/prelude.js';
import { EvaluationError } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { excerptOf, placeOf } from '../syntax/source.js';

/** The rule is the error's sentence. The evidence has the place and the marked line, if they are known. */
export const violationOf = ({ isAssertion, sentence, span }: EvaluationError): Check => {
  const evidence = span === undefined ? {} : { at: placeOf(span), excerpt: excerptOf(span).join('\n') };
  return isAssertion ? violated('ASSERTION', sentence, evidence) : violated('EVALUATION_ERROR', sentence, evidence);
};

/** Like `violationOf`, outside the model checker. */
export const violationFrom = (error: EvaluationError): Violation => (violationOf(error) as E.Left<Violation>).left;

/** Rethrows anything but an `EvaluationError`. */
export const asEvaluationError = (error: unknown): EvaluationError => {
  if (error instanceof EvaluationError) return error;
  throw error;
};

/**
 * A state beyond the bounds has one more element than the spec has variables: `excluded` if an action constraint
 * forbids the step to it, and `failed` if it is a copy of a state from which a step could not be evaluated.
 */
export const marks = { excluded: 1, failed: 2 } as const;

/** The errors that were met where the model checker expects no verdict, by the state to which they belong. */
export class Failures {
  #errors: WeakMap<State, EvaluationError> | undefined;

  /** Rethrows anything but an `EvaluationError`. */
  add(state: State, error: unknown): void {
    this.#errors ??= new WeakMap();
    this.#errors.set(state, asEvaluationError(error));
  }

  of(state: State): EvaluationError | undefined {
    return this.#errors?.get(state);
  }
}
