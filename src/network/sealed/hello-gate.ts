/**
 * Which handshakes a node has time for. One costs some hundred microseconds, and anybody can ask for it: under load
 * only who shows by a cookie that it is where it says (WireGuard, Donenfeld, NDSS 2017, section 5.3), and of these only
 * so many. Who spoke here before does not wait behind strangers.
 */
import { timingSafeEqual } from 'node:crypto';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Marks } from './marks.js';
import { macOf } from './noise.js';

/** What is done in one period, at most. */
const periodMs = 100;
/** Handshakes of whoever asks. */
const freeMax = 16;
/** Under load: of strangers who came with a cookie, one for each end point. */
const provedMax = 48;
/** Short answers of each kind, cookies and word that keys are lost: first ones to an end point, and further ones. */
const wordsMax = { first: 512, further: 32 } as const;
/** Cookies besides for those who are known, in whose name others may ask. */
const knownCookiesMax = 512;

/** So many strangers get a cookie in a second, at most. */
export const cookiesASecond = (wordsMax.first * 1000) / periodMs;

/** Once more have asked than are free, none is for so long: a flood would get them all. */
const loadMs = 1_000;

/** A cookie is good for one to two of these. */
const secretMsMax = 60_000;

/** What becomes of a hello. */
export type Verdict = 'take' | 'askForCookie' | 'drop';

/** The short answers of one kind in one period. Who asks all the time does not take those of who asks once. */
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

/** Decides by counts, and by the time that it is told. */
export class HelloGate {
  readonly #random: (bytes: number) => Buffer;
  readonly #marks: Marks;
  /** The second is the one before. */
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

  /** `isKnown`: the source is a member's or an administrator's, or has keys already. */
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

  /** Proves to this node that its bearer receives what is sent to `source`. */
  cookieFor(source: EndPoint): Buffer {
    return this.#cookieOf(source, this.#secrets[0]);
  }

  /** Whether there is time to tell `source` that its keys are lost, which is counted. */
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
