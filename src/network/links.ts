/** The transport's hints about bulk data in transit (docs/adr/0006-large-messages.md). */
import type { EndPoint } from '../spec/endpoint.js';

/** Hints ignore less data than this, because a copy of it costs less than a wait. */
export const bulkBytesMin = 16 * 1024;

/** Clients retry requests up to this size as usual. Those that combine several operations stay within it. */
export const largeRequestBytes = 64 * 1024;

/** A transfer counts as stalled after this long without progress. It exceeds the longest retransmission timeout. */
export const stalledMs = 500;

/** A hint outlasts its transfer by this long, so that the receiver has time to store the message and to answer. */
export const answerMs = 100;

/**
 * Tells a host that a retransmission or a timeout would be premature. No journal records a hint. A host may therefore
 * use one only to delay an enabled action, or to choose a witness that it records. Without hints, it must act as if
 * every answer were no or 0. A change does not wake the host.
 */
export interface Links {
  /** Whether bulk data is on its way to `peer`, or has only just arrived. False once the peer stops acknowledging. */
  isSendingTo(peer: EndPoint): boolean;
  /** Whether some of that data has not left yet, so that a further large message would wait. */
  hasBacklog(peer: EndPoint): boolean;
  /** Whether a bulk message from `peer` is arriving, or has only just arrived. False once the peer stops sending. */
  isArrivingFrom(peer: EndPoint): boolean;
  /** Whether a long call keeps `peer` from taking steps, or has just kept this node from reading its packets. */
  isBusy?(peer: EndPoint): boolean;
  /** The bytes that the link to `peer` is known to carry in one round trip; 0 before any large message. */
  windowBytes(peer: EndPoint): number;
}
