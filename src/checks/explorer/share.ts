/** One thread's share of a parallel exploration: part of each level, over a table that all share. */

import { Expander } from './expander.js';
import { isOutOfMemory, ModelFault } from './fault.js';
import { isHeapFull } from './heap.js';
import type { ActionValue, StateModel } from './model.js';
import { hasNumericStates } from './numeric-states.js';
import type { WaitingState } from './packed-states.js';
import { Rebuilder } from './queue/rebuilder.js';
import { SpillFailure } from './queue/spill-file.js';
import { StateQueue } from './queue/state-queue.js';
import { hole, StateTable } from './state-table.js';
import { sharedSliceMs, statesPerLook, type Watch, watchOver } from './watch.js';
import { type Command, controlWords, type Reply, type Rest, type ShareData, words } from './worker-protocol.js';

/** Numeric states claimed at a time, and states between two progress reports. */
const chunk = 32;
const reportEvery = 64;

/**
 * Pause for rebalancing only if another thread has this many states left. Transferring a state costs about as much as
 * expanding it.
 */
const leftMin = 128;

type Rested = Extract<Reply, { tag: 'rest' }>;

/** Executes the coordinator's commands one at a time, on a worker thread or on the coordinator's own. */
export class Share {
  readonly #data: ShareData;
  readonly #table: StateTable;
  readonly #expander: Expander<unknown, ActionValue>;
  readonly #numeric: boolean;
  readonly #watch: Watch;
  readonly #transfer: StateModel<unknown, ActionValue>['transfer'];
  /** The states of this level and the next that this worker holds. */
  #current: StateQueue<unknown, ActionValue>;
  #next: StateQueue<unknown, ActionValue>;
  /** The state that is being explored. It stays here while the table grows. */
  #taken: WaitingState | undefined;
  #diskFailure: string | undefined;
  /** The position in the current chunk, if states are numbers. */
  #at = 0;
  #end = 0;
  #levelEnd = 0;
  /** The successor index at which to resume the current state after the table has grown. */
  #place = 0;
  #explored = 0;
  /** Checks this thread's copy of the model before its first work. */
  #agree: (() => void) | undefined;

  constructor(data: ShareData, model: StateModel<unknown, ActionValue>) {
    this.#data = data;
    this.#transfer = model.transfer;
    this.#watch = watchOver(model, data.stepMsMax, sharedSliceMs);
    this.#numeric = hasNumericStates(model, this.#watch);
    this.#table = new StateTable(data.memory, true);
    this.#current = new StateQueue(model, this.#table, data);
    this.#next = new StateQueue(model, this.#table, data);
    this.#expander = new Expander(model, this.#table, data.symmetry, (id, state) => {
      if (!this.#numeric) this.#next.push(id, state);
    });
    // A model that numbers its values as it meets them has other keys in each thread, and would lose states silently.
    this.#agree = () => {
      let id = this.#levelEnd - 1;
      while (id >= 0 && this.#table.parentOf(id) === hole) id--;
      if (data.index > 0 && id >= 0) new Rebuilder(model, this.#table, data.symmetry).stateOf(id);
    };
  }

  /** Takes over the queue of a search on this thread, whose level ends before `levelEnd`. */
  adopt(queue: StateQueue<unknown, ActionValue>, levelEnd: number): Rest {
    const move = (): Rest['why'] => {
      while (queue.length > 0) {
        const { id, state } = queue.shift();
        const own = id < levelEnd ? this.#current : this.#next;
        own.push(id, state);
        own.trim();
      }
      return 'done';
    };
    return this.#guarded(move).rest;
  }

  /**
   * Executes a command. Once `performance.now()` reaches `untilMs`, exploration pauses with the reason `needed`, so
   * that the caller can yield to the event loop.
   */
  obey(command: Command, untilMs = Number.POSITIVE_INFINITY): Reply {
    switch (command.tag) {
      case 'restore':
        this.#current.restore(command.from, command.to);
        this.#next.restore(command.to, this.#table.size);
        return this.#rest('done', undefined);
      case 'begin':
        this.#table.memory = command.memory;
        return this.#guarded(() => (this.#watch(() => this.#expander.begin()) ? 'done' : 'full'));
      case 'explore':
        this.#table.memory = command.memory;
        this.#levelEnd = command.to;
        if (command.level !== 'same') {
          this.#explored = 0;
          if (command.level === 'next') [this.#current, this.#next] = [this.#next, this.#current];
          [this.#at, this.#end] = [0, 0];
        }
        return this.#guarded(() => this.#level(untilMs));
      case 'goOn':
        return this.#guarded(() => this.#level(untilMs));
      case 'give':
        return this.#give(command.count);
      case 'take':
        for (const { id, state } of command.states) this.#current.push(id, this.#transfer?.unpack(state));
        this.#current.pushIds(command.ids);
        return this.#rest('done', undefined);
    }
  }

  /** Frees the queues. */
  close(): void {
    this.#current.close();
    this.#next.close();
  }

  /** Removes states of this level for another thread, or reports why they cannot be read. */
  #give(count: number): Reply {
    const states: WaitingState[] = [];
    const ids: number[] = [];
    try {
      while (states.length + ids.length < count && this.#current.length > 0) {
        if (this.#transfer === undefined) ids.push(this.#current.shiftId());
        else {
          const { id, state } = this.#current.shift();
          states.push({ id, state: this.#transfer.pack(state) });
        }
      }
    } catch (error) {
      return this.#failed(error);
    }
    this.#report();
    return { tag: 'given', states, ids: Int32Array.from(ids) };
  }

  /** States of this level that this share holds and has not explored. */
  get #left(): number {
    return this.#current.length + (this.#taken === undefined ? 0 : 1);
  }

  /** Explores until the level is done, or the thread must pause. */
  #level(untilMs: number): Rest['why'] {
    if (this.#agree !== undefined) this.#watch(this.#agree);
    this.#agree = undefined;
    for (;;) {
      if (isHeapFull()) return this.#stop('memory');
      const why = this.#watch(() => this.#slice(Math.min(untilMs, performance.now() + sharedSliceMs)));
      if (why !== 'needed' || performance.now() >= untilMs) return why;
    }
  }

  #slice(untilMs: number): Rest['why'] {
    const { control } = this.#data;
    for (;;) {
      if (this.#numeric ? this.#at === this.#end && !this.#draw() : this.#left === 0) return this.#idle();
      if (Atomics.load(control, controlWords.stop) !== 0) return 'stopped';
      if (Atomics.load(control, controlWords.pause) !== 0) return 'paused';
      if (!(this.#numeric ? this.#nextNumber() : this.#nextQueued())) {
        Atomics.store(control, controlWords.pause, 1);
        return 'full';
      }
      this.#at++;
      if (++this.#explored % reportEvery === 0) this.#report();
      if (!this.#data.all && this.#expander.judge.found.length > 0) return this.#stop('stopped');
      if (this.#explored % statesPerLook === 0 && performance.now() >= untilMs) return 'needed';
    }
  }

  #stop(why: 'stopped' | 'memory'): Rest['why'] {
    Atomics.store(this.#data.control, controlWords.stop, 1);
    return why;
  }

  /** Requests a pause for rebalancing if another thread has enough work left. */
  #idle(): 'done' {
    const { control, progress } = this.#data;
    if (Atomics.load(control, controlWords.noMoves) !== 0) return 'done';
    for (let i = words.left; i < progress.length; i += words.count)
      if ((progress[i] as number) >= leftMin) Atomics.store(control, controlWords.pause, 1);
    return 'done';
  }

  #nextNumber(): boolean {
    return !this.#table.isInner(this.#at) || this.#expand(this.#at, this.#table.numberOf(this.#at));
  }

  #nextQueued(): boolean {
    this.#next.trim();
    this.#taken ??= this.#current.shift();
    if (!this.#expand(this.#taken.id, this.#taken.state)) return false;
    this.#taken = undefined;
    return true;
  }

  /** Returns false if the table must grow before the state can be finished. */
  #expand(id: number, state: unknown): boolean {
    this.#place = this.#expander.expand(id, state, Math.max(this.#place, 0));
    return this.#place < 0;
  }

  /** Claims the next chunk of numeric states from the shared cursor. */
  #draw(): boolean {
    if (!this.#numeric) return false;
    const from = Atomics.add(this.#data.control, controlWords.cursor, chunk);
    if (from >= this.#levelEnd) return false;
    [this.#at, this.#end] = [from, Math.min(from + chunk, this.#levelEnd)];
    return true;
  }

  #report(): void {
    const { progress, index } = this.#data;
    const { generated, distinct } = this.#expander.judge.totals;
    const at = words.count * index;
    progress[at + words.generated] = generated;
    progress[at + words.distinct] = distinct;
    progress[at + words.left] = this.#left;
    progress[at + words.found] = this.#expander.judge.found.length;
  }

  #guarded(work: () => Rest['why']): Rested {
    try {
      return this.#rest(work(), undefined);
    } catch (error) {
      return this.#failed(error);
    }
  }

  #failed(error: unknown): Rested {
    if (isOutOfMemory(error)) return this.#rest(this.#stop('memory'), undefined);
    if (!(error instanceof ModelFault || error instanceof SpillFailure)) throw error;
    this.#stop('stopped');
    if (error instanceof ModelFault)
      return this.#rest('stopped', { kind: error.kind, sentence: error.message, at: this.#expander.at });
    this.#diskFailure = error.message;
    return this.#rest('stopped', undefined);
  }

  #rest(why: Rest['why'], fault: Rest['fault']): Rested {
    this.#table.leaveSpare();
    this.#report();
    const { judge, key } = this.#expander;
    const { totals, found } = judge;
    const [explored, held, left] = [this.#explored, this.#next.length, this.#left];
    return {
      tag: 'rest',
      rest: { why, totals, exact: key.exact, explored, held, left, found, fault, diskFailure: this.#diskFailure },
    };
  }
}
