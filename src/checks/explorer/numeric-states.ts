/** States that are numbers need no queue, because their keys in the table are the states themselves. */

import type { ActionValue, StateModel } from './model.js';
import { initialStatesOf } from './steps.js';
import type { Watch } from './watch.js';

/** Whether the states of `model` are their own keys, so that the table alone holds them; looks at an initial state. */
export const hasNumericStates = <S, A extends ActionValue>(
  model: StateModel<S, A>,
  watch: Watch = (slice) => slice(),
): boolean => {
  if (model.key !== undefined) return false;
  try {
    return typeof watch(() => initialStatesOf(model))[0] === 'number';
  } catch {
    // The search computes the initial states again, and reports this error as a fault of the model.
    return false;
  }
};
