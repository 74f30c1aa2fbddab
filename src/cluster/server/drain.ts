/** Graceful shutdown: a node transfers leadership, stops accepting requests, and answers those in flight. */

import type { ServedNode } from '../../operations/real-node/serve.js';
import type { RespPort } from '../../redis/server.js';

/** Bounds the wait, because requests cannot complete if the cluster has lost its quorum. */
const drainMsMax = 5_000;

/**
 * How long a former leader keeps redirecting clients. Requests sent before the transfer are still arriving, and without
 * a redirect their clients would retry only after a timeout.
 */
const redirectMs = 100;

/** The polling interval for pending replies. */
const lookMs = 5;

/** How long the gateway of a removed member waits for replies that were sent before its key was revoked. */
const lastRepliesMs = 250;

const notExecuted = 'this node is shutting down and did not execute the command; retry on another node';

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
  void gateway?.drain(notExecuted).then(() => {
    isGatewayDone = true;
  });
  while (!isOver() && performance.now() < untilMs && (!isGatewayDone || node.owes)) await after(lookMs);
};

/**
 * Sends away the clients of a node that was removed from its group, although the node itself runs on for a while. The
 * gateway is a client with its node's key, which the members refuse from now on, so its commands would only time out.
 */
export const leaveGroup = async (port: Pick<RespPort, 'drain' | 'disconnect'>, hasKeys: boolean): Promise<void> => {
  void port.drain(notExecuted);
  if (!hasKeys) return;
  await after(lastRepliesMs);
  port.disconnect();
};
