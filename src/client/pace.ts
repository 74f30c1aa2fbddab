/**
 * How many requests a client has under way at a time. A service that is asked for more than it can do has its queues
 * full of what clients have given up by the time it is answered, and answers nobody. So a client that waits long has
 * fewer under way, and more again while answers come soon (additive increase, multiplicative decrease: Chiu and Jain,
 * 1989). What has to wait meanwhile is not asked again, and costs the service nothing.
 */

/** The share of the last answer in `#expectedMs`: who expects too little asks again in vain, so that rises soon. */
const smoothing = { up: 1 / 2, down: 1 / 8 };

/** So many times what an answer usually takes, most answers take less. */
const hopelessFactor = 3;

/** The pace of one client. */
export class Pace {
  readonly #slowMs: number;
  readonly #waitMsMax: number;
  /** One at first, since one may be a megabyte; twice as many with each round of answers that come soon. */
  #limit = 1;
  /** The most that were under way lately. A limit that was never tried is not raised (as in RFC 7661). */
  #tried = 0;
  /** Up to here the limit rises with every answer, and above it with every round of them. */
  #soon = Infinity;
  #quickestMs = Infinity;
  #expectedMs = 0;
  /** The longest wait in vain since the last answer. */
  #silentMs = 0;
  /** When the first and the last of a row of answers came that took longer than any is waited for. */
  #stalledAtMs = Infinity;
  #lateAtMs = Number.NEGATIVE_INFINITY;
  #slowedAtMs = Number.NEGATIVE_INFINITY;
  /** Until when requests count that were given up: the service has them still. In order. */
  #givenUp: number[] = [];
  #holdsBack = false;

  /** No answer that comes within `slowMs` is slow; none is waited for longer than `waitMsMax`. */
  constructor(slowMs: number, waitMsMax: number) {
    this.#slowMs = slowMs;
    this.#waitMsMax = waitMsMax;
  }

  /** Whether requests wait for the service, and not for a session or for room in its window. */
  get holdsBack(): boolean {
    return this.#holdsBack;
  }

  /** How long an answer takes, by all that is known. */
  get expectedMs(): number {
    return Math.max(this.#expectedMs, this.#silentMs);
  }

  /** How long an answer is waited for before the client asks again. */
  get waitMs(): number {
    return Math.min(Math.max(2 * this.expectedMs, this.#slowMs), this.#waitMsMax);
  }

  /**
   * What is held back, and has so long left of `timeoutMs`, would be answered too late, and others because of it. It
   * may wait a quarter of its time at least.
   */
  hopelessMs(timeoutMs: number): number {
    return this.#holdsBack ? Math.min(hopelessFactor * this.expectedMs, 0.75 * timeoutMs) : 0;
  }

  /** When one that was given up counts no more; `Infinity` where there is none. */
  get roomAtMs(): number {
    return this.#givenUp[0] ?? Infinity;
  }

  /** Whether one more may be sent where `underWay` are. */
  allows(underWay: number, nowMs: number): boolean {
    while (this.roomAtMs <= nowMs) this.#givenUp.shift();
    this.#holdsBack = underWay + this.#givenUp.length >= this.#limit;
    this.#tried = Math.max(this.#tried, underWay);
    return !this.#holdsBack;
  }

  /** An answer took `ms`. */
  answeredAfter(ms: number, nowMs: number): void {
    this.#quickestMs = Math.min(this.#quickestMs, ms);
    const offMs = this.#telling(ms, nowMs) - this.#expectedMs;
    this.#expectedMs += offMs * (offMs > 0 ? smoothing.up : smoothing.down);
    this.#silentMs = 0;
    if (ms > Math.max(this.#slowMs, this.#quickestMs + this.#slowMs / 2)) this.#slowDown(ms, nowMs);
    else if (this.#limit < 2 * (this.#tried + 1)) this.#limit += this.#limit < this.#soon ? 1 : 1 / this.#limit;
  }

  /** There was no answer for `ms`. */
  silentFor(ms: number, nowMs: number): void {
    this.#silentMs = Math.max(this.#silentMs, ms);
    // Before the first answer the way may just be long.
    if (this.#quickestMs < Infinity) this.#slowDown(ms, nowMs);
  }

  /** So many that were sent have no answer, and nobody waits for one any more. */
  gaveUp(count: number, nowMs: number): void {
    const untilMs = Math.max(nowMs + this.waitMs, this.#givenUp.at(-1) ?? 0);
    for (let i = 0; i < count; i++) this.#givenUp.push(untilMs);
  }

  /**
   * What an answer that took `ms` says of those to come. All that was under way through an election, a partition or the
   * move of a range has waited that out, once. The service is that slow only if what is asked afterwards waits as well.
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
    // What was sent before the client slowed down says nothing about the pace of now.
    if (nowMs - ms < this.#slowedAtMs) return;
    this.#slowedAtMs = nowMs;
    this.#limit = Math.max(this.#limit / 2, 1);
    this.#soon = this.#limit;
    this.#tried = 0;
  }
}
