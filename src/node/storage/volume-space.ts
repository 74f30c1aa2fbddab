/** Measures the space that a data directory has and can get. */
import { readdirSync, statfsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isSystemError } from '../../host/disk.js';
import { reserveFileName } from './init-mark.js';
import { placeOfFile, statePlace } from './wal-recovery.js';

/** A volume, and a node's files on it. */
export interface Space {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The checkpoints, finished or not, the WAL and the reserve. The node reuses their space. */
  readonly ownBytes: number;
  /** The largest finished checkpoint. */
  readonly checkpointBytes: number;
}

export const isDraft = (name: string): boolean => name.startsWith('state.') && name.endsWith('.draft');

const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined;

/** `undefined` if the file system does not report its size. The directory need not exist yet. */
export const measureSpace = (directory: string): Space | undefined => {
  try {
    let existing = resolve(directory);
    while (!exists(existing) && existing !== dirname(existing)) existing = dirname(existing);
    const { blocks, bavail, bsize } = statfsSync(existing);
    if (blocks === 0) return undefined;
    let ownBytes = 0;
    let checkpointBytes = 0;
    for (const name of exists(directory) ? readdirSync(directory) : []) {
      if (placeOfFile(name) === undefined && !isDraft(name) && name !== reserveFileName) continue;
      const bytes = statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
      ownBytes += bytes;
      if (statePlace(name) !== undefined) checkpointBytes = Math.max(checkpointBytes, bytes);
    }
    return { totalBytes: blocks * bsize, freeBytes: bavail * bsize, ownBytes, checkpointBytes };
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return undefined;
  }
};
