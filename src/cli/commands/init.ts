/** `ironkeel init`: gives the first node consent to found its cluster, once. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { dataDirOf, loadCluster, nodeIn } from '../../cluster/registry/cluster-config.js';
import { directoryKind, founderOf } from '../../cluster/server/founding.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { hasInitMark, writeInitMark } from '../../node/storage/init-mark.js';
import { storedIdentity } from '../../operations/admin/access/initial-administrators.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import { nodeKeyFile } from '../../operations/config/key-file.js';
import { conclude, exitCodes, UsageError } from '../../platform/outcome.js';
import { isResourceFault } from '../../platform/problem.js';

interface InitFlags {
  readonly config: string;
  readonly node?: string;
  readonly dataDir?: string;
  readonly json?: boolean;
}

/** Returns whether it changed the directory. Throws a `UsageError`, and on I/O errors. */
const giveConsent = (directory: string, cluster: string, founder: string): boolean => {
  const refused = (why: string): UsageError => new UsageError(`Nothing was changed: ${directory} ${why}.`);
  const owner = storedIdentity(directory);
  if (owner !== undefined && (owner.cluster !== cluster || owner.node !== founder))
    throw refused(
      `belongs to node "${owner.node}" of cluster "${owner.cluster}". Run this command on the data directory of the first node, "${founder}"`,
    );
  const kind = directoryKind(directory);
  if (kind === 'other')
    throw refused(
      hasIdentity(systemDisk, directory)
        ? `already holds the state of cluster "${cluster}". Start its nodes with ironkeel serve`
        : 'is not empty, and is not an Ironkeel data directory. Choose another directory with --data-dir',
    );
  const place = { disk: systemDisk, directory };
  if (kind === 'restored' || hasInitMark(place, cluster)) return false;
  writeInitMark(place, cluster);
  return true;
};

/** On another node's machine, the mark would go to a directory that the first node never sees. */
const assertFoundersMachine = (config: ClusterConfig, file: string, founder: string): void => {
  const local = config.nodes.map(({ id }) => id).filter((id) => existsSync(nodeKeyFile(file, id)));
  if (config.keys === undefined || local.length === 0 || local.includes(founder)) return;
  throw new UsageError(
    `Nothing was changed: ${file} is next to the key of node "${local[0]}", but not that of the first node, "${founder}". Run this command on the first node's machine. If this is that machine, pass --node ${founder}.`,
  );
};

const init = async (flags: InitFlags): Promise<void> => {
  const { config } = await loadCluster(flags.config);
  const { cluster } = config;
  const node = founderOf(config).id;
  if (flags.node !== undefined && nodeIn(config, flags.config, flags.node).id !== node)
    throw new UsageError(
      `Only the first node, "${node}", bootstraps cluster "${cluster}". Run this command on its data directory; node "${flags.node}" needs none.`,
    );
  if (flags.node === undefined) assertFoundersMachine(config, flags.config, node);
  if (config.bootstrap === false)
    throw new UsageError(`${flags.config} says "bootstrap: false". Remove that setting to bootstrap a new cluster.`);
  const dataDir = dataDirOf({ ...flags, node }, cluster);
  const json = flags.json === true;
  try {
    const changed = giveConsent(dataDir, cluster, node);
    const done = `${changed ? 'Initialized' : 'Already initialized'} ${dataDir}`;
    if (!json)
      process.stdout.write(`${done}. Node ${node} bootstraps cluster "${cluster}" once all nodes are running.\n`);
    const fields = { cluster, node, dataDir: resolve(dataDir), changed };
    conclude({ command: 'init', exitCode: exitCodes.ok, json, fields });
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const message = `The data directory ${dataDir} cannot be written: ${refusalWords(error)}.`;
    if (!isResourceFault(error)) throw new UsageError(message);
    process.stderr.write(`ironkeel: ${message}\n`);
    process.exitCode = exitCodes.internal;
  }
};

/** Adds `init` to the command line. */
export const registerInit = (program: Command): void => {
  program
    .command('init')
    .description(
      "Allow a new, empty cluster to bootstrap. Run it once, on the first node's data directory. A directory with data stays unchanged.",
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option('--data-dir <dir>', "the first node's data directory (default: ironkeel-data/CLUSTER-NODE)")
    .option('--node <id>', 'fail unless this is the first node of the configuration')
    .option('--json', 'print one JSON object as the last line')
    .action(init);
};
