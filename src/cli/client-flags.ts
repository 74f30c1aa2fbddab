/** Loads the cluster configuration and the secret key of a command that connects to a cluster. */

import { type LoadedCluster, loadCluster } from '../cluster/registry/cluster-config.js';
import { clientConfigFor } from '../cluster/registry/last-good-config.js';
import { keyIn, noKeys, withKeys } from '../cluster/registry/secret-key.js';
import type { ClientKeys } from '../network/encryption/key-ring.js';
import type { NameOptions } from '../network/names/options.js';
import { unlistedClientAdvice } from '../operations/config/client-config.js';
import { isReachableByAll, readersOf } from '../operations/config/key-file.js';
import { UsageError } from '../platform/outcome.js';

/** The `--key` flag of every command that connects to a cluster. */
export const keyFlag = ['--key <file>', 'secret key of this client, if the cluster uses keys'] as const;

/** The flags of a command that connects to a cluster. */
export interface ClientClusterFlags {
  readonly config: string;
  readonly key?: string;
}

/** Prints each problem with a host name once, however many sockets the command opens. */
const warningOfNames = ({ config: { nodes } }: LoadedCluster): NameOptions => {
  const printed = new Set<string>();
  // Once nodes have joined, the file also lists removed ones, whose addresses may be in use again.
  const members = nodes.some(({ joined }) => joined === true) ? [] : nodes.map(({ address }) => address);
  return {
    members: () => members,
    onEvent: ({ what, message }) => {
      if (what !== 'resolved' && !printed.has(message)) process.stderr.write(`ironkeel: ${message}.\n`);
      printed.add(message);
    },
  };
};

/** Loads the cluster configuration with the client's secret key. */
export const loadAsClient = async (flags: ClientClusterFlags): Promise<LoadedCluster> =>
  asClient(await loadCluster(clientConfigFor(flags.config)), flags);

/** Like `loadAsClient`, for a configuration that has been loaded. */
export const asClient = (described: LoadedCluster, { config: file, key }: ClientClusterFlags): LoadedCluster => {
  const loaded = { ...described, config: { ...described.config, names: warningOfNames(described) } };
  const { keys } = loaded.config;
  if (keys === undefined && key !== undefined) throw noKeys(file);
  if (keys?.clients !== undefined && key === undefined)
    throw new UsageError(
      `The cluster accepts only the client keys listed in ${file}. Pass your secret key file with --key${unlistedClientAdvice(loaded.config)}.`,
    );
  const own = key === undefined ? undefined : keyIn(key);
  if (key !== undefined && isReachableByAll(key)) process.stderr.write(`ironkeel: ${readersOf(key)}.\n`);
  // A command may open several sockets, and each learns the same.
  const printed = new Set<string>();
  const onNews: ClientKeys['onNews'] = ({ message }) => {
    if (!printed.has(message)) process.stderr.write(`ironkeel: ${message}.\n`);
    printed.add(message);
  };
  return withKeys(loaded, { own, onNews });
};
