/**
 * Group commit: holds back each step's packets until its WAL record is durable (src/REDUCTION.md, "Durability").
 *
 * On a slow disk, steps continue during a sync and share the next sync. On a fast disk, the next step waits and then
 * handles all new packets at once. That means fewer steps, each of which costs a write and a refinement check. The node
 * is idle during a fast sync, so it may as well block: a round trip to another thread costs more CPU time.
 */
import type { ReleaseGate } from '../../host/main-loop.js';
import { type SyncStatus, stallMsMin } from './sync-status.js';

/** The part of `JournalWriter` that a gate needs. */
export interface Syncing {
  sync(done: (error: Error | undefined) => void, waits: boolean): void;
}

/** The default limit on steps whose packets are held. */
const heldMaxDefault = 1024;

/** The limit on held bytes. A single step's replies can be megabytes. */
const heldBytesMax = 1 << 26;

/** A sync that takes longer than this counts as slow. */
const quickMsMax = 2;

/** A gate's clock and scheduling options. */
export interface GateTime {
  /** Calls back after the current step. */
  readonly afterStep: (callback: () => void) => void;
  /** Whole milliseconds. */
  readonly nowMs: () => number;
  /** Whether to sync on the main thread while the disk is fast. */
  readonly waits: boolean;
  /**
   * The total time that a user's code has occupied the thread. A background sync cannot report its end meanwhile, so
   * that time does not count towards a stall.
   */
  readonly busyMs?: (() => number) | undefined;
  /** The number of held steps at which the node pauses. */
  readonly heldMax?: number | undefined;
}

/** A node's group commit. */
export class GroupCommit implements ReleaseGate {
  holdCount = 0;
  /** The longest recent sync. It fades with each later one, so that an erratic disk keeps counting as slow. */
  recentSyncMs = 0;
  readonly #journal: Syncing;
  readonly #time: GateTime;
  readonly #onFailure: (error: Error) => void;
  #held: { readonly leave: () => void; readonly bytes: number; followers?: readonly (() => void)[] }[] = [];
  #heldBytes = 0;
  #isSyncing = false;
  /** The duration of the last sync. */
  #lastMs = 0;
  /** The start of the sync in flight. */
  #sinceMs: number | undefined;
  /** `busyMs` at that start. */
  #busySinceMs = 0;
  #slow = { slowCount: 0, lastSlowMs: 0 };
  #isClosed = false;
  #onRoom: (() => void) | undefined;

  /** `onFailure` is called once if the disk fails. The held packets are then dropped. */
  constructor(journal: Syncing, time: GateTime, onFailure: (error: Error) => void) {
    this.#journal = journal;
    this.#time = time;
    this.#onFailure = onFailure;
  }

  get full(): boolean {
    if (this.#heldBytes >= heldBytesMax) return true;
    return this.#held.length >= (this.#time.heldMax ?? heldMaxDefault) || (this.#isSyncing && this.#isQuick);
  }

  /** Whether any step's packets are waiting for a sync. */
  get holds(): boolean {
    return this.#held.length > 0;
  }

  get status(): SyncStatus {
    const pendingMs = this.#sinceMs === undefined ? 0 : this.#diskMsOf(this.#time.nowMs() - this.#sinceMs);
    return { pendingMs, ...this.#slow };
  }

  /** As in `StepIo`. */
  get syncMs(): number {
    return Math.max(this.#lastMs, this.status.pendingMs);
  }

  get #isQuick(): boolean {
    return this.#lastMs <= quickMsMax;
  }

  hold(leave: () => void, bytes = 0): void {
    this.holdCount++;
    this.#held.push({ leave, bytes });
    this.#heldBytes += bytes;
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    this.#time.afterStep(() => this.#sync());
  }

  /** Keeps the gate `full` until the steps so far are durable. */
  pause(): void {
    this.hold(() => undefined, heldBytesMax);
  }

  /** Calls back once all packets that are held now have left. It starts no sync of its own. */
  afterHeld(callback: () => void): void {
    if (this.#isClosed) return;
    const last = this.#held.at(-1);
    if (last === undefined) callback();
    else last.followers = [...(last.followers ?? []), callback];
  }

  onRoom(callback: () => void): void {
    this.#onRoom = callback;
  }

  /** Drops the held packets, and releases no more. */
  close(): void {
    this.#isClosed = true;
    this.#held = [];
    this.#heldBytes = 0;
  }

  /** The part of the latest sync's `elapsedMs` for which the disk is to blame. */
  #diskMsOf(elapsedMs: number): number {
    return Math.max(0, elapsedMs - Math.round((this.#time.busyMs?.() ?? 0) - this.#busySinceMs));
  }

  #sync(): void {
    if (this.#isClosed) return;
    const written = this.#held.length;
    const sinceMs = this.#time.nowMs();
    this.#sinceMs = sinceMs;
    this.#busySinceMs = this.#time.busyMs?.() ?? 0;
    try {
      this.#journal.sync((error) => {
        this.#sinceMs = undefined;
        this.#lastMs = this.#time.nowMs() - sinceMs;
        const diskMs = this.#diskMsOf(this.#lastMs);
        if (diskMs >= stallMsMin) this.#slow = { slowCount: this.#slow.slowCount + 1, lastSlowMs: diskMs };
        this.recentSyncMs = Math.max(this.#lastMs, Math.floor(0.9 * this.recentSyncMs));
        if (error === undefined) this.#release(written);
        else this.#fail(error);
      }, this.#time.waits && this.#isQuick);
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  #release(count: number): void {
    if (this.#isClosed) return;
    for (const { leave, bytes, followers } of this.#held.splice(0, count)) {
      this.#heldBytes -= bytes;
      leave();
      if (followers !== undefined) for (const follower of followers) follower();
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
