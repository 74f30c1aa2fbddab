/** Explains a liveness violation: finds a step that leads towards the goal, and why fairness does not force it. */
import type { Starvation } from './lasso.js';
import { enabledIn, type FairGraph, unfair } from './state-graph.js';

/** The first step of a shortest path from the cycle to the goal. Positions are relative to the cycle's start. */
export interface WayOut {
  readonly from: number;
  /** The state that the step leads to, by number, and the label of the step. */
  readonly id: number;
  readonly label: number;
  /**
   * Why fairness does not force the step: its action instance is `unfair`, is `taken` elsewhere in the cycle, or is
   * disabled at position `off`.
   */
  readonly owed: 'unfair' | 'taken' | { readonly off: number };
}

/** A step out of the cycle towards the goal; `undefined` if the goal is unreachable. */
export const wayOut = (graph: FairGraph, marks: Uint8Array, { prefix, cycle }: Starvation): WayOut | undefined => {
  const round = [prefix.at(-1) as number, ...cycle.slice(0, -1).map(({ id }) => id)];
  const first = firstStep(graph, round, (id) => ((marks[id] as number) & 2) !== 0);
  if (first === undefined) return undefined;
  const { label } = first;
  const off = round.findIndex((id) => !enabledIn(graph, id).has(label));
  return { ...first, owed: label === unfair ? 'unfair' : off < 0 ? 'taken' : { off } };
};

/** The first step of a shortest way from any of the states `round` to the goal. */
const firstStep = (
  { starts, targets, labels }: FairGraph,
  round: readonly number[],
  isGoal: (id: number) => boolean,
): Omit<WayOut, 'owed'> | undefined => {
  const first = new Map<number, Omit<WayOut, 'owed'> | undefined>(round.map((id) => [id, undefined]));
  const queue = [...round];
  for (const node of queue) {
    for (let e = starts[node] as number; e < (starts[node + 1] as number); e++) {
      const id = targets[e] as number;
      if (first.has(id)) continue;
      const step = first.get(node) ?? { from: round.indexOf(node), id, label: labels[e] as number };
      if (isGoal(id)) return step;
      first.set(id, step);
      queue.push(id);
    }
  }
  return undefined;
};
