/** The health of a compiled node. */
import type { NodeHealth } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Deployment } from './deployment/deployment.js';
import { simulationSettingsOf } from './deployment/simulation-section.js';

/** A node's health, from the cluster's nodes and the number of messages that it dropped. */
export type CompiledHealth = (nodes: readonly EndPoint[], dropped: number) => NodeHealth;

/** The health has a quorum only if the deployment states how many failures it tolerates. */
export const healthOf = (deployment: Deployment): CompiledHealth => {
  const { isGiven } = deployment.section.at('simulation').at('tolerates');
  const { tolerates } = simulationSettingsOf(deployment);
  const quorumOf = (size: number): number =>
    ({ none: size, minority: Math.floor(size / 2) + 1, allButOne: 1 })[tolerates];
  return (nodes, dropped) => ({
    ...(isGiven && { members: nodes, quorum: quorumOf(nodes.length) }),
    owed: 0,
    figures: { messages_dropped_total: [dropped, 'Messages and requests that had the wrong shape or found no room'] },
  });
};
