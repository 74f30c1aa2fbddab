/** `ironkeel lincheck`: whether a recorded history is linearizable. */
import type { Command } from 'commander';
import { modelNames } from '../../checks/linearizability/index.js';
import { conclude, exitCodes, UsageError } from '../../system/tools/outcome.js';
import { openFile } from '../../text/file.js';
import { printable } from '../../text/printable.js';
import { fromFile } from '../input-file.js';
import { isolatedReport } from './lincheck/isolated.js';

interface LincheckFlags {
  readonly model: string | undefined;
  readonly timeLimit: number;
  readonly keyed?: boolean;
  readonly json?: boolean;
}

const timeLimitSecondsDefault = 60;

const secondsFlag = (text: string): number => {
  const seconds = Number(text);
  if (/^\d+(?:\.\d+)?$/.test(text) && seconds > 0 && seconds <= 86_400) return seconds;
  throw new UsageError(`--time-limit takes seconds, more than 0 and at most 86400, and not "${text}".`);
};

const exitCodeOf = { linearizable: exitCodes.ok, not: exitCodes.violation, unknown: exitCodes.inconclusive } as const;

const lincheck = async (path: string, { model, timeLimit, keyed, json = false }: LincheckFlags): Promise<void> => {
  const report = await isolatedReport(fromFile(path, openFile), { path, model, timeLimit, keyed });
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
    .description('judge a recorded history; exit 0 linearizable, 1 not, 4 unknown')
    .argument('<history>', "Jepsen's maps or lines, Porcupine's key-value file, or Ironkeel's JSON")
    .option('--model <name>', `what the history is about: ${modelNames.join(', ')}`)
    .option(
      '--time-limit <seconds>',
      'answer "unknown" when so much time has passed',
      secondsFlag,
      timeLimitSecondsDefault,
    )
    .option('--keyed', 'every value of a Jepsen history is [key value], and each key an object; found out unless told')
    .option('--no-keyed', 'such vectors are values')
    .option('--json', 'print one JSON object as the last line')
    .action(lincheck);
};
