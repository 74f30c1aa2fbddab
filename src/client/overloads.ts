/**
 * Backs off from overloaded servers (docs/adr/0027-client-congestion-control.md). A congestion window never falls below
 * one request, and that request is retried. A few hundred clients can therefore keep a server so far behind that every
 * request times out, long after the load has dropped.
 *
 * Silence does not show that, because a dead server is silent too, and its return must be noticed quickly. An
 * overloaded server keeps answering requests that the client has given up. The client then *rests* after each message,
 * for a time that grows with the span of those late answers. A server that resumes after a stall sends its late answers
 * all at once, and so causes no rest.
 */
import type { RetryOptions } from './retry-clock.js';

/** A rest as a multiple of the span of the late answers. With 1, a backlog takes about a fifth longer to drain. */
const restPerSpan = 3;

/** The longest rest, as a multiple of `retryMsMax` or of the expired timeout, whichever is less. */
const restFactorMax = 8;

/** A server that sends no late answer for this many times the longest rest is no longer overloaded, or is down. */
const silentRestsMax = 3;

/** A server at which a request has timed out, and that has answered none in time since. */
interface Overload {
  /** Requests with a short timeout may fail on a healthy server, and must not hold up other requests for long. */
  restMsMax: number;
  firstLateAtMs: number;
  lastLateAtMs: number;
  restsUntilMs: number;
}

/** One client's view of its servers, which it numbers itself. It is inactive without congestion control. */
export class Overloads {
  readonly #options: RetryOptions;
  readonly #byServer = new Map<number, Overload>();

  constructor(options: RetryOptions) {
    this.#options = options;
  }

  /** Records that a request has timed out while it waited for `server`. */
  timedOut(server: number, timeoutMs: number): void {
    const { paced, retryMsMax } = this.#options;
    if (paced !== true) return;
    const restMsMax = restFactorMax * Math.min(timeoutMs, retryMsMax);
    const overload = this.#byServer.get(server);
    if (overload !== undefined) overload.restMsMax = Math.max(overload.restMsMax, restMsMax);
    else this.#byServer.set(server, { restMsMax, firstLateAtMs: -Infinity, lastLateAtMs: -Infinity, restsUntilMs: 0 });
  }

  /** Records an answer for which no request waits. */
  answeredLate(server: number, nowMs: number): void {
    const overload = this.#byServer.get(server);
    if (overload === undefined) return;
    if (isForgotten(overload, nowMs)) overload.firstLateAtMs = nowMs;
    overload.lastLateAtMs = nowMs;
  }

  /** Records the answer to a pending request. Returns whether that ends a rest. */
  answered(server: number, nowMs: number): boolean {
    if (this.#byServer.size === 0) return false;
    const wasResting = nowMs < this.restsUntilMs(server);
    this.#byServer.delete(server);
    return wasResting;
  }

  /** Records that a session has opened. Its first request must not wait for the rest that the `open` began. */
  opened(server: number): void {
    const overload = this.#byServer.get(server);
    if (overload !== undefined) overload.restsUntilMs = 0;
  }

  /** Records a message to `server`, which begins a rest if the server is overloaded. */
  sent(server: number, nowMs: number): void {
    const overload = this.#byServer.get(server);
    if (overload === undefined || !this.isOverloaded(server, nowMs)) return;
    const restMs = Math.min(restPerSpan * (overload.lastLateAtMs - overload.firstLateAtMs), overload.restMsMax);
    overload.restsUntilMs = nowMs + Math.ceil(restMs * (0.5 + this.#options.random() / 2));
  }

  /** Whether `server` keeps answering too late. */
  isOverloaded(server: number, nowMs: number): boolean {
    const overload = this.#byServer.get(server);
    return overload !== undefined && overload.lastLateAtMs > overload.firstLateAtMs && !isForgotten(overload, nowMs);
  }

  /** Until this time, `server` gets no request, retry or probe. */
  restsUntilMs(server: number): number {
    return this.#byServer.get(server)?.restsUntilMs ?? 0;
  }
}

const isForgotten = ({ lastLateAtMs, restMsMax }: Overload, nowMs: number): boolean =>
  nowMs - lastLateAtMs > silentRestsMax * restMsMax;
