/** A replica's estimate of the log's time, which keeps running while no batch is proposed. */
import { add } from '../../spec/nat.js';
import type { SeenBatch } from '../shared/measured-time.js';

/** A log time, and the reading of the replica's own clock when it learned that time. */
export interface LogClock {
  readonly stamp: number;
  readonly atMs: number;
  /** From protocol version 3 on: where the measurement of the replica's next proposal starts. */
  readonly lastBatch?: SeenBatch;
}

/**
 * Discounts local time by 1/2048. Otherwise a follower with a fast clock would get ahead of the leader's stamps, and
 * would move the log's time forward when it became the leader.
 */
const slowly = (elapsedMs: number): number => elapsedMs - Math.floor(elapsedMs / 2048);

/** The log's time when the replica's own clock reads `nowMs`. */
export const clockAt = ({ stamp, atMs }: LogClock, nowMs: number): number => add(stamp, slowly(nowMs - atMs));

/** The clock after the replica has seen `stamp`. It never goes back. */
export const clockAfter = (clock: LogClock, stamp: number, nowMs: number): LogClock =>
  stamp > clockAt(clock, nowMs) ? { ...clock, stamp, atMs: nowMs } : clock;
