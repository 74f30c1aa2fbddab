/** How many bytes may be in flight to one destination, and how fast they leave. */
import type { Sent } from './flight.js';

/** The sizes of a window, in bytes. */
export interface WindowSizes {
  readonly datagram: number;
  readonly min: number;
  readonly first: number;
  /** The most that may leave at once. It fits the receiver's socket buffer. */
  readonly burst: number;
}

/** Without the minimum, 10% random loss would leave too few chunks in flight to detect the next loss. */
export const windowSizesOf = (burstBytes: number, datagram: number): WindowSizes => {
  const burst = Math.max(burstBytes, 4 * datagram);
  const min = Math.min(Math.max(16 * 1024, 4 * datagram), burst);
  return { datagram, min, first: Math.min(Math.max(64 * 1024, min), burst), burst };
};

/** A congestion controller. */
export interface CongestionWindow {
  readonly bytes: number;
  /** The link's round trip without queueing; 0 if it is unknown. */
  readonly roundTripMs: number;
  /** No chunk may leave before this time. */
  readonly pacedUntilMs: number;
  /** `wasPaced` means that pacing has held the chunk back. */
  onSent(sent: Sent, inFlightBytes: number, wasPaced: boolean): void;
  onRoundTrip(tripMs: number, nowMs: number): void;
  /** `sentMs` is when the newest of the acknowledged chunks left. */
  onArrived(bytes: number, sentMs: number, nowMs: number): void;
  onLost(sentMs: number, nowMs: number): void;
  /** The second retransmission timeout in a row has expired. */
  onSilence(nowMs: number): void;
}
