/** Rebuilds a trace by replaying its path from an initial state, because the state table stores only keys. */

import { ModelFault } from './fault.js';
import type { ActionValue, StateModel } from './model.js';
import { Rebuilder } from './queue/rebuilder.js';
import { StateKey } from './state-key.js';
import type { StateTable } from './state-table.js';
import { initialStatesOf, stepsOf } from './steps.js';

/** A state of a trace, and the action that led to it; none for the initial state. */
export interface TraceStep<S, A> {
  readonly action: A | undefined;
  readonly state: S;
}

/** Finds states again by their keys. */
export class Retrace<S, A extends ActionValue> {
  readonly #model: StateModel<S, A>;
  readonly #table: StateTable;
  readonly #key: StateKey<S, A>;
  readonly #rebuilder: Rebuilder<S, A>;
  readonly #successors: (state: S, emit: (action: A, next: S) => void) => void;

  constructor(model: StateModel<S, A>, table: StateTable, symmetry: boolean) {
    this.#model = model;
    this.#table = table;
    this.#key = new StateKey(model, symmetry);
    this.#rebuilder = new Rebuilder(model, table, symmetry);
    this.#successors = stepsOf(model);
  }

  /** A shortest trace to the state `id`. Throws `ModelFault` if the model does not reproduce it. */
  to(id: number): readonly TraceStep<S, A>[] {
    return this.along(this.#table.pathTo(id));
  }

  /** The trace along the states `path`, the first of which is an initial one. */
  along(path: readonly number[]): readonly TraceStep<S, A>[] {
    const [first, ...rest] = path;
    const steps: TraceStep<S, A>[] = [this.initial((state) => this.#isAt(first as number, state))];
    for (const id of rest) steps.push(this.step((steps.at(-1) as TraceStep<S, A>).state, id));
    return steps;
  }

  /** The first initial state that `isMeant`. */
  initial(isMeant: (state: S) => boolean): TraceStep<S, A> {
    for (const state of initialStatesOf(this.#model)) if (isMeant(state)) return { action: undefined, state };
    throw new ModelFault(
      'not-deterministic',
      'the model is not deterministic: its initial states differ when they are generated again',
    );
  }

  #isAt(id: number, state: S): boolean {
    this.#key.of(state);
    return this.#table.hasKey(id, this.#key.hi, this.#key.lo);
  }

  /** A step from `state` to the state `id`, by an action that `isMeant`. */
  step(state: S, id: number, isMeant: (action: A, from: S, next: S) => boolean = () => true): TraceStep<S, A> {
    const fits =
      (from: S) =>
      (action: A, next: S): boolean =>
        this.#isAt(id, next) && isMeant(action, from, next);
    const direct = this.#find(state, fits(state));
    if (direct !== undefined) return direct;
    // A lasso can reach a state that has an explored state's key but differs in fields that the key ignores, such as a
    // counter that is now at its bound. The step then starts from the explored state.
    this.#key.freshOf(state);
    const source = this.#table.find(this.#key.hi, this.#key.lo);
    const explored = source < 0 || this.#model.key === undefined ? state : this.#rebuilder.stateOf(source);
    return this.first(explored, fits(explored));
  }

  #find(state: S, isMeant: (action: A, next: S) => boolean): TraceStep<S, A> | undefined {
    let found: TraceStep<S, A> | undefined;
    this.#successors(state, (action, next) => {
      if (found === undefined && isMeant(action, next)) found = { action, state: next };
    });
    return found;
  }

  /** The first step from `state` that `isMeant`. */
  first(state: S, isMeant: (action: A, next: S) => boolean): TraceStep<S, A> {
    const found = this.#find(state, isMeant);
    if (found === undefined)
      throw new ModelFault(
        'not-deterministic',
        'an explored trace cannot be replayed: a step or the canonical form of a state is not deterministic',
      );
    return found;
  }
}
