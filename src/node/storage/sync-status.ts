/** What a node reports of a stalled disk. */

/** A sync of this duration counts as a stall. */
export const stallMsMin = 1000;

/** The syncs of a node's WAL. */
export interface SyncStatus {
  /** How long the sync in flight has taken so far, or 0 if there is none. */
  readonly pendingMs: number;
  /** How many syncs took a second or more, and the duration of the last of those. */
  readonly slowCount: number;
  readonly lastSlowMs: number;
}
