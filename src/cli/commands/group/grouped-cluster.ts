/** A cluster with groups, as the commands `group` and `member` load it. */

import type { LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import type { Codec } from '../../../network/codec/codec.js';
import type { GroupMessage } from '../../../network/codec/group-schema.js';
import { UsageError } from '../../../platform/outcome.js';
import type { ClusterNode } from '../../../refinement/definition.js';
import { groupsOf, type NodeGroup } from '../../../spec/groups.js';
import { type ClientClusterFlags, loadAsClient } from '../../client-flags.js';

/** A cluster, and the codec of its groups' admin commands. */
export interface GroupedCluster extends LoadedCluster {
  readonly codec: Codec<GroupMessage>;
}

/** Loads the cluster in `--config`. Throws a `UsageError` if it has no groups. */
export const loadGrouped = async (flags: ClientClusterFlags): Promise<GroupedCluster> => {
  const loaded = await loadAsClient(flags);
  const codec = loaded.system.groupCodec;
  if (codec === undefined)
    throw new UsageError(`The nodes in ${flags.config} have no groups. To change its nodes, use ironkeel member.`);
  return { ...loaded, codec };
};

/** The group `name` of the configuration. Throws a `UsageError` if there is none. */
export const groupIn = ({ config }: LoadedCluster, flags: ClientClusterFlags, name: string): NodeGroup<ClusterNode> => {
  const groups = groupsOf(config.nodes);
  const group = groups.find((one) => one.name === name);
  if (group !== undefined) return group;
  throw new UsageError(
    `No node in ${flags.config} has "group: ${name}": its groups are ${groups.map((one) => one.name).join(', ')}.`,
  );
};
