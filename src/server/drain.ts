/** Graceful shutdown: a node transfers leadership, stops accepting requests, and answers those in flight. */
import type { RespPort } from '../redis/server.js';
import type { ServedNode } from '../system/real-node/serve.js';

/** Bounds the wait, because requests cannot complete if the cluster has lost its quorum. */
const drainMsMax = 5_000;

/**
 * How long a former leader keeps redirecting clients. Requests sent before the transfer are still arriving, and without
 * a redirect their clients would retry only after a timeout.
 */
const redirectMs = 100;

/** The polling interval for pending replies. */
const lookMs = 5;

const after = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** The node and the gateway to drain. */
export interface Draining {
  readonly node: ServedNode;
  readonly gateway: Pick<RespPort, 'drain'> | undefined;
  /** Whether the node has been stopped meanwhile, which ends the wait. */
  readonly isOver: () => boolean;
}

/** Resolves once all accepted requests are answered, or after `drainMsMax`. It does not stop the node. */
export const drained = async ({ node, gateway, isOver }: Draining): Promise<void> => {
  const untilMs = performance.now() + drainMsMax;
  if (node.handOver()) await after(redirectMs);
  node.turnClientsAway();
  let isGatewayDone = gateway === undefined;
  void gateway?.drain('this node is shutting down and did not execute the command; retry on another node').then(() => {
    isGatewayDone = true;
  });
  while (!isOver() && performance.now() < untilMs && (!isGatewayDone || node.owes)) await after(lookMs);
};
