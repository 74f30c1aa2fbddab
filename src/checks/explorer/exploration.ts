/** The options and the result of model checking. */
import type { Violation } from '../../spec/check.js';
import type { FaultKind } from './fault.js';
import type { SearchScope } from './scope.js';

/** The progress of a search. */
export interface Progress {
  readonly generated: number;
  readonly distinct: number;
  /** States found and not yet explored. */
  readonly queue: number;
  readonly depth: number;
  readonly seconds: number;
}

/** Search limits and reporting options. All fields are optional. */
export interface ExploreOptions {
  /**
   * Merges states that are equal up to the model's symmetry. The search throws `ExploreRefusal` if the model has
   * liveness properties or lacks `canonical`.
   */
  readonly symmetry?: boolean;
  /** Stops the search once it has found more than this many distinct states. */
  readonly statesMax?: number;
  /** Goes on after a violation, until each property that does not hold has its shortest trace. */
  readonly all?: boolean;
  readonly timeLimitMs?: number;
  /**
   * The real time after which the model's code counts as hung; 10,000 ms by default. It is never less than the search's
   * elapsed time.
   */
  readonly stepMsMax?: number | undefined;
  /** Called about once a second. */
  readonly onProgress?: (progress: Progress) => void;
  /** Stops at the next chance, as a limit does. */
  readonly signal?: AbortSignal;
  /** The checkpoint file. It is written every `checkpointEveryMs` (a minute by default), and when a limit is hit. */
  readonly checkpoint?: string;
  readonly checkpointEveryMs?: number;
  /** A checkpoint file to resume from. Its states are checked again. */
  readonly resume?: string;
  /** A file that receives the graph of the explored states, in Graphviz's DOT language. */
  readonly dot?: string;
  /** About how many states of a queue may stay in the heap. By default they stay until the heap begins to fill. */
  readonly queuedInHeapMax?: number;
  /** A monotonic clock. */
  readonly nowMs?: () => number;
}

/** The options or the checkpoint cannot be used with the model. */
export class ExploreRefusal extends Error {
  override readonly name = 'ExploreRefusal';
}

/** A state of a trace and the action that led to it, both as text and as values. The first state has no action. */
export interface ShownStep<S = unknown, A = unknown> {
  readonly action: string | undefined;
  readonly state: string;
  readonly taken: A | undefined;
  readonly value: S;
}

/** A property that does not hold. */
export interface FoundViolation<S = unknown, A = unknown> extends Violation {
  readonly trace: readonly ShownStep<S, A>[];
  /** For a liveness violation: the index at which the cycle starts. The trace's last state equals the state there. */
  readonly loopFrom: number | undefined;
}

/** A leads-to property that is undecided, because fairness forces a behavior out of the bounds before its goal. */
export interface OpenProperty<S = unknown, A = unknown> {
  readonly rule: string;
  /** A trace whose last step leaves the bounds. */
  readonly trace: readonly ShownStep<S, A>[];
}

/** Why an exploration ended before all states were explored. */
export type StopReason = 'states' | 'time' | 'memory' | 'interrupted' | 'violation' | 'fault';

/** How often an action was taken, and how many states it was the first to reach. */
export interface ActionCoverage {
  readonly action: string;
  readonly generated: number;
  readonly distinct: number;
}

/** The result of model checking. `S` and `A` are the model's state and action types. */
export interface Exploration<S = unknown, A = unknown> extends SearchScope {
  readonly model: string;
  /** The number of initial states and successors, including duplicates and stuttering steps. */
  readonly generated: number;
  /** Different states within the bounds. */
  readonly distinct: number;
  /** Steps from an initial state to the farthest state explored. */
  readonly depth: number;
  /** Every reachable state within the bounds was explored, and every property has an answer. */
  readonly complete: boolean;
  readonly stopped: StopReason | undefined;
  /** If `stopped` is `memory` because the queue could not use the disk: a sentence that says why. */
  readonly diskFailure?: string;
  /** Sentences about results that may mislead, such as a property that holds vacuously. Absent if there are none. */
  readonly warnings?: readonly string[];
  /** Distinct states beyond the bounds, which were not expanded. If 0, the result does not depend on the bounds. */
  readonly cut: number;
  /** States that no step changes. */
  readonly ends: number;
  readonly seconds: number;
  /** An upper bound for the chance that a state was missed because two have one fingerprint; 0 for exact keys. */
  readonly collisionProbability: number;
  readonly actions: readonly ActionCoverage[];
  readonly classes: Readonly<Record<string, number>>;
  /** States in which each `sometimes` property holds. */
  readonly reached: Readonly<Record<string, number>>;
  /** A shortest trace for each `sometimes` property that was reached. */
  readonly witnesses: Readonly<Record<string, readonly ShownStep<S, A>[]>>;
  /** The properties that do not hold, as far as they were seen before the exploration stopped. */
  readonly found: readonly FoundViolation<S, A>[];
  /** Properties that are not known to hold, though all states within the bounds were explored. */
  readonly open: readonly OpenProperty<S, A>[];
  /** An error in the model itself, with a trace to it. */
  readonly fault:
    | { readonly kind: FaultKind; readonly sentence: string; readonly trace: readonly ShownStep<S, A>[] }
    | undefined;
}
