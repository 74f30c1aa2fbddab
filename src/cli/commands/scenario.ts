/** `ironkeel scenario`: runs scenario files, and compares their output with the recorded output. */

import type { Command } from 'commander';
import { normalScenario, ScenarioFault } from '../../checks/scenarios/script.js';
import { systemArgumentHelp, systemNamed } from '../../cluster/registry/systems.js';
import { fromFile } from '../../define/tools/input-file.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { encodeText } from '../../platform/text/decode.js';
import { readTextFile } from '../../platform/text/file.js';
import { fileKinds } from '../../platform/text/limits.js';
import { printable } from '../../platform/text/printable.js';
import { replaceFile } from '../../platform/text/replace-file.js';

interface ScenarioFlags {
  readonly update: boolean | undefined;
  readonly json: boolean | undefined;
}

/** The first line that differs, with its 1-based number, expected text (`written`) and actual text (`told`). */
const firstDifference = (file: string, told: string) => {
  const [written, lines] = [file.split('\n'), told.split('\n')];
  const at = Array.from({ length: Math.max(written.length, lines.length) }).findIndex(
    (_, i) => written[i] !== lines[i],
  );
  return at < 0 ? undefined : { line: at + 1, written: written[at] ?? '', told: lines[at] ?? '' };
};

const runScenarios = async (name: string, files: readonly string[], flags: ScenarioFlags): Promise<void> => {
  const system = await systemNamed(name);
  const rows: { file: string; same: boolean }[] = [];
  for (const file of files) {
    const { text, style } = fromFile(file, (path) => readTextFile(path, fileKinds.scenario));
    const told = await system.scenario(text).catch((error: unknown) => {
      throw error instanceof ScenarioFault ? new UsageError(`${file}: ${error.message}.`) : error;
    });
    const different = firstDifference(normalScenario(text), told);
    if (different !== undefined && flags.update === true) replaceFile(file, encodeText(told, style));
    const what = different === undefined ? 'ok' : flags.update === true ? 'updated' : 'DIFFERS';
    process.stdout.write(`${printable(file)}: ${what}\n`);
    if (different !== undefined && flags.update !== true)
      process.stdout.write(
        `  line ${different.line}: ${printable(different.written)}\n  actual: ${printable(different.told)}\n`,
      );
    rows.push({ file, same: different === undefined || flags.update === true });
  }
  const exitCode = rows.every(({ same }) => same) ? exitCodes.ok : exitCodes.violation;
  conclude({ command: 'scenario', exitCode, json: flags.json === true, fields: { system: name, rows } });
};

/** Adds `scenario` to the command line. */
export const registerScenario = (program: Command): void => {
  program
    .command('scenario')
    .argument('<system>', systemArgumentHelp())
    .argument('<files...>', 'scenario files')
    .description(
      'Run scripted scenarios. Compares what the system does with the output recorded in each file, and exits with 1 if they differ.',
    )
    .option('--update', 'rewrite each file with the actual output')
    .option('--json', 'print one JSON object as the last line')
    .action(runScenarios);
};
