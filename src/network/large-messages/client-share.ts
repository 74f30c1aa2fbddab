/** Bounds the large messages that a node holds for UDP clients. A refused message is lost, and its client retries. */
import type { EndPoint } from '../../spec/endpoint.js';

/** The clients' part of a transport's memory, in one direction. */
export interface ClientShare {
  readonly bytesMax: number;
  /** The nodes. They are exempt, because an election or a state transfer may depend on one very large message. */
  readonly peers: () => readonly EndPoint[];
}

/** A client that has been silent for this long no longer keeps others waiting. */
export const stalledMsMin = 2000;

/** A message always passes if its client's total stays within this size. */
export const smallBytesMax = 64 * 1024;

/**
 * Whether a message of `bytes` for `party` may join those in `held`. The second half of the share is for clients that
 * use little memory, so that a busy client waits before the others do.
 */
export const fitsShare = (
  share: ClientShare,
  party: EndPoint,
  bytes: number,
  held: Iterable<readonly [EndPoint, { readonly heldBytes: number }]>,
): boolean => {
  const peers = share.peers();
  if (peers.includes(party)) return true;
  let [all, own, largest] = [0, 0, 0];
  for (const [other, { heldBytes }] of held) {
    if (heldBytes === 0 || peers.includes(other)) continue;
    if (other === party) own += heldBytes;
    all += heldBytes;
    largest = Math.max(largest, heldBytes);
  }
  if (own + bytes <= smallBytesMax || all < share.bytesMax / 2) return true;
  // One message of the largest size must not block all others.
  return own + bytes <= share.bytesMax / 8 && all - largest < share.bytesMax;
};
