/** Replays a trace on a model, for tests of the model or of its implementation. */

import { equalValues } from '../../refinement/values/index.js';
import type { ActionValue, StateModel } from './model.js';
import { StateKey } from './state-key.js';
import { initialStatesOf, listedStepsOf, orderedSteps } from './steps.js';

/** The states to which `action` leads from `state`, in the model's order. */
export const successorsBy = <S, A extends ActionValue>(model: StateModel<S, A>, state: S, action: A): readonly S[] => {
  const isWanted = (other: A): boolean => equalValues(other, action);
  // Shrinking follows many traces, so only the wanted action's successor is computed where the model allows that.
  const steps =
    'successors' in model
      ? listedStepsOf(model)(state).filter((step) => isWanted(step.action))
      : [...orderedSteps(model, state, (all) => [...all].filter(isWanted))];
  return steps.map(({ next }) => next);
};

/**
 * The states along `actions`, or `undefined` if they cannot be taken. Among several initial states, or several
 * successors of one action, it chooses the first from which the remaining actions can be taken.
 */
export const follow = <S, A extends ActionValue>(
  model: StateModel<S, A>,
  actions: readonly A[],
  initial: readonly S[] = initialStatesOf(model),
): readonly S[] | undefined => {
  const key = new StateKey(model, false);
  // Branches can meet again. Without this set, an impossible trace would take exponential time.
  const forks = new Set<string>();
  const states: S[] = [];
  const untried = initial.map((state) => ({ state, depth: 0 })).reverse();
  for (let next = untried.pop(); next !== undefined; next = untried.pop()) {
    const { state, depth } = next;
    states.length = depth;
    states.push(state);
    if (depth === actions.length) return states;
    const successors = successorsBy(model, state, actions[depth] as A);
    if (successors.length > 1) {
      key.freshOf(state);
      const fork = `${depth} ${key.hi} ${key.lo}`;
      if (forks.has(fork)) continue;
      forks.add(fork);
    }
    for (const successor of successors.toReversed()) untried.push({ state: successor, depth: depth + 1 });
  }
  return undefined;
};
