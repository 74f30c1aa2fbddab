/** The subcommands that systems bring. A command is looked up in the system of the cluster that `--config` names. */
import { Argument, type Command, Option } from 'commander';
import { loadCluster } from '../cluster/registry/cluster-config.js';
import { systemNamed, systemNames } from '../cluster/registry/systems.js';
import { contextOf, toolsOf } from '../cluster/registry/tool-context.js';
import type { System } from '../define/define-system.js';
import type { CommandContext, CommandFlag, SystemCommand } from '../define/tools/commands.js';
import { conclude, UsageError, wholeFlag } from '../platform/outcome.js';
import { ModuleFault } from '../services/modules/modules.js';
import { type ClientClusterFlags, keyFlag, loadAsClient } from './client-flags.js';
import { configPathIn } from './config-flag.js';
import { setExamples } from './help/help.js';
import { printLine, printResult } from './output/tool-result.js';

const reservedFlags: readonly string[] = ['config', 'key', 'json', 'help'];

const commandsOf = async (system: System): Promise<ReadonlyMap<string, SystemCommand>> =>
  new Map(Object.entries((await toolsOf(system)).commands ?? {}));

const optionOf = (command: string, name: string, flag: CommandFlag): Option => {
  // Commander reads `--no-x` as the negation of `--x`, and derives the key from the spelling.
  if (reservedFlags.includes(name) || !/^(?!no[A-Z])[a-z][a-zA-Z0-9]*$/.test(name))
    throw new ModuleFault(
      `the command ${command} cannot have a flag "${name}": use a name in camel case that does not begin with the word "no" and is none of ${reservedFlags.join(', ')}`,
    );
  const long = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
  if (flag.type === 'boolean') return new Option(long, flag.description);
  const placeholder = flag.placeholder ?? (flag.type === 'integer' ? 'n' : 'text');
  const option = new Option(`${long} <${placeholder}>`, flag.description).default(flag.default);
  return flag.type === 'integer' ? option.argParser(wholeFlag(long, flag.min, flag.max)) : option;
};

const run = async (name: string, owners: readonly string[], parsed: Command): Promise<void> => {
  const { json = false, ...given } = parsed.opts<
    ClientClusterFlags & Readonly<Record<string, unknown>> & { json?: boolean }
  >();
  const loaded = await loadAsClient(given);
  const command = (await commandsOf(loaded.system)).get(name);
  if (command === undefined)
    throw new UsageError(
      `The command "${name}" is for ${new Intl.ListFormat('en').format(owners)}, but this cluster runs ${loaded.config.system}.`,
    );
  const values = Object.entries(command.flags ?? {}).map(([flag, { type }]) => [
    flag,
    type === 'boolean' ? given[flag] === true : given[flag],
  ]);
  const result = await command.run({
    ...contextOf(loaded),
    args: parsed.args,
    flags: Object.fromEntries(values) as CommandContext['flags'],
    print: json ? () => undefined : printLine,
    warn: (line) => process.stderr.write(`ironkeel: ${line}\n`),
  });
  conclude({ command: name, json, ...printResult(result, json) });
};

const register = (program: Command, name: string, command: SystemCommand, owners: readonly string[]): void => {
  const registered = program
    .command(name)
    .description(command.description)
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag);
  setExamples(registered, command.examples ?? []);
  for (const arg of command.args ?? []) registered.addArgument(new Argument(arg.startsWith('[') ? arg : `<${arg}>`));
  for (const [flag, declared] of Object.entries(command.flags ?? {}))
    registered.addOption(optionOf(name, flag, declared));
  registered.option('--json', 'print one JSON object as the last line').action(() => run(name, owners, registered));
};

/** Adds the command `argv[0]` if the system of the cluster in `--config` has it, and returns whether it did. */
export const registerCalledCommand = async (program: Command, argv: readonly string[]): Promise<boolean> => {
  const [name = ''] = argv;
  const file = configPathIn(argv);
  if (file === undefined || name.startsWith('-') || name === '' || name === 'help') return false;
  const loaded = await loadCluster(file).catch((error: unknown) => {
    // Help must not depend on a valid cluster configuration.
    if (error instanceof UsageError && (argv.includes('--help') || argv.includes('-h'))) return undefined;
    throw error;
  });
  if (loaded === undefined) return false;
  const { system } = loaded;
  const command = (await commandsOf(system)).get(name);
  if (command !== undefined) register(program, name, command, [system.name]);
  return command !== undefined;
};

/** Adds the commands of every system that has a name here, for help and for suggestions after a typing error. */
export const registerSystemCommands = async (program: Command): Promise<void> => {
  const builtIn = new Set(program.commands.map((command) => command.name()));
  const found = new Map<string, { readonly command: SystemCommand; readonly owners: string[] }>();
  for (const system of systemNames()) {
    for (const [name, command] of await commandsOf(await systemNamed(system))) {
      if (builtIn.has(name))
        process.stderr.write(`ironkeel: the built-in command "${name}" hides that of ${system}: rename the latter.\n`);
      else
        found.set(name, {
          command: found.get(name)?.command ?? command,
          owners: [...(found.get(name)?.owners ?? []), system],
        });
    }
  }
  for (const [name, { command, owners }] of found) register(program, name, command, owners);
};
