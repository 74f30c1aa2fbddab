/**
 * Lets TimeToLive do without a write to the log. The application's clock advances only with the log, so the gateway
 * reads it there, and for a short time continues that reading on its own clock.
 */
import { endWithGrace } from '../store/outages.js';
import type { EtcdState, Lease } from '../store/state.js';

/** The application's clock pauses in a failover. This bounds how much of a pause a reading can miss. */
const readingAgeMsMax = 1000;

/** Covers the rounding of both clocks, and a drift of 0.1 % over the age of a reading. */
const marginMs = 3;

/** The whole seconds that a lease has left at a time of the application's clock. */
export const secondsLeft = (state: EtcdState, lease: Lease, timeMs: number): number =>
  // The state may have a renewal that is later than `timeMs`.
  Math.max(0, Math.min(lease.ttl, Math.floor((endWithGrace(state, lease) - timeMs) / 1000)));

/** The application's clock showed `timeMs` at some instant between two readings of the gateway's clock. */
export interface ClockReading {
  readonly timeMs: number;
  readonly sentAtMs: number;
  readonly answeredAtMs: number;
}

/** Whether a reading may still be continued when the gateway's clock shows `nowMs`. */
export const isRecent = ({ sentAtMs }: ClockReading, nowMs: number): boolean => nowMs - sentAtMs <= readingAgeMsMax;

/**
 * A time that gives the lease the TTL which it had throughout a call, or `undefined` if a whole second may have ended
 * during the call. The call began at `fromMs` of the gateway's clock, and got `state` at `nowMs`.
 */
export const timeOfCall = (
  reading: ClockReading,
  fromMs: number,
  nowMs: number,
  state: EtcdState,
  lease: Lease,
): number | undefined => {
  const earliestMs = reading.timeMs + (fromMs - reading.answeredAtMs) - marginMs;
  const latestMs = reading.timeMs + (nowMs - reading.sentAtMs) + marginMs;
  // The gateway's clock stands still while its machine is suspended. The lease would then seem to last longer.
  const isOvertaken = (state.outages?.tickMs ?? 0) > latestMs;
  if (isOvertaken || !isRecent(reading, nowMs)) return undefined;
  return secondsLeft(state, lease, earliestMs) === secondsLeft(state, lease, latestMs) ? latestMs : undefined;
};
