/** Retry timing: exponential backoff with jitter, adapted to recent latency. */

import { CongestionControl } from './congestion-control.js';

/** A client's retry settings. */
export interface RetryOptions {
  /**
   * The delay before the first retry. It is extended if recent replies were slow. Each further delay is 1.5 times the
   * last, up to `retryMsMax`.
   */
  readonly retryMs: number;
  readonly retryMsMax: number;
  /** Returns a number from 0 to 1 for jitter, so that the clients of a failed server do not all retry at once. */
  readonly random: () => number;
  /** Enables congestion control: the client keeps fewer requests in flight while replies are slow. */
  readonly paced?: boolean;
}

/** The retry state of a message. */
export interface Retry {
  retryAtMs: number;
  waitMs: number;
}

const backOff = 1.5;

/** The weight of the latest sample in `#usualMs`. */
const smoothing = 1 / 8;

/** One client's retry timing and next wake-up time. */
export class RetryClock {
  readonly #options: RetryOptions;
  readonly #congestion: CongestionControl | undefined;
  /** The moving average of reply latency, measured from the first transmission. */
  #usualMs = 0;
  /** The jitter factor. Requests sent together share it, so their retries fit in one bundle. */
  #spread: number;
  #wakeAtMs = Infinity;

  constructor(options: RetryOptions) {
    this.#options = options;
    this.#congestion = options.paced === true ? new CongestionControl(options.retryMs, options.retryMsMax) : undefined;
    this.#spread = this.#drawSpread();
  }

  /** A lower bound on the next deadline or retry time. */
  get wakeAtMs(): number {
    return this.#wakeAtMs;
  }

  /** Requests a wake-up no later than `timeMs`. */
  wakeBy(timeMs: number): void {
    if (timeMs < this.#wakeAtMs) this.#wakeAtMs = timeMs;
  }

  /** Overwrites the wake-up time. The caller must have considered every deadline and retry. */
  sleepUntil(timeMs: number): void {
    this.#wakeAtMs = timeMs;
  }

  /** Records a reply latency of `ms`. Congestion control (`paced`) uses the sample only if `nowMs` is given. */
  answeredAfter(ms: number, nowMs?: number): void {
    this.#usualMs += (ms - this.#usualMs) * smoothing;
    if (nowMs !== undefined) this.#congestion?.answeredAfter(ms, nowMs);
  }

  /** Whether another request may be sent while `underWay` requests are in flight. */
  allows(underWay: number, nowMs: number): boolean {
    if (this.#congestion?.allows(underWay, nowMs) ?? true) return true;
    this.wakeBy(this.#congestion?.roomAtMs ?? Infinity);
    return false;
  }

  /** Records that `count` requests in flight were abandoned. */
  gaveUp(count: number, nowMs: number): void {
    this.#congestion?.gaveUp(count, nowMs);
  }

  /** Whether congestion control is delaying requests. */
  get holdsBack(): boolean {
    return this.#congestion?.holdsBack ?? false;
  }

  /** How long before its deadline a queued request is dropped under overload; 0 without congestion control. */
  hopelessMs(timeoutMs: number): number {
    return this.#congestion?.hopelessMs(timeoutMs) ?? 0;
  }

  /**
   * The delay before a request's first retry. It follows recent latency, because needless retries make a loaded service
   * even slower.
   */
  get firstWaitMs(): number {
    const { retryMs, retryMsMax } = this.#options;
    return this.#congestion?.waitMs ?? Math.min(Math.max(retryMs, 2 * this.#usualMs), retryMsMax);
  }

  /** Adds jitter to `waitMs`, schedules a wake-up for the end of the wait, and returns that time. */
  after(nowMs: number, waitMs: number): number {
    const atMs = nowMs + Math.ceil(waitMs * this.#spread);
    this.wakeBy(atMs);
    return atMs;
  }

  /** Increases the delay of `retry`, and schedules its next attempt. */
  backOff(retry: Retry, nowMs: number): void {
    this.#congestion?.silentFor(retry.waitMs, nowMs);
    retry.waitMs = Math.min(retry.waitMs * backOff, this.#options.retryMsMax);
    retry.retryAtMs = this.after(nowMs, retry.waitMs);
  }

  /** Picks a new jitter factor for the waits that follow. */
  spreadAnew(): void {
    this.#spread = this.#drawSpread();
  }

  #drawSpread(): number {
    return 0.75 + 0.5 * this.#options.random();
  }
}
