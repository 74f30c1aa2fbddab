/** Runs a model's steps, and converts their exceptions to a `ModelFault` that names the source state. */

import { isOutOfMemory, ModelFault, thrownWords } from './fault.js';
import type { ActionModel, ActionValue, StateModel, SuccessorModel } from './model.js';
import { shownState } from './shown.js';
import { running, runningStep } from './watch.js';

/** The maximum length of a printed state in an error message. */
const stateMax = 200;

/** A step from a state. */
export interface Emission<S, A> {
  readonly action: A;
  readonly next: S;
}

/** The initial states; throws `ModelFault`. */
export const initialStatesOf = <S, A extends ActionValue>({ name, init }: StateModel<S, A>): readonly S[] => {
  running.from = undefined;
  try {
    return [...init()];
  } catch (error) {
    throw new ModelFault('threw', `the initial states of ${name} threw ${thrownWords(error)}`);
  }
};

/** Computes successors while recording the current action in `running`. Rejects async model code. */
const trackedSuccessorsOf = <S, A extends ActionValue>(model: StateModel<S, A>): SuccessorModel<S, A>['successors'] => {
  const atOnce = <T>(answer: T): T => {
    if (!(answer instanceof Promise)) return answer;
    // An unhandled rejection would kill the process.
    answer.catch(() => undefined);
    throw new ModelFault('not-serializable', `${runningStep(model)} returned a promise; remove async`);
  };
  if ('successors' in model) return (state, emit) => atOnce(model.successors(state, emit));
  return (state, emit) => {
    for (const action of atOnce(model.actions(state))) {
      running.action = action;
      const next = atOnce(model.next(state, action));
      if (next !== undefined) emit(action, next);
      running.action = undefined;
    }
  };
};

const faultOf = <S, A extends ActionValue>(model: StateModel<S, A>, state: S, error: unknown): unknown =>
  error instanceof ModelFault || isOutOfMemory(error)
    ? error
    : new ModelFault(
        'threw',
        `a step from the state ${shownState(model, state, stateMax)} threw ${thrownWords(error)}`,
      );

/** Returns the model's successor function, wrapped so that it throws `ModelFault` on failure. */
export const stepsOf = <S, A extends ActionValue>(model: StateModel<S, A>): SuccessorModel<S, A>['successors'] => {
  const successors = trackedSuccessorsOf(model);
  return (state, emit) => {
    running.from = state;
    running.action = undefined;
    try {
      successors(state, emit);
    } catch (error) {
      throw faultOf(model, state, error);
    }
  };
};

/** The steps from a state as a list; throws `ModelFault`. */
export const listedStepsOf = <S, A extends ActionValue>(
  model: StateModel<S, A>,
): ((state: S) => readonly Emission<S, A>[]) => {
  const successors = stepsOf(model);
  return (state) => {
    const emissions: Emission<S, A>[] = [];
    successors(state, (action, next) => emissions.push({ action, next }));
    return emissions;
  };
};

/** The steps from a state in the order of their actions, computed on demand. Throws `ModelFault`. */
export function* orderedSteps<S, A extends ActionValue>(
  model: ActionModel<S, A>,
  state: S,
  order: (actions: Iterable<A>) => Iterable<A>,
): Generator<Emission<S, A>> {
  running.from = state;
  try {
    for (const action of order(model.actions(state))) {
      running.action = action;
      const next = model.next(state, action);
      running.action = undefined;
      if (next !== undefined) yield { action, next };
    }
  } catch (error) {
    throw faultOf(model, state, error);
  }
}
