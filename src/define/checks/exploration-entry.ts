/** Describes models to the command line, which selects one by name and sizes it with a few integers. */
import type { ActionValue, InductionResult, StateModel } from '../../checks/explorer/index.js';
import type { NetworkSemantics } from '../../protocol/network.js';

/** An integer setting of a model. `what` completes the phrase "the number of ..." in help and errors. */
export interface ModelNumber {
  readonly what: string;
  readonly min: number;
  readonly max: number;
  readonly default: number;
}

/** A model that `ironkeel explore` can check, and its settings. */
export interface ExplorationEntry {
  readonly size: ModelNumber;
  /** The bound that keeps the model finite, or `undefined` if it needs none. */
  readonly bound: ModelNumber | undefined;
  /** The number of operations, such as log entries or sessions. Absent if the model has no such setting. */
  readonly operations?: ModelNumber;
  /** Larger numbers for the random behaviors of `ironkeel check`, which need not visit every state. */
  readonly sampled?: { readonly size?: number; readonly bound?: number; readonly operations?: number };
  readonly make: (size: number, bound: number, operations: number) => Promise<StateModel<never, ActionValue>>;
  /** `make` under another network; `undefined` for a model with a network of its own. `defineSystem` adds it. */
  readonly under?: (
    network: NetworkSemantics,
    size: number,
    bound: number,
    operations: number,
  ) => Promise<StateModel<never, ActionValue> | undefined>;
  /** A model that runs the system's real host code, for `--hosts`. */
  readonly hosts?: {
    readonly size: ModelNumber;
    readonly bound: ModelNumber;
    readonly make: (size: number, bound: number) => Promise<StateModel<never, ActionValue>>;
  };
  /** Checks whether the invariants are inductive. `bound` is the default bound. Absent if unsupported. */
  readonly induction?: {
    readonly bound: number;
    readonly judge: (size: number, bound: number) => Promise<InductionResult>;
  };
}

type Hosts = NonNullable<ExplorationEntry['hosts']>;

/** Erases the type parameters of a host code model. */
export const hosts = <S, A extends ActionValue>(
  parts: Omit<Hosts, 'make'> & { readonly make: (size: number, bound: number) => Promise<StateModel<S, A>> },
): Hosts => parts as unknown as Hosts;

/** Erases the type parameters of a model. */
export const entry = <S, A extends ActionValue>(
  parts: Omit<ExplorationEntry, 'make'> & {
    readonly make: (size: number, bound: number, operations: number) => Promise<StateModel<S, A>>;
  },
): ExplorationEntry => parts as unknown as ExplorationEntry;
