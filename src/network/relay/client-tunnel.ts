/**
 * A client's choice of paths. It pings a silent node both directly and through other nodes, and uses a relay for as
 * long as only the relayed pings are answered. The client's own retries drive it, so it has no timer.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import type { RelayMessage } from './relay-messages.js';
import { setBounded, Tunnel } from './tunnel.js';

/** The silence before the first round of pings, and the least time between two rounds. */
const roundMs = 250;
/** A relay is given up after this many rounds without an answer. */
const missedRoundsMax = 3;
const relaysPerRound = 3;
const nodesMax = 4096;

interface Path {
  /** The earliest time of the next round of pings; `undefined` while the node answers directly. */
  pingAtMs: number | undefined;
  hasAnswered: boolean;
  /** Rotates the relays that are tried. */
  tried: number;
}

/** The tunnel of a client. */
export class ClientTunnel extends Tunnel {
  readonly #paths = new Map<EndPoint, Path>();
  readonly #routes = new Map<EndPoint, { readonly relay: EndPoint; missedRounds: number }>();

  get isInUse(): boolean {
    return this.#routes.size > 0;
  }

  /** Call it for each message to `node`. */
  onSend(node: EndPoint): void {
    let path = this.#paths.get(node);
    if (path === undefined) {
      path = { pingAtMs: undefined, hasAnswered: false, tried: 0 };
      setBounded(this.#paths, node, path, nodesMax);
    }
    const nowMs = this.parts.nowMs();
    path.pingAtMs ??= nowMs + roundMs;
    if (nowMs < path.pingAtMs) return;
    path.pingAtMs = nowMs + roundMs;
    const relays = this.#relaysToPing(node, path);
    if (relays.length > 0) this.send(node, { tag: 'ping' });
    for (const relay of relays) this.send(relay, { tag: 'to', peer: node, payload: { tag: 'ping' } });
  }

  /** Call it for each valid datagram of `node`. */
  onHeard(node: EndPoint): void {
    const path = this.#paths.get(node);
    if (path === undefined || this.#routes.has(node)) return;
    path.pingAtMs = undefined;
    path.hasAnswered = true;
  }

  protected relayOf(node: EndPoint): EndPoint | undefined {
    return this.#routes.get(node)?.relay;
  }

  protected onMessage(source: EndPoint, message: RelayMessage): void {
    // Only a direct pong shows that both directions work again.
    if (message.tag === 'pong' && this.#routes.delete(source)) this.onHeard(source);
    if (message.tag !== 'from' || !this.#paths.has(source)) return;
    const { peer, payload } = message;
    const path = this.#paths.get(peer);
    if (path === undefined || payload.tag === 'ping') return;
    if (payload.tag !== 'pong') this.deliver(peer, payload);
    else if (path.pingAtMs !== undefined && (this.relayOf(peer) ?? source) === source)
      setBounded(this.#routes, peer, { relay: source, missedRounds: 0 }, nodesMax);
  }

  #relaysToPing(node: EndPoint, path: Path): readonly EndPoint[] {
    const route = this.#routes.get(node);
    if (route !== undefined && route.missedRounds++ < missedRoundsMax) return [route.relay];
    this.#routes.delete(node);
    const others = [...this.#paths].flatMap(([other, { hasAnswered }]) =>
      hasAnswered && other !== node && !this.#routes.has(other) ? [other] : [],
    );
    return others.slice(0, relaysPerRound).map(() => others[path.tried++ % others.length] as EndPoint);
  }
}
