/** The files that a replica has set aside because its state differed. They also record how often that has happened. */
import { join } from 'node:path';
import type { Disk } from '../../host/disk.js';
import { isMarkedDiverged } from './divergence.js';
import { divergedFile, setAsideAmong, setAsideAtMs } from './set-aside.js';

const firstBackoffMs = 30_000;
const backoffMsMax = 30 * 60_000;

/** A divergence that is older than this does not delay a repair. */
const memoryMs = 24 * 3_600_000;

/** The subdirectories, oldest first, except those that an operator has renamed. Throws on I/O errors. */
export const divergedSetsIn = (disk: Disk, directory: string): readonly string[] =>
  setAsideAmong(disk.names(directory))
    .filter((name) => !Number.isNaN(setAsideAtMs(name)) && isMarkedDiverged(disk, join(directory, name)))
    .toSorted();

/**
 * How much longer a replica with these `sets` waits before it repairs itself again. Each repair costs the others a copy
 * of the state, so the time between two doubles. It counts from the last repair, and a restart does not reset it.
 */
export const backoffLeftMs = (sets: readonly string[], wallMs: number): number => {
  const recent = sets.map(setAsideAtMs).filter((atMs) => wallMs - atMs < memoryMs);
  if (recent.length === 0) return 0;
  const backoffMs = Math.min(firstBackoffMs * 2 ** (recent.length - 1), backoffMsMax);
  // The clock may have been set back since.
  return Math.max(0, backoffMs - Math.max(0, wallMs - Math.max(...recent)));
};

/**
 * Empties every set but the first, which shows the original fault. Repeated repairs would otherwise fill the volume.
 * The marks stay, because the backoff counts them. Throws on I/O errors.
 */
export const emptyLaterSets = (disk: Disk, directory: string): void => {
  for (const set of divergedSetsIn(disk, directory).slice(1))
    for (const name of disk.names(join(directory, set)))
      if (name !== divergedFile) disk.remove(join(directory, set, name));
};
