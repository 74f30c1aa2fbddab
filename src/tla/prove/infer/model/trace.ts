/** Shortens a behavior that violates the claim, and puts it in the model checker's form. */
import { EvaluationError } from '../../../compiler/compiler.js';
import type { State } from '../../../compiler/emitter.js';
import { violationFrom } from '../../../model/failures.js';
import type { SpecViolation, TraceAction, TraceState } from '../../../model/traces.js';
import { placeOf } from '../../../syntax/source.js';
import { isSame } from '../../../values/compare.js';
import type { Value } from '../../../values/value.js';
import type { Conjunct } from '../../claim.js';
import { checkDeadline, OutOfTime } from './deadline.js';
import { type Behavior, faultOf, searchBreadthFirst, Violated } from './walks.js';
import type { Step, World } from './world.js';

export const valuesIn = ({ claim }: World, state: State): Map<string, Value> =>
  new Map(claim.modules.variables.map(({ name, slot }) => [name, state[slot] as Value]));

const statesOf = ({ first, steps }: Behavior): State[] => [first, ...steps.map(({ next }) => next)];

const labelsOf = (world: World, behavior: Behavior): string[] => {
  const states = statesOf(behavior);
  return behavior.steps.map(({ action }, i) => world.steps.describe(states[i] as State, action));
};

/** The steps of `model` that are enabled without the one at `skipped`, if they still end in a fault. */
const without = (world: World, model: Behavior, labels: readonly string[], skipped: number): Behavior | undefined => {
  const steps = model.steps.slice(0, skipped);
  for (let i = skipped + 1; i < model.steps.length; i++) {
    const before = steps.at(-1)?.next ?? model.first;
    const { name, next } = model.steps[i] as Step;
    const names = world.steps.describeAll(before, (action) => world.steps.definitionOf(action).name === name);
    // An action may have choices that its arguments do not show.
    const likeness = (step: Step): number =>
      step.next.filter((value, slot) => isSame(value, next[slot] as Value)).length;
    const [step] = world
      .stepsFrom(before)
      .filter(({ action }) => names.get(action) === labels[i])
      .sort((a, b) => likeness(b) - likeness(a));
    const fault = step && faultOf(world, before, step);
    if (step === undefined || fault === 'outside') continue;
    steps.push(step);
    if (fault !== undefined) return { first: model.first, steps };
  }
  return undefined;
};

const shortened = ({ world, behavior }: Violated, endMs: number): Behavior => {
  let best = behavior;
  try {
    searchBreadthFirst(world, { effort: 100_000, tick: () => checkDeadline(endMs) });
    let labels = labelsOf(world, best);
    for (let i = labels.length - 2; i >= 0; i = Math.min(i, labels.length - 1) - 1) {
      checkDeadline(endMs);
      const shorter = without(world, best, labels, i);
      if (shorter === undefined) continue;
      best = shorter;
      labels = labelsOf(world, best);
    }
  } catch (error) {
    if (error instanceof Violated) return error.behavior;
    if (!(error instanceof OutOfTime)) throw error;
  }
  return best;
};

/** At `endMs`, it stops shortening the behavior. */
export const violationOf = (violated: Violated, endMs: number): SpecViolation => {
  const { world } = violated;
  const behavior = shortened(violated, endMs);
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
