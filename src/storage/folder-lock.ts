/**
 * Keeps a second process out of a node's folder: flock(2) on the folder itself, which writes nothing there, and ends
 * with its process however that ends. The node's address is not enough: containers may share a volume and no port.
 */
import { closeSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { isSystemError, systemDisk } from '../host/disk.js';

/** `LOCK_EX | LOCK_NB`, on Linux and the BSDs. */
const exclusiveAtOnce = 2 | 4;

/** What the package offers, as far as it is used here. */
interface Koffi {
  load(path: null): { func(prototype: string): (fd: number, operation: number) => number };
  errno(): number;
}

/** Locks a file; whether somebody else has it. Not where koffi does not load or the system knows no such locks. */
const isHeldByAnother = (fd: number): boolean => {
  try {
    const koffi = createRequire(import.meta.url)('koffi') as Koffi;
    const flock = koffi.load(null).func('int flock(int, int)');
    return flock(fd, exclusiveAtOnce) < 0 && koffi.errno() === constants.errno.EWOULDBLOCK;
  } catch {
    return false;
  }
};

/** The lock of one folder. */
export class FolderLock {
  #fd: number | undefined;

  /** Makes the folder where there is none, and locks it; `false` where another process has it. */
  take(directory: string): boolean {
    try {
      systemDisk.makeFolder(directory);
      this.#fd = openSync(directory, 'r');
    } catch (error) {
      // Whoever goes on to use the folder says what is wrong with it.
      if (isSystemError(error)) return true;
      throw error;
    }
    return !isHeldByAnother(this.#fd);
  }

  /** May be called again, and without `take`. */
  release(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
