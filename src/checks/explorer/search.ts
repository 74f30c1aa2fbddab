/** Breadth-first exploration on one thread. */

import { type Checkpoint, loadCheckpoint, saveCheckpoint } from './checkpoint.js';
import { conclude } from './conclude.js';
import { Expander } from './expander.js';
import type { Exploration, ExploreOptions, StopReason } from './exploration.js';
import { isOutOfMemory, ModelFault } from './fault.js';
import type { Judge } from './judge.js';
import { canGoOn, Limits } from './limits.js';
import type { ActionValue, StateModel } from './model.js';
import { hasNumericStates } from './numeric-states.js';
import { SpillFailure } from './queue/spill-file.js';
import { StateQueue } from './queue/state-queue.js';
import { refuseMisfits } from './refuse.js';
import { judgeAgain } from './resume.js';
import { inSlices, rest } from './slices.js';
import { StateTable, type TableMemory, tableMemory } from './state-table.js';
import { addTotals, emptyTotals } from './totals.js';
import { sliceMs, statesPerLook, type Watch, watchOver } from './watch.js';

/** The initial capacity of the state table. */
const capacityFirst = 2 ** 16;

/** A search that has paused between two states, so that several threads can continue it. */
export interface Handover<S, A extends ActionValue> extends Omit<Checkpoint, 'counts' | 'seconds'> {
  readonly judge: Judge<S, A>;
  readonly limits: Limits;
  readonly queue: StateQueue<S, A>;
  readonly exact: boolean;
}

/** Asked before each slice of work. It may take the search over, and then returns the promise of its result. */
export type Relay<S, A extends ActionValue> = (search: Handover<S, A>) => Promise<Exploration<S, A>> | undefined;

class Search<S, A extends ActionValue> {
  readonly #model: StateModel<S, A>;
  readonly #options: ExploreOptions;
  readonly #symmetry: boolean;
  readonly #resumed: Checkpoint | undefined;
  readonly #limits: Limits;
  readonly #watch: Watch;
  readonly #table: StateTable;
  readonly #expander: Expander<S, A>;
  readonly #numeric: boolean;
  readonly #queue: StateQueue<S, A>;
  #diskFailure: string | undefined;
  /** The next state to explore, and the first of the next level. */
  #head = 0;
  #levelEnd = 0;
  #level = 0;
  #depth = 0;
  #stopped: StopReason | undefined;
  #fault: ModelFault | undefined;

  constructor(model: StateModel<S, A>, options: ExploreOptions) {
    this.#model = model;
    this.#options = options;
    this.#symmetry = options.symmetry === true;
    const resumed = options.resume === undefined ? undefined : loadCheckpoint(options.resume, model, this.#symmetry);
    this.#resumed = resumed;
    this.#limits = new Limits(options, resumed?.seconds ?? 0);
    this.#table = new StateTable(resumed?.memory ?? tableMemory(capacityFirst, false), false);
    this.#watch = watchOver(model, options.stepMsMax);
    this.#numeric = hasNumericStates(model, this.#watch);
    this.#queue = new StateQueue(model, this.#table, options);
    this.#expander = new Expander(model, this.#table, this.#symmetry, (id, state) => {
      if (!this.#numeric) this.#queue.push(id, state);
    });
    if (resumed === undefined) return;
    ({ head: this.#head, levelEnd: this.#levelEnd, level: this.#level, depth: this.#depth } = resumed);
    if (!this.#numeric) this.#queue.restore(this.#head, this.#table.size);
    addTotals(this.#expander.judge.totals, { ...emptyTotals(), ...resumed.counts });
  }

  async run(relay?: Relay<S, A>): Promise<Exploration<S, A>> {
    await this.#guarded(() => (this.#resumed === undefined ? this.#begin() : this.#judgeAgain(this.#resumed.head)));
    try {
      while (this.#stopped === undefined && this.#head < this.#table.size) {
        const relayed = relay?.(this.#handover());
        if (relayed !== undefined) return await relayed;
        await this.#guarded(() => this.#slice());
        await rest();
      }
    } finally {
      this.#queue.close();
    }
    if (canGoOn(this.#stopped)) this.#save();
    const result = await this.#conclude();
    // Only the liveness pass was interrupted. Save the states, so that a resumed search need not find them again.
    if (this.#stopped === undefined && canGoOn(result.stopped)) this.#save();
    return result;
  }

  #handover(): Handover<S, A> {
    return {
      memory: this.#table.memory,
      symmetry: this.#symmetry,
      head: this.#head,
      levelEnd: this.#levelEnd,
      level: this.#level,
      depth: this.#depth,
      judge: this.#expander.judge,
      limits: this.#limits,
      queue: this.#queue,
      exact: this.#expander.key.exact,
    };
  }

  #begin(): void {
    this.#model.monitor?.start(this.#expander.judge.totals);
    if (!this.#watch(() => this.#expander.begin())) this.#stopped = 'memory';
    this.#noteViolation();
    this.#levelEnd = this.#table.size;
  }

  async #judgeAgain(head: number): Promise<void> {
    const { judge, key } = this.#expander;
    const [model, table, symmetry, all] = [this.#model, this.#table, this.#symmetry, this.#options.all === true];
    await inSlices(this.#watch, judgeAgain({ model, table, symmetry, key, head, judge, all }), () => {
      this.#stopped = this.#limits.stop(judge.totals.distinct);
      this.#limits.report(() => this.#progress());
      return this.#stopped !== undefined;
    });
    this.#noteViolation();
  }

  #noteViolation(): void {
    if (this.#options.all !== true && this.#expander.judge.found.length > 0) this.#stopped = 'violation';
  }

  /** Explores for one time slice. */
  #slice(): void {
    this.#stopped = this.#limits.stop(this.#expander.judge.totals.distinct);
    const until = performance.now() + sliceMs;
    this.#watch(() => {
      while (this.#stopped === undefined && this.#head < this.#table.size && performance.now() < until) {
        for (let i = 0; i < statesPerLook && this.#stopped === undefined && this.#head < this.#table.size; i++)
          this.#one();
      }
    });
    this.#limits.report(() => this.#progress());
    if (this.#stopped === undefined && this.#limits.checkpointDue()) this.#save();
  }

  #one(): void {
    if (this.#head === this.#levelEnd) {
      this.#levelEnd = this.#table.size;
      this.#level++;
    }
    const id = this.#head;
    if (this.#table.isInner(id)) {
      this.#depth = this.#level;
      this.#queue.trim();
      const state = this.#numeric ? (this.#table.numberOf(id) as S) : this.#queue.shift().state;
      if (this.#expander.expand(id, state) >= 0) {
        this.#stopped = 'memory';
        this.#noteViolation();
        return;
      }
      if (this.#model.monitor?.expanded(state) === false) this.#stopped = 'interrupted';
    }
    this.#head++;
    const { totals } = this.#expander.judge;
    if (totals.distinct > (this.#options.statesMax ?? Number.POSITIVE_INFINITY)) this.#stopped = 'states';
    this.#noteViolation();
  }

  async #guarded(work: () => void | Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (error instanceof SpillFailure) this.#diskFailure = error.message;
      if (error instanceof SpillFailure || isOutOfMemory(error)) {
        this.#stopped = 'memory';
        return;
      }
      if (!(error instanceof ModelFault)) throw error;
      this.#fault = error;
      this.#stopped = 'fault';
    }
  }

  #progress() {
    const { generated, distinct } = this.#expander.judge.totals;
    return { generated, distinct, queue: this.#table.size - this.#head, depth: this.#depth };
  }

  #save(): void {
    if (this.#options.checkpoint === undefined) return;
    saveCheckpoint(this.#options.checkpoint, this.#model.name, {
      memory: this.#whole(),
      symmetry: this.#symmetry,
      head: this.#head,
      levelEnd: this.#levelEnd,
      level: this.#level,
      depth: this.#depth,
      seconds: this.#limits.seconds(),
      counts: this.#expander.judge.totals,
    });
  }

  /** The table without the successors of a partly expanded state. A resumed search finds them again. */
  #whole(): TableMemory {
    let { size } = this.#table;
    while (size > 0 && this.#table.parentOf(size - 1) === this.#head) size--;
    return { ...this.#table.memory, next: Int32Array.of(size) };
  }

  #conclude(): Promise<Exploration<S, A>> {
    const { judge, key, at } = this.#expander;
    const { totals, found } = judge;
    return conclude({
      model: this.#model,
      options: this.#options,
      isResumed: this.#resumed !== undefined,
      diskFailure: this.#diskFailure,
      watch: this.#watch,
      table: this.#table,
      totals,
      symmetry: this.#symmetry,
      exact: key.exact,
      depth: this.#depth,
      seconds: () => this.#limits.seconds(),
      stopped: this.#stopped,
      stop: () => this.#limits.stop(totals.distinct),
      found,
      fault: this.#fault === undefined ? undefined : { error: this.#fault, at },
    });
  }
}

/**
 * Checks every reachable state of `model` within its bounds, breadth first. By default it stops at the first violation,
 * with a shortest trace. Throws `ExploreRefusal` if the options cannot be used with the model.
 */
export const explore = async <S, A extends ActionValue>(
  model: StateModel<S, A>,
  options: ExploreOptions = {},
): Promise<Exploration<S, A>> => exploreWithRelay(model, options);

/** Like `explore`, until `relay` takes the search over. */
export const exploreWithRelay = async <S, A extends ActionValue>(
  model: StateModel<S, A>,
  options: ExploreOptions,
  relay?: Relay<S, A>,
): Promise<Exploration<S, A>> => {
  refuseMisfits(model, options);
  return new Search(model, options).run(relay);
};
