/**
 * The side of handshakes that begins them: one attempt at a time for each peer, repeated until it is answered or given
 * up. Time and random bytes come in.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import { Channel, indexIn } from './channel.js';
import { bodyAt, cookieBytes, datagramOf, lengthOf, prologueOf, statuses, uint32 } from './datagrams.js';
import { type Initiation, initiate, type KeyPair } from './noise.js';

/** The waits for an answer, doubled up to the greatest, and after which there will be none. */
const answerMs = { first: 100, most: 500, giveUp: 5_000 };

/** Forged answers that are looked at between two hellos: each costs as much as a handshake. */
const forgedMax = 4;

/** What an `Initiator` works on. */
export interface InitiatorParts {
  readonly clusterName: string;
  readonly own: KeyPair;
  readonly random: (bytes: number) => Buffer;
  readonly time: TransportTime;
  /** An index that is not in use, for keys with `peer`. */
  readonly newIndex: (peer: EndPoint) => number;
  readonly emit: (target: EndPoint, datagram: Buffer) => void;
  readonly onGivenUp: (target: EndPoint) => void;
}

interface Attempt {
  readonly index: number;
  readonly target: EndPoint;
  readonly key: string;
  readonly initiation: Initiation;
  /** `undefined` until one has come for the last hello. */
  cookie: Uint8Array | undefined;
  /** This side's mark there, as far as it is known, which stands in for a cookie before a sieve (./marks.ts). */
  mark: number;
  forged: number;
  readonly beganAtMs: number;
  waitMs: number;
  nextAtMs: number;
}

/** What came of an answer. */
export type Answered = Channel | 'refused' | 'forged';

/** The attempts of one transport. */
export class Initiator {
  readonly #parts: InitiatorParts;
  readonly #attempts = new Map<number, Attempt>();
  readonly #indices = new Map<EndPoint, number>();
  readonly #alarm: Alarm;

  constructor(parts: InitiatorParts) {
    this.#parts = parts;
    this.#alarm = new Alarm(parts.time, () => this.#onAlarm());
  }

  /** Whether an attempt has this index. */
  has(index: number): boolean {
    return this.#attempts.has(index);
  }

  /** Asks who has the key `remote` at `target`, unless it is being asked. `mark`: 0 where none is known. */
  begin(target: EndPoint, remote: Uint8Array, mark: number, nowMs: number): void {
    if (this.#indices.has(target)) return;
    const { clusterName, own, random, newIndex } = this.#parts;
    const index = newIndex(target);
    const initiation = initiate(own, remote, prologueOf(clusterName, index), random(32));
    if (initiation === undefined) {
      this.#parts.onGivenUp(target);
      return;
    }
    const times = { beganAtMs: nowMs, waitMs: answerMs.first, nextAtMs: nowMs };
    const key = Buffer.from(remote).toString('base64');
    const attempt = { index, target, key, initiation, cookie: undefined, mark, forged: 0, ...times };
    this.#attempts.set(index, attempt);
    this.#indices.set(target, index);
    this.#ask(attempt, nowMs);
    this.#setAlarm();
  }

  /** There are keys, or will be none. */
  end(target: EndPoint): void {
    this.#attempts.delete(this.#indices.get(target) ?? -1);
    this.#indices.delete(target);
  }

  /** Ends the attempts whose peer's key is no longer valid. */
  endUnless(isValid: (target: EndPoint, key: string) => boolean): void {
    for (const { target, key } of this.#attempts.values()) if (!isValid(target, key)) this.end(target);
  }

  /** Takes an answer; the keys, which the other side has shown to have. */
  onAnswer(source: EndPoint, datagram: Uint8Array, nowMs: number): Answered {
    const attempt = this.#attempts.get(indexIn(datagram));
    if (attempt === undefined || attempt.target !== source || attempt.forged >= forgedMax) return 'forged';
    const finished = attempt.initiation.finish(datagram.subarray(bodyAt));
    if (finished === undefined) {
      attempt.forged++;
      return 'forged';
    }
    this.end(source);
    const { payload, keys } = finished;
    if (payload[0] !== statuses.taken) return 'refused';
    const { index, key } = attempt;
    return new Channel({
      peer: source,
      key,
      index,
      remoteIndex: uint32(payload, 1),
      keys,
      isMine: true,
      madeAtMs: nowMs,
    });
  }

  /** Takes a cookie, and comes again with it; whether it was asked for. */
  onCookie(source: EndPoint, datagram: Uint8Array, nowMs: number): boolean {
    const attempt = this.#attempts.get(indexIn(datagram));
    // One for each hello, so that forged ones do not make this side send more than it would.
    if (attempt === undefined || attempt.target !== source || attempt.cookie !== undefined) return false;
    attempt.cookie = Uint8Array.from(datagram.subarray(bodyAt));
    attempt.mark = datagram[bodyAt] as number;
    this.#ask(attempt, nowMs);
    return true;
  }

  /** Ends all attempts. */
  clear(): void {
    this.#alarm.clear();
    this.#attempts.clear();
    this.#indices.clear();
  }

  #ask(attempt: Attempt, nowMs: number): void {
    const hello = datagramOf('hello', attempt.index, lengthOf.hello);
    hello.set(attempt.cookie ?? new Uint8Array(cookieBytes).fill(attempt.mark, 0, 1), bodyAt);
    hello.set(attempt.initiation.hello, bodyAt + cookieBytes);
    attempt.nextAtMs = nowMs + attempt.waitMs;
    attempt.waitMs = Math.min(2 * attempt.waitMs, answerMs.most);
    attempt.forged = 0;
    this.#parts.emit(attempt.target, hello);
  }

  #setAlarm(): void {
    const nextMs = Math.min(...[...this.#attempts.values()].map(({ nextAtMs }) => nextAtMs));
    if (nextMs < Number.POSITIVE_INFINITY) this.#alarm.set(nextMs);
  }

  #onAlarm(): void {
    const nowMs = this.#parts.time.nowMs();
    for (const attempt of [...this.#attempts.values()]) {
      if (nowMs < attempt.nextAtMs) continue;
      if (nowMs - attempt.beganAtMs < answerMs.giveUp) {
        // An old cookie is no longer taken: the next answer brings another.
        attempt.cookie = undefined;
        this.#ask(attempt, nowMs);
      } else {
        this.end(attempt.target);
        this.#parts.onGivenUp(attempt.target);
      }
    }
    this.#setAlarm();
  }
}
