/**
 * How a node stops without a client noticing more than it must: it hands over what it leads, takes nothing new, answers
 * what it took, and then ends.
 */
import type { RespPort } from '../../../gateway/server.js';
import type { ServedNode } from '../../../system/serve.js';

/** What is not answered by then is not waited for: a majority may be gone. */
const drainMsMax = 5_000;

/**
 * For so long one that led tells clients who leads now: what they had sent before they knew is on its way, and whoever
 * is not told asks again only after a while.
 */
const redirectMs = 100;

/** How often a node is asked whether it still owes an answer. */
const lookMs = 5;

const after = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** What is to stop. */
export interface Draining {
  readonly node: ServedNode;
  readonly gateway: Pick<RespPort, 'drain'> | undefined;
  /** Whether it has ended meanwhile, or is to end at once. */
  readonly isOver: () => boolean;
}

/** Resolves when everything that was taken is answered, or has waited long enough. The node still steps then. */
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
