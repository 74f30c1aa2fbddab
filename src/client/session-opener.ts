/**
 * Opens sessions, one at a time. Every retry sends the same message, so the server opens only one session and a reply
 * to any attempt will do.
 */
import type { Retry, RetryClock, RetryOptions } from './retry-clock.js';

/** A pending request to open a session. `M` is the message type, and `T` the target type. */
export interface Opening<M, T> extends Retry {
  readonly message: M;
  target: T;
  /** The number of unanswered attempts. */
  tries: number;
}

/** Caps the backoff before the client opens another session, as a multiple of `retryMsMax`. */
const pauseMaxInWaits = 8;

/** Opens the sessions of one client. */
export class SessionOpener<M, T> {
  readonly #options: RetryOptions;
  readonly #clock: RetryClock;
  #inFlight: Opening<M, T> | undefined;
  #pauseMs = 0;
  #notBeforeMs = 0;
  /** The number of consecutive sessions that expired soon after they were opened. */
  #shortLived = 0;

  constructor(options: RetryOptions, clock: RetryClock) {
    this.#options = options;
    this.#clock = clock;
  }

  /** The pending open request, if any. */
  get underWay(): Opening<M, T> | undefined {
    return this.#inFlight;
  }

  /** When to retry the pending request, or `Infinity` if there is none. */
  get retryAtMs(): number {
    return this.#inFlight?.retryAtMs ?? Infinity;
  }

  /**
   * Starts opening a session at `target`, and returns the message to send. Returns `undefined` if a request is already
   * pending, or during a backoff, for whose end it schedules a wake-up.
   */
  begin(nowMs: number, target: T, message: () => M): M | undefined {
    if (this.#inFlight !== undefined) return undefined;
    if (nowMs < this.#notBeforeMs) {
      this.#clock.wakeBy(this.#notBeforeMs);
      return undefined;
    }
    const waitMs = this.#options.retryMs;
    const retryAtMs = this.#clock.after(nowMs, waitMs);
    this.#inFlight = { message: message(), target, waitMs, retryAtMs, tries: 0 };
    return this.#inFlight.message;
  }

  /** Returns the pending request if its retry is due. The caller resends it. */
  due(nowMs: number): Opening<M, T> | undefined {
    return nowMs >= this.retryAtMs ? this.#inFlight : undefined;
  }

  /** Counts an unanswered attempt, and backs off. */
  again(opening: Opening<M, T>, nowMs: number): void {
    opening.tries++;
    this.#clock.backOff(opening, nowMs);
  }

  /** Clears the pending request, once it is answered or no longer needed. */
  end(): void {
    this.#inFlight = undefined;
  }

  /**
   * Records that the session opened at `openedAtMs` has expired. Repeated early expiry suggests that the servers'
   * session table is full, and that each new session evicts another. The client then backs off exponentially, so that
   * other clients' sessions last long enough to get their replies.
   */
  expired(openedAtMs: number, nowMs: number): void {
    const { retryMsMax } = this.#options;
    this.#shortLived = nowMs - openedAtMs < retryMsMax ? this.#shortLived + 1 : 0;
    if (this.#shortLived < 2) {
      this.#pauseMs = 0;
      this.#notBeforeMs = nowMs;
    } else this.#pause(nowMs);
  }

  /** Records that the servers have no capacity for another session. The client backs off exponentially. */
  refused(nowMs: number): void {
    this.end();
    this.#pause(nowMs);
  }

  #pause(nowMs: number): void {
    const { retryMs, retryMsMax } = this.#options;
    this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, retryMs), pauseMaxInWaits * retryMsMax);
    // Add jitter, so that clients that lost their sessions together do not return together.
    this.#clock.spreadAnew();
    this.#notBeforeMs = this.#clock.after(nowMs, this.#pauseMs);
  }
}
