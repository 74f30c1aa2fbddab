/** Builds leads-to counterexamples: a path to a component that avoids the goal, and a cycle within it. */
import { enabledIn, type FairGraph, unfair } from './state-graph.js';
import type { StateTable } from './state-table.js';

/** A path to a component that avoids the goal, and a cycle within it. */
export interface Starvation {
  /** State IDs, starting with an initial state. */
  readonly prefix: readonly number[];
  /** The steps that repeat forever. Empty if the last state stutters. */
  readonly cycle: readonly LabelledStep[];
}

/** A path to a state from which fairness leads beyond the bounds. */
export interface Escape {
  readonly prefix: readonly number[];
  readonly beyond: LabelledStep;
}

/** A state, and the label of the step that leads to it. */
export interface LabelledStep {
  readonly id: number;
  readonly label: number;
}

/** The states that are reachable from one property's premise without passing its goal. */
export class Lasso {
  readonly #graph: FairGraph;
  readonly #table: StateTable;
  readonly #marks: Uint8Array;
  /** 1 plus the length of the shortest known path from an initial state through the premise; 0 if there is none. */
  readonly #cost: Int32Array;
  /** The state before on that path; -1 at the premise. */
  readonly #before: Int32Array;

  constructor(graph: FairGraph, table: StateTable, marks: Uint8Array) {
    this.#graph = graph;
    this.#table = table;
    this.#marks = marks;
    this.#cost = new Int32Array(table.size);
    this.#before = new Int32Array(table.size).fill(-1);
    this.#spread();
  }

  readonly avoids = (node: number): boolean => (this.#cost[node] as number) > 0;

  /** The lowest cost among the `nodes` that satisfy the property's `recurring` predicate, or infinity if none does. */
  costOf(nodes: readonly number[]): number {
    let least = Number.POSITIVE_INFINITY;
    for (const node of nodes) if (this.#recurs(node)) least = Math.min(least, this.#cost[node] as number);
    return least;
  }

  readonly #recurs = (node: number): boolean => ((this.#marks[node] as number) & 4) !== 0;

  /** Whether the premise holds, and not the goal. */
  #begins(node: number): boolean {
    return ((this.#marks[node] as number) & 3) === 1;
  }

  /** Searches breadth first from every state that satisfies the premise but not the goal, shallowest first. */
  #spread(): void {
    const { starts, targets } = this.#graph;
    const layers: number[][] = [];
    const put = (cost: number, id: number): void => {
      const layer = layers[cost];
      if (layer === undefined) layers[cost] = [id];
      else layer.push(id);
    };
    const depths = new Int32Array(this.#table.size);
    for (let id = 0; id < this.#marks.length; id++) {
      const parent = this.#table.parentOf(id);
      depths[id] = parent < 0 ? 1 : (depths[parent] as number) + 1;
      if (this.#begins(id)) put(depths[id] as number, id);
    }
    for (let cost = 1; cost < layers.length; cost++) {
      for (const id of layers[cost] ?? []) {
        if (this.#cost[id] !== 0) continue;
        this.#cost[id] = cost;
        for (let e = starts[id] as number; e < (starts[id + 1] as number); e++) {
          const next = targets[e] as number;
          if (this.#cost[next] !== 0 || !this.#isWithoutGoal(next)) continue;
          if (this.#before[next] === -1 && !this.#begins(next)) this.#before[next] = id;
          put(cost + 1, next);
        }
      }
    }
  }

  #isWithoutGoal(id: number): boolean {
    return this.#table.isInner(id) && ((this.#marks[id] as number) & 2) === 0;
  }

  /** A counterexample that enters `component` at its nearest recurring state. */
  through(component: readonly number[]): Starvation {
    const entry = this.#nearest(component.filter(this.#recurs));
    return { prefix: this.#to(entry), cycle: this.#cycle(component, entry) };
  }

  /** A path to the nearest state of `component` with a fair step out of the bounds. Such a state must exist. */
  beyond(component: readonly number[]): Escape {
    const { starts, targets, labels } = this.#graph;
    const stepFrom = (node: number): LabelledStep | undefined => {
      for (let e = starts[node] as number; e < (starts[node + 1] as number); e++) {
        const [id, label] = [targets[e] as number, labels[e] as number];
        if (label !== unfair && this.#table.isCut(id)) return { id, label };
      }
      return undefined;
    };
    const last = this.#nearest(component.filter((node) => stepFrom(node) !== undefined));
    return { prefix: this.#to(last), beyond: stepFrom(last) as LabelledStep };
  }

  #nearest(nodes: readonly number[]): number {
    const costOf = (node: number): number => this.#cost[node] as number;
    return nodes.reduce((best, node) => (costOf(node) < costOf(best) ? node : best));
  }

  /** From an initial state through the premise to `node`. */
  #to(node: number): readonly number[] {
    const tail: number[] = [];
    let at = node;
    for (; this.#before[at] !== -1; at = this.#before[at] as number) tail.push(at);
    return [...this.#table.pathTo(at), ...tail.reverse()];
  }

  /**
   * A fair cycle through `entry`. It takes every strongly fair instance that is enabled in the component. Every weakly
   * fair instance is either taken or disabled somewhere on it.
   */
  #cycle(component: readonly number[], entry: number): readonly LabelledStep[] {
    const members = new Set(component);
    const cycle: LabelledStep[] = [];
    let at = entry;
    const serve = (ends: (node: number, label: number) => boolean): void => {
      const path = this.#path(members, at, ends);
      cycle.push(...path);
      at = path.at(-1)?.id ?? at;
    };
    const strong = new Set(component.flatMap((node) => [...enabledIn(this.#graph, node)].filter(this.#isStrong)));
    // The path to one instance may already have taken others.
    for (const label of strong) if (!cycle.some((step) => step.label === label)) serve((_, via) => via === label);
    for (const label of enabledIn(this.#graph, entry)) {
      if (this.#isOwed(cycle, entry, label))
        serve((node, via) => via === label || !enabledIn(this.#graph, node).has(label));
    }
    if (at !== entry) cycle.push(...this.#path(members, at, (node) => node === entry));
    return cycle;
  }

  readonly #isStrong = (label: number): boolean => this.#graph.strong.has(label);

  #isOwed(cycle: readonly LabelledStep[], entry: number, label: number): boolean {
    if (cycle.some((step) => step.label === label)) return false;
    return [entry, ...cycle.map(({ id }) => id)].every((id) => enabledIn(this.#graph, id).has(label));
  }

  /** A shortest path of at least one step within `members` to a step that `ends`; empty if there is none. */
  #path(
    members: ReadonlySet<number>,
    from: number,
    ends: (node: number, label: number) => boolean,
  ): readonly LabelledStep[] {
    const { starts, targets, labels } = this.#graph;
    const reached = new Map<number, { readonly before: number; readonly label: number }>();
    const queue = [from];
    for (const node of queue) {
      for (let e = starts[node] as number; e < (starts[node + 1] as number); e++) {
        const next = targets[e] as number;
        if (!members.has(next)) continue;
        const label = labels[e] as number;
        if (ends(next, label)) {
          const path: LabelledStep[] = [{ id: next, label }];
          for (let at = node; at !== from;) {
            const { before, label: via } = reached.get(at) as { before: number; label: number };
            path.push({ id: at, label: via });
            at = before;
          }
          return path.reverse();
        }
        if (next === from || reached.has(next)) continue;
        reached.set(next, { before: node, label });
        queue.push(next);
      }
    }
    return [];
  }
}
