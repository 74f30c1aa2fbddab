/**
 * Keeps a second process out of a data directory, with flock(2) on the directory itself. This writes nothing, and the
 * lock is released however the process exits. Binding the node's address is not enough, because containers may share a
 * volume but not their ports.
 */
import { closeSync, openSync } from 'node:fs';
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { isSystemError, systemDisk } from '../host/disk.js';

/** `LOCK_EX | LOCK_NB`, on Linux and the BSDs. */
const exclusiveAtOnce = 2 | 4;

/** The part of koffi's API that this file uses. */
interface Koffi {
  load(path: null): { func(prototype: string): (fd: number, operation: number) => number };
  errno(): number;
}

const loadKoffi = (): Koffi => createRequire(import.meta.url)('koffi') as Koffi;

/** Locks a file. Returns `unknown` if koffi does not load or the system does not support the lock. */
const lock = (fd: number, load: () => Koffi): 'taken' | 'held' | 'unknown' => {
  try {
    const koffi = load();
    const flock = koffi.load(null).func('int flock(int, int)');
    if (flock(fd, exclusiveAtOnce) === 0) return 'taken';
    return koffi.errno() === constants.errno.EWOULDBLOCK ? 'held' : 'unknown';
  } catch {
    return 'unknown';
  }
};

/** An exclusive lock on a data directory. */
export class DirectoryLock {
  readonly #onUnlocked: ((message: string) => void) | undefined;
  readonly #load: () => Koffi;
  #fd: number | undefined;

  /** `onUnlocked` receives a one-sentence warning if locking is unavailable on this machine. */
  constructor(onUnlocked?: (message: string) => void, load = loadKoffi) {
    this.#load = load;
    this.#onUnlocked = onUnlocked;
  }

  /**
   * Creates the directory if needed, and locks it. Returns `false` only if the lock is already held, by this process or
   * another.
   */
  take(directory: string): boolean {
    try {
      systemDisk.makeFolder(directory);
      this.#fd = openSync(directory, 'r');
    } catch (error) {
      // The code that opens the directory next will report this error.
      if (isSystemError(error)) return true;
      throw error;
    }
    const outcome = lock(this.#fd, this.#load);
    if (outcome === 'unknown')
      this.#onUnlocked?.(
        `cannot lock ${directory}, because locking needs the package koffi and a file system with flock: make sure that no other process uses it`,
      );
    return outcome !== 'held';
  }

  /** Idempotent, and safe to call without `take`. */
  release(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
