/** Refuses to serve a system whose checks do not cover the way that it would run. */
import { covers } from '../compose/needs.js';
import { systemDisk } from '../host/disk.js';
import { busy } from '../protocol/network.js';
import { dataDirOf, type LoadedCluster } from '../registry/cluster-config.js';
import { systemNames } from '../registry/systems.js';
import { hasIdentity } from '../storage/identity.js';
import { systemIn } from '../system/config/cluster-file.js';
import { UsageError } from '../system/define/tools/outcome.js';
import type { ServeFlags } from './flags.js';

/** Throws a `UsageError` if the system declares that it is not safe on UDP. `text` is the cluster configuration. */
export const assertSafeOnUdp = async ({ system }: LoadedCluster, text: string): Promise<void> => {
  // A built-in system declares a weak claim in its parts, so its node need not load a simulation.
  const networks = await system.safeNetworks(!systemNames().includes(systemIn(text) ?? ''));
  if (networks === undefined || covers(networks, busy)) return;
  const claimed = networks.map(({ name }) => name).join(', ') || 'no network';
  throw new UsageError(
    `UDP can lose, duplicate and reorder packets, but the safeUnder of ${system.name} lists only: ${claimed}. Wrap the system in seqNum or reliable (docs/transformers.md), or pass --accept-unsafe-network.`,
  );
};

/**
 * Throws a `UsageError` if a node without state would run a spec that differs from the one that was checked. A node
 * with state starts, because its cluster can no longer change these settings.
 */
export const assertFitForNewNode = ({ config, system }: LoadedCluster, flags: ServeFlags): void => {
  if (system.risks === undefined) return;
  if (flags.inMemory !== true && hasIdentity(systemDisk, dataDirOf(flags, config.cluster))) return;
  const risks = system.risks(config.nodes.length);
  if (risks.length > 0) throw new UsageError(...risks.map((sentence) => `${sentence}.`));
};
