/** A file without data that holds disk space for a node, so that no other program can take that space. */
import { randomBytes } from 'node:crypto';
import { closeSync, constants, fstatSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { privateFileMode } from '../../host/directories.js';
import { isSystemError } from '../../host/disk.js';
import { reserveFileName } from './init-mark.js';

const { O_APPEND, O_CREAT, O_NOFOLLOW = 0, O_WRONLY } = constants;

/** The most that one call of `grow` writes. */
const sliceBytes = 256 * 1024;

/** No method throws an OS error: a node without a reserve works until its volume is full. */
export class ReserveFile {
  readonly #path: string;
  #file: number | undefined;
  #bytes = 0;
  /** Random, because a compressing file system would store no zeros. */
  #slice: Buffer | undefined;

  constructor(directory: string) {
    this.#path = join(directory, reserveFileName);
  }

  get bytes(): number {
    return this.#bytes;
  }

  open(creates: boolean): void {
    this.#attempt(() => {
      this.#file ??= openSync(this.#path, O_WRONLY | O_APPEND | O_NOFOLLOW | (creates ? O_CREAT : 0), privateFileMode);
      this.#bytes = fstatSync(this.#file).size;
    });
  }

  /** An operator who deletes the file expects its space back, which an open descriptor would keep. */
  closeIfDeleted(): void {
    this.#attempt(() => {
      if (this.#file !== undefined && fstatSync(this.#file).nlink === 0) this.close();
    });
  }

  /** Adds up to `bytes`. Returns the number added, or the error's code. */
  grow(bytes: number): number | string {
    const file = this.#file;
    if (file === undefined) return 0;
    this.#slice ??= randomBytes(sliceBytes);
    try {
      const written = writeSync(file, this.#slice, 0, Math.min(bytes, sliceBytes));
      this.#bytes += written;
      return written;
    } catch (error) {
      if (!isSystemError(error)) throw error;
      return error.code;
    }
  }

  /** Gives up to `bytes` back to the volume. Returns whether it had any. */
  shrink(bytes: number): boolean {
    const file = this.#file;
    const before = this.#bytes;
    if (file === undefined || before === 0) return false;
    const after = Math.max(0, before - Math.ceil(bytes));
    this.#attempt(() => {
      ftruncateSync(file, after);
      this.#bytes = after;
    });
    return this.#bytes < before;
  }

  close(): void {
    const file = this.#file;
    this.#file = undefined;
    this.#bytes = 0;
    if (file !== undefined) this.#attempt(() => closeSync(file));
  }

  #attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!isSystemError(error)) throw error;
    }
  }
}
