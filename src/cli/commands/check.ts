/** `ironkeel check`: a few seconds of model checking and simulation, with the verdict first. */
import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { moduleOf, systemArgumentHelp } from '../../cluster/registry/systems.js';
import { conclude, UsageError, wholeFlag } from '../../platform/outcome.js';
import { printableLines } from '../../platform/text/printable.js';
import { isModulePath, placeFrom } from '../../services/modules/modules.js';
import { withJunit } from '../output/junit.js';
import type { Finding } from './check/phase.js';
import type { CheckOptions } from './check/phases.js';

interface CheckFlags extends CheckOptions {
  readonly watch?: boolean;
  readonly json?: boolean;
  readonly junit?: string;
  readonly out?: string;
}

const secondsDefault = 10;

const watchSystem = async (
  system: string,
  { seconds, seed, application, junit, out, json, safetyOnly }: CheckFlags,
): Promise<void> => {
  const ofApplication = isModulePath(application ?? '') ? placeFrom(process.cwd(), application ?? '') : undefined;
  const modules = [moduleOf(system), ofApplication].flatMap((module) => module?.split('#')[0] ?? []);
  if (modules.length === 0)
    throw new UsageError(`--watch needs a file to watch, such as ./system.ts, but "${system}" is not one.`);
  for (const module of modules) if (!existsSync(module)) throw new UsageError(`${module} does not exist.`);
  const flags = Object.entries({ seconds, seed, application, junit, out }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag}=${value}`],
  );
  const switches = [...(json ? ['--json'] : []), ...(safetyOnly ? ['--safety-only'] : [])];
  await (await import('./check/watch.js')).watch(modules, ['check', system, ...flags, ...switches]);
};

/** Saves the counterexample of a finding, and returns the lines that say so. */
const save = async (system: string, { counterexample }: Finding, path: string): Promise<readonly string[]> => {
  if (counterexample === undefined)
    return [`${path} was not written: --out saves the traces of the episode search and the simulator`];
  const { writeCounterexample } = await import('../../checks/counterexamples/counterexample.js');
  (await import('./counterexamples/counterexample-file.js')).writeText(path, writeCounterexample(counterexample));
  const isOwn = moduleOf(system) !== undefined && !isModulePath(counterexample.cluster?.application ?? '');
  const file = isOwn ? `${path} --system ${system}` : path;
  return [`inspect it: ironkeel replay ${file}`, `            ironkeel view ${file}`];
};

const check = async (system: string, flags: CheckFlags): Promise<void> => {
  if (flags.watch === true) return watchSystem(system, flags);
  const { exitCode, lines, fields, finding } = await (await import('./check/phases.js')).checkSystem(system, flags);
  process.stdout.write(`${printableLines(lines.join('\n'))}\n`);
  if (finding !== undefined && flags.out !== undefined)
    process.stdout.write(`${(await save(system, finding, flags.out)).join('\n')}\n`);
  conclude({ command: 'check', exitCode, json: flags.json === true, fields: { ...fields, seed: flags.seed } });
};

/** Adds `check` to the command line. */
export const registerCheck = (program: Command): void => {
  withJunit(
    program
      .command('check')
      .argument('<system>', `FILE.tla, ${systemArgumentHelp()}`)
      .description(
        'Model-check and simulate a system for a few seconds. Prints the verdict, and then a short trace or what was covered. Exits with 1 on a violation, and with 4 if the result is inconclusive.',
      )
      .option('--watch', 'check again whenever a source file of the system changes')
      .option(
        '--seconds <n>',
        'CPU seconds to search for; the work that a pass needs may take as long again, or 15 s',
        wholeFlag('--seconds', 1, 86_400),
        secondsDefault,
      )
      .option('--seed <n>', 'seed of the random choices', wholeFlag('--seed', 0), 1)
      .option('--safety-only', "skip the model's liveness properties, which only a complete search decides")
      .option('--application <module>', 'the application that the system replicates, as for simulate')
      .option('--out <file>', 'save the counterexample of a violation, for replay and view')
      .option('--json', 'print one JSON object as the last line')
      .action(check),
  );
};
