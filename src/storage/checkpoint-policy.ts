/**
 * The checkpoint policy. At startup, replaying a byte of WAL costs more than loading a byte of checkpoint. Frequent
 * checkpoints, however, cost CPU time and disk bandwidth.
 */

/**
 * The smallest WAL that is worth an early checkpoint. It is low because replay runs before the JIT has warmed up: a
 * megabyte of small requests took 40% of the startup time.
 */
const recordBytesMin = 128 * 1024;

/** With the default WAL limit, a state up to this size is checkpointed as often as an empty one. */
export const smallStateBytesMax = 4 * recordBytesMin;

/** The WAL size at which a small state is checkpointed, however recent the last checkpoint is. */
export const recordBytesDefault = 4 * 1024 * 1024;

/** The minimum interval before an early checkpoint. Even a tiny state costs five syncs and two file removals. */
const pauseMsMin = 1_000;

/** The average write rate that early checkpoints may use: a fortieth of the speed measured for a 5 MB state. */
const stateBytesPerMs = 1_600;

/** The last checkpoint's size, and the WAL bytes and time since it started. */
export interface SinceState {
  readonly stateBytes: number;
  readonly recordBytes: number;
  readonly passedMs: number;
}

/**
 * A checkpoint is due once the WAL reaches both `least` bytes and twice the state's size. If enough time has passed, it
 * is due early: once the WAL reaches both 128 KiB and a quarter of the state's size.
 */
export const isCheckpointDue = ({ stateBytes, recordBytes, passedMs }: SinceState, least: number): boolean => {
  if (recordBytes >= Math.max(least, 2 * stateBytes)) return true;
  const hasTime = passedMs >= Math.max(pauseMsMin, stateBytes / stateBytesPerMs);
  return hasTime && recordBytes >= Math.max(recordBytesMin, stateBytes / 4);
};

/**
 * Whether a checkpoint that is due may wait for the end of a state transfer. The wait ends at 1 GiB of WAL by default,
 * or at four times the state's size, so that transfers without a break cannot fill the disk.
 */
export const mayAwaitTransfer = ({ stateBytes, recordBytes }: SinceState, least: number): boolean =>
  recordBytes < Math.max(256 * least, 4 * stateBytes);
