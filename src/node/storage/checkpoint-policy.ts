/**
 * The checkpoint policy. At startup, replaying a byte of WAL costs more than loading a byte of checkpoint. Frequent
 * checkpoints, however, cost CPU time and disk bandwidth.
 */

/** With the default WAL limit, a state up to this size is checkpointed as often as an empty one. */
export const smallStateBytesMax = 512 * 1024;

/** The WAL size at which a small state is checkpointed, however recent the last checkpoint is. */
export const recordBytesDefault = 4 * 1024 * 1024;

/** The least work that is worth a checkpoint. Even a tiny state costs five syncs and two file removals. */
const workMsMin = 1_000;

/** The work between two checkpoints, in checkpoints. They thus take at most a twentieth of a node's CPU time. */
const workInCheckpoints = 20;

/** The CPU time of a checkpoint that an earlier process wrote, at the speed that was measured for a 5 MB state. */
export const estimatedCheckpointMs = (stateBytes: number): number => stateBytes / 64_000;

/** The last checkpoint's size and CPU time, and the WAL bytes and CPU time of the steps since it started. */
export interface SinceState {
  readonly stateBytes: number;
  readonly checkpointMs: number;
  readonly recordBytes: number;
  readonly workMs: number;
  /** The store's memory quota, if the size of the files should follow it. */
  readonly quotaBytes?: number | undefined;
  /** The space on the volume that the checkpoints and the WAL can take, if it is known. */
  readonly roomBytes?: number | undefined;
}

/** The share of the quota that the log for lagging replicas may take by default. */
export const retainedShare = 1 / 4;

/** The size of a data directory in quotas (docs/deploy.md, "Size the disk"). */
export const directoryQuotas = { usually: 5, inTransfer: 10 } as const;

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

/** A byte of WAL can add almost three to the next checkpoint: in the store, in the retained log, and by Base64. */
const roomPerWalByte = 1 + 3 * (1 + 1 / pace);

/** On a volume that is too small, checkpoints must not run without a break. */
const walBytesMin = 256 * 1024;

/** Whether a longer WAL might leave the volume no room for the next checkpoint. */
export const isVolumeTight = (since: SinceState): boolean => {
  const { stateBytes, recordBytes, roomBytes } = since;
  if (roomBytes === undefined || recordBytes < Math.max(walBytesMin, stateBytes / 8)) return false;
  return roomPerWalByte * recordBytes >= walRoom(since, roomBytes, stateBytes) - walBytesMin;
};

/** The bytes that a checkpoint must write for each new byte of WAL. */
export const checkpointPace = (since: SinceState): number =>
  since.quotaBytes === undefined && !isVolumeTight(since) ? 0 : pace;

/**
 * The WAL's size bounds the disk space: a checkpoint is due once it reaches both `least` bytes and twice the state's
 * size, or less near the quota or on a tight volume. Work bounds the restart: a replay repeats every read and every
 * computation, however few bytes they have added to the WAL.
 */
export const isCheckpointDue = (since: SinceState, least: number): boolean => {
  const { recordBytes, workMs, checkpointMs } = since;
  if (recordBytes >= least && recordBytes >= walBytesMax(since)) return true;
  if (isVolumeTight(since)) return true;
  return workMs >= Math.max(workMsMin, workInCheckpoints * checkpointMs);
};

/**
 * Whether a checkpoint that is due may wait for the end of a state transfer. The wait ends while there is still room
 * for a checkpoint that also holds the state in transit. Without a quota, it ends at 1 GiB of WAL by default, or at
 * four times the state's size.
 */
export const mayAwaitTransfer = (since: SinceState, least: number): boolean => {
  const { stateBytes, recordBytes, quotaBytes, roomBytes } = since;
  // The state in transit is a sender's own, or has arrived through the WAL.
  const nextBytes =
    stateBytes + Math.max(stateBytes, Math.min((4 / 3) * recordBytes, fullStateBytes(quotaBytes ?? Infinity)));
  if (roomBytes !== undefined && recordBytes >= (3 / 4) * walRoom(since, roomBytes, nextBytes)) return false;
  if (quotaBytes === undefined) return recordBytes < Math.max(256 * least, 4 * stateBytes);
  const room = walRoom(since, directoryQuotas.inTransfer * quotaBytes, 2 * fullStateBytes(quotaBytes));
  // Cached replies are transferred too, and no quota counts them.
  return recordBytes < Math.max(32 * least, room);
};
