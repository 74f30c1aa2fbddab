/** Replays a trace on a model, for tests of the model or of its implementation. */

import { equalValues } from '../../refinement/values/index.js';
import type { ActionValue, StateModel } from './model.js';
import { type Emission, initialStatesOf, listedStepsOf, orderedSteps } from './steps.js';

/**
 * The states along `actions`, starting with the first state of `initial` from which all of them can be taken. Returns
 * `undefined` if there is no such state. If an action has several successors, only the first is followed.
 */
export const follow = <S, A extends ActionValue>(
  model: StateModel<S, A>,
  actions: readonly A[],
  initial: readonly S[] = initialStatesOf(model),
): readonly S[] | undefined => {
  const stepsFrom = listedStepsOf(model);
  // Shrinking follows many traces, so only the wanted action's successor is computed where the model allows that.
  const stepBy = (state: S, action: A): Emission<S, A> | undefined => {
    const isWanted = (other: A): boolean => equalValues(other, action);
    if ('successors' in model) return stepsFrom(state).find((step) => isWanted(step.action));
    return [...orderedSteps(model, state, (all) => [...all].filter(isWanted))][0];
  };
  for (const first of initial) {
    const states = [first];
    for (const action of actions) {
      const step = stepBy(states.at(-1) as S, action);
      if (step === undefined) break;
      states.push(step.next);
    }
    if (states.length === actions.length + 1) return states;
  }
  return undefined;
};
