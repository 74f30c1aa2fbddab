/** `ironkeel completion`: prints a shell's completion script. */
import { Argument, type Command } from 'commander';
import { operationsOf } from '../../cluster/registry/operations.js';
import { systemNamed, systemNames } from '../../cluster/registry/systems.js';
import { commandTree, type KnownWords } from './completion/command-tree.js';
import { completionScripts } from './completion/scripts.js';

const knownWords = async (): Promise<KnownWords> => {
  const systems = systemNames();
  const operations = new Set(['status']);
  for (const name of systems)
    for (const operation of Object.keys(await operationsOf(await systemNamed(name)))) operations.add(operation);
  return new Map([
    ['system', systems],
    ['file-or-system', systems],
    ['subject', ['rsm', 'kv', 'judge', ...systems]],
    ['operation', [...operations].sort()],
  ]);
};

/** Adds `completion` to the command line, which must have all its other commands when this one runs. */
export const registerCompletion = (program: Command): void => {
  program
    .command('completion')
    .description('Print a script that completes commands and options in your shell.')
    .addArgument(new Argument('<shell>', 'the shell').choices([...completionScripts.keys()]))
    .action(async (shell: string) => {
      process.stdout.write(completionScripts.get(shell)?.(commandTree(program, await knownWords())) ?? '');
    });
};
