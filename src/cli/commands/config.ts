/** `ironkeel config check`: validates a cluster configuration without starting a node. */

import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { clusterFrom, configText } from '../../cluster/registry/cluster-config.js';
import { reviewOf } from '../../cluster/registry/deployed.js';
import { groupWarnings } from '../../operations/config/groups.js';
import { nodeKeyFile, readersOf } from '../../operations/config/key-file.js';
import { pastedSecrets } from '../../operations/config/pasted-secrets.js';
import { isPath } from '../../operations/config/schema.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { printable } from '../../platform/text/printable.js';
import { E } from '../../spec/prelude.js';
import type { Assumption } from '../../tla/mpcal/assumptions/assumptions.js';
import { registerConfigWriters } from './config/register.js';
import { registerConfigParameters } from './config-parameters.js';

interface ConfigFlags {
  readonly json?: boolean;
}

const assumptionLines = (assumptions: readonly Assumption[], spec: string, file: string): string[] => {
  if (assumptions.length === 0) return [];
  const advice = `To check the spec without them, run: ironkeel explore ${spec} --weaken ${file}`;
  return [
    'The spec makes assumptions that its resources cannot meet:',
    ...assumptions.map(
      ({ name, accepted, at, sentence }) => `  ${name}${accepted ? ' (accepted)' : ''}: ${at}: ${sentence}`,
    ),
    ...(assumptions.every(({ accepted }) => accepted) ? [] : [advice]),
  ];
};

/** Loads a user's application as a node would. A missing file only warns, because it may exist on the nodes alone. */
const moduleWarnings = async (application: string | undefined): Promise<readonly string[]> => {
  if (application === undefined || !isPath(application)) return [];
  const path = application.replace(/#.*/, '');
  if (!existsSync(path)) return [`the application ${path} was not checked, because it does not exist on this machine`];
  const loaded = await (await import('../../replication/applications.js')).applicationApart(application, 'host');
  if (E.isLeft(loaded)) throw new UsageError(`${loaded.left}.`);
  return [];
};

/** Adds `config` to the command line. */
export const registerConfig = (program: Command): void => {
  const config = program.command('config').description('Work with cluster configuration files.');
  config
    .command('check')
    .description('Validate a cluster configuration. Lists every error and exits with 2 if it is invalid.')
    .argument('<file>', 'cluster configuration file (YAML)')
    .option('--json', 'print one JSON object as the last line')
    .action(async (file: string, flags: ConfigFlags) => {
      const text = configText(file);
      const loaded = await clusterFrom(text, file);
      const { cluster, system, application, nodes, keys } = loaded.config;
      const pasted = keys === undefined ? [] : pastedSecrets(text, file);
      if (pasted.length > 0) throw new UsageError(...pasted);
      const readable = nodes.flatMap(({ id }) => (keys && readersOf(nodeKeyFile(file, id))) ?? []);
      const warnings = [
        ...readable,
        ...groupWarnings(nodes),
        ...(loaded.system.warnings?.(nodes.length) ?? []),
        ...(await moduleWarnings(application)),
      ];
      for (const sentence of warnings) process.stderr.write(`ironkeel: ${printable(sentence)}.\n`);
      const json = flags.json === true;
      const what = application === undefined ? system : `${system} with ${application}`;
      if (!json)
        process.stdout.write(
          `${file} is valid: cluster ${cluster}, ${what}, ${nodes.length} ${nodes.length === 1 ? 'node' : 'nodes'}.\n`,
        );
      const review = await reviewOf(file, text);
      if (!json && review !== undefined)
        for (const line of assumptionLines(review.assumptions, review.path, file)) process.stdout.write(`${line}\n`);
      if (!json && loaded.system.risks?.(nodes.length).length)
        process.stdout.write('A node without state refuses to start until these findings are resolved.\n');
      const fields = {
        cluster,
        system,
        application,
        nodes: nodes.length,
        keys: keys !== undefined,
        warnings,
        ...(review && { assumptions: review.assumptions.map(({ weakenings: _, ...assumption }) => assumption) }),
      };
      conclude({ command: 'config check', exitCode: exitCodes.ok, json, fields });
    });
  registerConfigWriters(config);
  registerConfigParameters(config);
};
