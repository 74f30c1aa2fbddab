/** Computes a state again from the table, which records the step that first reached it. */
import { elsewhere, ModelFault } from '../fault.js';
import type { ActionValue, StateModel } from '../model.js';
import { StateKey } from '../state-key.js';
import { noParent, type StateTable } from '../state-table.js';
import { type Emission, initialStatesOf, listedStepsOf } from '../steps.js';

/** States in each of the cache's two generations. */
const cachedStatesMax = 2_048;

type Successors<S> = readonly S[];

/** The number of states that a `Rebuilder` must expand to compute those with these IDs, counted up to `countMax`. */
export const ancestorCount = (table: StateTable, ids: Int32Array, countMax = 2 ** 22): number => {
  const ancestors = new Set([noParent]);
  for (const id of ids)
    for (let at = table.parentOf(id); !ancestors.has(at) && ancestors.size <= countMax; at = table.parentOf(at))
      ancestors.add(at);
  return ancestors.size - 1;
};

/** Neighbors in a breadth-first queue share most of their ancestors, so recent successors are cached. */
export class Rebuilder<S, A extends ActionValue> {
  readonly #model: StateModel<S, A>;
  readonly #table: StateTable;
  readonly #key: StateKey<S, A>;
  readonly #stepsFrom: (state: S) => readonly Emission<S, A>[];
  #initial: Successors<S> | undefined;
  #recent = new Map<number, Successors<S>>();
  #older = new Map<number, Successors<S>>();
  #recentStates = 0;

  constructor(model: StateModel<S, A>, table: StateTable, symmetry: boolean) {
    this.#model = model;
    this.#table = table;
    this.#key = new StateKey(model, symmetry);
    this.#stepsFrom = listedStepsOf(model);
  }

  /** The state numbered `id`. Throws a `ModelFault` if the recorded steps lead elsewhere. */
  stateOf(id: number): S {
    const path: number[] = [];
    let known: Successors<S> | undefined;
    for (let at = id; known === undefined; known = this.#cached(at)) {
      path.push(at);
      at = this.#table.parentOf(at);
    }
    for (const ancestor of path.slice(1).reverse()) {
      known = this.#stepsFrom(this.#among(known, ancestor)).map(({ next }) => next);
      this.#remember(ancestor, known);
    }
    const state = this.#among(known, id);
    this.#key.of(state);
    if (!this.#table.hasKey(id, this.#key.hi, this.#key.lo)) throw new ModelFault('not-deterministic', elsewhere);
    return state;
  }

  #among(states: Successors<S>, id: number): S {
    const state = states[this.#table.viaOf(id)];
    if (state === undefined) throw new ModelFault('not-deterministic', elsewhere);
    return state;
  }

  #cached(id: number): Successors<S> | undefined {
    if (id === noParent) {
      this.#initial ??= initialStatesOf(this.#model);
      return this.#initial;
    }
    const older = this.#recent.has(id) ? undefined : this.#older.get(id);
    if (older !== undefined) this.#remember(id, older);
    return this.#recent.get(id);
  }

  #remember(id: number, successors: Successors<S>): void {
    if (this.#recentStates >= cachedStatesMax) {
      this.#older = this.#recent;
      this.#recent = new Map();
      this.#recentStates = 0;
    }
    this.#recent.set(id, successors);
    this.#recentStates += successors.length;
  }
}
