/** What an exploration answers, and what it may be told. */
import type { Violation } from '../../spec/check.js';
import type { FaultKind } from './fault.js';
import type { SearchScope } from './scope.js';

/** Where an exploration stands. */
export interface Progress {
  readonly generated: number;
  readonly distinct: number;
  /** States found and not yet explored. */
  readonly queue: number;
  readonly depth: number;
  readonly seconds: number;
}

/** Limits and reports; every field may be left out. */
export interface ExploreOptions {
  /**
   * Takes states that are equal up to the model's symmetry as one. Throws `ExploreRefusal` with leads-to, or without
   * `canonical`.
   */
  readonly symmetry?: boolean;
  /** Stops when more different states than this were found. */
  readonly statesMax?: number;
  /** Goes on after a violation, until each property that does not hold has its shortest trace. */
  readonly all?: boolean;
  readonly timeLimitMs?: number;
  /**
   * Real time after which code of the model counts as code that never returns: 10,000 unless told, and never less than
   * the exploration has taken so far.
   */
  readonly stepMsMax?: number | undefined;
  /** Called about once a second. */
  readonly onProgress?: (progress: Progress) => void;
  /** Stops at the next chance, as a limit does. */
  readonly signal?: AbortSignal;
  /**
   * A file that holds what was explored so far, written every `checkpointEveryMs` (a minute unless told) and at a
   * limit.
   */
  readonly checkpoint?: string;
  readonly checkpointEveryMs?: number;
  /** A file written by `checkpoint`, from which to go on. What stands there is judged again. */
  readonly resume?: string;
  /** A file that receives the graph of the explored states, in Graphviz's DOT language. */
  readonly dot?: string;
  /** About how many states of a queue may stay in the heap. By default they stay until the heap begins to fill. */
  readonly queuedInHeapMax?: number;
  /** A monotonic clock. */
  readonly nowMs?: () => number;
}

/** Options that do not fit the model, or a checkpoint that does not: one sentence. */
export class ExploreRefusal extends Error {
  override readonly name = 'ExploreRefusal';
}

/** A state of a trace and the action that led to it, none for the first: as people see them, and as the model's own. */
export interface ShownStep<S = unknown, A = unknown> {
  readonly action: string | undefined;
  readonly state: string;
  readonly taken: A | undefined;
  readonly value: S;
}

/** A property that does not hold. */
export interface FoundViolation<S = unknown, A = unknown> extends Violation {
  readonly trace: readonly ShownStep<S, A>[];
  /**
   * For leads-to: the place in the trace from which it goes round for ever; the last state is that at this place again.
   */
  readonly loopFrom: number | undefined;
}

/**
 * A leads-to property of which the bounds leave open whether it holds: in some state that waits for its goal, all that
 * fairness asks for leads beyond them.
 */
export interface OpenProperty<S = unknown, A = unknown> {
  readonly rule: string;
  /** To such a state; the last step leads beyond the bounds. */
  readonly trace: readonly ShownStep<S, A>[];
}

/** Why an exploration ended before all states were explored. */
export type StopReason = 'states' | 'time' | 'memory' | 'interrupted' | 'violation' | 'fault';

/** How often an action was taken, and to how many states it was the first to lead. */
export interface ActionCoverage {
  readonly action: string;
  readonly generated: number;
  readonly distinct: number;
}

/** `S` and `A` are the model's states and actions. */
export interface Exploration<S = unknown, A = unknown> extends SearchScope {
  readonly model: string;
  /** Initial states and successors, known ones and those that change nothing included. */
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
  /** Different states beyond the bounds, neither judged nor explored; 0: the answer holds without bounds. */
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
  /** For each of them that was reached, a shortest trace to such a state. */
  readonly witnesses: Readonly<Record<string, readonly ShownStep<S, A>[]>>;
  /** The properties that do not hold, as far as they were seen before the exploration stopped. */
  readonly found: readonly FoundViolation<S, A>[];
  /** Properties that are not known to hold, though all states within the bounds were explored. */
  readonly open: readonly OpenProperty<S, A>[];
  /** What is wrong with the model itself, and how to get there. */
  readonly fault:
    | { readonly kind: FaultKind; readonly sentence: string; readonly trace: readonly ShownStep<S, A>[] }
    | undefined;
}
