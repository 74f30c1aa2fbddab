/** Packets and the external events of a host step (IronFleet, SOSP 2015, section 3.4). */
import type { EndPoint } from './endpoint.js';

/** A message with its addresses. `source` is the sender that the packet claims. */
export interface Packet<M> {
  readonly source: EndPoint;
  readonly target: EndPoint;
  readonly message: M;
}

/**
 * One event of a host step. `receive`, `clock`, `timeout` and `send` are external. `self` is a packet that the host
 * delivered to itself within the step, invisible to other nodes. A `timeout` (the inbox was empty) is modeled as a free
 * choice of the host, never as a fact about the network.
 */
export type IoEvent<M> =
  | { readonly tag: 'receive'; readonly packet: Packet<M> }
  | { readonly tag: 'clock'; readonly timeMs: number }
  | { readonly tag: 'timeout' }
  | { readonly tag: 'send'; readonly packet: Packet<M> }
  | { readonly tag: 'self'; readonly packet: Packet<M> };
