/**
 * The initiator's side of handshakes. It runs one attempt per peer at a time, and retries until it gets an answer or
 * times out. Time and randomness are injected.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import { Channel, indexIn } from './channel.js';
import { bodyAt, cookieBytes, datagramOf, lengthOf, prologueOf, statuses, uint32 } from './datagrams.js';
import { type Initiation, initiate, type KeyPair } from './noise.js';

/** The retry interval doubles from `first` up to `most`. An attempt ends after `giveUp`. */
const answerMs = { first: 100, most: 500, giveUp: 5_000 };

/** The most forged answers to process between two hellos, because each costs as much as a handshake. */
const forgedMax = 4;

/** The dependencies of an `Initiator`. */
export interface InitiatorParts {
  readonly clusterName: string;
  /** The first one starts handshakes. */
  readonly ownKeys: () => readonly KeyPair[];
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
  readonly ownKey: Buffer;
  readonly initiation: Initiation;
  /** `undefined` until the peer replies to the last hello with a cookie. */
  cookie: Uint8Array | undefined;
  /**
   * The byte that the peer's flood filter expects from this address (./marks.ts), or 0 if it is unknown. It lets a
   * hello without a cookie pass that filter.
   */
  mark: number;
  forged: number;
  readonly beganAtMs: number;
  waitMs: number;
  nextAtMs: number;
}

/** The outcome of processing an answer. */
export type Answered = Channel | 'refused' | 'forged';

/** A transport's outgoing handshakes. */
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

  /**
   * Starts a handshake with `target`, whose public key is `remote`, unless one is in flight. `mark` is 0 if unknown.
   */
  begin(target: EndPoint, remote: Uint8Array, mark: number, nowMs: number): void {
    if (this.#indices.has(target)) return;
    const { clusterName, ownKeys, random, newIndex } = this.#parts;
    const own = ownKeys()[0] as KeyPair;
    const index = newIndex(target);
    const initiation = initiate(own, remote, prologueOf(clusterName, index), random(32));
    if (initiation === undefined) {
      this.#parts.onGivenUp(target);
      return;
    }
    const times = { beganAtMs: nowMs, waitMs: answerMs.first, nextAtMs: nowMs };
    const key = Buffer.from(remote).toString('base64');
    const attempt = {
      index,
      target,
      key,
      ownKey: own.publicKey,
      initiation,
      cookie: undefined,
      mark,
      forged: 0,
      ...times,
    };
    this.#attempts.set(index, attempt);
    this.#indices.set(target, index);
    this.#ask(attempt, nowMs);
    this.#setAlarm();
  }

  /** Ends the attempt with `target`, after success or failure. */
  end(target: EndPoint): void {
    this.#attempts.delete(this.#indices.get(target) ?? -1);
    this.#indices.delete(target);
  }

  /** Ends the attempts in which either side's key is no longer valid. */
  endUnless(isValid: (target: EndPoint, key: string, ownKey: Buffer) => boolean): void {
    for (const { target, key, ownKey } of this.#attempts.values()) if (!isValid(target, key, ownKey)) this.end(target);
  }

  /** Handles an answer. A valid one proves that the peer has the keys of the returned channel. */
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
    const { index, key, ownKey } = attempt;
    return new Channel({
      peer: source,
      key,
      ownKey,
      index,
      remoteIndex: uint32(payload, 1),
      keys,
      isMine: true,
      madeAtMs: nowMs,
    });
  }

  /** Resends the hello with the received cookie. Returns `false` if no cookie was expected. */
  onCookie(source: EndPoint, datagram: Uint8Array, nowMs: number): boolean {
    const attempt = this.#attempts.get(indexIn(datagram));
    // Accept one cookie per retry, so that forged cookies cannot trigger unlimited hellos.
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
        // The cookie may have expired. The peer sends a new one if it still needs it.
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
