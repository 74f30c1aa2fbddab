/** Breadth-first exploration on several threads, level by level, over one table that all share. */

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { machineBytes, residentBytes } from '../../platform/memory.js';
import { type Checkpoint, loadCheckpoint, saveCheckpoint } from './checkpoint.js';
import { conclude } from './conclude.js';
import { type Exploration, type ExploreOptions, ExploreRefusal, type StopReason } from './exploration.js';
import { isOutOfMemory, ModelFault } from './fault.js';
import { heapBytesMax } from './heap.js';
import { Judge } from './judge.js';
import { canGoOn, Limits } from './limits.js';
import type { ActionValue, StateModel } from './model.js';
import { hasNumericStates } from './numeric-states.js';
import type { WaitingState } from './packed-states.js';
import { ancestorCount } from './queue/rebuilder.js';
import { refuseMisfits } from './refuse.js';
import { judgeAgain } from './resume.js';
import type { Handover } from './search.js';
import { Share } from './share.js';
import { inSlices } from './slices.js';
import { StateKey } from './state-key.js';
import { fillSlots, grown, noParent, StateTable, type TableMemory, tableMemory } from './state-table.js';
import { type Explorer, OtherThread, OwnThread } from './thread.js';
import { addTotals, emptyTotals, type Totals } from './totals.js';
import { type Watch, watchOver } from './watch.js';
import { type Command, controlWords, loadModel, type ModelSource, type Rest, words } from './worker-protocol.js';

/** The initial capacity of the state table. */
const capacityFirst = 2 ** 20;
const pollMs = 50;

/** The maximum number of states that one rebalancing moves. All of them are in the heap during the transfer. */
const movedMax = 2_048;

/** States move without a copy only while computing them again has added less than this share to the work. */
const rebuiltShareMax = 0.25;

/** The heaps of all threads together may outgrow the machine, so the search stops at this share of its memory. */
const residentShareMax = 0.9;

const isHeapOverflow = (error: unknown): boolean =>
  (error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY';

/** One search on several threads. With a `handover`, it continues a search on one. */
export class ParallelSearch {
  readonly #model: StateModel<unknown, ActionValue>;
  readonly #options: ExploreOptions;
  readonly #limits: Limits;
  readonly #watch: Watch;
  readonly #numeric: boolean;
  readonly #symmetry: boolean;
  readonly #control = new Int32Array(new SharedArrayBuffer(4 * controlWords.count));
  readonly #progress: Float64Array;
  readonly #share: Share;
  readonly #others: readonly OtherThread[];
  /** The active threads: this thread, and each other once it has loaded the model. */
  readonly #crew: Explorer[];
  /** The first error from starting a thread. */
  #failure: Error | undefined;
  readonly #resumed: Checkpoint | undefined;
  readonly #handover: Handover<unknown, ActionValue> | undefined;
  readonly #machineBytes = machineBytes();
  /** Rechecks the checkpoint's states, and holds their counts. */
  readonly #earlier: Judge<unknown, ActionValue>;
  readonly #key: StateKey<unknown, ActionValue>;
  #memory: TableMemory;
  #rests: readonly Rest[] = [];
  /** The range of state IDs in the current level. */
  #from = 0;
  #to = 0;
  /** The table's size when the level began. It exceeds `#to` after resuming in the middle of a level. */
  #known = 0;
  #level = 0;
  #depth = 0;
  #stopped: StopReason | undefined;
  #fault: ModelFault | undefined;
  #diskFailure: string | undefined;
  /** The expansions that moving states has cost. */
  #rebuilt = 0;
  /** The search's time in seconds when the first violation was noticed. */
  #violatedAt: number | undefined;

  constructor(
    model: StateModel<unknown, ActionValue>,
    source: ModelSource,
    workers: number,
    options: ExploreOptions,
    handover?: Handover<unknown, ActionValue>,
  ) {
    this.#model = model;
    this.#options = options;
    this.#handover = handover;
    this.#symmetry = options.symmetry === true;
    this.#watch = watchOver(model, options.stepMsMax);
    this.#numeric = hasNumericStates(model, this.#watch);
    const resumed = options.resume === undefined ? undefined : loadCheckpoint(options.resume, model, this.#symmetry);
    this.#resumed = resumed;
    this.#earlier = handover?.judge ?? new Judge(model, options.symmetry);
    this.#key = new StateKey(model, this.#symmetry);
    this.#limits = handover?.limits ?? new Limits(options, resumed?.seconds ?? 0);
    const start = handover ?? resumed;
    this.#memory = start === undefined ? tableMemory(capacityFirst, true) : asShared(start.memory);
    if (start !== undefined) {
      ({ head: this.#from, levelEnd: this.#to, level: this.#level, depth: this.#depth } = start);
      this.#known = this.#size;
      if (this.#from === this.#to) this.#nextLevel();
    }
    if (resumed !== undefined) addTotals(this.#earlier.totals, { ...emptyTotals(), ...resumed.counts });
    this.#progress = new Float64Array(new SharedArrayBuffer(8 * words.count * workers));
    const shared = {
      symmetry: this.#symmetry,
      all: options.all === true || handover !== undefined,
      stepMsMax: options.stepMsMax,
      queuedInHeapMax: options.queuedInHeapMax,
      heapScale: Math.min(1, this.#machineBytes / (workers * heapBytesMax())),
      memory: this.#memory,
      control: this.#control,
      progress: this.#progress,
    };
    const data = { ...shared, source, loadedAtMs: handover && performance.timeOrigin };
    this.#others = Array.from({ length: workers - 1 }, (_, i) => new OtherThread({ ...data, index: i + 1 }));
    for (const thread of this.#others) void this.#joins(thread);
    this.#share = new Share({ ...shared, index: 0 }, model);
    this.#crew = [new OwnThread(this.#share)];
  }

  /** The number of threads that have joined the search. */
  get workers(): number {
    return this.#crew.length;
  }

  /** Adds a thread once it is ready, and pauses the others so that the level can be rebalanced. */
  async #joins(thread: OtherThread): Promise<void> {
    try {
      await thread.ready;
      this.#crew.push(thread);
    } catch (error) {
      // Nobody asked for the threads of a search that began on one, so it goes on without them.
      if (this.#handover === undefined) this.#failure ??= error as Error;
    }
    Atomics.store(this.#control, controlWords.pause, 1);
  }

  async run(): Promise<Exploration> {
    const poll = setInterval(() => this.#poll(), pollMs);
    try {
      await this.#explore();
      // Wait for all threads, or reporting a startup failure would depend on timing.
      if (this.#stopped === undefined && this.#handover === undefined)
        await Promise.all(this.#others.map(({ ready }) => ready));
    } catch (error) {
      if (error instanceof ModelFault) {
        this.#fault = error;
        this.#stopped = 'fault';
      } else if (isOutOfMemory(error) || isHeapOverflow(error)) this.#stopped = 'memory';
      else throw error;
    } finally {
      clearInterval(poll);
      this.#share.close();
      await Promise.all(this.#others.map((thread) => thread.end()));
    }
    const result = await this.#conclude();
    // Only the liveness pass was interrupted. Save the states, so that a resumed search need not find them again.
    if (this.#stopped === undefined && canGoOn(result.stopped)) this.#save(this.#totals());
    return result;
  }

  async #explore(): Promise<void> {
    let level: 'next' | 'given' = 'next';
    if (this.#handover !== undefined) {
      this.#rests = [this.#share.adopt(this.#handover.queue, this.#to)];
      this.#noteStops();
      level = 'given';
    } else if (this.#resumed === undefined) {
      do this.#rests = [await (this.#crew[0] as Explorer).rest({ tag: 'begin', memory: this.#memory })];
      while (this.#rests[0]?.why === 'full' && this.#grow());
      // A checkpoint without all of the initial states could not be resumed.
      if (this.#rests[0]?.why === 'full' || this.#rests[0]?.why === 'memory') {
        this.#noteStops();
        return;
      }
      this.#to = this.#known = this.#size;
      this.#noteStops();
    } else if (await this.#goOn(this.#resumed.head)) level = 'given';
    while (this.#stopped === undefined && this.#from < this.#to) {
      this.#stopped = this.#limits.stop(this.#distinct());
      if (this.#stopped !== undefined) break;
      const before = this.#totals();
      await this.#runLevel(level);
      if (this.#stopped !== undefined) this.#save(before);
      if (this.#rests.some(({ explored }) => explored > 0)) this.#depth = this.#level;
      if (this.#stopped !== undefined) return;
      this.#nextLevel();
      level = 'next';
      if (this.#limits.checkpointDue()) this.#save(this.#totals());
    }
    if (this.#stopped !== undefined) this.#save(this.#totals());
  }

  #nextLevel(): void {
    this.#level++;
    [this.#from, this.#to] = [this.#to, this.#size];
    this.#known = this.#size;
  }

  get #size(): number {
    return this.#memory.next[0] as number;
  }

  /** Runs one level, pausing as needed to grow the table, add threads and rebalance work. */
  async #runLevel(first: 'next' | 'given'): Promise<void> {
    Atomics.store(this.#control, controlWords.cursor, this.#from);
    for (let level: 'next' | 'given' | 'same' = first; ; level = 'same') {
      if (this.#failure !== undefined) throw this.#failure;
      Atomics.store(this.#control, controlWords.pause, 0);
      const mayMove = this.#rebuilt <= rebuiltShareMax * this.#size;
      Atomics.store(this.#control, controlWords.noMoves, mayMove ? 0 : 1);
      // Publish the queue lengths first, because an idle thread immediately looks for a busy one.
      if (level === 'next')
        for (const [i, { index }] of this.#crew.entries())
          this.#progress[words.count * index + words.left] = this.#rests[i]?.held ?? 0;
      this.#rests = await this.#all({ tag: 'explore', to: this.#to, level, memory: this.#memory });
      if (this.#noteStops() || this.#rests.every(({ why }) => why === 'done')) return;
      if (this.#rests.some(({ why }) => why === 'full') && !this.#grow()) return;
      if (!this.#numeric && mayMove) await this.#evenOut();
      if (this.#noteStops()) return;
    }
  }

  #grow(): boolean {
    try {
      this.#memory = grown(this.#memory, true);
      return true;
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.#stopped = 'memory';
      return false;
    }
  }

  #all(command: Command): Promise<readonly Rest[]> {
    const [own, ...others] = this.#crew as [Explorer, ...Explorer[]];
    // Command the other threads first, because this thread's own work blocks it.
    const told = others.map((thread, i) => thread.rest(command).catch((error) => this.#lost(i + 1, error)));
    return Promise.all([own.rest(command), ...told]);
  }

  /** The last status of a thread whose heap overflowed within one step. Rethrows any other error. */
  #lost(place: number, error: unknown): Rest {
    Atomics.store(this.#control, controlWords.stop, 1);
    if (!isHeapOverflow(error)) throw error;
    const idle = { exact: false, explored: 0, held: 0, left: 0, diskFailure: undefined, fault: undefined };
    return { ...idle, totals: emptyTotals(), found: [], ...this.#rests[place], why: 'memory' };
  }

  #noteStops(): boolean {
    this.#diskFailure ??= this.#rests.find(({ diskFailure }) => diskFailure !== undefined)?.diskFailure;
    if (this.#diskFailure !== undefined || this.#rests.some(({ why }) => why === 'memory')) this.#stopped = 'memory';
    // Threads that nobody asked for finish the level, so that their timing does not decide which violations are found.
    const mayEnd =
      this.#handover === undefined || this.#stopped !== undefined || this.#rests.every(({ why }) => why === 'done');
    if (this.#rests.some(({ fault }) => fault !== undefined)) this.#stopped = 'fault';
    else if (this.#options.all !== true && mayEnd && this.#rests.some(({ found }) => found.length > 0))
      this.#stopped = 'violation';
    return this.#stopped !== undefined;
  }

  /** Rebalances the rest of the level among the threads, including any that just joined. */
  async #evenOut(): Promise<void> {
    const crew = [...this.#crew];
    const left = crew.map((_, i) => this.#rests[i]?.left ?? 0);
    const share = Math.ceil(left.reduce((sum, n) => sum + n, 0) / left.length);
    const surplus = left.reduce((sum, n) => sum + Math.max(0, n - share), 0);
    const scale = this.#model.transfer === undefined ? 1 : Math.min(1, movedMax / surplus);
    let states: readonly WaitingState[] = [];
    let ids = new Int32Array(0);
    for (const [i, thread] of crew.entries()) {
      const count = Math.floor(scale * ((left[i] as number) - share));
      if (count <= 0) continue;
      const reply = await thread.ask({ tag: 'give', count });
      if (reply.tag === 'rest') this.#rests = this.#rests.with(i, reply.rest);
      else {
        states = states.concat(reply.states);
        ids = Int32Array.from([...ids, ...reply.ids]);
      }
    }
    let from = 0;
    for (const [i, thread] of crew.entries()) {
      const count = Math.ceil(scale * (share - (left[i] as number)));
      if (count <= 0 || from >= states.length + ids.length) continue;
      const moved = { states: states.slice(from, from + count), ids: ids.slice(from, from + count) };
      from += count;
      this.#rebuilt += ancestorCount(new StateTable(this.#memory, false), moved.ids);
      await thread.rest({ tag: 'take', ...moved });
    }
  }

  /**
   * Rechecks the checkpoint and restores the queue. Returns false if the search has stopped, or if states are numbers,
   * which need no queue.
   */
  async #goOn(head: number): Promise<boolean> {
    const [model, judge, key, symmetry] = [this.#model, this.#earlier, this.#key, this.#symmetry];
    const table = new StateTable(this.#memory, false);
    const all = this.#options.all === true;
    await inSlices(
      this.#watch,
      judgeAgain({ model, table, symmetry, key, head, judge, all }),
      () => this.#stopped !== undefined,
    );
    if (!all && judge.found.length > 0) this.#stopped = 'violation';
    if (this.#stopped !== undefined || this.#numeric) return false;
    await (this.#crew[0] as Explorer).rest({ tag: 'restore', from: head, to: this.#to });
    return true;
  }

  /** A level may be very long, so the search goes on after a violation for at most as long as it took to find it. */
  #isOverdue(): boolean {
    if (this.#options.all === true || this.#sum(words.found) === 0) return false;
    this.#violatedAt ??= this.#limits.seconds();
    return this.#limits.seconds() > 2 * this.#violatedAt;
  }

  #reasonToStop(): StopReason | undefined {
    if (this.#isOverdue()) return 'violation';
    if (residentBytes() > residentShareMax * this.#machineBytes) return 'memory';
    return this.#limits.stop(this.#distinct());
  }

  #poll(): void {
    const stop = this.#reasonToStop();
    if (stop !== undefined && this.#stopped === undefined) {
      this.#stopped = stop;
      Atomics.store(this.#control, controlWords.stop, 1);
    }
    this.#limits.report(() => ({
      generated: this.#earlier.totals.generated + this.#sum(words.generated),
      distinct: this.#distinct(),
      queue: Math.max(
        0,
        Atomics.load(this.#memory.next, 0) - Math.min(this.#to, Atomics.load(this.#control, controlWords.cursor)),
      ),
      depth: this.#level,
    }));
  }

  #sum(field: number): number {
    let sum = 0;
    for (let at = field; at < this.#progress.length; at += words.count) sum += this.#progress[at] as number;
    return sum;
  }

  #distinct(): number {
    return this.#earlier.totals.distinct + this.#sum(words.distinct);
  }

  #totals(): Totals {
    const totals = emptyTotals();
    addTotals(totals, this.#earlier.totals);
    for (const rest of this.#rests) addTotals(totals, rest.totals);
    return totals;
  }

  /** Saves the search as of the start of the current level. `counts` must cover only the states below `#from`. */
  #save(counts: Totals): void {
    if (this.#options.checkpoint === undefined || this.#stopped === 'violation' || this.#stopped === 'fault') return;
    saveCheckpoint(this.#options.checkpoint, this.#model.name, {
      memory: { ...this.#memory, next: Int32Array.of(this.#known) },
      symmetry: this.#symmetry,
      head: this.#from,
      levelEnd: this.#to,
      level: this.#level,
      depth: this.#depth,
      seconds: this.#limits.seconds(),
      counts,
    });
  }

  #conclude(): Promise<Exploration> {
    // State IDs follow breadth-first order, so the violation with the lowest ID has the shortest trace.
    const all = [...this.#earlier.found, ...this.#rests.flatMap(({ found }) => found)].sort((a, b) => a.id - b.id);
    const found = all.filter(({ property }, i) => all.findIndex((other) => other.property === property) === i);
    return conclude({
      model: this.#model,
      options: this.#options,
      isResumed: this.#resumed !== undefined,
      diskFailure: this.#diskFailure,
      watch: this.#watch,
      table: new StateTable(this.#memory, false),
      totals: this.#totals(),
      symmetry: this.#symmetry,
      exact: this.#key.exact || this.#handover?.exact === true || this.#rests.some(({ exact }) => exact),
      depth: this.#depth,
      seconds: () => this.#limits.seconds(),
      stopped: this.#stopped,
      stop: () => this.#limits.stop(this.#distinct()),
      found,
      fault: this.#faultAt(),
    });
  }

  #faultAt() {
    if (this.#fault !== undefined) return { error: this.#fault, at: noParent };
    const told = this.#rests.find((rest) => rest.fault !== undefined)?.fault;
    return told === undefined ? undefined : { error: new ModelFault(told.kind, told.sentence), at: told.at };
  }
}

/** A copy of `memory` in shared buffers. */
const asShared = (memory: TableMemory): TableMemory => {
  const shared = tableMemory(Math.max(memory.capacity, capacityFirst), true);
  shared.keys.set(memory.keys);
  shared.parents.set(memory.parents);
  shared.via.set(memory.via);
  shared.next.set(memory.next);
  fillSlots(shared);
  return shared;
};

/** Threads load JavaScript, so they need the built package. */
export const canStartThreads = (): boolean => existsSync(fileURLToPath(new URL('./worker.js', import.meta.url)));

const requireWorkerFile = (): void => {
  if (!canStartThreads())
    throw new ExploreRefusal('Multiple workers need the built package: build it, or use one worker.');
};

/**
 * Like `explore`, on `workers` threads. A complete search has the same totals as on one thread, but may credit a new
 * state to another action, and report any of several equally short violations. A thread computes the states that it
 * takes over from another again, unless the model has `transfer`. Checkpoints are taken between levels. Requires the
 * built package, because threads load JavaScript.
 */
export const exploreInParallel = async (
  source: ModelSource,
  workers: number,
  options: ExploreOptions = {},
): Promise<Exploration> => {
  requireWorkerFile();
  return exploreLoadedInParallel(await loadModel(source), source, workers, options);
};

/** Like `exploreInParallel`, for a caller that has already loaded its own copy of the model from `source`. */
export const exploreLoadedInParallel = async <S, A extends ActionValue>(
  model: StateModel<S, A>,
  source: ModelSource,
  workers: number,
  options: ExploreOptions,
): Promise<Exploration<S, A>> => {
  requireWorkerFile();
  refuseMisfits(model, options);
  const search = new ParallelSearch(model as unknown as StateModel<unknown, ActionValue>, source, workers, options);
  return (await search.run()) as Exploration<S, A>;
};
