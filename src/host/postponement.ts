/** Delays a timer while the transport is delivering the data that the timer waits for. */

/** The longest delay, so that a peer that sends for ever cannot prevent an election or a retransmission. */
export const postponedMsMax = 30_000;

/** A change of a hint wakes nobody, so a host looks at a postponed timer again after this long. */
export const recheckMs = 50;

/** The delay of one timer. It is volatile, and no part of the state that the judge compares. */
export class Postponement {
  #dueMs = Number.NaN;
  #sinceMs = 0;
  #untilMs = 0;

  /** Call this when the timer set for `dueMs` has expired. Returns whether its action has to wait. */
  holds(dueMs: number, nowMs: number, isInTransit: boolean): boolean {
    if (!isInTransit) return false;
    // Count from now, because an idle host may have let the timer expire long ago.
    if (dueMs !== this.#dueMs) this.#sinceMs = nowMs;
    this.#dueMs = dueMs;
    this.#untilMs = nowMs + recheckMs;
    return nowMs - this.#sinceMs < postponedMsMax;
  }

  /** When the host must wake for the timer set for `dueMs`. */
  wakeAtMs(dueMs: number): number {
    return dueMs === this.#dueMs ? this.#untilMs : dueMs;
  }
}
