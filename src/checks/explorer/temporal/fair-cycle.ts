/**
 * Finds a cycle of the product that the automaton accepts and that is fair. A strongly connected component has one if
 * it has an edge for each demand. If it enables a strongly fair action that it never takes, the states that enable the
 * action are removed, and the rest is searched again (Emerson and Lei, Modalities for Model Checking, 1987).
 */
import { stronglyConnected, stronglyConnectedWithin } from '../components.js';
import { noParent } from '../state-table.js';
import type { Product } from './product.js';

/** A property of the product's edges. */
export type EdgeTest = (edge: number) => boolean;

export interface Demands {
  /** A cycle must have an edge for each of these. */
  readonly recurring: readonly EdgeTest[];
  /**
   * A cycle that has an edge with `enabled`, which depends only on the edge's first state, must have one with `taken`.
   */
  readonly strong: readonly { readonly enabled: EdgeTest; readonly taken: EdgeTest }[];
}

/** A node of the product, and the edges that follow. The cycle starts and ends where the prefix ends. */
export interface Lasso {
  readonly start: number;
  readonly prefix: readonly number[];
  readonly cycle: readonly number[];
}

export class FairCycles {
  readonly #product: Product;
  readonly #demands: Demands;
  /** The nodes of the component that is being examined have the current mark. */
  readonly #marks: Int32Array;
  #mark = 0;
  #best: { readonly entry: number; readonly nodes: readonly number[] } | undefined;

  constructor(product: Product, demands: Demands) {
    this.#product = product;
    this.#demands = demands;
    this.#marks = new Int32Array(product.states.length);
  }

  /** The lasso whose cycle is nearest to an initial state, if there is one. */
  find(): Lasso | undefined {
    stronglyConnected(
      this.#product,
      () => true,
      (nodes) => this.#examine(nodes),
    );
    if (this.#best === undefined) return undefined;
    const { entry, nodes } = this.#best;
    const prefix: number[] = [];
    const { parents, starts, targets } = this.#product;
    let start = entry;
    for (; parents[start] !== noParent; start = parents[start] as number)
      prefix.push(targets.indexOf(start, starts[parents[start] as number]));
    return { start, prefix: prefix.reverse(), cycle: this.#cycle(entry, this.#edgesWithin(nodes)) };
  }

  #edgesWithin(nodes: readonly number[]): number[] {
    const { starts, targets } = this.#product;
    const mark = ++this.#mark;
    for (const node of nodes) this.#marks[node] = mark;
    const edges: number[] = [];
    for (const node of nodes)
      for (let edge = starts[node] as number; edge < (starts[node + 1] as number); edge++)
        if (this.#marks[targets[edge] as number] === mark) edges.push(edge);
    return edges;
  }

  #examine(nodes: readonly number[]): void {
    const entry = nodes.reduce((a, b) => Math.min(a, b));
    if (this.#best !== undefined && this.#best.entry <= entry) return;
    const edges = this.#edgesWithin(nodes);
    if (edges.length === 0 || !this.#demands.recurring.every((test) => edges.some(test))) return;
    const starved = this.#demands.strong.filter(({ enabled, taken }) => edges.some(enabled) && !edges.some(taken));
    if (starved.length === 0) {
      this.#best = { entry, nodes };
      return;
    }
    const rest = nodes.filter((node) => !starved.some(({ enabled }) => enabled(this.#product.starts[node] as number)));
    if (rest.length > 0) stronglyConnectedWithin(this.#product, rest, (part) => this.#examine(part));
  }

  #cycle(entry: number, edges: readonly number[]): number[] {
    const { recurring, strong } = this.#demands;
    const targetOf = (edge: number): number => this.#product.targets[edge] as number;
    const cycle: number[] = [];
    const end = (): number => (cycle.length === 0 ? entry : targetOf(cycle.at(-1) as number));
    const extend = (test: EdgeTest): void => {
      for (const edge of this.#path(end(), test)) cycle.push(edge);
    };
    for (const test of [...recurring, ...strong.filter(({ enabled }) => edges.some(enabled)).map(({ taken }) => taken)])
      if (!cycle.some(test)) extend(test);
    if (cycle.length === 0 || end() !== entry) extend((edge) => targetOf(edge) === entry);
    return cycle;
  }

  /** The edges of a shortest path within the marked component that ends with an edge that passes `test`. */
  #path(from: number, test: EdgeTest): number[] {
    const { starts, targets } = this.#product;
    const reached = new Map<number, readonly [node: number, edge: number] | undefined>([[from, undefined]]);
    for (const node of reached.keys()) {
      for (let edge = starts[node] as number; edge < (starts[node + 1] as number); edge++) {
        const target = targets[edge] as number;
        if (this.#marks[target] !== this.#mark) continue;
        if (test(edge)) {
          const path = [edge];
          for (let step = reached.get(node); step !== undefined; step = reached.get(step[0])) path.push(step[1]);
          return path.reverse();
        }
        if (!reached.has(target)) reached.set(target, [node, edge]);
      }
    }
    throw new Error('a component lacks an edge that it was found to have');
  }
}
