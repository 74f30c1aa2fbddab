/**
 * A cluster of handlers in memory, for sample requests. Data directories store digests of the results, so its schedule
 * must never change.
 */
import type { ActionProtocol, ActionStep } from '../../../protocol/actions.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { CodeInstance } from '../../../refinement/user-code.js';
import { copied } from '../../../refinement/values/index.js';
import { bootSource } from '../../../spec/boot.js';
import { type EndPoint, endPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { O } from '../../../spec/prelude.js';

const client = endPoint('10.0.1.1:9000');
const packetsMax = 100;

/** Long enough that any usual timer is due, so that a change of its period is not a change of behavior. */
const roundMs = 3_600_000;

/** Each request goes to one node after the other until it is answered. Each attempt also fires one node's timer. */
export const handlerInstance = <
  C extends { nodes: readonly EndPoint[] },
  S extends { state: unknown },
  M extends Tagged,
>(
  protocol: ActionProtocol<C, S, M, ActionStep<M>>,
  constants: C,
  inputOf: (line: string) => unknown,
): CodeInstance => {
  const { nodes } = constants;
  const states = new Map(nodes.map((node) => [node, copied(protocol.init(constants, node)) as S]));
  const inFlight: Packet<M>[] = [];
  const outputs = new Map<number, unknown>();
  let [seqno, round] = [0, 0];
  const act = (node: EndPoint, packet?: Packet<M>): void => {
    const state = states.get(node) as S;
    for (const name of protocol.namesFor(packet))
      for (const step of protocol.stepsFor(name, state, packet, round * roundMs)) {
        const next = protocol.step(state, step);
        if (O.isNone(next)) continue;
        states.set(node, next.value.state);
        inFlight.push(...next.value.sends);
        return;
      }
  };
  const deliver = (): void => {
    for (let i = 0; i < packetsMax && inFlight.length > 0; i++) {
      const packet = inFlight.shift() as Packet<M>;
      const message = packet.message as M & { readonly seqno: number; readonly output: unknown };
      if (states.has(packet.target)) act(packet.target, packet);
      else if (message.tag === 'output') outputs.set(message.seqno, message.output);
    }
  };
  for (const [i, target] of nodes.entries())
    act(target, { source: bootSource, target, message: protocol.boot?.(i + 1) as M });
  return {
    state: () => [...states.values()].map(({ state }) => state),
    send: (line) => {
      const message = { tag: 'input', seqno: ++seqno, input: inputOf(line) } as Tagged as M;
      for (const target of nodes) {
        inFlight.push({ source: client, target, message });
        deliver();
        act(nodes[round++ % nodes.length] as EndPoint);
        deliver();
        if (outputs.has(seqno)) break;
      }
      return outputs.get(seqno);
    },
  };
};
