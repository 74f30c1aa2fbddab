/** Validates a node's flags and cluster configuration before the node starts. */
import { resolve } from 'node:path';
import { type ExitCode, UsageError } from '../../platform/outcome.js';
import { clusterFrom, configText, type LoadedCluster } from '../registry/cluster-config.js';
import { reviewOf } from '../registry/deployed.js';
import { checkEtcdFlags } from './etcd-port.js';
import { checkLevelOf, monitorModeOf, type ServeFlags } from './flags.js';
import { checkGatewayFlags } from './gateway-port.js';
import { checkHttpFlags } from './http-port.js';
import { metricsAddress } from './metrics-flag.js';
import { type NodeOwner, NodeServer } from './node-server.js';
import { runnerOf } from './run-flag.js';
import { assertFitForNewNode, assertSafeOnUdp } from './unsafe-systems.js';

const clusterToServe = async (path: string, text: string, isInMemory: boolean): Promise<LoadedCluster> => {
  const loaded = await clusterFrom(text, path);
  const persistent = isInMemory ? ((await reviewOf(path, text))?.persistent ?? []) : [];
  if (persistent.length === 0) return loaded;
  throw new UsageError(
    `--in-memory cannot keep the persistent variables ${persistent.join(', ')}. Remove it, or change their resource to "variable".`,
  );
};

/** A node whose flags and configuration are valid. */
interface PreparedNode {
  readonly loaded: LoadedCluster;
  /** Serves until the node stops. */
  readonly run: (owner: NodeOwner) => Promise<ExitCode>;
}

/** Checks the flags, and loads the cluster's system. Throws a `UsageError`. */
export const prepareNode = async (flags: ServeFlags): Promise<PreparedNode> => {
  const level = checkLevelOf(flags.check);
  if (!['stop', 'understudy'].includes(flags.onViolation))
    throw new UsageError(`--on-violation takes stop or understudy, not "${flags.onViolation}".`);
  monitorModeOf(flags);
  checkGatewayFlags(flags);
  checkEtcdFlags(flags);
  checkHttpFlags(flags);
  if (flags.metrics !== undefined) metricsAddress(flags.metrics);
  const text = configText(flags.config);
  const loaded = await clusterToServe(flags.config, text, flags.inMemory === true);
  const runner = loaded.system.hosted ? runnerOf(flags.run) : 'protocol';
  // The judge would only compare the protocol with itself.
  const check = runner === 'protocol' ? 'off' : level;
  if (flags.inMemory === true && flags.dataDir !== undefined)
    throw new UsageError('--in-memory cannot be combined with --data-dir.');
  if (flags.journal !== undefined && flags.dataDir !== undefined && resolve(flags.journal) === resolve(flags.dataDir))
    throw new UsageError(
      '--journal and --data-dir must be different directories, because a node deletes old files from its data directory.',
    );
  if (flags.inMemory === true && flags.join === true)
    throw new UsageError('--join cannot be combined with --in-memory. An in-memory node rejoins without it.');
  if (flags.inMemory === true && flags.autoJoin === true)
    throw new UsageError('--auto-join cannot be combined with --in-memory. An in-memory node rejoins without it.');
  if (flags.join === true && flags.autoJoin === true)
    throw new UsageError('--auto-join cannot be combined with --join. Remove --join: the node joins without it.');
  if (flags.inMemory !== true && flags.forget === true)
    throw new UsageError(
      '--forget requires --in-memory. To start a new durable cluster, remove the data directories of all nodes.',
    );
  if (flags.acceptUnsafeNetwork !== true) await assertSafeOnUdp(loaded, text);
  assertFitForNewNode(loaded, flags);
  return { loaded, run: (owner) => new NodeServer(flags, check, runner, owner).run(loaded) };
};
