/** The mark of a data directory whose monitor refused a step. Only an operator may start such a node again. */
import { join } from 'node:path';
import { type Disk, writeAll } from '../../host/disk.js';
import { refusedFile } from './set-aside.js';
import { damaged, type StorageProblem } from './storage-problem.js';

/** `description` is for the operator; only the file's existence counts. Throws on I/O errors. */
export const markRefused = (disk: Disk, directory: string, description: string): void => {
  const file = disk.open(join(directory, refusedFile), 'w');
  try {
    disk.syncFolder(directory);
    const bytes = Buffer.from(`${description}\n`);
    writeAll(disk, file, bytes, 0, bytes.length);
    disk.sync(file);
  } finally {
    disk.close(file);
  }
};

/** Durably removes the mark, and returns whether there was one. Throws on I/O errors. */
export const clearRefusal = (disk: Disk, directory: string): boolean => {
  const path = join(directory, refusedFile);
  if (!disk.exists(path)) return false;
  disk.remove(path);
  disk.syncFolder(directory);
  return true;
};

/** What the operator has asked for. */
export interface RefusalChoice {
  /** To replace the node's state with a copy of the majority's. */
  readonly repairs?: boolean | undefined;
  /** To go on with this state, under a monitor that does not stop the node. */
  readonly overridesRefusal?: boolean | undefined;
  readonly mayRejoin: boolean;
}

/** Why a marked directory cannot be used; `undefined` if it has no mark, or the operator overrides it. */
export const refusalIn = (disk: Disk, directory: string, choice: RefusalChoice): StorageProblem | undefined => {
  const path = join(directory, refusedFile);
  if (!disk.exists(path)) return undefined;
  const finding = `its monitor refused a step (MONITOR_REFUSED), as ${path} records`;
  if (choice.repairs === true && choice.mayRejoin) return damaged(finding);
  if (choice.overridesRefusal === true) return undefined;
  const repair = choice.mayRejoin
    ? 'If a majority is running, start this node with --repair to copy their state. '
    : '';
  return `${finding}. ${repair}If you have installed a fix, delete that file. If the alarm is false, start the node with --monitor warn (docs/repair.md)`;
};
