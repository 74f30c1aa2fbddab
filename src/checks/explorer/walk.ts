/** Makes all states of a table again, in the order of discovery: for liveness, and to go on from a checkpoint. */
import { ModelFault } from './fault.js';
import type { ActionValue, StateModel } from './model.js';
import { StateKey } from './state-key.js';
import { noParent, type StateTable } from './state-table.js';
import { type Emission, initialStatesOf, listedStepsOf } from './steps.js';

/** What is wrong where a step does not do the same again. */
export const elsewhere = 'the model is not deterministic: a step led to a different state when it was repeated';

/** The children of every state, in the order of their numbers. */
class Children {
  readonly #start: Int32Array;
  readonly #ids: Int32Array;

  constructor(table: StateTable) {
    const { size } = table;
    this.#start = new Int32Array(size + 2);
    this.#ids = new Int32Array(size);
    for (let id = 0; id < size; id++) {
      const parent = table.parentOf(id);
      if (parent >= 0) (this.#start[parent + 2] as number)++;
    }
    for (let id = 0; id < size; id++)
      this.#start[id + 2] = (this.#start[id + 2] ?? 0) + (this.#start[id + 1] as number);
    for (let id = 0; id < size; id++) {
      const parent = table.parentOf(id);
      if (parent < 0) continue;
      const at = this.#start[parent + 1] as number;
      this.#ids[at] = id;
      this.#start[parent + 1] = at + 1;
    }
  }

  of(id: number): Int32Array {
    return this.#ids.subarray(this.#start[id] as number, this.#start[id + 1] as number);
  }
}

/** Who is shown the states. */
export interface Visitor<S, A> {
  /** Told of each state as it is found again, those beyond the bounds included. */
  readonly found?: (id: number, state: S) => void;
  /** Told of each state within the bounds that is explored, with all its steps, after those that they lead to. */
  readonly visit: (id: number, state: S, emissions: readonly Emission<S, A>[]) => void;
}

/**
 * Makes every state of `table` again, and explores those below `end`. Executes every step that first reached a state,
 * and throws `ModelFault` where one leads elsewhere. Holds as many states as are found and not explored; rests after
 * each state.
 */
export function* walking<S, A extends ActionValue>(
  model: StateModel<S, A>,
  table: StateTable,
  symmetry: boolean,
  { found, visit }: Visitor<S, A>,
  end = table.size,
): Generator<void, void> {
  const key = new StateKey(model, symmetry);
  const stepsFrom = listedStepsOf(model);
  const children = new Children(table);
  const waiting = new Map<number, S>();
  const enter = (id: number, state: S | undefined): void => {
    if (state !== undefined) key.of(state);
    if (state === undefined || !table.hasKey(id, key.hi, key.lo)) throw new ModelFault('not-deterministic', elsewhere);
    found?.(id, state);
    if (id < end && !table.isCut(id)) waiting.set(id, state);
  };
  const initial = initialStatesOf(model);
  for (let id = 0; id < table.size && table.parentOf(id) === noParent; id++) enter(id, initial[table.viaOf(id)]);
  for (let id = 0; id < end; id++) {
    const state = waiting.get(id);
    if (state === undefined) continue;
    waiting.delete(id);
    const emissions = stepsFrom(state);
    for (const child of children.of(id)) enter(child, emissions[table.viaOf(child)]?.next);
    visit(id, state, emissions);
    yield;
  }
}
