/** Merges the steps of several nodes without trusting their clocks. */
import { packetId, type TraceStep } from './trace.js';

/** `steps` in an order that keeps each node's own order, and puts a packet's send before its receipt if it can. */
export const inCausalOrder = (steps: readonly TraceStep[]): readonly TraceStep[] => {
  const queues = new Map<string, TraceStep[]>();
  const unsent = new Set<string>();
  for (const step of steps.toReversed()) {
    if (!queues.has(step.node)) queues.set(step.node, []);
    queues.get(step.node)?.push(step);
  }
  const sentBy = ({ node, sent }: TraceStep): readonly string[] =>
    sent.flatMap(({ peer, bytes }) => (queues.has(peer) ? [packetId(node, peer, bytes)] : []));
  for (const id of steps.flatMap(sentBy)) unsent.add(id);
  const isReady = (step: TraceStep | undefined): boolean =>
    step?.received.every(({ peer, bytes }) => !queues.has(peer) || !unsent.has(packetId(peer, step.node, bytes))) ??
    false;
  const merged: TraceStep[] = [];
  const take = (queue: TraceStep[] | undefined): void => {
    const step = queue?.pop() as TraceStep;
    merged.push(step);
    for (const id of sentBy(step)) unsent.delete(id);
  };
  while (merged.length < steps.length) {
    const before = merged.length;
    for (const queue of queues.values()) if (isReady(queue.at(-1))) take(queue);
    // Every node waits if the first copy of a retransmitted packet was sent before its journal begins.
    if (merged.length === before) take([...queues.values()].find((queue) => queue.length > 0));
  }
  return merged;
};
