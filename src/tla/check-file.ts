/** Checks a spec for a program. The result is plain data, with values in TLA+ syntax. */
import { checkSpec } from './model/check.js';
import { headlineOf, traceLines } from './model/report.js';
import type { SpecViolation } from './model/traces.js';
import { TlaError } from './syntax/source.js';
import { show } from './values/show.js';

/** The options of `checkTla`. */
export interface TlaCheckOptions {
  /** The path of TLC's configuration file. By default it is the spec's path with the extension `.cfg`. */
  readonly config?: string;
  /** The text of the configuration, instead of a file. */
  readonly configText?: string;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[];
  /** If a file holds a PlusCal algorithm and its translation, both must pass. This checks only the translation. */
  readonly stored?: boolean;
  /** Checks only the algorithm. */
  readonly translate?: boolean;
  /** Checks only the invariants and properties whose names contain this text. */
  readonly property?: string;
  /** Skips the liveness properties. */
  readonly safetyOnly?: boolean;
  /** Receives the output of `Print`, `PrintT` and `print`, which is dropped by default. */
  readonly print?: (line: string) => void;
  /** False turns the deadlock check off, whatever the configuration says. */
  readonly deadlock?: boolean;
  /** The contents of `IOEnv`. The spec may read a file that one of the values names. */
  readonly env?: Readonly<Record<string, string>>;
  /** Files and directories that the spec may read, besides the data files under its own directory. */
  readonly data?: readonly string[];
  /** The seed of `RandomElement` and its relatives; 1 by default. */
  readonly seed?: number;
  /** The number of threads; 1 by default. */
  readonly workers?: number;
  /** Stops after this many distinct states. */
  readonly statesMax?: number;
  /** Stops after this long. */
  readonly timeLimitMs?: number;
}

/** One state of a counterexample. */
export interface TlaTraceState {
  /** The action that led here, with its arguments. The initial state has none. */
  readonly action: string | undefined;
  /** The value of each variable, in TLA+ syntax. */
  readonly variables: Readonly<Record<string, string>>;
}

/** A violated property, a deadlock, a failed assertion or an evaluation error. */
export interface TlaViolation {
  /** One of the codes in docs/violations.md, such as `INVARIANT`. */
  readonly code: string;
  /** The name of the property, or a sentence. */
  readonly rule: string;
  readonly trace: readonly TlaTraceState[];
  /** For a temporal property, the index in `trace` from which the behavior repeats. */
  readonly loopFrom: number | undefined;
  /** The violation and its trace, as `ironkeel explore` prints them. */
  readonly text: string;
}

/** The spec is correct if the search is `complete` and there are no `violations`. */
export interface TlaCheckResult {
  readonly distinct: number;
  readonly generated: number;
  readonly depth: number;
  /** False if a violation or a limit stopped the search, or if the constraints left a property undecided. */
  readonly complete: boolean;
  readonly violations: readonly TlaViolation[];
  /** Sentences about results that may mislead, such as a property that holds vacuously. Absent if there are none. */
  readonly warnings?: readonly string[];
}

/** The violation with its values in TLA+ syntax. */
export const plainViolation = (violation: SpecViolation): TlaViolation => ({
  code: violation.code,
  rule: violation.rule,
  trace: violation.trace.map(({ action, variables }) => ({
    action: action?.name,
    variables: Object.fromEntries([...variables].map(([name, value]) => [name, show(value)])),
  })),
  loopFrom: violation.loopFrom,
  text: [...headlineOf(violation), ...traceLines(violation)].join('\n'),
});

/** Visits every state of the TLA+ or PlusCal spec in the file `path`. Throws a `TlaError` for a mistake in its text. */
export const checkTla = async (path: string, options: TlaCheckOptions = {}): Promise<TlaCheckResult> => {
  const { distinct, generated, depth, complete, found, fault, diskFailure, warnings } = await checkSpec(path, options);
  if (fault !== undefined) throw new TlaError(undefined, `the spec cannot be explored: ${fault}`);
  if (diskFailure !== undefined) throw new TlaError(undefined, diskFailure);
  return {
    distinct,
    generated,
    depth,
    complete,
    violations: found.map(plainViolation),
    ...(warnings && { warnings }),
  };
};
