/**
 * Rate-limits handshakes, which any sender can request and which cost a few hundred microseconds each. Under load, a
 * sender must first prove its address with a cookie (WireGuard, Donenfeld, NDSS 2017, section 5.3). Known peers have
 * their own allowance, so unknown senders cannot crowd them out.
 */
import { timingSafeEqual } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Marks } from './marks.js';
import { macOf } from './noise.js';

/** The limits below apply per period. */
const periodMs = 100;
/** Handshakes accepted without a cookie. */
const freeMax = 16;
/** Handshakes accepted under load from unknown senders with a cookie, at most one per endpoint. */
const provedMax = 48;
/** Limits on `cookie` replies and, separately, on `lost` replies: first replies to an endpoint, and repeats. */
const wordsMax = { first: 512, further: 32 } as const;
/** Extra cookies for known peers. They are limited too, because their addresses can be forged. */
const knownCookiesMax = 512;

/** The maximum number of unknown senders that get a cookie per second. */
export const cookiesASecond = (wordsMax.first * 1000) / periodMs;

/**
 * Once `freeMax` is exceeded, cookies are required for this long. Otherwise a flood would use up the allowance again in
 * every period.
 */
const loadMs = 1_000;

/** The rotation period of the cookie secret. A cookie stays valid through one rotation. */
const secretMsMax = 60_000;

/** How to handle a hello, the first message of a handshake. */
export type Verdict = 'take' | 'askForCookie' | 'drop';

/** A period's budget for a kind of reply. Repeats count separately, so that a busy sender cannot starve others. */
class Words {
  readonly #answered = new Set<EndPoint>();
  #further = 0;

  take(source: EndPoint): boolean {
    if (this.#answered.has(source)) return this.#further++ < wordsMax.further;
    if (this.#answered.size >= wordsMax.first) return false;
    this.#answered.add(source);
    return true;
  }
}

/** The handshake rate limiter. The caller supplies the time. */
export class HelloGate {
  readonly #random: (bytes: number) => Buffer;
  readonly #marks: Marks;
  /** The current secret and the previous one. */
  #secrets: readonly [Buffer, Buffer];
  #secretAtMs: number;
  #periodAtMs = Number.NEGATIVE_INFINITY;
  #loadedUntilMs = Number.NEGATIVE_INFINITY;
  #asked = 0;
  #knownCookies = 0;
  #cookies = new Words();
  #losts = new Words();
  #strangers = 0;
  readonly #proved = new Set<EndPoint>();

  constructor(random: (bytes: number) => Buffer, marks: Marks, nowMs: number) {
    this.#random = random;
    this.#marks = marks;
    this.#secrets = [random(32), random(32)];
    this.#secretAtMs = nowMs;
  }

  /** `isKnown` means that the source is a member or an administrator, or already has a channel. */
  judge(source: EndPoint, cookie: Uint8Array, isKnown: boolean, nowMs: number): Verdict {
    this.#turn(nowMs);
    if (++this.#asked > freeMax) this.#loadedUntilMs = nowMs + loadMs;
    if (nowMs >= this.#loadedUntilMs) return 'take';
    if (!this.#isCookieOf(source, cookie)) {
      const isAnswered = (isKnown && this.#knownCookies++ < knownCookiesMax) || this.#cookies.take(source);
      return isAnswered ? 'askForCookie' : 'drop';
    }
    if (this.#proved.has(source) || (!isKnown && this.#strangers >= provedMax)) return 'drop';
    this.#proved.add(source);
    if (!isKnown) this.#strangers++;
    return 'take';
  }

  /** A cookie, which proves to this node that its bearer can receive datagrams at `source`. */
  cookieFor(source: EndPoint): Buffer {
    return this.#cookieOf(source, this.#secrets[0]);
  }

  /** Whether the budget allows a `lost` reply to `source`. The call counts against that budget. */
  maySayLost(source: EndPoint, nowMs: number): boolean {
    this.#turn(nowMs);
    return this.#losts.take(source);
  }

  #cookieOf(source: EndPoint, secret: Buffer): Buffer {
    return this.#marks.put(macOf(Buffer.from(source), secret), source);
  }

  #isCookieOf(source: EndPoint, cookie: Uint8Array): boolean {
    if (cookie.every((byte) => byte === 0)) return false;
    return this.#secrets.some((secret) => timingSafeEqual(this.#cookieOf(source, secret), cookie));
  }

  #turn(nowMs: number): void {
    if (nowMs - this.#secretAtMs >= secretMsMax) {
      const isOld = nowMs - this.#secretAtMs >= 2 * secretMsMax;
      this.#secrets = [this.#random(32), isOld ? this.#random(32) : this.#secrets[0]];
      this.#secretAtMs = nowMs;
    }
    if (nowMs - this.#periodAtMs < periodMs) return;
    this.#periodAtMs = nowMs;
    this.#asked = 0;
    this.#knownCookies = 0;
    this.#cookies = new Words();
    this.#losts = new Words();
    this.#strangers = 0;
    this.#proved.clear();
  }
}
