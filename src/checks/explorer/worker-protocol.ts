/** Messages between the coordinator of a parallel search and its threads. Every command gets one reply. */
import { ExploreRefusal } from './exploration.js';
import type { FaultKind } from './fault.js';
import type { FoundAt } from './judge.js';
import type { ActionValue, StateModel } from './model.js';
import type { PackedState, WaitingState } from './packed-states.js';
import type { TableMemory } from './state-table.js';
import type { Totals } from './totals.js';

/** How a thread gets the model: a function that the module `module` (a URL) exports as `name`, called with `args`. */
export interface ModelSource {
  readonly module: string;
  readonly name: string;
  readonly args: readonly (string | number | boolean)[];
}

/**
 * Offsets in the control buffer: the level's next unclaimed state, flags that pause or stop all threads, and a flag
 * that keeps idle threads from asking for work.
 */
export const controlWords = { cursor: 0, pause: 1, stop: 2, noMoves: 3, count: 4 } as const;

/** Offsets in a thread's progress record, which it updates periodically. */
export const words = { generated: 0, distinct: 1, left: 2, found: 3, count: 4 } as const;

/** The options and shared memory of one thread. */
export interface ShareData {
  readonly symmetry: boolean;
  /** Whether to go on after a violation. */
  readonly all: boolean;
  readonly stepMsMax?: number | undefined;
  readonly queuedInHeapMax?: number | undefined;
  readonly heapScale?: number | undefined;
  readonly memory: TableMemory;
  readonly control: Int32Array;
  /** `words.count` numbers per thread. */
  readonly progress: Float64Array;
  readonly index: number;
}

/** The `workerData` of a worker thread. */
export interface ThreadData extends ShareData {
  readonly source: ModelSource;
  /** If given, the thread refuses to load a file that has changed since this time, in ms since 1970. */
  readonly loadedAtMs: number | undefined;
}

/** States on their way to another thread: copies if the model has `transfer`, or else the IDs to compute them from. */
interface Moved<S> {
  readonly states: readonly S[];
  readonly ids: Int32Array;
}

type CommandOf<S> =
  /** Enter the initial states. */
  | { readonly tag: 'begin'; readonly memory: TableMemory }
  /** Queue the states of a checkpoint: those of this level from `from` up to `to`, and the later ones for the next. */
  | { readonly tag: 'restore'; readonly from: number; readonly to: number }
  /**
   * Explore the level that ends before `to`. For non-numeric states, `level` selects this thread's queue: the `next`
   * level's, the one `given` by a checkpoint, or the remainder of the `same` level.
   */
  | {
      readonly tag: 'explore';
      readonly to: number;
      readonly level: 'next' | 'given' | 'same';
      readonly memory: TableMemory;
    }
  /** Continue after yielding to the event loop. */
  | { readonly tag: 'goOn' }
  /** Hand over up to `count` of the states left in this level. */
  | { readonly tag: 'give'; readonly count: number }
  | ({ readonly tag: 'take' } & Moved<S>);

/** A command from the coordinator. */
export type Command = CommandOf<WaitingState>;

/** A command with its states packed for another thread. */
export type Asked = CommandOf<PackedState>;

/** A thread's status when it pauses. */
export interface Rest {
  readonly why: 'done' | 'full' | 'paused' | 'stopped' | 'needed' | 'memory';
  /** All that this thread counted so far. */
  readonly totals: Totals;
  readonly exact: boolean;
  /**
   * The number of states that this thread has `explored` in this level, has `held` for the next level, and has `left`
   * to explore in this level.
   */
  readonly explored: number;
  readonly held: number;
  readonly left: number;
  readonly diskFailure: string | undefined;
  readonly found: readonly FoundAt[];
  readonly fault: { readonly kind: FaultKind; readonly sentence: string; readonly at: number } | undefined;
}

type ReplyOf<S> = { readonly tag: 'rest'; readonly rest: Rest } | ({ readonly tag: 'given' } & Moved<S>);

/** The reply to a command. */
export type Reply = ReplyOf<WaitingState>;

/** A message from a worker: first `ready`, then replies with packed states. */
export type WorkerMessage = ReplyOf<PackedState> | { readonly tag: 'ready' };

/** Loads the model that `source` names. Throws `ExploreRefusal` if the export is not a function. */
export const loadModel = async ({ module, name, args }: ModelSource): Promise<StateModel<unknown, ActionValue>> => {
  const exports = (await import(module)) as Readonly<Record<string, unknown>>;
  const make = exports[name];
  if (typeof make !== 'function')
    throw new ExploreRefusal(`${module} does not export a model factory named "${name}".`);
  return (await make(...args)) as StateModel<unknown, ActionValue>;
};
