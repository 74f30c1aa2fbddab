/** Searches the behavior graph for a fair behavior that satisfies one case of a formula. */
import type { StateTable } from '../state-table.js';
import { Automaton } from './automaton.js';
import { type BehaviorGraph, truthByLetter } from './behavior-graph.js';
import type { Case } from './cases.js';
import { type EdgeTest, FairCycles } from './fair-cycle.js';
import type { FairnessCondition, Formula } from './formula.js';
import { productOf } from './product.js';

/** A lasso without stuttering. If `loopFrom` is the number of steps, the last state stutters forever. */
export interface Behavior {
  readonly first: number;
  /** The state that each step leads to, and the index of its letter. */
  readonly steps: readonly { readonly id: number; readonly label: number }[];
  readonly loopFrom: number;
}

/**
 * Builds the product of the graph and the case's automaton, yielding periodically. Returns a function that searches the
 * product for a fair cycle without yielding.
 */
export function* prepareSearch<S>(
  graph: BehaviorGraph<S>,
  fairness: readonly FairnessCondition<S>[],
  { recurrences, stable, rest }: Case<S>,
  table: StateTable,
): Generator<void, () => Behavior | undefined> {
  const allStable: Formula<S> = { kind: 'always', operand: { kind: 'and', operands: stable } };
  const operands = stable.length === 0 ? rest : [...rest, { kind: 'eventually', operand: allStable } as const];
  const automaton = new Automaton({ kind: 'and', operands }, graph.positions, graph.letters);
  const product = yield* productOf(graph, automaton, table);
  const testOf = (formula: Formula<S> | undefined): EdgeTest => {
    if (formula === undefined) return () => true;
    const truth = truthByLetter(graph, formula);
    return (edge) => truth[product.labels[edge] as number] === 1;
  };
  const conditions = [...fairness, ...recurrences.map((one) => ({ ...one, isStrong: one.enabled !== undefined }))].map(
    ({ isStrong, enabled, taken }) => ({ isStrong, enabled: testOf(enabled), taken: testOf(taken) }),
  );
  const recurring: EdgeTest[] = [
    ...automaton.eventualities.map((bit) => (edge: number) => (product.postponedBy(edge) & bit) === 0n),
    ...conditions.map(
      ({ enabled, taken }) =>
        (edge: number) =>
          !enabled(edge) || taken(edge),
    ),
  ];
  // A step that changes only what the key ignores stays in the trace if an atom can tell it from stuttering.
  const stepsOf = (first: number, edges: readonly number[]): Behavior['steps'] =>
    edges
      .map((edge) => ({
        id: product.states[product.targets[edge] as number] as number,
        label: product.labels[edge] as number,
      }))
      .filter(
        ({ id, label }, i, all) =>
          id !== (all[i - 1]?.id ?? first) || label !== graph.labels[graph.starts[id] as number],
      );
  return () => {
    const lasso = new FairCycles(product, { recurring, strong: conditions.filter(({ isStrong }) => isStrong) }).find();
    if (lasso === undefined) return undefined;
    const first = product.states[lasso.start] as number;
    return {
      first,
      steps: stepsOf(first, [...lasso.prefix, ...lasso.cycle]),
      loopFrom: stepsOf(first, lasso.prefix).length,
    };
  };
}
