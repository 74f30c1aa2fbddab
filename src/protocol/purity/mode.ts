/**
 * How users' steps run at the moment. The mode is one immutable value. It is not an argument, because users' code lies
 * between the caller that chooses it and the checks that read it.
 */
import type { Lender } from '../maps/lent-maps.js';

/**
 * Which ignored writes fail a request: those that change its result, or `any`, as under the protocol versions of
 * release 0.5.0.
 */
export type WriteRule = 'lost' | 'any';

/** Converts the arguments of `api.apply`, and its result. */
export interface Conversion {
  readonly inward: (value: unknown) => unknown;
  readonly outward: (value: unknown) => unknown;
}

/** The behaviors that a WAL replay has relied on, and that an earlier release lacked. */
export interface ReplayTrace {
  keptCaughtWrite: boolean;
  soughtHiddenWrite: boolean;
}

export interface StepMode {
  /** Steps run once and unchecked, because nothing will be recovered from them. */
  readonly skipsChecks: boolean;
  /** A write to the state is reported, as a checker does, instead of taking effect on a copy. */
  readonly reportsWrites: boolean;
  /** A write inside a `try` throws, as in release 0.3.0. */
  readonly refusesCaughtWrites: boolean;
  /** Steps without a protocol version run as in release 0.7.0, without hidden-writes.ts and plain-bytes.ts. */
  readonly ignoresHiddenWrites: boolean;
  /** The protocol version of the running request looks for hidden writes. */
  readonly seeksHiddenWrites: boolean;
  /** The protocol version of the running request has the rule of reloaded.ts. */
  readonly reloads: boolean;
  /** Steps without a protocol version run as in release 0.8.0, without that rule. */
  readonly ignoresReloads: boolean;
  /** The rule under which an ignored write fails the running request. */
  readonly writeRule: WriteRule | undefined;
  /** Set while a handler runs on views or on copies. */
  readonly conversion: Conversion | undefined;
  /** Set while a service's code runs on copies of its bytes. */
  readonly loan: Lender | undefined;
  readonly replay: ReplayTrace | undefined;
}

let mode: StepMode = {
  skipsChecks: false,
  reportsWrites: false,
  refusesCaughtWrites: false,
  ignoresHiddenWrites: false,
  seeksHiddenWrites: false,
  reloads: false,
  ignoresReloads: false,
  writeRule: undefined,
  conversion: undefined,
  loan: undefined,
  replay: undefined,
};

export const stepMode = (): StepMode => mode;

/** Replaces the mode. Synchronous work uses `inMode` instead. */
export const setStepMode = (next: StepMode): void => {
  mode = next;
};

/** Runs the synchronous `work` with `changes` to the mode. */
export const inMode = <A>(changes: Partial<StepMode>, work: () => A): A => {
  const outer = mode;
  mode = { ...outer, ...changes };
  try {
    return work();
  } finally {
    mode = outer;
  }
};
