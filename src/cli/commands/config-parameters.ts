/** `ironkeel config parameters`: the settings that a system takes under `parameters`. */

import type { Command } from 'commander';
import { systemArgumentHelp, systemNamed } from '../../cluster/registry/systems.js';
import { table } from '../../define/tools/table.js';
import { configurableParameters } from '../../operations/config/runtime-parameters.js';
import { conclude, exitCodes } from '../../platform/outcome.js';
import { choicesOf, isRolledOut, servedDefaultOf } from '../../spec/constants.js';
import { parameterDescription } from '../output/parameter-descriptions.js';

const listParameters = async (system: string, { json = false }: { readonly json?: boolean }): Promise<void> => {
  const parameters = Object.entries(configurableParameters(await systemNamed(system))).map(([name, parameter]) => {
    const [value, min, max, meaning, whose] = parameter;
    const choices = choicesOf(parameter);
    const scope = whose === 'own' && !isRolledOut(parameter) ? 'node' : 'cluster';
    return {
      name,
      default: choices?.[value] ?? servedDefaultOf(parameter) ?? value,
      min,
      max,
      choices,
      scope,
      meaning,
    };
  });
  const rows = parameters.map((one) => [
    one.name,
    String(one.default),
    one.choices?.join(', ') ?? `${one.min} to ${one.max}`,
    one.scope,
    parameterDescription(one.meaning),
  ]);
  const text =
    rows.length === 0 ? `${system} has no parameters.` : table(['name', 'default', 'values', 'scope', 'meaning'], rows);
  if (!json) process.stdout.write(`${text.trimEnd()}\n`);
  conclude({ command: 'config parameters', exitCode: exitCodes.ok, json, fields: { system, parameters } });
};

/** Adds `parameters` to the `config` command. */
export const registerConfigParameters = (config: Command): void => {
  config
    .command('parameters')
    .description("List a system's parameters. Those whose scope is the cluster must be equal on all nodes.")
    .argument('<system>', systemArgumentHelp())
    .option('--json', 'print one JSON object as the last line')
    .action(listParameters);
};
