/**
 * Takes back the files that release 0.8.0 set aside although they were intact. It could not read a checkpoint with
 * certain long keys. All replicas had such a checkpoint, so none of their new incarnations could rejoin.
 *
 * The subdirectory's name tells how far the work has come, and the next start goes on from there after a crash.
 */
import { rmdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../../host/disk.js';
import { E } from '../../spec/prelude.js';
import { identityFiles } from './identity.js';
import { belongsToIncarnation, divergedFile, refusedFile, rolledBackFile, setAsideAmong } from './set-aside.js';
import { scanSnapshot } from './state-file.js';
import { statePlace } from './wal-recovery.js';

/** The files of the incarnation that never rejoined are being deleted. */
const clearing = 'taken-back.next';

/** The old files are being moved back. */
const moving = 'taken-back.ready';

const otherCauses: readonly string[] = [rolledBackFile, divergedFile, refusedFile];

const wasMisread = (disk: Disk, subdirectory: string): boolean => {
  const names = disk.names(subdirectory);
  if (names.some((name) => otherCauses.includes(name))) return false;
  return names.some((name) => {
    const read = statePlace(name) && scanSnapshot(disk, join(subdirectory, name));
    return read !== undefined && E.isRight(read) && read.right.hasLongUtf16Key === true;
  });
};

/** Completes the work that `takeBack` has begun, if any. Throws on I/O errors. */
export const finishTakeBack = (disk: Disk, directory: string): void => {
  const at = (name: string): string => join(directory, name);
  if (disk.exists(at(clearing))) {
    disk.syncFolder(directory);
    // Without `node.json`, the directory would look empty. The old one replaces it below.
    for (const name of disk.names(directory))
      if (belongsToIncarnation(name) && name !== identityFiles.current) disk.remove(at(name));
    disk.syncFolder(directory);
    disk.rename(at(clearing), at(moving));
  }
  if (!disk.exists(at(moving))) return;
  disk.syncFolder(directory);
  for (const name of disk.names(at(moving))) disk.rename(join(at(moving), name), at(name));
  disk.syncFolder(directory);
  rmdirSync(at(moving));
  disk.syncFolder(directory);
};

/**
 * Replaces the current incarnation, which must never have rejoined, with the one that was set aside last, if that was
 * misread. Returns the subdirectory that held it. Throws on I/O errors.
 */
export const takeBack = (disk: Disk, directory: string): string | undefined => {
  const name = setAsideAmong(disk.names(directory)).toSorted().at(-1);
  const subdirectory = name && join(directory, name);
  if (!subdirectory || !wasMisread(disk, subdirectory)) return undefined;
  disk.rename(subdirectory, join(directory, clearing));
  finishTakeBack(disk, directory);
  return subdirectory;
};
