/** Computes liveness proofs from the state graph. A false claim gets the proof that one mistaken rule would accept. */
import type { Meaning } from './meaning.js';
import { type Application, apply, operandsOf, type State, type Tree } from './model.js';
import { type Condition, componentsOf, reachable, starvedBy } from './tableau.js';

const tla = String.raw;

const conjunction = (parts: readonly string[]): string => parts.join(tla` /\ `);

/** The predicate that holds in exactly these states. */
export const among = (states: readonly State[]): string =>
  tla`<<x, y, f["a"], f["b"]>> \in {${states.map(({ x, y, a, b }) => `<<${[x, y, a, b]}>>`)}}`;

const citationOf = ({ written: { kind, action, subscript }, bindings }: Condition): string => {
  const taken =
    action.process === undefined ? tla`\E q \in P : A${action.index}(q)` : `A${action.index}("${bindings.p}")`;
  return `${kind}_<<${subscript}>>(${taken})`;
};

/** A stage for each cycle among the states, or `undefined` if a fair behavior can stay in one. */
const stagesOf = (states: readonly State[], meaning: Meaning): string[] | undefined => {
  const stages: string[] = [];
  for (const cycle of componentsOf(states, meaning.next)) {
    const steps = cycle.flatMap((from) => meaning.next(from).map((to) => [from, to] as const));
    const starved = starvedBy(
      steps.filter(([, to]) => cycle.includes(to)),
      meaning.conditions,
    );
    const inner =
      starved &&
      stagesOf(
        cycle.filter((state) => !starved.enabled(state)),
        meaning,
      );
    if (starved === undefined || inner === undefined) return undefined;
    stages.push(
      `Stage(${among(cycle)}, ${conjunction([citationOf(starved), ...(starved.written.kind === 'SF' ? inner : [])])})`,
    );
  }
  return stages;
};

/** The states in which the outcome of `P ~> Q`, `[]<>Q` or `<>Q` is still owed. */
const waitingStates = (claim: Application, { states, initial, next, evaluator }: Meaning): State[] => {
  const waitingFor = (outcome: Tree, starts: readonly State[]): State[] => {
    const waits = (state: State): boolean => !evaluator.holds(outcome, state);
    return reachable(starts.filter(waits), (state) => next(state).filter(waits));
  };
  const [first, second] = operandsOf(claim);
  if (claim.operator === 'eventually') return waitingFor(first, initial);
  if (claim.operator === 'always') return waitingFor(operandsOf(first as Application)[0], states);
  return waitingFor(
    second,
    states.filter((state) => evaluator.holds(first, state)),
  );
};

/** The steps for `By`, or `undefined` if the claim is false or trivial. */
export const proofOf = (
  claim: Tree,
  meaning: Meaning,
  order: 'stages' | 'Decreases' | 'Shrinks',
): string | undefined => {
  const waiting = waitingStates(claim as Application, meaning);
  const stages = stagesOf(waiting, meaning);
  if (stages === undefined || stages.length === 0) return undefined;
  if (order === 'stages') return conjunction(stages);
  // In the reverse order, a stage lasts only because the rank stays the same.
  const rank = componentsOf(waiting, meaning.next).reduce(
    (rest, cycle, i) => `(IF ${among(cycle)} THEN ${i} ELSE ${rest})`,
    '0',
  );
  const ranking = order === 'Decreases' ? `Decreases(${rank})` : `Shrinks(1..${rank})`;
  return `Stage(${among(waiting)}, ${conjunction([ranking, ...stages.toReversed()])})`;
};

const withConditions = (meaning: Meaning, change: (condition: Condition) => Partial<Condition>): Meaning => ({
  ...meaning,
  conditions: meaning.conditions.map((condition) => ({ ...condition, ...change(condition) })),
});

/** What an unsound prover would take a model to mean. */
export const mistakes = {
  'weak fairness is strong': (meaning) => withConditions(meaning, () => ({ isStrong: true })),
  'WF in the spec justifies SF': (meaning) =>
    withConditions(meaning, ({ written }) => ({ isStrong: true, written: { ...written, kind: 'SF' } })),
  'subscripts do not matter': (meaning) =>
    withConditions(meaning, ({ written, bindings }) => ({
      enabled: (state) => meaning.evaluator.holds(apply('enabled', written.action), state, state, bindings),
    })),
  'every fair step is progress': (meaning) => withConditions(meaning, () => ({ taken: () => false })),
  'the last action never runs': (meaning) => ({
    ...meaning,
    next: (from) => [from, ...meaning.evaluator.stepsFrom(from).flatMap(({ index, to }) => (index < 2 ? [to] : []))],
  }),
} satisfies Record<string, (meaning: Meaning) => Meaning>;
