/**
 * Expands a state: adds its successors to the table, and checks the new ones. Used by sequential and parallel search.
 */

import { ModelFault } from './fault.js';
import { Judge } from './judge.js';
import type { ActionValue, StateModel } from './model.js';
import { nameOfAction, shownState } from './shown.js';
import { StateKey } from './state-key.js';
import { full, known, noParent, type StateTable } from './state-table.js';
import { initialStatesOf, stepsOf } from './steps.js';
import type { ActionCount } from './totals.js';

/** To detect nondeterminism, the first 64 expansions are repeated, and then one in 128. */
const twiceFirst = 64;
const twiceMask = 127;

/** The maximum length of a printed state in an error message. */
const stateMax = 200;

/** Calls `onNew` with every new state within the bounds. */
export class Expander<S, A extends ActionValue> {
  readonly key: StateKey<S, A>;
  readonly judge: Judge<S, A>;
  /** The ID of the state expanded last, for error reports. */
  at = noParent;
  readonly #model: StateModel<S, A>;
  readonly #table: StateTable;
  readonly #onNew: (id: number, state: S) => void;
  readonly #successors: (state: S, emit: (action: A, next: S) => void) => void;
  readonly #symmetry: boolean;
  /** Caches the counters of number and string actions, so that each action's name is computed once. */
  readonly #counts = new Map<string | number, ActionCount>();
  // The state being expanded.
  #state: S | undefined;
  #place = 0;
  #from = 0;
  #stuck = false;
  #changed = false;
  #expansions = 0;
  #initialEntered = 0;

  constructor(model: StateModel<S, A>, table: StateTable, symmetry: boolean, onNew: (id: number, state: S) => void) {
    this.#model = model;
    this.#table = table;
    this.#symmetry = symmetry;
    this.#onNew = onNew;
    this.key = new StateKey(model, symmetry);
    this.#successors = stepsOf(model);
    this.judge = new Judge(model, symmetry);
  }

  /** Enters the initial states. Returns false if the table is full; call it again once the table has grown. */
  begin(): boolean {
    const states = initialStatesOf(this.#model);
    for (; this.#initialEntered < states.length; this.#initialEntered++) {
      const state = states[this.#initialEntered] as S;
      this.key.of(state);
      const id = this.#table.add(this.key.hi, this.key.lo, noParent, this.#initialEntered);
      if (id === full) return false;
      this.judge.totals.generated++;
      if (id !== known) this.#enter(id, state);
      else if (this.judge.looksAtMerged) this.judge.merged(noParent, state);
    }
    if (states.length === 0)
      throw new ModelFault('no-initial-state', `the model ${this.#model.name} has no initial state`);
    return true;
  }

  /**
   * Expands `state`, whose ID is `id`. Returns -1 when done. If the table fills up, returns the value of `from` with
   * which to resume after growing it.
   */
  expand(id: number, state: S, from = 0): number {
    this.at = id;
    const isRepeated = from === 0 && this.#dueTwice();
    // A model with a `monitor` can observe the search's progress, so the real expansion must run before the repeated
    // ones that test for nondeterminism.
    const repeatsFirst = this.#model.monitor === undefined;
    if (isRepeated && repeatsFirst) this.#expandTwice(id, state);
    this.#state = state;
    this.#place = 0;
    this.#from = from;
    this.#stuck = false;
    if (from === 0) this.#changed = false;
    this.key.nearTo(state);
    this.#successors(state, this.#emit);
    if (this.#stuck) return this.#from;
    if (isRepeated && !repeatsFirst) this.#expandTwice(id, state);
    if (!this.#changed) {
      this.#table.markEnd(id);
      this.judge.end(id, state);
    }
    return -1;
  }

  readonly #emit = (action: A, next: S): void => {
    const place = this.#place++;
    if (place < this.#from || this.#stuck) return;
    const { key } = this;
    let id = known;
    if (next !== this.#state) {
      key.of(next);
      id = this.#table.add(key.hi, key.lo, this.at, place);
    }
    if (id === full) {
      this.#stuck = true;
      this.#from = place;
      return;
    }
    if (!this.#changed && next !== this.#state) this.#changed = !this.#isStutter(next);
    this.judge.totals.generated++;
    const count = this.#countOf(action);
    count.generated++;
    if (id !== known) {
      count.distinct++;
      this.#enter(id, next);
    } else if (this.judge.looksAtMerged && next !== this.#state) this.judge.merged(this.at, next);
    if (this.judge.looksAtSteps) this.judge.step(this.at, this.#state as S, action, next);
  };

  #isStutter(next: S): boolean {
    const { key } = this;
    if (!this.#table.hasKey(this.at, key.hi, key.lo)) return false;
    // A step to a state that is equal up to a permutation does change the state.
    return !this.#symmetry || key.isOne(this.#state as S, next);
  }

  /** The count of the instances of an action, by its name. */
  #countOf(action: A): ActionCount {
    const counted = typeof action === 'object' ? undefined : this.#counts.get(action);
    if (counted !== undefined) return counted;
    const { actions } = this.judge.totals;
    const name = nameOfAction(this.#model, action);
    const count = actions.get(name) ?? { generated: 0, distinct: 0 };
    actions.set(name, count);
    if (typeof action !== 'object') this.#counts.set(action, count);
    return count;
  }

  #enter(id: number, state: S): void {
    if (this.judge.enter(id, state)) this.#onNew(id, state);
    else this.#table.markCut(id);
  }

  #dueTwice(): boolean {
    const n = this.#expansions++;
    return n < twiceFirst || (n & twiceMask) === 0;
  }

  /** Throws `ModelFault` if two expansions of the state differ, or if the state has been mutated. */
  #expandTwice(id: number, state: S): void {
    const first: number[] = [];
    const { key } = this;
    this.#successors(state, (_, next) => {
      key.freshOf(next);
      first.push(key.hi, key.lo);
    });
    let at = 0;
    let same = true;
    this.#successors(state, (_, next) => {
      key.freshOf(next);
      same &&= first[at] === key.hi && first[at + 1] === key.lo;
      at += 2;
    });
    if (!same || at !== first.length)
      throw new ModelFault(
        'not-deterministic',
        `the model is not deterministic: the state ${shownState(this.#model, state, stateMax)} gave different successors when it was expanded again`,
      );
    key.freshOf(state);
    if (!this.#table.hasKey(id, key.hi, key.lo))
      throw new ModelFault(
        'not-deterministic',
        `a step modified a state in place; return a new state instead. The modified state is ${shownState(this.#model, state, stateMax)}`,
      );
  }
}
