/** Which nodes may enter a running cluster without their state. */
import { type ClusterDescription, letsForgottenIn, type SystemDefinition } from '../refinement/definition.js';
import type { NodeHealth } from '../refinement/health.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';

interface JoinOptions {
  readonly me: EndPoint;
  readonly dataDir?: string | undefined;
  readonly join?: boolean;
}

/**
 * Whether a node without state may join. The system must support that, and an initial member's peers must be able to
 * form a majority without it. A durable node also needs `--join`.
 */
export const canReturn = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { nodes }: Pick<ClusterDescription, 'nodes'>,
  { me, dataDir, join = false }: JoinOptions,
): boolean => {
  // After membership changes, the others may form a majority however few nodes the configuration lists.
  const own = nodes.find(({ address }) => address === me)?.group;
  const peers = nodes.filter(({ group }) => group === own);
  const hasOthers = peers.length > 2 || peers.some(({ joined }) => joined === true);
  const isLetIn = isNewAmong(nodes, me) ? definition.returning !== undefined : letsForgottenIn(definition) && hasOthers;
  return isLetIn && (dataDir === undefined || join);
};

/** Whether the node at `me` was added after the bootstrap. */
export const isNewAmong = (nodes: ClusterDescription['nodes'], me: EndPoint): boolean =>
  nodes.some(({ address, joined }) => address === me && joined === true);

/** Whether the whole group of the node at `me` was added after the bootstrap. */
export const isInLaterGroup = (nodes: ClusterDescription['nodes'], me: EndPoint): boolean => {
  const own = nodes.find(({ address }) => address === me)?.group;
  return nodes.every(({ group, joined }) => group !== own || joined === true);
};

/** The nodes that are marked as joined, but are neither members nor former members according to `health`. */
export const outsidersAmong = (
  nodes: ClusterDescription['nodes'],
  { members, joining, removed, clusterNodes, removedGroupNodes }: Partial<NodeHealth> = {},
): readonly EndPoint[] => {
  const known = [members, joining, removed, clusterNodes, removedGroupNodes].flat();
  return nodes.flatMap(({ address, joined }) => (joined === true && !known.includes(address) ? [address] : []));
};

/** The error if `--join` was given but does not apply to this node. */
export const objectionToJoin = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: Pick<ClusterDescription, 'nodes'>,
  options: JoinOptions,
): string | undefined =>
  options.join === true && !canReturn(definition, config, options)
    ? '--join applies only to nodes marked "joined", and to a cluster or group of three or more replicas whose system can rejoin (docs/nodes.md). If the cluster has grown, list all its members in the configuration'
    : undefined;

/** The error for `--auto-join` in a system that cannot readmit a node. */
export const objectionToAutoJoin = <T extends HostTypes>(definition: SystemDefinition<T>): string | undefined =>
  letsForgottenIn(definition)
    ? undefined
    : `--auto-join needs a system that can rejoin, and this cluster of ${definition.name} cannot replace a node's lost state (docs/nodes.md). Start it without --auto-join`;
