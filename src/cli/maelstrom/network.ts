/**
 * Tunnels datagrams through Maelstrom, Jepsen's workbench for distributed systems. Datagrams for other nodes go to
 * stdout as messages, so Maelstrom's network controls their delivery.
 */
import type * as dgram from 'node:dgram';
import { SimulatedNetwork } from '../../checks/simulator/machine/simulated-network.js';
import { addressOf, type EndPoint, endPoint, parseEndPoint, portOf } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** A message of Maelstrom's protocol, sent as one line of JSON. */
export interface MaelstromMessage {
  readonly src: string;
  readonly dest: string;
  readonly body: Readonly<Record<string, unknown>> & { readonly type: string };
}

/** The simulated address of the node with index `place`. */
export const addressAt = (place: number): EndPoint => endPoint(`127.0.1.${place + 1}:7000`);

const datagramType = 'datagram';

/** The sockets of one node. */
export class MaelstromNetwork {
  readonly #network: SimulatedNetwork;
  readonly #own: string;

  /** `nodes` lists all node IDs in order, including `me`. Datagrams for this node are delivered locally. */
  constructor(nodes: readonly string[], me: string, send: (message: MaelstromMessage) => void) {
    const here = addressOf(addressAt(nodes.indexOf(me)));
    this.#own = here;
    this.#network = new SimulatedNetwork(({ source, target, bytes }) => {
      const dest = nodes.findIndex((_, place) => addressOf(addressAt(place)) === addressOf(target));
      // A client's socket has the same loopback address on every node. Use this node's, so that replies reach it.
      const from = `${here}:${portOf(source)}`;
      if (addressOf(target) === here) setImmediate(() => this.#arrives(from, String(portOf(target)), bytes));
      else if (dest >= 0) {
        const body = {
          type: datagramType,
          from,
          to: String(portOf(target)),
          bytes: Buffer.from(bytes).toString('base64'),
        };
        send({ src: me, dest: nodes[dest] as string, body });
      }
    });
  }

  /** The replacement for `node:dgram` to pass to a transport. */
  get dgram(): typeof dgram {
    return this.#network.dgram;
  }

  /** Delivers a datagram from another node. Returns false if the message is of another type. */
  takes({ body }: MaelstromMessage): boolean {
    const { type, from, to, bytes } = body;
    if (type !== datagramType) return false;
    if (typeof from === 'string' && typeof to === 'string' && typeof bytes === 'string')
      this.#arrives(from, to, Buffer.from(bytes, 'base64'));
    return true;
  }

  #arrives(from: string, port: string, bytes: Uint8Array): void {
    const source = parseEndPoint(from);
    // The node's own socket, or a client's in the same process.
    for (const address of [this.#own, '127.0.0.1']) {
      const target = parseEndPoint(`${address}:${port}`);
      if (E.isLeft(source) || E.isLeft(target)) return;
      if (this.#network.deliver({ source: source.right, target: target.right, bytes })) return;
    }
  }
}
