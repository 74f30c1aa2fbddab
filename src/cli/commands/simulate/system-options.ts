/** `--option NAME=VALUE`: the simulation options that a system declares, to and from the command line. */

import {
  type SimulationOption,
  type SystemOptions,
  type SystemOptionValue,
  systemOptionsOf,
  type WithSystemOptions,
} from '../../../checks/simulator/system-options.js';
import type { System } from '../../../define/define-system.js';
import { UsageError } from '../../../platform/outcome.js';
import { shellWord } from '../../../platform/text/quote.js';

/** The flags that set a system's options. `--changes` and `--hand-overs` are accepted for every system. */
export interface SystemOptionFlags {
  readonly option?: readonly string[] | undefined;
  readonly changes?: boolean | undefined;
  readonly handOvers?: boolean | undefined;
}

const syntaxOf = (name: string, option: SimulationOption): string => {
  if (option.type === 'boolean') return `${name}[=true|false]`;
  return `${name}=${option.type === 'integer' ? `${option.min}..${option.max}` : option.choices.join('|')}`;
};

const parseValue = (option: SimulationOption, text: string | undefined): SystemOptionValue | undefined => {
  if (option.type === 'boolean') {
    if (text === undefined || text === 'true') return true;
    return text === 'false' ? false : undefined;
  }
  if (text === undefined) return undefined;
  if (option.type === 'choice') return option.choices.includes(text) ? text : undefined;
  // Adding 0 turns -0 into 0, which is what a counterexample file would hold.
  const value = Number(text) + 0;
  return /^-?\d+$/.test(text) && value >= option.min && value <= option.max ? value : undefined;
};

/** The values that `flags` give to the options of `system`. Throws a `UsageError` for a wrong name or value. */
export const parseSystemOptions = (
  { name: system, simulationOptions: declared = {} }: Pick<System, 'name' | 'simulationOptions'>,
  flags: SystemOptionFlags,
): SystemOptions => {
  const entries = (flags.option ?? []).map((text): [string, SystemOptionValue] => {
    const [, name = '', valueText] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
    const option = Object.hasOwn(declared, name) ? declared[name] : undefined;
    if (option === undefined) {
      const choices = Object.entries(declared).map(([n, o]) => `--option ${syntaxOf(n, o)}: ${o.description}.`);
      const advice = choices.length === 0 ? 'It declares none. Remove --option.' : 'Its options are:';
      throw new UsageError(`${system} has no simulation option "${name}". ${advice}`, ...choices);
    }
    const value = parseValue(option, valueText);
    if (value === undefined) throw new UsageError(`--option ${text} is not valid: write ${syntaxOf(name, option)}.`);
    return [name, value];
  });
  const { changes, handOvers } = flags;
  return systemOptionsOf({ systemOptions: { changes, handOvers, ...Object.fromEntries(entries) } });
};

const shortFlags: ReadonlyMap<string, string> = new Map([
  ['changes=true', '--changes'],
  ['handOvers=true', '--hand-overs'],
]);

/** The flags that set the system options of `run` again. */
export const systemOptionFlags = (run: WithSystemOptions): readonly string[] =>
  Object.entries(systemOptionsOf(run))
    .map(([name, value]) => `${name}=${String(value)}`)
    .map((option) => shortFlags.get(option) ?? `--option ${shellWord(option)}`);
