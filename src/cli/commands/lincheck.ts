/** `ironkeel lincheck`: checks a recorded history for linearizability. */
import type { Command } from 'commander';
import { modelNames } from '../../checks/linearizability/index.js';
import { fromFile } from '../../define/tools/input-file.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { openFile } from '../../platform/text/file.js';
import { printable } from '../../platform/text/printable.js';
import { isolatedReport } from './lincheck/isolated.js';

interface LincheckFlags {
  readonly model: string | undefined;
  readonly timeLimit: number;
  readonly keyed?: boolean;
  readonly initial?: string;
  readonly json?: boolean;
}

const timeLimitSecondsDefault = 60;

const secondsFlag = (text: string): number => {
  const seconds = Number(text);
  if (/^\d+(?:\.\d+)?$/.test(text) && seconds > 0 && seconds <= 86_400) return seconds;
  throw new UsageError(`--time-limit takes seconds, more than 0 and at most 86400, not "${text}".`);
};

const exitCodeOf = { linearizable: exitCodes.ok, not: exitCodes.violation, unknown: exitCodes.inconclusive } as const;

const lincheck = async (
  path: string,
  { model, timeLimit, keyed, initial, json = false }: LincheckFlags,
): Promise<void> => {
  const report = await isolatedReport(fromFile(path, openFile), { path, model, timeLimit, keyed, initial });
  const advice = 'give Node a larger heap, for example with NODE_OPTIONS=--max-old-space-size=8192';
  for (const line of report?.lines ?? [`unknown: out of memory while checking ${path}; ${advice}`])
    process.stdout.write(`${printable(line)}\n`);
  const fields = report?.fields ?? ({ answer: 'unknown', limit: 'memory', violations: 0, found: [] } as const);
  conclude({ command: 'lincheck', exitCode: exitCodeOf[fields.answer], json, fields });
};

/** Adds `lincheck` to the command line. */
export const registerLincheck = (program: Command): void => {
  program
    .command('lincheck')
    .description(
      'Check a recorded history for linearizability. Exits with 1 if it is not linearizable, and with 4 if the result is unknown.',
    )
    .argument('<history>', 'history file: Jepsen (EDN or log lines), Porcupine key-value, or Ironkeel JSON')
    .option('--model <name>', `data type of the history: ${modelNames.join(', ')}`)
    .option(
      '--initial <value>',
      'the value with which each register, key or counter starts, in EDN (default: nil, or 0 for a counter)',
    )
    .option('--time-limit <seconds>', 'report "unknown" after this long', secondsFlag, timeLimitSecondsDefault)
    .option('--keyed', 'read each Jepsen value as [key value], and check each key separately (default: detected)')
    .option('--no-keyed', 'read two-element vectors as plain values')
    .option('--json', 'print one JSON object as the last line')
    .action(lincheck);
};
