/** Delays the `ready` event until the node's gateway can serve its clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import { quorumOf } from '../../node/bootstrap/quorum.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Log } from '../../tools/status/events.js';

const pollMs = 10;

/** A replica normally catches up sooner, so only a longer wait is logged. */
const pollsUntilLog = 500;

/** A Raft leader resumes its role from its WAL and finds itself caught up, so it also needs answers from a quorum. */
export const healthAtStart = (node: Pick<ServedNode, 'observed'>, me: EndPoint): NodeHealth | undefined => {
  const { health, peers } = node.observed();
  const isAlone = health?.needsLeader === true && !quorumOf(me, health, peers).isReached;
  return isAlone ? { ...health, isStarting: true } : health;
};

/** Resolves once `whyUnready` has no reason left, or the node stops. */
export const gatewayCanServe = async (
  whyUnready: () => string | undefined,
  isEnding: () => boolean,
  log: Log,
): Promise<void> => {
  for (let polls = 0; !isEnding(); polls++) {
    const why = whyUnready();
    if (why === undefined) return;
    if (polls === pollsUntilLog)
      log('info', 'waiting', { for: [], message: `the gateway serves no clients yet: ${why}` });
    await sleep(pollMs);
  }
};
