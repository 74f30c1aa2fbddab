/**
 * Checks leads-to under fairness. A counterexample is a strongly connected component that is reachable from the
 * premise, avoids the goal, and is fair. A weakly fair action instance must be taken in it or be disabled in some
 * state; a strongly fair instance must be taken or be disabled in every state. Only steps that change the state count
 * as enabled, so a single-state component represents stuttering forever.
 *
 * For weak fairness, maximal components suffice. If a strongly fair instance is never taken, the states that enable it
 * are removed, and the rest is decomposed again (Emerson and Lei, Modalities for Model Checking, 1987).
 *
 * If a component is unfair only because of steps that leave the bounds, the property is undecided.
 */
import { stronglyConnected, stronglyConnectedWithin } from './components.js';
import { type Escape, Lasso, type Starvation } from './lasso.js';
import { enabledIn, type FairGraph } from './state-graph.js';
import type { StateTable } from './state-table.js';

/** The verdict on a leads-to property. */
export type LeadsToVerdict =
  | { readonly tag: 'holds' }
  | { readonly tag: 'vacuous' }
  | { readonly tag: 'refuted'; readonly starvation: Starvation }
  /** Undecided, because fairness forces a step out of the model's bounds. */
  | { readonly tag: 'open'; readonly escape: Escape };

/** Judges the leads-to property whose marks are `marks`, over a graph that is complete within the bounds. */
export const judgeLeadsTo = (graph: FairGraph, table: StateTable, marks: Uint8Array): LeadsToVerdict => {
  if (!marks.some((mark) => (mark & 1) !== 0)) return { tag: 'vacuous' };
  const lasso = new Lasso(graph, table, marks);
  const starving = new Nearest(lasso, graph, () => false);
  const escaping = new Nearest(lasso, graph, (node) => table.isCut(node));
  stronglyConnected(graph, lasso.avoids, (nodes) => {
    starving.offer(nodes);
    if (starving.nodes === undefined) escaping.offer(nodes);
  });
  if (starving.nodes !== undefined) return { tag: 'refuted', starvation: lasso.through(starving.nodes) };
  return escaping.nodes === undefined ? { tag: 'holds' } : { tag: 'open', escape: lasso.beyond(escaping.nodes) };
};

/** Finds the fair component that is nearest to an initial state. */
class Nearest {
  nodes: readonly number[] | undefined;
  readonly #lasso: Lasso;
  readonly #graph: FairGraph;
  readonly #counts: (target: number) => boolean;
  #cost = Number.POSITIVE_INFINITY;

  /** `counts` says whether a step to `target`, outside the component, still counts as taken for fairness. */
  constructor(lasso: Lasso, graph: FairGraph, counts: (target: number) => boolean) {
    this.#lasso = lasso;
    this.#graph = graph;
    this.#counts = counts;
  }

  /** Looks at a strongly connected component, and at those within it. */
  offer(nodes: readonly number[]): void {
    const cost = this.#lasso.costOf(nodes);
    if (cost >= this.#cost) return;
    const { always, strongly } = this.#owedIn(nodes);
    if (strongly.size > 0) {
      const without = nodes.filter((node) => ![...enabledIn(this.#graph, node)].some((label) => strongly.has(label)));
      if (without.length > 0) stronglyConnectedWithin(this.#graph, without, (part) => this.offer(part));
    } else if (always.size === 0) {
      this.#cost = cost;
      this.nodes = nodes;
    }
  }

  /**
   * The fair instances that a cycle through all of `nodes` must take, but that no step among them takes. `always` has
   * those enabled in every node, and `strongly` has the strongly fair instances enabled in any.
   */
  #owedIn(nodes: readonly number[]): { readonly always: Set<number>; readonly strongly: Set<number> } {
    const { strong, starts, targets, labels } = this.#graph;
    let always: Set<number> | undefined;
    const strongly = new Set<number>();
    for (const node of nodes) {
      if (always?.size === 0 && strong.size === 0) break;
      const enabled = enabledIn(this.#graph, node);
      always = new Set(always === undefined ? enabled : [...always].filter((label) => enabled.has(label)));
      for (const label of enabled) if (strong.has(label)) strongly.add(label);
    }
    const owed = { always: always ?? new Set<number>(), strongly };
    if (owed.always.size + strongly.size === 0) return owed;
    const members = new Set(nodes);
    for (const node of nodes) {
      for (let e = starts[node] as number; e < (starts[node + 1] as number); e++) {
        const target = targets[e] as number;
        if (!members.has(target) && !this.#counts(target)) continue;
        owed.always.delete(labels[e] as number);
        strongly.delete(labels[e] as number);
      }
    }
    return owed;
  }
}
