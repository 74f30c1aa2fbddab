/**
 * `ironkeel config check`: says what is wrong with a cluster's configuration file, before a node is started with it.
 */

import type { Command } from 'commander';
import { pastedSecrets } from '../../system/cluster-file/pasted-secrets.js';
import { nodeKeyFile, readersOf } from '../../system/key-file.js';
import { conclude, exitCodes, UsageError } from '../../system/tools/outcome.js';
import { clusterFrom, configText } from '../cluster-config.js';

interface ConfigFlags {
  readonly json?: boolean;
}

/** Adds `config` to the command line. */
export const registerConfig = (program: Command): void => {
  const config = program.command('config').description("look at a cluster's configuration file");
  config
    .command('check')
    .description('exit 0 if the file describes a cluster, and else say what to mend')
    .argument('<file>', "the cluster's YAML file")
    .option('--json', 'print one JSON object as the last line')
    .action(async (file: string, flags: ConfigFlags) => {
      const text = configText(file);
      const { cluster, system, application, nodes, keys } = (await clusterFrom(text, file)).config;
      const pasted = keys === undefined ? [] : pastedSecrets(text, file);
      if (pasted.length > 0) throw new UsageError(...pasted);
      const readable = nodes.flatMap(({ id }) => (keys && readersOf(nodeKeyFile(file, id))) ?? []);
      for (const sentence of readable) process.stderr.write(`ironkeel: ${sentence}.\n`);
      const json = flags.json === true;
      const what = application === undefined ? system : `${system} with ${application}`;
      if (!json) process.stdout.write(`${file} is fine: cluster ${cluster}, ${what}, ${nodes.length} nodes.\n`);
      const fields = {
        cluster,
        system,
        application,
        nodes: nodes.length,
        keys: keys !== undefined,
        warnings: readable,
      };
      conclude({ command: 'config check', exitCode: exitCodes.ok, json, fields });
    });
};
