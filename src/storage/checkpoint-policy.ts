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
  /** The store's memory quota, if the size of the files should follow it. */
  readonly quotaBytes?: number | undefined;
}

/** The share of the quota that the log for lagging replicas may take by default. */
export const retainedShare = 1 / 4;

/** The size of a data directory in quotas (docs/guides/deploy.md, "Size the disk"). */
const directoryQuotas = { usually: 5, inTransfer: 10 } as const;

/**
 * A store's checkpoint writes this many bytes for each byte that the WAL gains meanwhile. That bounds the WAL, and the
 * overwritten versions that the checkpoint keeps in memory.
 */
const pace = 4;

/** The checkpoint of a full store, with its retained log. While a version is held, it is in Base64. */
const fullStateBytes = (quotaBytes: number): number => (4 / 3) * (1 + retainedShare) * quotaBytes;

/** The WAL that fits beside the last checkpoint, the next one, and the steps during its write. */
const walRoom = ({ stateBytes }: SinceState, directoryBytes: number, nextBytes: number): number =>
  directoryBytes - stateBytes - (1 + 1 / pace) * Math.max(stateBytes, nextBytes);

const walBytesMax = (since: SinceState): number => {
  const { stateBytes, quotaBytes } = since;
  if (quotaBytes === undefined) return 2 * stateBytes;
  const room = walRoom(since, directoryQuotas.usually * quotaBytes, fullStateBytes(quotaBytes));
  // Cached replies can make a state much larger than its quota. Checkpoints must not then run without a break.
  return Math.min(2 * stateBytes, Math.max(room, stateBytes / 2));
};

/** The bytes that a checkpoint must write for each new byte of WAL. */
export const checkpointPace = ({ quotaBytes }: SinceState): number => (quotaBytes === undefined ? 0 : pace);

/**
 * A checkpoint is due once the WAL reaches both `least` bytes and twice the state's size. If enough time has passed, it
 * is due early: once the WAL reaches both 128 KiB and a quarter of the state's size. A store near its quota has room
 * for less WAL.
 */
export const isCheckpointDue = (since: SinceState, least: number): boolean => {
  const { stateBytes, recordBytes, passedMs } = since;
  if (recordBytes >= least && recordBytes >= walBytesMax(since)) return true;
  const hasTime = passedMs >= Math.max(pauseMsMin, stateBytes / stateBytesPerMs);
  return hasTime && recordBytes >= Math.max(recordBytesMin, stateBytes / 4);
};

/**
 * Whether a checkpoint that is due may wait for the end of a state transfer. The wait ends while there is still room
 * for a checkpoint that also holds the state in transit. Without a quota, it ends at 1 GiB of WAL by default, or at
 * four times the state's size.
 */
export const mayAwaitTransfer = (since: SinceState, least: number): boolean => {
  const { stateBytes, recordBytes, quotaBytes } = since;
  if (quotaBytes === undefined) return recordBytes < Math.max(256 * least, 4 * stateBytes);
  const room = walRoom(since, directoryQuotas.inTransfer * quotaBytes, 2 * fullStateBytes(quotaBytes));
  // Cached replies are transferred too, and no quota counts them.
  return recordBytes < Math.max(32 * least, room);
};
