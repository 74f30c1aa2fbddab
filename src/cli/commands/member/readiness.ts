/** Waits for a new member to serve. The other members count its vote a moment before its gateway opens. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LoadedCluster } from '../../../cluster/registry/cluster-config.js';
import { openMonitor } from '../../../cluster/registry/tool-context.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { NodeView } from '../../../tools/status/cluster-view.js';

const pauseMs = 50;

const answerTimeoutMs = 1000;

/** Why the node does not serve yet; `undefined` if it does. */
const whyNotServing = ({ state, problem, gatewayLoading }: NodeView): string | undefined => {
  if (state === 'down') return 'it does not answer';
  return state === 'up' ? gatewayLoading : (problem ?? `it is ${state}`);
};

/** Resolves to `undefined` once the node at `address` serves, or at `deadlineMs` to the reason why it does not. */
export const awaitServing = async (
  { config, ...rest }: LoadedCluster,
  address: EndPoint,
  deadlineMs: number,
): Promise<string | undefined> => {
  const nodes = config.nodes.filter((node) => node.address === address);
  const monitor = await openMonitor({ ...rest, config: { ...config, nodes } }, { userData: false, withShards: false });
  try {
    for (; ; await sleep(pauseMs)) {
      const [node] = (await monitor.poll(answerTimeoutMs)).nodes;
      const why = node && whyNotServing(node);
      if (why === undefined || performance.now() >= deadlineMs) return why;
    }
  } finally {
    await monitor.close();
  }
};
