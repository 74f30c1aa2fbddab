/** `ironkeel status --wait`: polls a cluster until all its members are ready. */

import { setTimeout as sleep } from 'node:timers/promises';
import { isMember } from '../../../tools/status/cluster-health.js';
import type { ClusterView, NodeView } from '../../../tools/status/cluster-view.js';

/** The default of `--wait`. */
export const waitMsDefault = 60_000;

const pauseMs = 100;

const whyUnready = ({ id, state, problem, gatewayLoading, clusterId }: NodeView): string | undefined => {
  if (state === 'down') return `node ${id} does not answer`;
  const why = problem ?? gatewayLoading;
  if (why !== undefined) return `node ${id} is not ready (${why})`;
  // A node reports its cluster ID from its `ready` event on.
  if (state === 'up') return clusterId === undefined ? `node ${id} is starting` : undefined;
  return `node ${id} is ${state}`;
};

/** What a script must still wait for. It is empty for an inconsistent cluster, which no wait would fix. */
export const obstaclesIn = (cluster: Pick<ClusterView, 'nodes' | 'health' | 'problems'>): readonly string[] => {
  if (cluster.health === 'inconsistent') return [];
  const ofNodes = cluster.nodes.filter(isMember).flatMap((node) => whyUnready(node) ?? []);
  return ofNodes.length === 0 && cluster.health === 'unavailable' ? cluster.problems.slice(0, 1) : ofNodes;
};

/** Calls `poll` until nothing is left to wait for. Returns the problem to report if `waitMs` passed first. */
export const waitUntilReady = async (poll: () => Promise<ClusterView>, waitMs: number): Promise<string | undefined> => {
  const endMs = performance.now() + waitMs;
  for (;;) {
    const obstacles = obstaclesIn(await poll());
    if (obstacles.length === 0) return undefined;
    if (performance.now() >= endMs)
      return `the cluster is not ready after ${waitMs / 1000} s: ${obstacles.join('; ')}. Check the logs of the nodes, or give --wait more time`;
    await sleep(pauseMs);
  }
};
