/** Searches the behavior graph for a fair behavior that violates a formula. */
import type { StateTable } from '../state-table.js';
import { Automaton } from './automaton.js';
import type { BehaviorGraph } from './behavior-graph.js';
import { type EdgeTest, FairCycles } from './fair-cycle.js';
import type { Atom, Formula, TemporalSpec } from './formula.js';
import { productOf } from './product.js';

/**
 * States by number, without stuttering. The last one is that at `loopFrom`; if it is the same entry, nothing follows.
 */
export interface Behavior {
  readonly states: readonly number[];
  readonly loopFrom: number;
}

/** Builds the product, and returns the search in it. Only the first part runs in slices. */
export function* prepareSearch<S>(
  graph: BehaviorGraph<S>,
  { fairness, assumptions }: TemporalSpec<S>,
  formula: Formula<S>,
  table: StateTable,
): Generator<void, () => Behavior | undefined> {
  const violation: Formula<S> = { kind: 'and', operands: [{ kind: 'not', operand: formula }, ...assumptions] };
  const automaton = new Automaton(violation, graph.positions, graph.letters);
  const product = yield* productOf(graph, automaton, table);
  const testOf = (atom: Atom<S>): EdgeTest => {
    const position = graph.positions.get(atom) as number;
    return (edge) => graph.letters[product.labels[edge] as number]?.[position] === '1';
  };
  const conditions = fairness.map(({ isStrong, enabled, taken }) => ({
    isStrong,
    enabled: testOf(enabled),
    taken: testOf(taken),
  }));
  const recurring: EdgeTest[] = [
    ...automaton.eventualities.map((bit) => (edge: number) => (product.postponedBy(edge) & bit) === 0n),
    ...conditions.map(
      ({ enabled, taken }) =>
        (edge: number) =>
          !enabled(edge) || taken(edge),
    ),
  ];
  const statesOf = (nodes: readonly number[]): number[] =>
    nodes.map((node) => product.states[node] as number).filter((state, i, all) => state !== all[i - 1]);
  return () => {
    const lasso = new FairCycles(product, { recurring, strong: conditions.filter(({ isStrong }) => isStrong) }).find();
    if (lasso === undefined) return undefined;
    return { states: statesOf([...lasso.prefix, ...lasso.cycle]), loopFrom: statesOf(lasso.prefix).length - 1 };
  };
}
