/** Holds a client's retries back while its socket transfers a large message, which may be the request or its reply. */
import { postponedMsMax } from '../host/postponement.js';
import { answerMs } from '../network/links.js';

/** Other clients may keep a shared socket busy, so transfers that began after the hold extend it only this far. */
const sharedMsMax = 1000;

/** The hold of one client. */
export class RetryHold {
  #sinceMs: number | undefined;
  #untilMs = -Infinity;

  /** Whether retries have to wait. `transferMs` is the result of `ClientEffects.transferMs`. */
  holds(nowMs: number, transferMs: number | undefined, isRetryDue: () => boolean): boolean {
    if (transferMs === undefined && this.#sinceMs === undefined) return false;
    if (isRetryDue()) {
      this.#sinceMs ??= nowMs;
      const heldMsMax = transferMs === undefined ? 0 : Math.min(Math.max(transferMs, sharedMsMax), postponedMsMax);
      if (nowMs - this.#sinceMs < heldMsMax) this.#untilMs = nowMs + answerMs;
      if (nowMs < this.#untilMs) return true;
    }
    this.end();
    return false;
  }

  end(): void {
    this.#sinceMs = undefined;
  }
}
