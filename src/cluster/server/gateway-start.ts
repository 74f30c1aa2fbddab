/** Delays the `ready` event until the node and its gateway can serve clients. */
import { setTimeout as sleep } from 'node:timers/promises';
import { quorumOf } from '../../node/bootstrap/quorum.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Log } from '../../tools/status/events.js';
import { foundingWords } from '../../tools/status/node-observer.js';

const pollMs = 10;

/** A replica normally catches up sooner, so only a longer wait is logged. */
const pollsUntilLog = 500;

/** A Raft leader resumes its role from its WAL and finds itself caught up, so it also needs answers from a quorum. */
export const healthAtStart = (node: Pick<ServedNode, 'observed'>, me: EndPoint): NodeHealth | undefined => {
  const { health, peers, isFounding } = node.observed();
  const isAlone = health?.needsLeader === true && !quorumOf(me, health, peers).isReached;
  return health !== undefined && (isAlone || isFounding === true) ? { ...health, isStarting: true } : health;
};

/** Resolves once a new cluster has its version and quota and the gateway has no objection left, or the node stops. */
export const nodeCanServe = async (
  node: Pick<ServedNode, 'observed'>,
  whyGatewayUnready: () => string | undefined,
  isEnding: () => boolean,
  log: Log,
): Promise<void> => {
  for (let polls = 0; !isEnding(); polls++) {
    const { isFounding = false } = node.observed();
    const why = whyGatewayUnready();
    if (!isFounding && why === undefined) return;
    const message = isFounding ? foundingWords : `the gateway serves no clients yet: ${why}`;
    if (polls === pollsUntilLog) log('info', 'waiting', { for: [], message });
    await sleep(pollMs);
  }
};
