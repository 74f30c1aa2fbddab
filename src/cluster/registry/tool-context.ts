/** Builds the context for a system's tools. */

import type { System } from '../../define/define-system.js';
import type { ToolContext } from '../../define/tools/context.js';
import type { SystemTools } from '../../define/tools/tools.js';
import type { Condition } from '../../operations/admin/ask-conditions.js';
import { clientSocketFor } from '../../operations/config/cluster-file.js';
import { UsageError } from '../../platform/outcome.js';
import { E } from '../../spec/prelude.js';
import type { ClusterMonitor, MonitorOptions } from '../../tools/status/cluster-monitor.js';
import type { LoadedCluster } from './cluster-config.js';

/** The tools of `system`. */
export const toolsOf = async (system: System): Promise<SystemTools> => (await system.tools?.()) ?? {};

/** The status of nodes whose system has no `status` part: whether each has joined the cluster. */
const askWhoTakesPart: NonNullable<System['status']> = async (config, timeoutMs) => {
  const { askConditions } = await import('../../operations/admin/ask-conditions.js');
  return E.map((conditions: readonly (Condition | undefined)[]) =>
    conditions.map((condition) => ((condition?.birth ?? 0) === 0 ? undefined : { takesPart: true })),
  )(await askConditions(config, timeoutMs));
};

/** The context of a tool that works on this cluster. */
export const contextOf = ({ config, system }: LoadedCluster): ToolContext => ({
  config,
  socket: clientSocketFor(config),
  ask: async (request, timeoutMs) => {
    if (system.ask === undefined) throw new UsageError(`The system ${config.system} has no client operations.`);
    const reply = await system.ask(config, request, timeoutMs);
    if (E.isLeft(reply)) throw new UsageError(`${reply.left}.`);
    return reply.right;
  },
  askNodes: async (timeoutMs) => {
    const replies = await (system.status ?? askWhoTakesPart)(config, timeoutMs);
    if (E.isLeft(replies)) throw new UsageError(`Cannot open a client socket: ${replies.left}.`);
    return replies.right;
  },
});

/** Opens a monitor of the cluster. Unless `withShards` is false, it also uses the system's tools, such as `shards`. */
export const openMonitor = async (
  loaded: LoadedCluster,
  { userData, withShards = true }: Pick<MonitorOptions, 'userData'> & { readonly withShards?: boolean },
): Promise<ClusterMonitor> => {
  const { ClusterMonitor } = await import('../../tools/status/cluster-monitor.js');
  const tools = withShards ? await toolsOf(loaded.system) : undefined;
  const shards = await tools?.shards?.(contextOf(loaded));
  const { status, needsEveryNode } = tools ?? {};
  const opened = await ClusterMonitor.open(loaded.config, {
    userData,
    shards,
    needsEveryNode,
    // The ranges of a sharded system say as much as its status, and need no new socket for each poll.
    status: status && !shards ? (timeoutMs) => status(contextOf(loaded), timeoutMs) : undefined,
    readable: userData
      ? (await import('../../replication/tools/readable.js')).readableFor(loaded.config.application)
      : undefined,
  });
  if (E.isRight(opened)) return opened.right;
  await shards?.close();
  throw new UsageError(`Cannot open a client socket: ${opened.left}.`);
};
