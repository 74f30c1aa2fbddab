/**
 * The log's time jumps when it passes from one node's clock to another's, so the gap between two stamps says nothing
 * about real time. TTLs count only the time that a proposer has measured on its own clock (docs/nodes.md).
 */
import { clockLeapMsMin } from '../../spec/clock-leap.js';

/** The last batch that a replica proposed or received, and the reading of its own clock at that moment. */
export interface SeenBatch {
  readonly stamp: number;
  readonly atMs: number;
}

/** A proposer's statement that at least `elapsedMs` have passed since the batch with the stamp `after` was proposed. */
export interface Measurement {
  readonly after: number;
  readonly elapsedMs: number;
  /** Set if several replicas propose at once. The measurement then applies even if `after` is not the last stamp. */
  readonly concurrent: boolean;
}

/** The first protocol version whose batches carry a `Measurement`. */
export const measuredVersion = 3;

/** The bytes that a `Measurement` adds to an encoded batch. */
export const measurementBytes = 12;

/** The time since `seen`, when the replica's clock reads `nowMs`. Across a reboot, the measurement is 0. */
export const measuredSince = (seen: SeenBatch | undefined, nowMs: number, concurrent = false): Measurement => {
  if (seen === undefined || seen.stamp === 0) return { after: 0, elapsedMs: 0, concurrent };
  const elapsedMs = nowMs - seen.atMs;
  return { after: seen.stamp, elapsedMs: elapsedMs < clockLeapMsMin ? Math.max(0, elapsedMs) : 0, concurrent };
};
