/** Regenerates a table's states in discovery order, for example to check liveness or to resume a checkpoint. */

import { elsewhere, ModelFault } from './fault.js';
import { heapShare } from './heap.js';
import type { ActionValue, StateModel } from './model.js';
import { Rebuilder } from './queue/rebuilder.js';
import { heapShares } from './queue/state-queue.js';
import { StateKey } from './state-key.js';
import { noParent, type StateTable } from './state-table.js';
import { type Emission, initialStatesOf, listedStepsOf } from './steps.js';

/** The number of regenerated states between checks of heap usage. */
const heapLookPeriod = 256;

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

/** Callbacks for the regenerated states. */
export interface Visitor<S, A> {
  /** Called with each state as it is regenerated, including those beyond the bounds. */
  readonly found?: (id: number, state: S) => void;
  /** Called with each expanded state and its steps, after `found` for the states that it first reached. */
  readonly visit: (id: number, state: S, emissions: readonly Emission<S, A>[]) => void;
}

/**
 * Regenerates the states of `table` by expanding those below `end`, and yields after each. Throws `ModelFault` if a
 * recorded step leads elsewhere. When the heap fills, waiting states are dropped and later recomputed.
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
  const rebuilder = new Rebuilder(model, table, symmetry);
  let entered = 0;
  let hasRoom = true;
  const enter = (id: number, state: S | undefined): void => {
    if (state !== undefined) key.of(state);
    if (state === undefined || !table.hasKey(id, key.hi, key.lo)) throw new ModelFault('not-deterministic', elsewhere);
    found?.(id, state);
    if (++entered % heapLookPeriod === 0) hasRoom = waiting.size < heapLookPeriod || heapShare() < heapShares.drop;
    if (hasRoom && id < end && !table.isCut(id)) waiting.set(id, state);
  };
  const initial = initialStatesOf(model);
  for (let id = 0; id < table.size && table.parentOf(id) === noParent; id++) enter(id, initial[table.viaOf(id)]);
  for (let id = 0; id < end; id++) {
    if (!table.isInner(id)) continue;
    const state = waiting.get(id) ?? rebuilder.stateOf(id);
    waiting.delete(id);
    const emissions = stepsFrom(state);
    for (const child of children.of(id)) enter(child, emissions[table.viaOf(child)]?.next);
    visit(id, state, emissions);
    yield;
  }
}
