/**
 * Keeps a second process out of a data directory, with flock(2) on the directory itself. This writes nothing, and the
 * lock is released however the process exits. Binding the node's address is not enough, because containers may share a
 * volume but not their ports.
 */
import { closeSync, constants as fileFlags, openSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { isSystemError, systemDisk } from '../../host/disk.js';

/** `LOCK_EX | LOCK_NB`, on Linux and the BSDs. */
const exclusiveAtOnce = 2 | 4;

/** The part of koffi's API that this file uses. */
interface Koffi {
  load(path: null): { func(prototype: string): (fd: number, operation: number) => number };
  errno(): number;
}

/** `held`: by this process or another. `unavailable`: this machine or its file system cannot lock. */
export type LockOutcome = 'taken' | 'held' | 'unavailable';

const lock = (fd: number): LockOutcome => {
  try {
    const koffi = createRequire(import.meta.url)('koffi') as Koffi;
    const flock = koffi.load(null).func('int flock(int, int)');
    if (flock(fd, exclusiveAtOnce) === 0) return 'taken';
    return koffi.errno() === constants.errno.EWOULDBLOCK ? 'held' : 'unavailable';
  } catch {
    // koffi is an optional dependency.
    return 'unavailable';
  }
};

/** libuv's `UV_FS_O_EXLOCK` and `UV_FS_O_TEMPORARY` on Windows: nobody else can open it, and closing deletes it. */
const exclusiveOnWindows = fileFlags.O_CREAT | fileFlags.O_RDWR | 0x1000_0000 | 0x40;

/** An exclusive lock on a data directory. */
export class DirectoryLock {
  #fd: number | undefined;

  /** Creates the directory if needed, and locks it. */
  take(directory: string): LockOutcome {
    try {
      systemDisk.makeFolder(directory);
      if (process.platform === 'win32') return this.#takeFile(directory);
      this.#fd = openSync(directory, 'r');
    } catch (error) {
      // The code that opens the directory next will report this error.
      if (isSystemError(error)) return 'taken';
      throw error;
    }
    return lock(this.#fd);
  }

  /** Windows cannot lock a directory. The file lies beside it, because a new data directory must be empty. */
  #takeFile(directory: string): LockOutcome {
    try {
      this.#fd = openSync(`${realpathSync.native(directory)}.lock`, exclusiveOnWindows);
      return 'taken';
    } catch (error) {
      if (!isSystemError(error)) throw error;
      return error.code === 'EBUSY' ? 'held' : 'unavailable';
    }
  }

  /** Idempotent, and safe to call without `take`. */
  release(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
