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

const loadKoffi = (): Koffi => createRequire(import.meta.url)('koffi') as Koffi;

/** Locks a file. `unknown` where koffi does not load or the system has no such locks. */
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

/** The lock of one folder. */
export class FolderLock {
  readonly #onUnlocked: ((message: string) => void) | undefined;
  readonly #load: () => Koffi;
  #fd: number | undefined;

  /** `onUnlocked` is told, in one sentence, where a folder cannot be locked on this machine. */
  constructor(onUnlocked?: (message: string) => void, load = loadKoffi) {
    this.#load = load;
    this.#onUnlocked = onUnlocked;
  }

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
    const outcome = lock(this.#fd, this.#load);
    if (outcome === 'unknown')
      this.#onUnlocked?.(
        `cannot lock ${directory}, because locking needs the package koffi and a file system with flock: make sure that no other process uses it`,
      );
    return outcome !== 'held';
  }

  /** May be called again, and without `take`. */
  release(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
