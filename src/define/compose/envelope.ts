/** How the messages of an inner system travel inside those of its wrapper. Hosts and protocols may both use it. */
import type { Packet } from '../../spec/packet.js';

/** `M` are the inner messages, and `OM` the outer ones. */
export interface Envelope<M, OM> {
  /** Wraps a message from a client or the runtime. A sender gives different messages different numbers. */
  readonly wrap: (message: M, number: number) => OM;
  /** The inner message that a message carries, if any. */
  readonly unwrap: (message: OM) => M | undefined;
}

/** The packet that the inner system sees, if `packet` carries one. */
export const innerPacket = <M, OM>(
  unwrap: (message: OM) => M | undefined,
  { source, target, message: outer }: Packet<OM>,
): Packet<M> | undefined => {
  const message = unwrap(outer);
  return message === undefined ? undefined : { source, target, message };
};
