/** SIGHUP makes a node reload its TLS files, and the keys and administrators in its cluster configuration. */
import { isDeepStrictEqual } from 'node:util';
import { loadCluster, nodeIn } from '../../../registry/cluster-config.js';
import { reloadCertificates } from '../../../server/certificates.js';
import { E } from '../../../spec/prelude.js';
import type { ClusterConfig } from '../../../system/config/cluster-file.js';
import type { Log } from '../../../system/monitoring/events.js';
import type { ServedNode } from '../../../system/real-node/serve.js';
import { onHangUp } from './node-process.js';

interface ReloadFlags {
  readonly config: string;
  readonly node: string;
}

/** Reloads after each SIGHUP, and logs the outcome. `started` is the configuration with which `node` started. */
export const reloadOnHangUp = (node: ServedNode, started: ClusterConfig, flags: ReloadFlags, log: Log): void => {
  const { address } = nodeIn(started, flags.config, flags.node);
  const readOnce = Object.entries<(config: ClusterConfig) => unknown>({
    'its own key': ({ keys }) => keys?.members.get(address),
    users: ({ users }) => users,
    parameters: ({ parameters }) => parameters,
    network: ({ network }) => network,
  });
  const refuse = (why: string): void => log('error', 'reloadRefused', { message: `Nothing was changed: ${why}` });
  const reload = async (): Promise<void> => {
    await reloadCertificates();
    const { config } = await loadCluster(flags.config);
    const applied = node.reload?.(config) ?? E.left('this system cannot reload, so restart the node');
    if (E.isLeft(applied)) return refuse(`${applied.left}.`);
    const pending = readOnce.flatMap(([name, of]) => (isDeepStrictEqual(of(started), of(config)) ? [] : [name]));
    const advice = pending.length === 0 ? '' : ` Restart the node to change ${pending.join(', ')}.`;
    const message = `The keys and administrators in ${flags.config} are in effect.${advice}`;
    log(pending.length === 0 ? 'info' : 'warn', 'reloaded', { message });
  };
  // One at a time, so that an older file cannot overwrite a newer one.
  let last = Promise.resolve();
  onHangUp(() => {
    last = last.then(reload).catch((error: unknown) => refuse(error instanceof Error ? error.message : String(error)));
  });
};
