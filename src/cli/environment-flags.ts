/** Flags from the environment: `IRONKEEL_DATA_DIR=x` is `--data-dir x` (docs/configuration.md). */
import { EventEmitter } from 'node:events';
import type { Command, Option } from 'commander';
import { UsageError } from '../platform/outcome.js';
import { environmentFlagsSwitch } from '../tools/processes/environment.js';

/** Variables with a meaning of their own. A system's command may have a flag of such a name. */
const reserved: ReadonlySet<string> = new Set([
  environmentFlagsSwitch,
  'IRONKEEL_BOOTSTRAP',
  'IRONKEEL_BUNDLE',
  'IRONKEEL_CACHE_DIR',
  'IRONKEEL_CAUGHT_WRITES',
  'IRONKEEL_PLANT',
  'IRONKEEL_SAVE_REGRESSIONS',
  'IRONKEEL_SEED',
  'IRONKEEL_SOCKET',
  'IRONKEEL_SYSTEMS',
]);

/** A variable outlives one command. `--forget` on every restart would switch off the guard against lost state. */
const commandLineOnly: ReadonlySet<string> = new Set(['--forget', '--absent']);

const truthValues: ReadonlyMap<string, boolean> = new Map([
  ...['1', 'true', 'yes', 'on'].map((word) => [word, true] as const),
  ...['0', 'false', 'no', 'off'].map((word) => [word, false] as const),
]);

const variableOf = (flag: string): string => `IRONKEEL_${flag.slice(2).replaceAll('-', '_').toUpperCase()}`;

/** The value that the environment gives to `flag`, such as `--data-dir`. An empty variable counts as unset. */
export const environmentValue = (flag: string): string | undefined => {
  const variable = variableOf(flag);
  const value = process.env[variable];
  if (process.env[environmentFlagsSwitch] === 'off' || reserved.has(variable) || commandLineOnly.has(flag))
    return undefined;
  // For a service named "ironkeel", Kubernetes sets IRONKEEL_PORT=tcp://... in every pod of the namespace.
  return value === '' || /^(tcp|udp):\/\//.test(value ?? '') ? undefined : value;
};

/** Commands that test or measure are left out, so that a run is reproducible from its command line alone. */
const operatesCluster = ({ options }: Command): boolean =>
  options.some(({ long }) => long === '--key' || long === '--data-dir');

/** The options whose value came from the environment. */
const supplied = new WeakSet<Option>();

const connect = (command: Command, option: Option): void => {
  const flag = option.long ?? '';
  const value = environmentValue(flag);
  if (value === undefined) return;
  const variable = variableOf(flag);
  // Commander would take any value of a switch, even "false", as true.
  const isOn = option.required || option.optional || truthValues.get(value.toLowerCase());
  if (isOn === false) return;
  option.env(variable);
  // Commander emits this if the flag was not typed. It listens itself only for options that were added with a variable.
  command.on(`optionEnv:${option.name()}`, (text?: string) => {
    if (isOn === undefined) throw new UsageError(`${variable} takes true or false, not "${value}".`);
    supplied.add(option);
    EventEmitter.prototype.emit.call(command, `option:${option.name()}`, text);
  });
};

/** Lets the environment supply the flags of `command` and its subcommands, and returns it. */
export const withEnvironmentFlags = (command: Command): Command => {
  if (operatesCluster(command)) {
    for (const option of command.options) connect(command, option);
    command.addHelpText('after', '\nOptions can also come from the environment: IRONKEEL_CONFIG sets --config.');
  }
  for (const subcommand of command.commands) withEnvironmentFlags(subcommand);
  return command;
};

/** For each flag that `error` names and that came from the environment, a sentence that names its variable. */
export const environmentNotes = (command: Command, error: string): readonly string[] => {
  const named = new Set(error.match(/--[a-z][a-z0-9-]*/g));
  const own = command.options
    .filter((option) => supplied.has(option) && named.has(option.long ?? ''))
    .map(({ long, envVar }) => `${long} was set by ${envVar}.`);
  return [...own, ...command.commands.flatMap((subcommand) => environmentNotes(subcommand, error))];
};
