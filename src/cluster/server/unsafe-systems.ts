/** Refuses to serve a system whose checks do not cover the way that it would run. */
import { covers } from '../../define/compose/needs.js';
import { systemDisk } from '../../host/disk.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { systemIn } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { busy } from '../../protocol/network.js';
import { isModulePath } from '../../services/modules/modules.js';
import { dataDirOf, type LoadedCluster } from '../registry/cluster-config.js';
import { systemNames } from '../registry/systems.js';
import { monitorModeOf, type ServeFlags } from './flags.js';

/** Throws a `UsageError` if the system declares that it is not safe on UDP. `text` is the cluster configuration. */
export const assertSafeOnUdp = async ({ system }: LoadedCluster, text: string): Promise<void> => {
  // A built-in system declares a weak claim in its parts, so its node need not load a simulation.
  const networks = await system.safeNetworks(!systemNames().includes(systemIn(text) ?? ''));
  if (networks === undefined || covers(networks, busy)) return;
  const claimed = networks.map(({ name }) => name).join(', ') || 'no network';
  throw new UsageError(
    `UDP can lose, duplicate and reorder packets, but the safeUnder of ${system.name} lists only: ${claimed}. Wrap the system in seqNum or reliable (docs/write-a-protocol.md), or pass --accept-unsafe-network.`,
  );
};

/** What to tell the operator if the node would not run the monitor that its system declares. */
const idleMonitorRisk = ({ system }: LoadedCluster, flags: ServeFlags): string | undefined =>
  system.hasIdleMonitor === true && monitorModeOf(flags) !== 'off'
    ? `${system.name} declares a monitor, but no node runs it: its link's "protocol" is not the system's, as in a copy, a stack or a wrapper. Correct the link, set the part "monitor" to undefined, or pass --monitor off`
    : undefined;

/** A transformer drops an engine's switch of protocol versions, without which the engine confirms nothing. */
const unconfirmedRisk = ({ config, system }: LoadedCluster): string | undefined =>
  system.ignoresConfirmResults === true &&
  isModulePath(config.application ?? '') &&
  config.parameters.confirmResults !== 0
    ? `${system.name} cannot confirm the results of your application, so a failover could change an acknowledged one. Run the engine without a transformer, or accept that risk with "parameters: { confirmResults: false }"`
    : undefined;

/**
 * Throws a `UsageError` if a node without state would run a spec that differs from the one that was checked, or would
 * not run its monitor or confirm results. A node with state starts, because a refusal would take its cluster down.
 */
export const assertFitForNewNode = (loaded: LoadedCluster, flags: ServeFlags): void => {
  const { config, system } = loaded;
  const unchecked = [idleMonitorRisk(loaded, flags) ?? [], unconfirmedRisk(loaded) ?? []].flat();
  if (system.risks === undefined && unchecked.length === 0) return;
  if (flags.inMemory !== true && hasIdentity(systemDisk, dataDirOf(flags, config.cluster))) return;
  const risks = [...(system.risks?.(config.nodes.length) ?? []), ...unchecked];
  if (risks.length > 0) throw new UsageError(...risks.map((sentence) => `${sentence}.`));
};
