/** The CONSTRAINT and ACTION_CONSTRAINT sections. TLC evaluates the first for each generated state, then the second. */
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import type { Name } from '../syntax/tree.js';
import type { Failures } from './failures.js';
import type { Monitor } from './monitor.js';
import { type Spec, termNamed } from './spec.js';

export interface Constraints {
  /** Whether a state is within the bounds. The model checker may ask any number of times. */
  readonly within: (state: State) => boolean;
  /** False if `next` must be marked as excluded. Called once for each generated step; throws an `EvaluationError`. */
  readonly allows: (state: State, next: State) => boolean;
}

const allOf = (spec: Spec, names: readonly Name[], level: number): ((state: State, next?: State) => boolean) => {
  const predicates = names.map((name) => spec.compiler.predicate(termNamed(spec, name, level)));
  return (state, next) => {
    for (const holds of predicates) if (!holds(state, next)) return false;
    return true;
  };
};

/** Compiles the constraints. Throws a `TlaError`. */
export const constraintsOf = (
  spec: Spec,
  failures: Failures,
  monitor: Monitor | undefined,
  isInitial: (state: State) => boolean,
): Constraints => {
  const stateHolds = allOf(spec, spec.config.sections.CONSTRAINT, levels.state);
  const stepHolds = allOf(spec, spec.config.sections.ACTION_CONSTRAINT, levels.action);
  const { length } = spec.modules.variables;
  const within = (state: State): boolean => {
    try {
      return state.length === length && stateHolds(state);
    } catch (error) {
      failures.add(state, error);
      return false;
    }
  };
  // Registers reveal the order and number of evaluations, so the constraints of a successor are part of its step.
  if (monitor !== undefined)
    return {
      within: (state) => (isInitial(state) ? monitor.once(state, within) : state.length === length),
      allows: (state, next) => monitor.log.aside(() => stateHolds(next)) && stepHolds(state, next),
    };
  // Without registers, only errors reveal the order, so `within` can evaluate the CONSTRAINT once per distinct state.
  const allows = (state: State, next: State): boolean => {
    try {
      if (stepHolds(state, next)) return true;
    } catch (error) {
      if (stateHolds(next)) throw error;
      return false;
    }
    // `within` skips an excluded state, but an assertion in the CONSTRAINT must still see it.
    stateHolds(next);
    return false;
  };
  return { within, allows };
};
