/**
 * One end of the path between a client and a node that it cannot reach. Datagrams pass through a relay as they are, so
 * encryption and authentication stay end to end, and the protocol sees only a slower network.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import {
  encodeRelayMessage,
  type Half,
  type Payload,
  type RelayMessage,
  relayMessageIn,
  relayOverheadBytes,
} from './relay-messages.js';

/** The transport functions that a tunnel uses. */
export interface TunnelParts {
  readonly me: EndPoint;
  readonly nowMs: () => number;
  /** The longest message that fits into one datagram. */
  readonly bytesMax: () => number;
  readonly sendAside: (target: EndPoint, message: Uint8Array) => void;
  /** Takes a datagram as if it had come from `source` directly. */
  readonly deliver: (source: EndPoint, datagram: Uint8Array) => void;
}

/** The limit on half datagrams that await their other half. */
const halvesMax = 64;

/**
 * The length of the longest endpoint with an IP address. A relay adds the client's address to each message, and the
 * client does not know which address the relay sees, so it leaves this much room.
 */
const ipEndPointBytesMax = 47;

/** Sets an entry, and drops the one that was set longest ago if there are too many. */
export const setBounded = <K, V>(map: Map<K, V>, key: K, value: V, sizeMax: number): void => {
  map.delete(key);
  map.set(key, value);
  if (map.size > sizeMax) map.delete(map.keys().next().value as K);
};

/** The base class of the client's and the node's tunnel. */
export abstract class Tunnel {
  protected readonly parts: TunnelParts;
  readonly #halves = new Map<string, Half>();
  #nextId = 0;
  #isSending = false;
  #isDelivering = false;

  constructor(parts: TunnelParts) {
    this.parts = parts;
  }

  /** Sends a datagram through the relay of `peer`; `false` if it must go directly. */
  divert(peer: EndPoint, datagram: Uint8Array): boolean {
    const relay = this.#isSending ? undefined : this.relayOf(peer);
    if (relay === undefined) return false;
    const addressBytes = Math.max(peer.length, this.parts.me.length, ipEndPointBytesMax);
    if (datagram.length + relayOverheadBytes + addressBytes <= this.parts.bytesMax())
      this.send(relay, { tag: 'to', peer, payload: { tag: 'whole', bytes: datagram } });
    else {
      const [id, middle] = [this.#nextId++, datagram.length >> 1];
      for (const [index, bytes] of [datagram.subarray(0, middle), datagram.subarray(middle)].entries())
        this.send(relay, { tag: 'to', peer, payload: { tag: 'half', id, index, bytes } });
    }
    return true;
  }

  /** Handles a control-channel message. Returns `false` if it is not a relay message. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const message = relayMessageIn(bytes);
    // Ignore relay messages that were themselves relayed. A direct ping that was queued for a handshake may be diverted
    // through the relay, and would then wrongly suggest that the direct path works.
    if (message !== undefined && !this.#isDelivering) this.onMessage(source, message);
    return message !== undefined;
  }

  /** Whether any peer is currently reached through a relay. */
  abstract get isInUse(): boolean;

  protected abstract relayOf(peer: EndPoint): EndPoint | undefined;

  protected abstract onMessage(source: EndPoint, message: RelayMessage): void;

  /** Sends directly, even if `target` has a relay. */
  protected send(target: EndPoint, message: RelayMessage): void {
    this.#isSending = true;
    try {
      this.parts.sendAside(target, encodeRelayMessage(message));
    } finally {
      this.#isSending = false;
    }
  }

  /** Passes a datagram of `peer` to the transport once it is whole. */
  protected deliver(peer: EndPoint, payload: Extract<Payload, { bytes: Uint8Array }>): void {
    const datagram = payload.tag === 'whole' ? payload.bytes : this.#joined(peer, payload);
    if (datagram === undefined) return;
    this.#isDelivering = true;
    try {
      this.parts.deliver(peer, datagram);
    } finally {
      this.#isDelivering = false;
    }
  }

  #joined(peer: EndPoint, half: Half): Uint8Array | undefined {
    const name = `${peer} ${half.id}`;
    const other = this.#halves.get(name);
    if (other === undefined || other.index === half.index) {
      setBounded(this.#halves, name, half, halvesMax);
      return undefined;
    }
    this.#halves.delete(name);
    return Buffer.concat(half.index === 0 ? [half.bytes, other.bytes] : [other.bytes, half.bytes]);
  }
}
