/** One thread's share of a parallel exploration: part of each level, over a table that all share. */

import { Expander } from './expander.js';
import { ModelFault } from './fault.js';
import { Frontier, hasNumericStates } from './frontier.js';
import type { ActionValue, StateModel } from './model.js';
import type { WaitingState } from './packed-states.js';
import { StateTable } from './state-table.js';
import { sliceMs, statesPerLook, type Watch, watchOver } from './watch.js';
import { type Command, controlWords, type Reply, type Rest, type ShareData, words } from './worker-protocol.js';

/** States taken at a time where they are numbers, and states between two reports of progress. */
const chunk = 32;
const reportEvery = 64;

/**
 * States of a level that another thread has left, and may give away, from which it is worth while to let all threads
 * rest: to hand over a state takes about as long as to explore it.
 */
const leftMin = 128;

/** Obeys one command after the other; a thread of its own, or the one that coordinates, calls it. */
export class Share {
  readonly #data: ShareData;
  readonly #table: StateTable;
  readonly #expander: Expander<unknown, ActionValue>;
  readonly #frontier: Frontier<unknown>;
  readonly #numeric: boolean;
  readonly #watch: Watch;
  readonly #transfer: StateModel<unknown, ActionValue>['transfer'];
  /** The states of this level and the next that this worker holds, by number. */
  #current: number[] = [];
  #next: number[] = [];
  /** Of the chunk or the list under way. */
  #at = 0;
  #end = 0;
  #levelEnd = 0;
  /** The place from which to go on within the state at `#at`. */
  #place = 0;
  #explored = 0;

  constructor(data: ShareData, model: StateModel<unknown, ActionValue>) {
    this.#data = data;
    this.#transfer = model.transfer;
    this.#watch = watchOver(model, data.stepMsMax);
    this.#numeric = hasNumericStates(model, this.#watch);
    this.#table = new StateTable(data.memory, true);
    this.#frontier = new Frontier(this.#table, this.#numeric);
    this.#expander = new Expander(model, this.#table, data.symmetry, (id, state) => {
      if (this.#numeric) return;
      this.#frontier.add(id, state);
      this.#next.push(id);
    });
  }

  /** `untilMs`: the time on `performance.now()` at which the thread is needed elsewhere; the reply says so. */
  obey(command: Command, untilMs = Number.POSITIVE_INFINITY): Reply {
    switch (command.tag) {
      case 'begin':
        return this.#guarded(() => (this.#watch(() => this.#expander.begin()) ? 'done' : 'full'));
      case 'explore':
        this.#table.memory = command.memory;
        this.#levelEnd = command.to;
        if (command.level !== 'same') {
          this.#explored = 0;
          if (command.level === 'next') this.#advance();
          [this.#at, this.#end] = [0, 0];
        }
        return this.#guarded(() => this.#level(untilMs));
      case 'goOn':
        return this.#guarded(() => this.#level(untilMs));
      case 'give':
        return { tag: 'given', states: this.#give(command.count) };
      case 'take':
        for (const { id, state } of command.states) {
          this.#frontier.add(id, this.#transfer === undefined ? state : this.#transfer.unpack(state));
          (command.next ? this.#next : this.#current).push(id);
        }
        return this.#rest('done', undefined);
    }
  }

  #advance(): void {
    this.#current = this.#next;
    this.#next = [];
  }

  /** Of the states of this level; the one under way stays. */
  #give(count: number): readonly WaitingState[] {
    const ids = this.#current.splice(Math.max(this.#at + 1, this.#current.length - count));
    this.#report();
    const pack = this.#transfer?.pack ?? ((state: unknown) => state);
    return ids.map((id) => ({ id, state: pack(this.#frontier.take(id)) }));
  }

  /** States of this level that this share holds and has not explored. */
  get #left(): number {
    return this.#numeric ? 0 : this.#current.length - this.#at;
  }

  /** Explores until the level is done, or it must rest. */
  #level(untilMs: number): Rest['why'] {
    for (;;) {
      const why = this.#watch(() => this.#slice(Math.min(untilMs, performance.now() + sliceMs)));
      if (why !== 'needed' || performance.now() >= untilMs) return why;
    }
  }

  #slice(untilMs: number): Rest['why'] {
    const { control } = this.#data;
    for (;;) {
      if (this.#numeric ? this.#at === this.#end && !this.#draw() : this.#left === 0) return this.#idle();
      if (Atomics.load(control, controlWords.stop) !== 0) return 'stopped';
      if (Atomics.load(control, controlWords.pause) !== 0) return 'paused';
      const id = this.#numeric ? this.#at : (this.#current[this.#at] as number);
      if (!this.#one(id)) {
        Atomics.store(control, controlWords.pause, 1);
        return 'full';
      }
      this.#at++;
      if (++this.#explored % reportEvery === 0) this.#report();
      if (!this.#data.all && this.#expander.judge.found.length > 0) {
        Atomics.store(control, controlWords.stop, 1);
        return 'stopped';
      }
      if (this.#explored % statesPerLook === 0 && performance.now() >= untilMs) return 'needed';
    }
  }

  /** Lets all rest where others have enough left to share it. */
  #idle(): 'done' {
    const { control, progress } = this.#data;
    for (let i = words.left; i < progress.length; i += words.count)
      if ((progress[i] as number) >= leftMin) Atomics.store(control, controlWords.pause, 1);
    return 'done';
  }

  #one(id: number): boolean {
    if (!this.#table.isInner(id)) return true;
    const state = this.#frontier.take(id);
    this.#place = this.#expander.expand(id, state, Math.max(this.#place, 0));
    if (this.#place < 0) return true;
    this.#frontier.add(id, state);
    return false;
  }

  /** Takes the next states of the level where all share them. */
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
  }

  #guarded(work: () => Rest['why']): Reply {
    try {
      return this.#rest(work(), undefined);
    } catch (error) {
      if (!(error instanceof ModelFault)) throw error;
      Atomics.store(this.#data.control, controlWords.stop, 1);
      return this.#rest('stopped', { kind: error.kind, sentence: error.message, at: this.#expander.at });
    }
  }

  #rest(why: Rest['why'], fault: Rest['fault']): Reply {
    this.#table.leaveSpare();
    this.#report();
    const { judge, key } = this.#expander;
    const { totals, found } = judge;
    const [explored, held, left] = [this.#explored, this.#next.length, this.#left];
    return { tag: 'rest', rest: { why, totals, exact: key.exact, explored, held, left, found, fault } };
  }
}
