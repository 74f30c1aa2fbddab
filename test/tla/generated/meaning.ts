/** The verdict on a model, by a search without reductions or hashes. */
import { Evaluator, interned } from './evaluator.js';
import { apply, type Bindings, domains, type Fairness, type Model, type State, type Tree } from './model.js';
import { type Behaviors, boxesIn, type Condition, hasFairViolation, reachable, temporalOf } from './tableau.js';

/** The tableau is exponential in the number of `[]` and `<>`. */
const boxesMax = 6;

export interface Meaning extends Behaviors {
  readonly evaluator: Evaluator;
  /** The initial states, including those outside the constraint. */
  readonly allInitial: readonly State[];
  readonly isWithin: (state: State) => boolean;
  /** The reachable states within the constraints, and their number after symmetry. */
  readonly states: readonly State[];
  readonly distinct: number;
  readonly propertyHolds: boolean;
  /** The codes of all violations, of which a search must report at least one. */
  readonly codes: readonly string[];
  /** Further codes that are right or absent, depending on how the model is spelled. */
  readonly optionalCodes: readonly string[];
}

const conditionsOf = (written: Fairness, evaluator: Evaluator): Condition[] => {
  const step: Tree = { ...written, kind: 'angle' };
  const instances: Bindings[] = written.action.process === undefined ? [{}] : domains.processes.map((p) => ({ p }));
  return instances.map((bindings) => ({
    written,
    bindings,
    isStrong: written.kind === 'SF',
    enabled: (state) => evaluator.holds(apply('enabled', step), state, state, bindings),
    taken: (from, to) => evaluator.holds(step, from, to, bindings),
  }));
};

const codesOfClaims = {
  initial: ['INITIAL_PREDICATE'],
  invariant: ['INVARIANT'],
  step: ['STEP_INVARIANT'],
  // As in TLC, a conjunct []P is checked as an invariant.
  liveness: ['TEMPORAL_PROPERTY', 'INVARIANT'],
} as const;

/** Returns `undefined` if the property is too large for brute force, or if the model exceeds `statesMax`. */
export const meaningOf = (model: Model, statesMax = Infinity): Meaning | undefined => {
  const { claim, property, constraint, actionConstraint } = model;
  const evaluator = new Evaluator(model);
  const temporal = temporalOf(property, evaluator);
  if (boxesIn(temporal).length > boxesMax) return undefined;

  const isWithin = (state: State): boolean => constraint === undefined || evaluator.holds(constraint, state);
  const isAllowed = (from: State, to: State): boolean =>
    isWithin(to) && (actionConstraint === undefined || evaluator.holds(actionConstraint, from, to));
  const allInitial = model.initial.x.flatMap((x) => model.initial.y.map((y) => interned({ x, y, a: 0, b: 0, g: 0 })));
  const behaviors: Behaviors = {
    initial: [...new Set(allInitial)].filter(isWithin),
    next: (from) => [from, ...evaluator.successors(from).filter((to) => isAllowed(from, to))],
    conditions: model.fairness.flatMap((written) => conditionsOf(written, evaluator)),
  };
  const states = reachable(behaviors.initial, behaviors.next);
  if (states.length > statesMax) return undefined;
  // The first states outside the constraints are checked, but not explored.
  const checked = [...allInitial, ...states.flatMap((state) => evaluator.successors(state))];

  const propertyHolds = {
    initial: () => allInitial.every((state) => evaluator.holds(property, state)),
    invariant: () => checked.every((state) => evaluator.holds(property, state)),
    step: () => states.every((from) => evaluator.successors(from).every((to) => evaluator.holds(property, from, to))),
    liveness: () => !hasFairViolation(temporal, behaviors),
  }[claim]();
  const codes: string[] = propertyHolds ? [] : [...codesOfClaims[claim]];
  if (states.some((state) => evaluator.failsAssertion(state))) codes.push('ASSERTION');
  if (model.checksDeadlock && states.some((state) => evaluator.successors(state).length === 0)) codes.push('DEADLOCK');

  const optionalCodes: string[] = [];
  // ENABLED in a property runs an action in a state that is not explored.
  if (checked.some((state) => evaluator.failsAssertion(state))) optionalCodes.push('ASSERTION');
  // An invariant also covers the states that are on no fair behavior within the constraints.
  if (claim === 'liveness' && (constraint ?? actionConstraint) !== undefined) optionalCodes.push('INVARIANT');

  const distinct = states.filter(({ a, b }) => !model.hasSymmetry || a <= b).length;
  return { ...behaviors, evaluator, allInitial, isWithin, states, distinct, propertyHolds, codes, optionalCodes };
};
