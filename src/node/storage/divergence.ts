/** The mark of a data directory whose state differed from the other replicas'. Such a replica must never vote again. */
import { join } from 'node:path';
import type { Disk } from '../../host/disk.js';
import { divergedFile } from './set-aside.js';
import { damaged, type StorageProblem } from './storage-problem.js';

/** Throws on I/O errors. */
export const markDiverged = (disk: Disk, directory: string): void => {
  disk.close(disk.open(join(directory, divergedFile), 'w'));
  disk.syncFolder(directory);
};

/** Throws on I/O errors. */
export const isMarkedDiverged = (disk: Disk, directory: string): boolean => disk.exists(join(directory, divergedFile));

/**
 * Why a marked directory cannot be used. With `repairs` it counts as lost: a majority runs without this replica
 * (repair-wait.ts), or an operator has said so.
 */
export const divergenceIn = (disk: Disk, directory: string, repairs: boolean): StorageProblem | undefined => {
  if (!isMarkedDiverged(disk, directory)) return undefined;
  const finding = `the state in ${directory} differed from the other replicas' (STATE_DIFFERS)`;
  return repairs
    ? damaged(finding)
    : `${finding}. Remove the cause. This node cannot rejoin its cluster, so restore a new cluster from one node's data (docs/repair.md)`;
};
