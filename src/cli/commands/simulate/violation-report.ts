/** The report of a simulated violation, with a trace that is short enough to read. */
import type { Made, ShownExecution } from '../../../checks/counterexamples/counterexamples.js';
import type { Found } from '../../../checks/simulator/run-result.js';
import { printable } from '../../../platform/text/printable.js';
import type { Violation } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import { executionLines } from '../../output/traces/execution-lines.js';
import { type Shorten, shortNames } from '../../output/traces/short-names.js';
import { counterexamplesFor, type SaveOptions } from '../counterexamples/save-counterexample.js';

/** The CPU seconds for shrinking a trace that is only printed. */
export const shrinkSecondsForTerminal = 3;

/** A violation, and the steps that lead to it. */
export interface ViolationReport {
  /** The violation at the end of `trace`. After shrinking, its evidence differs from that of the run. */
  readonly violation: Violation & Pick<Found, 'check' | 'node'>;
  readonly trace: readonly string[];
  /** Gives addresses the names that they have in `trace`. */
  readonly shorten: Shorten;
}

/** Whether a step never ended. Each attempt to shrink its run would wait for the step limit again. */
export const isEndless = ({ code }: Violation): boolean => code === 'HOST_ENDLESS';

/** The report without a counterexample has only the last step. */
export const lastStepReport = (found: Found, note?: string): ViolationReport => {
  const shorten = shortNames();
  const events = (found.trace.at(-1)?.events ?? []).map((line) => `  ${shorten(line)}`);
  return { violation: found, trace: note === undefined ? events : [...events, `no full trace: ${note}`], shorten };
};

/** The trace of an execution, with short names. */
export const traceOf = (execution: ShownExecution, recordedSteps?: number): Omit<ViolationReport, 'violation'> => {
  const shorten = shortNames(execution.hosts);
  return { trace: executionLines(execution, recordedSteps).map((line) => printable(shorten(line))), shorten };
};

/** The report of the counterexample that was `made` from the run of `found`. */
export const counterexampleReport = async (
  found: Found,
  made: E.Either<string, Made>,
  subject: Pick<SaveOptions, 'system' | 'application' | 'plant'>,
): Promise<ViolationReport> => {
  if (E.isLeft(made)) return lastStepReport(found, `${made.left}; the system is not deterministic`);
  if (isEndless(found)) return lastStepReport(found);
  const shown = await (await counterexamplesFor(subject)).show(made.right.counterexample);
  if (E.isLeft(shown)) return lastStepReport(found, shown.left);
  if (shown.right.found === undefined) return lastStepReport(found, 'the system is not deterministic');
  const { minimal, deterministic, recorded } = made.right;
  const { trace, shorten } = traceOf(shown.right, recorded.steps);
  const note = deterministic
    ? 'a shorter trace may exist: see --shrink-limit of simulate'
    : 'the system is not deterministic';
  return { violation: shown.right.found, trace: minimal && deterministic ? trace : [...trace, `(${note})`], shorten };
};
