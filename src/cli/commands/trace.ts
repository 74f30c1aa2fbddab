/** `ironkeel trace`: counterexamples in the formats of other tools, and as a page to look at. */
import { basename } from 'node:path';
import { type Command, Option } from 'commander';
import { type Counterexample, isCounterexample } from '../../checks/counterexamples/counterexample.js';
import type { ShownExecution } from '../../checks/counterexamples/counterexamples.js';
import { htmlOf } from '../../checks/counterexamples/export/html.js';
import { itfOf } from '../../checks/counterexamples/export/itf.js';
import { shivizOf } from '../../checks/counterexamples/export/shiviz.js';
import { recordedExecution } from '../../checks/counterexamples/recorded.js';
import { E } from '../../spec/prelude.js';
import { conclude, exitCodes, UsageError } from '../../system/tools/outcome.js';
import { systemHelp } from '../systems/systems.js';
import {
  counterexampleIn,
  NotExecutable,
  openCounterexample,
  readJson,
  writeText,
} from './counterexamples/counterexample-file.js';

const formats = ['itf', 'shiviz', 'html'] as const;

interface ExportFlags {
  readonly format: (typeof formats)[number];
  readonly out: string | undefined;
  readonly recorded: boolean | undefined;
  readonly system: string | undefined;
  readonly json: boolean | undefined;
}

const exported = (
  format: ExportFlags['format'],
  path: string,
  file: Counterexample,
  execution: ShownExecution,
): string => {
  const source = basename(path);
  switch (format) {
    case 'itf':
      return itfOf(execution, source);
    case 'shiviz':
      return shivizOf(execution);
    case 'html':
      return htmlOf(execution, {
        source,
        plant: file.plant ?? undefined,
        seed: file.run.seed,
        traceHash: file.traceHash,
      });
  }
};

const warn = (line: string): void => {
  process.stderr.write(`ironkeel: ${line}\n`);
};

/** Executes the steps again. `Left`: why this build cannot. */
const executed = async (
  path: string,
  parsed: unknown,
  system: string | undefined,
): Promise<E.Either<string, ShownExecution>> => {
  try {
    const { of, file } = await openCounterexample(path, parsed, system);
    return await of.show(file);
  } catch (error) {
    if (error instanceof NotExecutable) return E.left(error.why);
    throw error;
  }
};

/** Why the export does not show how the file's violation came about; `undefined` if it does. */
const shortcomingOf = (path: string, file: Counterexample, shown: ShownExecution): string | undefined => {
  if (shown.recordedOnly === true && file.schedule === null)
    return `${path} records a seed and no steps, so the export holds only its violation. The release that wrote it can export the steps.`;
  if (shown.found?.code === file.violation.code) return undefined;
  return `the violation in ${path} no longer occurs, and the export shows the behavior of the current code. Add --recorded to export the steps in the file.`;
};

const exportTrace = async (path: string, { format, out, recorded, system, json }: ExportFlags): Promise<void> => {
  if (json === true && out === undefined)
    throw new UsageError('trace export --json needs --out FILE: standard output cannot hold both.');
  const parsed = readJson(path);
  if (!isCounterexample(parsed))
    throw new UsageError(
      `${path} is not a counterexample. This command exports only files from \`ironkeel simulate --out\`. To export a node trace, use \`ironkeel inspect FILE --export OUT\`.`,
    );
  const file = counterexampleIn(path, parsed);
  const execution = recorded === true ? E.right(recordedExecution(file)) : await executed(path, parsed, system);
  if (E.isLeft(execution))
    warn(
      `${path} cannot be executed again: ${execution.left}. The export shows what the file records: the received messages and the violation, without states or sends.`,
    );
  const shown = E.isLeft(execution) ? recordedExecution(file) : execution.right;
  const text = exported(format, path, file, shown);
  if (out === undefined) process.stdout.write(text);
  else writeText(out, text);
  const shortcoming = shortcomingOf(path, file, shown);
  if (shortcoming !== undefined) warn(shortcoming);
  const fields = {
    system: shown.system,
    format,
    out: out ?? null,
    steps: shown.steps.length,
    recorded: shown.recordedOnly === true,
  };
  conclude({
    command: 'trace export',
    exitCode: shortcoming === undefined ? exitCodes.ok : exitCodes.inconclusive,
    json: json === true,
    fields,
  });
};

/** Adds `trace` to the command line. */
export const registerTrace = (program: Command): void => {
  program
    .command('trace')
    .description('Work with counterexamples.')
    .command('export')
    .argument('<file>', 'a counterexample from simulate --out')
    .description('Export a counterexample. Writes a trace for other tools, or an HTML page with a space-time diagram.')
    .addOption(
      new Option('--format <name>', 'itf (Apalache, Quint), shiviz, or html').choices(formats).makeOptionMandatory(),
    )
    .option('--out <file>', 'output file (default: standard output)')
    .option('--recorded', 'export the steps as the file records them, without executing them: no states or sends')
    .option('--system <module>', systemHelp)
    .option('--json', 'print one JSON object as the last line')
    .action(exportTrace);
};
