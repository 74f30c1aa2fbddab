/**
 * Detects that a running node's data directory was removed or replaced. Writes and syncs to an open file still succeed
 * after it is unlinked, so the node would otherwise acknowledge writes that no restart can find.
 */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { type Disk, isSystemError } from '../../host/disk.js';
import { identityFileName } from './identity.js';
import { placeOfFile } from './wal-recovery.js';

const checkPeriodMs = 500;

/** Bytes of the WAL that are compared from one check to the next. They cover the digest that ends each block. */
const sampleBytes = 32;

/** The errors that mean that a file is gone. After any other, such as EMFILE, the next check tries again. */
const missingCodes = new Set(['ENOENT', 'ENOTDIR', 'ESTALE']);

/** A file that only grows, and the bytes before `sampleEnd` as the previous check read them. */
interface AppendedFile {
  readonly path: string;
  written: number;
  sampleEnd: number;
  sample: Buffer;
}

const inodeOf = (path: string): string => {
  const { dev, ino } = statSync(path, { bigint: true });
  return `${dev}:${ino}`;
};

const sampleBefore = (fd: number, end: number): Buffer => {
  const bytes = Buffer.alloc(Math.min(end, sampleBytes));
  return bytes.subarray(0, readSync(fd, bytes, 0, bytes.length, end - bytes.length));
};

/**
 * Whether the bytes sampled by the previous check have changed, or the file has shrunk. Also takes the next sample.
 * `cp` keeps the inode of a file that it overwrites, so only the content shows the change.
 */
const wasOverwritten = (file: AppendedFile): boolean => {
  const fd = openSync(file.path, 'r');
  try {
    if (!sampleBefore(fd, file.sampleEnd).equals(file.sample)) return true;
    file.sample = sampleBefore(fd, file.written);
    file.sampleEnd = file.written;
    return file.sample.length < Math.min(file.written, sampleBytes);
  } finally {
    closeSync(fd);
  }
};

/** Watches the directory itself, and the identity, checkpoints and WAL files that the node opens through `disk`. */
export class DirectoryWatch {
  /** The node must use this disk. It refuses to create, rename or remove files in a directory that was replaced. */
  readonly disk: Disk;
  readonly #directory: string;
  readonly #onLost: (error: Error) => void;
  readonly #inodes = new Map<string, string>();
  readonly #appended = new Map<number, AppendedFile>();
  #timer: NodeJS.Timeout | undefined;
  #isLost = false;

  /** `disk` must be backed by this machine's file system. `onLost` is called at most once. */
  constructor(disk: Disk, directory: string, onLost: (error: Error) => void) {
    this.#directory = resolve(directory);
    this.#onLost = onLost;
    this.#remember(this.#directory);
    this.#remember(join(this.#directory, identityFileName));
    const { syncFolderLater } = disk;
    this.disk = {
      ...disk,
      names: (path) => this.#explained(() => disk.names(path)),
      syncFolder: (path) => this.#explained(() => disk.syncFolder(path)),
      ...(syncFolderLater && {
        syncFolderLater: (path, done) =>
          syncFolderLater(path, (error) => {
            if (error !== null) this.check();
            done(error);
          }),
      }),
      open: (path, how) => {
        if (how === 'r') {
          // A node that continues the recovered WAL still needs the files that it read.
          if (!this.#inodes.has(resolve(path))) this.#remember(resolve(path));
          return disk.open(path, how);
        }
        this.#assertIntact();
        const fd = this.#explained(() => disk.open(path, how));
        if (this.#remember(resolve(path)) && how === 'wx')
          this.#appended.set(fd, { path: resolve(path), written: 0, sampleEnd: 0, sample: Buffer.alloc(0) });
        return fd;
      },
      write: (fd, bytes, from, length) => {
        const written = disk.write(fd, bytes, from, length);
        const file = this.#appended.get(fd);
        if (file !== undefined) file.written += written;
        return written;
      },
      close: (fd) => {
        this.#appended.delete(fd);
        disk.close(fd);
      },
      rename: (from, to) => {
        this.#assertIntact();
        this.#explained(() => disk.rename(from, to));
        this.#inodes.delete(resolve(from));
        this.#remember(resolve(to));
      },
      remove: (path) => {
        this.#assertIntact();
        this.#explained(() => disk.remove(path));
        this.#inodes.delete(resolve(path));
      },
    };
  }

  /** Checks periodically until `stop`. */
  start(): void {
    this.#timer ??= setInterval(() => this.check(), checkPeriodMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Checks now, and returns whether the directory is intact. */
  check(): boolean {
    if (this.#isLost) return false;
    const change = this.#findChange();
    if (change === undefined) return true;
    this.#isLost = true;
    this.stop();
    this.#onLost(new Error(`${change} while the node was running: stop a node before you change its data directory`));
    return false;
  }

  #findChange(): string | undefined {
    for (const [path, inode] of this.#inodes) {
      try {
        if (inodeOf(path) !== inode) return `${path} was replaced`;
        for (const file of this.#appended.values())
          if (file.path === path && wasOverwritten(file)) return `${path} was overwritten`;
      } catch (error) {
        if (!isSystemError(error)) throw error;
        if (missingCodes.has(error.code)) return `${path} was removed`;
      }
    }
    return undefined;
  }

  /**
   * Throws if the directory was removed or replaced. Otherwise a checkpoint between two periodic checks could write
   * into the replacement, and delete the files there as obsolete.
   */
  #assertIntact(): void {
    if (!this.check()) throw Object.assign(new Error('the data directory is gone'), { code: 'ESTALE' });
  }

  /** If `operation` fails because the directory is gone, `onLost` reports that cause before the error is thrown. */
  #explained<A>(operation: () => A): A {
    try {
      return operation();
    } catch (error) {
      this.check();
      throw error;
    }
  }

  /** Starts to watch `path` if it exists and recovery needs it. Returns whether it is now watched. */
  #remember(path: string): boolean {
    const name = basename(path);
    const isNeeded =
      dirname(path) === this.#directory && (name === identityFileName || placeOfFile(name) !== undefined);
    if (!isNeeded && path !== this.#directory) return false;
    try {
      this.#inodes.set(path, inodeOf(path));
      return true;
    } catch (error) {
      if (!isSystemError(error)) throw error;
      this.#inodes.delete(path);
      return false;
    }
  }
}
