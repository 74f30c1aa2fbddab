/**
 * The model checker's input: a state machine without a network. `protocolModel` converts a networked protocol. After
 * TLC (Yu, Manolios, Lamport, 1999) and Stateright: an action holds every nondeterministic choice, so it leads to a
 * single state, and properties are named values.
 */
import { type Check, holds, violated } from '../../spec/check.js';
import type { TemporalSpec } from './temporal/formula.js';

/** A string, a number, or a plain value with a `tag`. Actions that differ in any field are different instances. */
export type ActionValue = string | number | { readonly tag: string };

/** A predicate's result: `true` or `holds` on success. Return a failed `Check` to attach evidence. */
export type Verdict = boolean | Check;

/** A property of states. It must be invariant under the permutations that `canonical` applies. */
export type StateProperty<S> =
  | { readonly kind: 'always'; readonly name: string; readonly holds: (state: S) => Verdict }
  | { readonly kind: 'sometimes'; readonly name: string; readonly holds: (state: S) => boolean }
  | { readonly kind: 'noDeadlock'; readonly name: string; readonly mayEnd: (state: S) => boolean }
  | {
      readonly kind: 'leadsTo';
      readonly name: string;
      readonly premise: (state: S) => boolean;
      readonly goal: (state: S) => boolean;
      /** A behavior refutes the property only if this predicate holds infinitely often in it. */
      readonly recurring: (state: S) => boolean;
    };

/** A property of steps. */
export interface StepProperty<S, A> {
  readonly kind: 'alwaysStep';
  readonly name: string;
  readonly holds: (before: S, action: A, after: S) => Verdict;
}

/** A property of a model's states or steps. */
export type Property<S, A> = StateProperty<S> | StepProperty<S, A>;

/** Holds in every reachable state. */
export const always = <S>(name: string, predicate: (state: S) => Verdict): StateProperty<S> => ({
  kind: 'always',
  name,
  holds: predicate,
});

/** Holds of every step between reachable states, those that change nothing included. */
export const alwaysStep = <S, A>(
  name: string,
  predicate: (before: S, action: A, after: S) => Verdict,
): StepProperty<S, A> => ({ kind: 'alwaysStep', name, holds: predicate });

/** Holds in some reachable state. Use it to detect a vacuous search. */
export const sometimes = <S>(name: string, predicate: (state: S) => boolean): StateProperty<S> => ({
  kind: 'sometimes',
  name,
  holds: predicate,
});

/** Every state has a step that changes it, except those in which the system may end. */
export const noDeadlock = <S>(mayEnd: (state: S) => boolean = () => false): StateProperty<S> => ({
  kind: 'noDeadlock',
  name: 'no deadlock',
  mayEnd,
});

/**
 * Whenever `premise` holds, `goal` holds then or later, if every fair action instance is treated with the fairness that
 * the model states.
 */
export const leadsTo = <S>(
  name: string,
  premise: (state: S) => boolean,
  goal: (state: S) => boolean,
): StateProperty<S> => ({ kind: 'leadsTo', name, premise, goal, recurring: () => true });

/** `[]<>P`: `predicate` holds infinitely often. */
export const alwaysEventually = <S>(name: string, predicate: (state: S) => boolean): StateProperty<S> =>
  leadsTo(name, () => true, predicate);

/** `<>[]P`: from some moment on `predicate` holds for ever. */
export const eventuallyAlways = <S>(name: string, predicate: (state: S) => boolean): StateProperty<S> => ({
  kind: 'leadsTo',
  name,
  premise: () => true,
  goal: () => false,
  recurring: (state) => !predicate(state),
});

/**
 * The fairness of an action instance. With `'weak'` or `true`, it is eventually taken if it stays enabled. With
 * `'strong'`, it is eventually taken if it is enabled infinitely often, like delivery on a lossy channel.
 */
export type Fairness = boolean | 'weak' | 'strong';

/** Observes a single-threaded search or random walks. A parallel search does not call it. */
interface SearchMonitor<S> {
  /**
   * Called when a walk or a new search starts, but not when a search resumes from a checkpoint. The checker keeps
   * updating `counts`.
   */
  start(counts: { readonly generated: number; readonly distinct: number }): void;
  /** Called after the search has added the successors of `state`, or a walk has left it. Return false to stop. */
  expanded(state: S): boolean;
}

/** A model's expected coverage, and how its report describes its checks. */
interface ModelScope {
  /** The names of all actions. */
  readonly actions?: readonly string[] | undefined;
  /** The clients' requests. The model's `stateClass` must then be `answeredClass`. */
  readonly requests?: readonly string[] | undefined;
  /** Properties that the report leaves out, because they repeat another or hold trivially. */
  readonly unlisted?: readonly string[];
  /** Checks that a reader would expect, each with the reason for its absence. */
  readonly notChecked?: readonly string[];
}

/** What every model has. States are immutable values; equal states have equal keys. */
interface ModelParts<S, A> {
  readonly name: string;
  readonly init: () => Iterable<S>;
  readonly properties: readonly Property<S, A>[];
  /**
   * False for states beyond the bounds. They count as cut, are not expanded, and are checked only with
   * `checksBeyondBounds`.
   */
  readonly within?: (state: S) => boolean;
  /** Checks `always` and `alwaysStep` properties also on the first states beyond the bounds, as TLC does. */
  readonly checksBeyondBounds?: boolean;
  /** Temporal formulas, with their own fairness conditions. They do not use `fair`. */
  readonly temporal?: TemporalSpec<S>;
  /** Copies a state to another thread, as plain data. Without it, that thread computes the state again. */
  readonly transfer?: { readonly pack: (state: S) => unknown; readonly unpack: (packed: unknown) => S };
  /**
   * Converts blocks of states to bytes and back, in one thread. With it, a queue that outgrows the heap moves to disk.
   * Without it, such states are dropped and computed again.
   */
  readonly codec?: {
    readonly encode: (states: readonly S[]) => Uint8Array;
    readonly decode: (bytes: Uint8Array) => readonly S[];
  };
  /**
   * Identifies a state. By default the key is the state itself (primitives, bytes, arrays, plain objects,
   * `PersistentMap`). A key of type `number` is exact, and must be a natural number up to 2^53 - 1. Any other key is
   * hashed to 64 bits. A model cannot mix the two kinds.
   */
  readonly key?: (state: S) => number | bigint | string | Uint8Array | Int32Array;
  /**
   * Replaces `key` for states beyond the bounds. Its result must differ from the key of every state within the bounds.
   * By default the model checker ensures this by calling `within`. If `key` already distinguishes the two kinds of
   * state, pass `key` here to save those calls.
   */
  readonly keyBeyondBounds?: (state: S) => number | bigint | string | Uint8Array | Int32Array;
  /** The first version of the checkpoint format that has this model's keys. An older checkpoint is searched again. */
  readonly keysSinceCheckpoint?: number;
  /** Maps a state to the representative of its symmetry class. Used only with the `symmetry` option. */
  readonly canonical?: (state: S) => S;
  /**
   * The names of the `always` properties that may tell apart states which `key` or `canonical` merges. They are checked
   * on every generated state, and not only on the first with each key. By default all of them are.
   */
  readonly finerThanKey?: readonly string[];
  /** The name of an action, shared by its instances; by default the text up to `(`, or the tag. */
  readonly actionName?: (action: A) => string;
  /**
   * How random walks group the step that is being emitted: by its action, and by the action's instance. By default the
   * action is known by its name, and every step is an instance.
   */
  readonly groupsOf?: (action: A) => readonly [action: string | number, instance: string | number];
  /** The fairness of an action instance; weak by default. Return `false` for faults. */
  readonly fair?: (action: A) => Fairness;
  /** For models that read the progress of their own check, as TLA+ specs do with `TLCGet`. */
  readonly monitor?: SearchMonitor<S>;
  /** The expected coverage, for the report. */
  readonly scope?: ModelScope;
  /** A kind of state, counted as coverage. */
  readonly stateClass?: (state: S) => string;
  /** Converts a state for display. By default it is shown as is. */
  readonly show?: (state: S) => unknown;
  /** Formats an action for display. By default it is shown as is. */
  readonly showAction?: (action: A) => string;
}

/**
 * A model defined by actions. `actions` lists the candidates in a state, and `next` returns the successor, or
 * `undefined` if the action is disabled.
 */
export interface ActionModel<S, A> extends ModelParts<S, A> {
  readonly actions: (state: S) => Iterable<A>;
  readonly next: (state: S, action: A) => S | undefined;
}

/**
 * A model defined by a successor function, which is faster than an `ActionModel`. The function calls `emit` for each
 * enabled action, in an order that must depend only on the state.
 */
export interface SuccessorModel<S, A> extends ModelParts<S, A> {
  readonly successors: (state: S, emit: (action: A, next: S) => void) => void;
}

/** Anything that can be explored. */
export type StateModel<S, A extends ActionValue = ActionValue> = ActionModel<S, A> | SuccessorModel<S, A>;

/** The successors of a state, however the model is written. */
export const successorsOf = <S, A extends ActionValue>(model: StateModel<S, A>): SuccessorModel<S, A>['successors'] => {
  if ('successors' in model) return model.successors;
  return (state, emit) => {
    for (const action of model.actions(state)) {
      const next = model.next(state, action);
      if (next !== undefined) emit(action, next);
    }
  };
};

/** A verdict as a check: a plain `false` has no evidence. */
export const checkOfVerdict = (code: string, name: string, verdict: Verdict): Check => {
  if (typeof verdict === 'boolean') return verdict ? holds : violated(code, name);
  return verdict;
};
