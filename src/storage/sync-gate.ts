/**
 * Holds back what steps send until their records are on the disk: a group commit (docs/reduction.md, "Durability").
 * While a slow disk writes, steps go on, and share its next write. On a quick one the next step waits, and takes all
 * that came in meanwhile at once: fewer steps for the same requests, each of which costs a write and a judgement. Since
 * nothing goes on beside a quick write, the process may as well wait for it: to hand it to another thread and to hear
 * back takes more processor time than the write.
 */
import type { ReleaseGate } from '../host/main-loop.js';

/** What a gate needs of a journal: `JournalWriter.sync`. */
export interface Syncing {
  sync(done: (error: Error | undefined) => void, waits: boolean): void;
}

/** Steps whose packets may wait, unless told otherwise. */
const heldMaxDefault = 1024;

/** Bytes that may wait: the answers of one step can be megabytes. */
const heldBytesMax = 1 << 26;

/** A write that takes longer than so many milliseconds is slow. */
const quickMsMax = 2;

/** What a gate needs of time. */
export interface GateTime {
  /** Calls back when the step that runs now has ended. */
  readonly afterStep: (callback: () => void) => void;
  /** Whole milliseconds. */
  readonly nowMs: () => number;
  /** Whether the process itself waits for a quick disk. */
  readonly waits: boolean;
  /** Steps whose packets may wait, before no further one is taken. */
  readonly heldMax?: number | undefined;
}

/** The gate of one node. */
export class SyncGate implements ReleaseGate {
  readonly #journal: Syncing;
  readonly #time: GateTime;
  readonly #onFailure: (error: Error) => void;
  #held: (readonly [leave: () => void, bytes: number])[] = [];
  #heldBytes = 0;
  #isSyncing = false;
  /** How long the last write took. */
  #lastMs = 0;
  #isClosed = false;
  #onRoom: (() => void) | undefined;

  /** `onFailure` is called once, where the disk fails: nothing that was held leaves any more. */
  constructor(journal: Syncing, time: GateTime, onFailure: (error: Error) => void) {
    this.#journal = journal;
    this.#time = time;
    this.#onFailure = onFailure;
  }

  get full(): boolean {
    if (this.#heldBytes >= heldBytesMax) return true;
    return this.#held.length >= (this.#time.heldMax ?? heldMaxDefault) || (this.#isSyncing && this.#isQuick);
  }

  /** Whether steps wait for the disk with what they send. */
  get holds(): boolean {
    return this.#held.length > 0;
  }

  get #isQuick(): boolean {
    return this.#lastMs <= quickMsMax;
  }

  hold(leave: () => void, bytes = 0): void {
    this.#held.push([leave, bytes]);
    this.#heldBytes += bytes;
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    this.#time.afterStep(() => this.#sync());
  }

  onRoom(callback: () => void): void {
    this.#onRoom = callback;
  }

  /** Lets nothing out any more. */
  close(): void {
    this.#isClosed = true;
    this.#held = [];
    this.#heldBytes = 0;
  }

  #sync(): void {
    if (this.#isClosed) return;
    const written = this.#held.length;
    const sinceMs = this.#time.nowMs();
    try {
      this.#journal.sync((error) => {
        this.#lastMs = this.#time.nowMs() - sinceMs;
        if (error === undefined) this.#release(written);
        else this.#fail(error);
      }, this.#time.waits && this.#isQuick);
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  #release(count: number): void {
    if (this.#isClosed) return;
    for (const [leave, bytes] of this.#held.splice(0, count)) {
      this.#heldBytes -= bytes;
      leave();
    }
    this.#isSyncing = this.#held.length > 0;
    if (this.#isSyncing) this.#sync();
    const onRoom = this.#onRoom;
    this.#onRoom = undefined;
    onRoom?.();
  }

  #fail(error: Error): void {
    if (this.#isClosed) return;
    this.close();
    this.#onFailure(error);
  }
}
