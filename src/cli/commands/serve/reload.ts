/** SIGHUP makes a node reload its TLS files, and the credentials and administrators in its cluster configuration. */

import { isDeepStrictEqual } from 'node:util';
import { loadCluster, nodeIn } from '../../../cluster/registry/cluster-config.js';
import { asNode } from '../../../cluster/registry/secret-key.js';
import { type ReloadedPort, reloadCertificates } from '../../../cluster/server/certificates.js';
import { announceReloaded } from '../../../cluster/server/reloaded-config.js';
import type { ClusterConfig } from '../../../operations/config/cluster-file.js';
import type { ServedNode } from '../../../operations/real-node/serve.js';
import { E } from '../../../spec/prelude.js';
import type { Log } from '../../../tools/status/events.js';
import { onHangUp } from './node-process.js';

interface ReloadFlags {
  readonly config: string;
  readonly node: string;
  readonly key?: string;
}

/** Names the reloadable settings that differ. An operator who has edited another copy of the file must notice that. */
const changesBetween = (before: ClusterConfig, after: ClusterConfig, ports: readonly ReloadedPort[]): string => {
  const changed = Object.entries<(config: ClusterConfig) => unknown>({
    nodes: ({ nodes }) => nodes.map(({ address }) => address),
    "the nodes' keys": ({ keys }) => [keys?.members, keys?.spareKeys],
    'keys.clients': ({ keys }) => keys?.clients,
    'keys.administrators': ({ keys }) => keys?.administrators.keys,
    'the limited keys': ({ keys }) => keys?.limits,
    users: ({ users }) => users,
    tokens: ({ tokens }) => tokens,
    http: ({ http }) => http,
    certificates: ({ certificates }) => certificates,
    administrators: ({ administrators }) => administrators,
  }).flatMap(([name, of]) => (isDeepStrictEqual(of(before), of(after)) ? [] : [name]));
  changed.push(...ports.flatMap(({ port, isRenewed }) => (isRenewed ? `the ${port} port's TLS files` : [])));
  return changed.length === 0 ? 'None of them has changed.' : `Changed: ${changed.join(', ')}.`;
};

/** Reloads after each SIGHUP, and logs the outcome. `started` is the configuration with which `node` started. */
export const reloadOnHangUp = (node: ServedNode, started: ClusterConfig, flags: ReloadFlags, log: Log): void => {
  const { address } = nodeIn(started, flags.config, flags.node);
  const readOnce = Object.entries<(config: ClusterConfig) => unknown>({
    parameters: ({ parameters }) => parameters,
    network: ({ network }) => network,
  });
  const refuse = (why: string): void => log('error', 'reloadRefused', { message: `Nothing was changed: ${why}` });
  let inEffect = started;
  const reload = async (): Promise<void> => {
    const ports = await reloadCertificates();
    const loaded = await loadCluster(flags.config);
    // The key file may be gone, or be a pipe, so it is read only if the node's own keys have changed.
    const ownKeysIn = ({ keys }: ClusterConfig) => [keys?.members.get(address), keys?.spareKeys?.get(address)];
    const isOwnChanged =
      inEffect.keys !== undefined &&
      loaded.config.keys?.members.has(address) === true &&
      !isDeepStrictEqual(ownKeysIn(inEffect), ownKeysIn(loaded.config));
    const { config } = isOwnChanged ? asNode(loaded, flags, undefined) : loaded;
    const applied = node.reload?.(config) ?? E.left('this system cannot reload, so restart the node');
    if (E.isLeft(applied)) return refuse(`${applied.left}.`);
    announceReloaded(config);
    const pending = readOnce.flatMap(([name, of]) => (isDeepStrictEqual(of(started), of(config)) ? [] : [name]));
    // Bad TLS files must not hold up a revocation. But an operator who misses them would retire an authority in use.
    const warnings = [
      ...ports.flatMap(({ port, problem }) =>
        problem === undefined ? [] : ` The ${port} port keeps its previous TLS files: ${problem}.`,
      ),
      ...(pending.length === 0 ? [] : [` Restart the node to change ${pending.join(', ')}.`]),
    ];
    const message = `The credentials and administrators in ${flags.config} are in effect. ${changesBetween(inEffect, config, ports)}${warnings.join('')}`;
    inEffect = config;
    log(warnings.length === 0 ? 'info' : 'warn', 'reloaded', { message });
  };
  // One at a time, so that an older file cannot overwrite a newer one.
  let last = Promise.resolve();
  onHangUp(() => {
    last = last.then(reload).catch((error: unknown) => refuse(error instanceof Error ? error.message : String(error)));
  });
};
