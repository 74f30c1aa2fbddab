/**
 * A latency histogram with power-of-two buckets, for the hot path. Adding a sample takes a few nanoseconds and
 * allocates nothing.
 */

/** The last bounded bucket ends at 2^24 microseconds, about 17 seconds. */
const classes = 25;

/** The buckets' upper bounds in seconds, ascending. Longer durations go into an overflow bucket. */
export const durationBounds: readonly number[] = Array.from({ length: classes }, (_, i) => 2 ** i / 1e6);

/** Durations since the process started. */
export class Durations {
  /** The sample count of each bucket in `durationBounds`, followed by that of the overflow bucket. */
  readonly counts = new Float64Array(classes + 1);
  /** The sum of all samples, in milliseconds. */
  sumMs = 0;

  /** Adds a sample. `ms` may be fractional. */
  add(ms: number): void {
    this.sumMs += ms;
    const above = Math.ceil(ms * 1000) - 1;
    // The bit length of `above` is the bucket's index. Clamp it first, because `clz32` wraps at 32 bits.
    const index = above <= 0 ? 0 : 32 - Math.clz32(Math.min(above, 2 ** 31));
    this.counts[Math.min(index, classes)] = (this.counts[Math.min(index, classes)] as number) + 1;
  }
}
