/** What the coordinator of a parallel exploration and its threads tell each other: one reply to every command. */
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

/** Words of the control buffer: the next state of the level to take; requests to all threads to rest, or to end. */
export const controlWords = { cursor: 0, pause: 1, stop: 2, count: 3 } as const;

/** Of each thread in the shared numbers, written now and then: its counts, and the states that it has left. */
export const words = { generated: 0, distinct: 1, left: 2, count: 3 } as const;

/** What a thread needs for its share. */
export interface ShareData {
  readonly symmetry: boolean;
  /** Whether to go on after a violation. */
  readonly all: boolean;
  readonly stepMsMax?: number | undefined;
  readonly queuedInHeapMax?: number | undefined;
  readonly memory: TableMemory;
  readonly control: Int32Array;
  /** `words.count` numbers a thread. */
  readonly progress: Float64Array;
  readonly index: number;
}

/** What a thread of its own is started with. */
export interface ThreadData extends ShareData {
  readonly source: ModelSource;
}

type CommandOf<S> =
  /** Enter the initial states. */
  | { readonly tag: 'begin'; readonly memory: TableMemory }
  /** Queue the states of a checkpoint: those of this level from `from` up to `to`, and the later ones for the next. */
  | { readonly tag: 'restore'; readonly from: number; readonly to: number }
  /**
   * Explore the states of a level, which end before `to`: where they are no numbers those that this share holds, which
   * are the `next` ones, those `given` to it, or what is left of the `same` level.
   */
  | {
      readonly tag: 'explore';
      readonly to: number;
      readonly level: 'next' | 'given' | 'same';
      readonly memory: TableMemory;
    }
  /** Go on: the thread was needed elsewhere. */
  | { readonly tag: 'goOn' }
  /** Hand over up to `count` of the states left in this level. */
  | { readonly tag: 'give'; readonly count: number }
  | { readonly tag: 'take'; readonly states: readonly S[] };

/** What a share is told. */
export type Command = CommandOf<WaitingState>;

/** The same as a message to another thread. */
export type Asked = CommandOf<PackedState>;

/** Where a share stands when it rests. */
export interface Rest {
  readonly why: 'done' | 'full' | 'paused' | 'stopped' | 'needed';
  /** All that this thread counted so far. */
  readonly totals: Totals;
  readonly exact: boolean;
  /** States explored in this level, those that it holds for the next, and those that are left of this one. */
  readonly explored: number;
  readonly held: number;
  readonly left: number;
  readonly diskFailure: string | undefined;
  readonly found: readonly FoundAt[];
  readonly fault: { readonly kind: FaultKind; readonly sentence: string; readonly at: number } | undefined;
}

type ReplyOf<S> =
  | { readonly tag: 'rest'; readonly rest: Rest }
  | { readonly tag: 'given'; readonly states: readonly S[] };

/** What it replies. */
export type Reply = ReplyOf<WaitingState>;

/** The same as a message; a thread says first that it is ready. */
export type Told = ReplyOf<PackedState> | { readonly tag: 'ready' };

/** The model that `source` names; throws `ExploreRefusal` where there is none. */
export const loadModel = async ({ module, name, args }: ModelSource): Promise<StateModel<unknown, ActionValue>> => {
  const exports = (await import(module)) as Readonly<Record<string, unknown>>;
  const make = exports[name];
  if (typeof make !== 'function')
    throw new ExploreRefusal(`${module} does not export a model factory named "${name}".`);
  return (await make(...args)) as StateModel<unknown, ActionValue>;
};
