/** Bounds the large messages that a node holds for UDP clients. A refused message is lost, and its client retries. */
import type { EndPoint } from '../../spec/endpoint.js';

/** The clients' part of a transport's memory, in one direction. */
export interface ClientShare {
  readonly bytesMax: number;
  /** The largest incoming message that spare memory allows now. Twice `bytesMax` is always allowed. */
  readonly borrowedBytesMax?: () => number;
  /** The nodes. They are exempt, because an election or a state transfer may depend on one very large message. */
  readonly peers: () => readonly EndPoint[];
}

/** After this long without progress, a client's transfer loses its claim on memory, so that it cannot block others. */
export const stalledMsMin = 2000;

/** A message always passes if its client's total stays within this size. */
export const smallBytesMax = 64 * 1024;

/**
 * Whether there is room for a message of `bytes` to or from `party`. `held` lists the memory in use, by endpoint. Once
 * half of the share is used, only clients that hold little memory are admitted, so that a busy client is refused first.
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
  // Leave the largest holder out of the total, or a single huge message would block all other clients.
  return own + bytes <= share.bytesMax / 8 && all - largest < share.bytesMax;
};
