/** File operations with syncs between them, which run in the same order whether or not the syncs block. */
import { type Disk, syncFolderLater } from '../disk.js';

/** Yields each open file, or the path of each directory, that must be durable before it continues. */
export type SyncSteps = Generator<number | string, void>;

/** One run of such operations. It never continues after a failure, because a repeated sync can falsely succeed. */
export class SyncSequence {
  readonly #disk: Disk;
  readonly #steps: SyncSteps;
  #next: IteratorResult<number | string, void> | undefined;
  #failure: Error | undefined;
  #isSuspended = false;

  constructor(disk: Disk, steps: SyncSteps) {
    this.#disk = disk;
    this.#steps = steps;
  }

  /** Runs the remaining operations with blocking syncs. Throws their error, or an earlier one. */
  finishNow(): void {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      for (this.#next ??= this.#steps.next(); this.#next.done !== true; this.#next = this.#steps.next()) {
        const target = this.#next.value;
        if (typeof target === 'string') this.#disk.syncFolder(target);
        else this.#disk.sync(target);
      }
    } catch (error) {
      this.fail(error as Error);
      throw error;
    }
  }

  /** Runs the remaining operations with syncs in the background. Call it once. */
  finishLater(done: (error: Error | undefined) => void): void {
    if (this.#isSuspended) return;
    try {
      if (this.#failure === undefined && this.#next?.done !== true) this.#next = this.#steps.next();
    } catch (error) {
      this.fail(error as Error);
    }
    const target = this.#failure === undefined ? this.#next?.value : undefined;
    const synced = (error: NodeJS.ErrnoException | null): void => {
      // `finishNow` may have synced and closed the file meanwhile.
      if (error !== null && !(error.code === 'EBADF' && this.#next?.done === true)) this.fail(error);
      this.finishLater(done);
    };
    if (target === undefined) done(this.#failure);
    else if (typeof target === 'string') syncFolderLater(this.#disk, target, synced);
    else this.#disk.syncLater(target, synced);
  }

  /** Prevents all further operations. */
  fail(error: Error): void {
    this.#failure ??= error;
  }

  /** Ends the work in the background without a callback. `finishNow` still works. */
  suspend(): void {
    this.#isSuspended = true;
  }
}
