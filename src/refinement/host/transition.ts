/** The protocol steps that the judge computes, which are the input of cluster-wide checks. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { HostTypes } from '../system-types.js';

/** One step of the protocol on one node, as its judge saw it. */
export interface Transition<T extends HostTypes> {
  readonly host: EndPoint;
  readonly before: T['state'];
  readonly step: T['step'];
  readonly after: T['state'];
  readonly sends: readonly Packet<T['message']>[];
}
