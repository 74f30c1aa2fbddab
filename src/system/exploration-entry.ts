/** Models as the command line takes them: by name, with a few whole numbers. */
import type { ActionValue, InductionResult, StateModel } from '../checks/explorer/index.js';
import type { NetworkSemantics } from '../protocol/network.js';

/** An integer setting of a model. `what` completes the phrase "the number of ..." in help and errors. */
export interface ModelNumber {
  readonly what: string;
  readonly min: number;
  readonly max: number;
  readonly default: number;
}

/** A model by its name. */
export interface ExplorationEntry {
  readonly size: ModelNumber;
  /** How far the model goes; none where it is finite by itself. */
  readonly bound: ModelNumber | undefined;
  /** Operations of a log, or sessions; none where the model has none. */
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
  /** Small clusters of the system's real host code: `--hosts`. */
  readonly hosts?: {
    readonly size: ModelNumber;
    readonly bound: ModelNumber;
    readonly make: (size: number, bound: number) => Promise<StateModel<never, ActionValue>>;
  };
  /** Judges whether its invariants are inductive, by default up to `bound`; none where that is not stated. */
  readonly induction?: {
    readonly bound: number;
    readonly judge: (size: number, bound: number) => Promise<InductionResult>;
  };
}

type Hosts = NonNullable<ExplorationEntry['hosts']>;

/** Hides the types of a model of host code. */
export const hosts = <S, A extends ActionValue>(
  parts: Omit<Hosts, 'make'> & { readonly make: (size: number, bound: number) => Promise<StateModel<S, A>> },
): Hosts => parts as unknown as Hosts;

/** Hides the types of a model. */
export const entry = <S, A extends ActionValue>(
  parts: Omit<ExplorationEntry, 'make'> & {
    readonly make: (size: number, bound: number, operations: number) => Promise<StateModel<S, A>>;
  },
): ExplorationEntry => parts as unknown as ExplorationEntry;
