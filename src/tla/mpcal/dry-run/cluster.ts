/** Runs a request on a model of the whole cluster, with a perfect network and a virtual clock. */
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { O } from '../../../spec/prelude.js';
import type { NodeProtocol } from '../protocol/protocol.js';
import type { NodeState } from '../protocol/state.js';
import type { Message, NodeMessage } from '../shared/messages.js';

/** Heartbeats and busy processes never end, so each run is cut off. */
const actionsMax = 400;

/** Timers that may fire after the reply, for specs that reply first and do the work later. */
const timersAfterReplyMax = 4;

/** Only a name in the model; nothing is sent to it. */
const client = endPoint('127.0.0.1:1');

/** A state of the cluster. */
export interface Snapshot {
  readonly nodes: ReadonlyMap<EndPoint, NodeState>;
  readonly packets: readonly Packet<NodeMessage>[];
  readonly nowMs: number;
}

/** The state after `request` went to `targets`, or after some idle time. Throws what would stop a node. */
export const runFrom = (
  protocol: NodeProtocol,
  from: Snapshot,
  targets: readonly EndPoint[] = [],
  request?: Message<'request'>,
): Snapshot => {
  const nodes = new Map(from.nodes);
  const packets = [...from.packets];
  if (request !== undefined) for (const target of targets) packets.push({ source: client, target, message: request });
  let { nowMs } = from;
  let actions = 0;
  let timersLeft = actionsMax;
  const take = (node: EndPoint, name: string, packet?: Packet<NodeMessage>): boolean => {
    const state = nodes.get(node) as NodeState;
    for (const step of protocol.stepsFor(name, state, packet, nowMs)) {
      const next = protocol.step(state, step);
      if (O.isNone(next)) continue;
      nodes.set(node, next.value.state);
      packets.push(...next.value.sends);
      actions++;
      return true;
    }
    return false;
  };
  while (actions < actionsMax) {
    const before = actions;
    for (const packet of packets.splice(0)) {
      if (nodes.has(packet.target)) protocol.namesFor(packet).some((name) => take(packet.target, name, packet));
      else if (packet.message.tag === 'reply') timersLeft = Math.min(timersLeft, timersAfterReplyMax);
    }
    for (const node of nodes.keys()) for (const name of protocol.namesFor(undefined)) take(node, name);
    if (actions > before) continue;
    const wakeAtMs = Math.min(...Array.from(nodes.values(), (state) => protocol.wakeAtMs(state, nowMs)));
    if (wakeAtMs === Infinity || timersLeft-- === 0) break;
    nowMs = wakeAtMs;
  }
  return { nodes, packets, nowMs };
};
