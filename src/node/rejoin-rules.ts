/** Which nodes may enter a running cluster without their state. */
import { type ClusterDescription, letsForgottenIn, type SystemDefinition } from '../refinement/definition.js';
import type { HostTypes } from '../refinement/system-types.js';
import type { EndPoint } from '../spec/endpoint.js';

interface JoinOptions {
  readonly me: EndPoint;
  readonly dataDir?: string | undefined;
  readonly join?: boolean;
}

/**
 * Whether a node that has forgotten takes part again: its system lets it in, the others are a majority without it, and
 * it is in memory, or its operator says so.
 */
export const canReturn = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { nodes }: Pick<ClusterDescription, 'nodes'>,
  { me, dataDir, join = false }: JoinOptions,
): boolean => {
  // Where members come and go the others may be a majority without it, however many the file names.
  const own = nodes.find(({ address }) => address === me)?.group;
  const peers = nodes.filter(({ group }) => group === own);
  const hasOthers = peers.length > 2 || peers.some(({ joined }) => joined === true);
  const isLetIn = isNewAmong(nodes, me) ? definition.returning !== undefined : letsForgottenIn(definition) && hasOthers;
  return isLetIn && (dataDir === undefined || join);
};

/** Whether the node at `me` came after the cluster had begun. */
export const isNewAmong = (nodes: ClusterDescription['nodes'], me: EndPoint): boolean =>
  nodes.some(({ address, joined }) => address === me && joined === true);

/** Why `--join` makes no sense for this node, if it does not. */
export const objectionToJoin = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: Pick<ClusterDescription, 'nodes'>,
  options: JoinOptions,
): string | undefined =>
  options.join === true && !canReturn(definition, config, options)
    ? '--join applies only to nodes marked "joined", and to ironrsm clusters of three or more replicas. If the cluster has grown, list all its members in the configuration'
    : undefined;
