/** The liveness goal that every running member reports itself ready once its cluster has recovered. */
import type { NodeHealth } from '../../../refinement/health.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { onceEach, type Progress } from './progress.js';

/** Why a node with this health is not ready even if it reaches a quorum. */
export const whyUnready = ({ behind, isStarting, needsLeader, leader }: NodeHealth): string | undefined => {
  if (behind !== undefined) return `it is ${behind} behind`;
  if (isStarting === true) return 'it is starting';
  return needsLeader === true && leader?.address === undefined ? 'it has no leader' : undefined;
};

/** A load balancer sends nothing to a node that is not ready, so a node must get there without further requests. */
export const readiness = (
  running: readonly EndPoint[],
  healthOf: (host: EndPoint) => NodeHealth | undefined,
  { withinSteps, withinMs }: Pick<Progress, 'withinSteps' | 'withinMs'>,
  otherReason?: (host: EndPoint) => string | undefined,
): Progress => {
  // A node may never learn of its own removal.
  const isRemoved = (host: EndPoint): boolean =>
    running.map(healthOf).some((other) => other?.removed?.includes(host) || other?.removedGroupNodes?.includes(host));
  const canServe = (host: EndPoint, { members = running, quorum = 0 }: NodeHealth): boolean =>
    members.includes(host) && members.filter((member) => running.includes(member)).length >= quorum && !isRemoved(host);
  const problemOf = (host: EndPoint): string | undefined => {
    const health = healthOf(host);
    const why = health && (whyUnready(health) ?? otherReason?.(host));
    return health && why && canServe(host, health) ? `${host} to be ready, but its health says that ${why}` : undefined;
  };
  return {
    ...onceEach(running, (host) => problemOf(host) === undefined, 'be ready', { withinSteps, withinMs }),
    waitingFor: () => running.flatMap((host) => problemOf(host) ?? []),
  };
};
