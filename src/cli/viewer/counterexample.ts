/** Opens a counterexample for the viewer and for `trace export`. */
import { basename } from 'node:path';
import type { Counterexample } from '../../checks/counterexamples/counterexample.js';
import type { ShownExecution } from '../../checks/counterexamples/counterexamples.js';
import type { PageFacts } from '../../checks/counterexamples/export/html.js';
import { recordedExecution } from '../../checks/counterexamples/recorded.js';
import { oldSpaceBytes } from '../../platform/heap.js';
import { E } from '../../spec/prelude.js';
import {
  counterexampleIn,
  NotExecutable,
  openCounterexample,
} from '../commands/counterexamples/counterexample-file.js';
import { traceOf } from '../commands/simulate/violation-report.js';

export interface ShownCounterexample {
  readonly execution: ShownExecution;
  /** Its `notes` are the warnings to print. */
  readonly facts: Required<PageFacts>;
  /** Whether the execution shows how the file's violation came about. */
  readonly isConclusive: boolean;
}

export interface ShowOptions {
  readonly recorded?: boolean | undefined;
  readonly system?: string | undefined;
  /** Keep every step of a whole run that fits the heap, and not only its last few. */
  readonly isWhole: boolean;
}

/** The heap that a step may need, with its states and packets. */
const stepBytes = 16_384;

/** Executes the steps again. `Left`: why this build cannot. */
const executed = async (
  path: string,
  parsed: unknown,
  { system, isWhole }: ShowOptions,
): Promise<E.Either<string, ShownExecution>> => {
  try {
    const { of, file } = await openCounterexample(path, parsed, system);
    return await of.show(file, isWhole ? Math.floor(oldSpaceBytes() / stepBytes) : undefined);
  } catch (error) {
    if (error instanceof NotExecutable) return E.left(error.why);
    throw error;
  }
};

/** Why `shown` does not show how the file's violation came about; `undefined` if it does. */
const shortcomingOf = (path: string, file: Counterexample, shown: ShownExecution): string | undefined => {
  if (shown.recordedOnly === true && file.schedule === null)
    return `${path} records a seed and no steps, so the output holds only its violation. The release that wrote it can export the steps.`;
  if (shown.found?.code === file.violation.code) return undefined;
  return `the violation in ${path} no longer occurs, and the output shows the behavior of the current code. Add --recorded to get the steps in the file.`;
};

/** Executes the file, unless `recorded` is set or this build cannot. Throws a `UsageError` if it is damaged. */
export const showCounterexample = async (
  path: string,
  parsed: unknown,
  options: ShowOptions,
): Promise<ShownCounterexample> => {
  const file = counterexampleIn(path, parsed);
  const result = options.recorded === true ? E.right(recordedExecution(file)) : await executed(path, parsed, options);
  const execution = E.isLeft(result) ? recordedExecution(file) : result.right;
  const fallback = E.isLeft(result)
    ? `${path} cannot be executed again: ${result.left}. The output shows what the file records: the received messages and the violation, without states or sends.`
    : undefined;
  const shortcoming = shortcomingOf(path, file, execution);
  return {
    execution,
    facts: {
      source: basename(path),
      plant: file.plant ?? undefined,
      seed: file.run.seed,
      traceHash: file.traceHash,
      notes: [fallback, shortcoming].filter((note) => note !== undefined),
      // Clients are numbered in the order in which the terminal's trace mentions them.
      rename: traceOf(execution).shorten,
    },
    isConclusive: shortcoming === undefined,
  };
};
