/**
 * Client congestion control. An overloaded service fills its queues with requests that time out before it gets to them,
 * and so does no useful work. A client therefore lowers its limit on requests in flight when replies are slow, and
 * raises it while they are fast (additive increase, multiplicative decrease: Chiu and Jain, 1989). Requests over the
 * limit wait in the client, and cost the service nothing.
 */

/** The weight of the latest sample in `#expectedMs`. It rises fast, because a low estimate causes needless retries. */
const smoothing = { up: 1 / 2, down: 1 / 8 };

/** Most replies arrive within this multiple of the expected latency. */
const hopelessFactor = 3;

/** One client's congestion control state. */
export class CongestionControl {
  readonly #slowMs: number;
  readonly #waitMsMax: number;
  readonly #toleranceMsMax: number;
  /** The congestion window. It starts at 1, because a request may be a megabyte, and at first doubles every round. */
  #limit = 1;
  /** The recent peak of requests in flight. An underused limit is not raised (as in RFC 7661). */
  #tried = 0;
  /** The slow-start threshold: the limit grows by 1 per reply below it, and by 1 per round above it. */
  #soon = Infinity;
  #quickestMs = Infinity;
  #expectedMs = 0;
  /** The longest wait that has expired since the last reply. */
  #silentMs = 0;
  /** The arrival times of the first and last in a series of replies slower than `#waitMsMax`. */
  #stalledAtMs = Infinity;
  #lateAtMs = Number.NEGATIVE_INFINITY;
  #slowedAtMs = Number.NEGATIVE_INFINITY;
  /** When each abandoned request stops counting against the limit, ascending. The service may still have it queued. */
  #givenUp: number[] = [];
  #holdsBack = false;

  /** A reply within `slowMs` never counts as slow. `waitMsMax` caps the retry delay. */
  constructor(slowMs: number, waitMsMax: number) {
    this.#toleranceMsMax = 2 * slowMs;
    this.#slowMs = slowMs;
    this.#waitMsMax = waitMsMax;
  }

  /** Whether congestion control is delaying requests, as opposed to a missing session or a full session window. */
  get holdsBack(): boolean {
    return this.#holdsBack;
  }

  /** The estimated reply latency. */
  get expectedMs(): number {
    return Math.max(this.#expectedMs, this.#silentMs);
  }

  /** The delay before the first retry. */
  get waitMs(): number {
    return Math.min(Math.max(2 * this.expectedMs, this.#slowMs), this.#waitMsMax);
  }

  /**
   * How long before its deadline a delayed request is dropped. Sent any later, it would probably time out and only slow
   * other requests. A request may always wait for a quarter of `timeoutMs`.
   */
  hopelessMs(timeoutMs: number): number {
    return this.#holdsBack ? Math.min(hopelessFactor * this.expectedMs, 0.75 * timeoutMs) : 0;
  }

  /** When the next abandoned request stops counting, or `Infinity` if there is none. */
  get roomAtMs(): number {
    return this.#givenUp[0] ?? Infinity;
  }

  /** Whether another request may be sent while `underWay` requests are in flight. */
  allows(underWay: number, nowMs: number): boolean {
    while (this.roomAtMs <= nowMs) this.#givenUp.shift();
    this.#holdsBack = underWay + this.#givenUp.length >= this.#limit;
    this.#tried = Math.max(this.#tried, underWay);
    return !this.#holdsBack;
  }

  /** Records a reply with a latency of `ms`. */
  answeredAfter(ms: number, nowMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, ms);
    const offMs = this.#telling(ms, nowMs) - this.#expectedMs;
    this.#expectedMs += offMs * (offMs > 0 ? smoothing.up : smoothing.down);
    this.#silentMs = 0;
    // Without any overload, a request may wait one more round trip for the leader's previous batch.
    const toleranceMs = Math.max(this.#slowMs / 2, Math.min(this.#quickestMs, this.#toleranceMsMax));
    if (ms > Math.max(this.#slowMs, this.#quickestMs + toleranceMs)) this.#slowDown(ms, nowMs);
    else if (this.#limit < 2 * (this.#tried + 1)) this.#limit += this.#limit < this.#soon ? 1 : 1 / this.#limit;
  }

  /** Records a wait of `ms` without a reply. */
  silentFor(ms: number, nowMs: number): void {
    this.#silentMs = Math.max(this.#silentMs, ms);
    // Before the first reply, silence may only mean a long round trip.
    if (this.#quickestMs < Infinity) this.#slowDown(ms, nowMs);
  }

  /** Records that `count` requests in flight were abandoned. */
  gaveUp(count: number, nowMs: number): void {
    const untilMs = Math.max(nowMs + this.waitMs, this.#givenUp.at(-1) ?? 0);
    for (let i = 0; i < count; i++) this.#givenUp.push(untilMs);
  }

  /**
   * The latency sample for a reply that took `ms`. An election, a partition or a range move delays all requests in
   * flight once, which says nothing about load, so the sample is capped at `#waitMsMax`. It counts in full only if
   * requests sent after the stall are slow too.
   */
  #telling(ms: number, nowMs: number): number {
    const askedAtMs = nowMs - ms;
    const isLate = ms > this.#waitMsMax;
    const isOver = isLate ? askedAtMs > this.#lateAtMs + this.#waitMsMax : askedAtMs >= this.#stalledAtMs;
    if (isOver) this.#stalledAtMs = Infinity;
    if (!isLate) return ms;
    this.#lateAtMs = nowMs;
    this.#stalledAtMs = Math.min(this.#stalledAtMs, nowMs);
    return askedAtMs >= this.#stalledAtMs ? ms : this.#waitMsMax;
  }

  #slowDown(ms: number, nowMs: number): void {
    // A request sent before the last decrease says nothing about the current limit.
    if (nowMs - ms < this.#slowedAtMs) return;
    this.#slowedAtMs = nowMs;
    this.#limit = Math.max(this.#limit / 2, 1);
    this.#soon = this.#limit;
    this.#tried = 0;
  }
}
