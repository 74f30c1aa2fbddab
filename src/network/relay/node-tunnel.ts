/** A node relays between clients and other nodes, and answers each client on the path that the client used last. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { RelayMessage } from './relay-messages.js';
import { setBounded, Tunnel, type TunnelParts } from './tunnel.js';

const clientsMax = 4096;
/** How long a node remembers a client's relay. A client that waits for a reply retries well within this time. */
const routeMsMax = 10_000;
/** How long the node list is cached. Rebuilding it for each datagram would be too slow. */
const nodesMsMax = 100;

/** The tunnel of a node. */
export class NodeTunnel extends Tunnel {
  readonly #listNodes: () => readonly EndPoint[];
  /** The relay through which each client last sent, least recently used first. */
  readonly #routes = new Map<EndPoint, { readonly relay: EndPoint; readonly untilMs: number }>();
  #nodes: ReadonlySet<EndPoint> = new Set();
  #listedAtMs = -Infinity;

  constructor(parts: TunnelParts, listNodes: () => readonly EndPoint[]) {
    super(parts);
    this.#listNodes = listNodes;
  }

  get isInUse(): boolean {
    return this.#routes.size > 0;
  }

  /** Call it when a message of `client` has arrived directly. */
  onDirect(client: EndPoint): void {
    this.#routes.delete(client);
  }

  protected relayOf(client: EndPoint): EndPoint | undefined {
    const nowMs = this.parts.nowMs();
    for (const [oldest, { untilMs }] of this.#routes) {
      if (nowMs < untilMs) break;
      this.#routes.delete(oldest);
    }
    return this.#routes.get(client)?.relay;
  }

  protected onMessage(source: EndPoint, message: RelayMessage): void {
    if (message.tag === 'ping') this.send(source, { tag: 'pong' });
    if (message.tag !== 'to' && message.tag !== 'from') return;
    const { peer, payload } = message;
    // Relay only between a node and a client. Otherwise a client could make this node send to any address, or one node
    // could pose as another and vote in its name.
    const isFromNode = this.#isNode(source);
    if (isFromNode === this.#isNode(peer)) return;
    if (message.tag === 'to') this.send(peer, { tag: 'from', peer: source, payload });
    // Only a node may name the sender of a datagram.
    else if (!isFromNode || payload.tag === 'pong') return;
    else if (payload.tag === 'ping') this.send(source, { tag: 'to', peer, payload: { tag: 'pong' } });
    else {
      setBounded(this.#routes, peer, { relay: source, untilMs: this.parts.nowMs() + routeMsMax }, clientsMax);
      this.deliver(peer, payload);
    }
  }

  #isNode(address: EndPoint): boolean {
    const nowMs = this.parts.nowMs();
    if (nowMs - this.#listedAtMs >= nodesMsMax) {
      this.#nodes = new Set(this.#listNodes());
      this.#listedAtMs = nowMs;
    }
    return this.#nodes.has(address);
  }
}
