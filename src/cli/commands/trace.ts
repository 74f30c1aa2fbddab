/** `ironkeel trace`: exports a counterexample for other tools, or as an HTML page. */
import { type Command, Option } from 'commander';
import { isCounterexample } from '../../checks/counterexamples/counterexample.js';
import { htmlOf } from '../../checks/counterexamples/export/html.js';
import { itfOf } from '../../checks/counterexamples/export/itf.js';
import { shivizOf } from '../../checks/counterexamples/export/shiviz.js';
import { systemHelp } from '../../cluster/registry/systems.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { type ShownCounterexample, showCounterexample } from '../viewer/counterexample.js';
import { readJson, writeText } from './counterexamples/counterexample-file.js';

const formats = ['itf', 'shiviz', 'html'] as const;

interface ExportFlags {
  readonly format: (typeof formats)[number];
  readonly out: string | undefined;
  readonly recorded: boolean | undefined;
  readonly system: string | undefined;
  readonly json: boolean | undefined;
}

const exported = (format: ExportFlags['format'], { execution, facts }: ShownCounterexample): string => {
  switch (format) {
    case 'itf':
      return itfOf(execution, facts.source);
    case 'shiviz':
      return shivizOf(execution);
    case 'html':
      return htmlOf(execution, facts);
  }
};

const exportTrace = async (path: string, { format, out, recorded, system, json }: ExportFlags): Promise<void> => {
  if (json === true && out === undefined)
    throw new UsageError('trace export --json needs --out FILE: standard output cannot hold both.');
  const parsed = readJson(path);
  if (!isCounterexample(parsed))
    throw new UsageError(
      `${path} is not a counterexample. This command exports only files from \`ironkeel simulate --out\`. To export a node trace, use \`ironkeel inspect FILE --export OUT\`.`,
    );
  const counterexample = await showCounterexample(path, parsed, { recorded, system, isWhole: format === 'html' });
  const { execution: shown, facts, isConclusive } = counterexample;
  const text = exported(format, counterexample);
  if (out === undefined) process.stdout.write(text);
  else writeText(out, text);
  for (const note of facts.notes) process.stderr.write(`ironkeel: ${note}\n`);
  const fields = {
    system: shown.system,
    format,
    out: out ?? null,
    steps: shown.steps.length,
    recorded: shown.recordedOnly === true,
  };
  conclude({
    command: 'trace export',
    exitCode: isConclusive ? exitCodes.ok : exitCodes.inconclusive,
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
