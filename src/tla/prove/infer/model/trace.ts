/** Shortens a behavior that violates the claim, and puts it in the model checker's form. */
import { EvaluationError } from '../../../compiler/compiler.js';
import type { State } from '../../../compiler/emitter.js';
import { violationFrom } from '../../../model/failures.js';
import type { SpecViolation, TraceAction, TraceState } from '../../../model/traces.js';
import { placeOf } from '../../../syntax/source.js';
import type { Value } from '../../../values/value.js';
import type { Conjunct } from '../../claim.js';
import { type Behavior, faultOf, searchBreadthFirst, Violated } from './walks.js';
import type { Step, World } from './world.js';

export const valuesIn = ({ claim }: World, state: State): Map<string, Value> =>
  new Map(claim.modules.variables.map(({ name, slot }) => [name, state[slot] as Value]));

const statesOf = ({ first, steps }: Behavior): State[] => [first, ...steps.map(({ next }) => next)];

const labelsOf = (world: World, behavior: Behavior): string[] => {
  const states = statesOf(behavior);
  return behavior.steps.map(({ action }, i) => world.steps.describe(states[i] as State, action));
};

/** Takes those of the labeled steps that are enabled, and returns the behavior if it still ends in a fault. */
const replayed = (world: World, first: State, labels: readonly string[]): Behavior | undefined => {
  const steps: Step[] = [];
  let state = first;
  for (const label of labels) {
    const before = state;
    const step = world
      .stepsFrom(before)
      .find(({ name, action }) => label.startsWith(name) && world.steps.describe(before, action) === label);
    const fault = step && faultOf(world, before, step);
    if (step === undefined || fault === 'outside') continue;
    steps.push(step);
    if (fault !== undefined) return { first, steps };
    state = step.next;
  }
  return undefined;
};

const shortened = ({ world, behavior }: Violated): Behavior => {
  try {
    searchBreadthFirst(world, { effort: 100_000, tick: () => undefined });
  } catch (error) {
    if (error instanceof Violated) return error.behavior;
    throw error;
  }
  let best = behavior;
  let labels = labelsOf(world, best);
  for (let i = labels.length - 1; i >= 0; i = Math.min(i, labels.length) - 1) {
    const shorter = replayed(world, best.first, labels.toSpliced(i, 1));
    if (shorter === undefined) continue;
    best = shorter;
    labels = labelsOf(world, best);
  }
  return best;
};

export const violationOf = (violated: Violated): SpecViolation => {
  const { world } = violated;
  const behavior = shortened(violated);
  const states = statesOf(behavior);
  const actions = labelsOf(world, behavior).map(
    (name, i): TraceAction => ({
      name,
      at: placeOf(world.steps.definitionOf((behavior.steps[i] as Step).action).span),
    }),
  );
  const failure = behavior.steps.at(-1)?.error;
  const trace = (failure ? states.slice(0, -1) : states).map((state, i): TraceState => {
    const variables = valuesIn(world, state);
    return { action: actions[i - 1], variables, shown: variables };
  });
  const last = states.at(-1) as State;
  const goal = world.violatedIn(last) as Conjunct;
  const error = failure ?? world.errorOf(goal, last);
  const cause =
    error instanceof EvaluationError
      ? violationFrom(error)
      : { code: 'INVARIANT', rule: goal.name, evidence: { at: placeOf(goal.term.span) } };
  return { ...cause, trace, loopFrom: undefined, failedAction: failure && actions.at(-1) };
};
