/**
 * A client for a system without sessions. As in Viewstamped Replication (Liskov and Cowling, 2012, section 4), it
 * numbers its requests and keeps one in flight, which it retries until a reply arrives or the timeout expires.
 */
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { type Closed, closedError, type Timeout, timedOut } from './failure.js';
import { type Ended, type Request, RequestCore } from './request-core.js';
import type { Retry, RetryOptions } from './retry-clock.js';
import type { ClientEffects } from './session-port.js';

/** The request and reply messages of a service without sessions. */
export interface ClientWords<M, Asked, Answer> {
  /** The nodes to send to. The client tries one at a time, and moves to the next if there is no reply. */
  readonly targets: readonly EndPoint[];
  /** Additional nodes that may reply, although the client sends them no requests. */
  readonly repliers?: readonly EndPoint[];
  /**
   * Builds the request message. It may arrive more than once, at several targets, or after the client has timed out. A
   * server that must execute it only once deduplicates by client and `seqno`.
   */
  readonly request: (asked: Asked, seqno: number) => M;
  /** Extracts the answer from a target's message. Returns `undefined` if it is not the reply to this request. */
  readonly answer: (asked: Asked, seqno: number, message: M) => Answer | undefined;
  /**
   * Extracts a leader hint from a target's message: the node that should get this request instead. The client resends
   * it there at once. A hint that names no other node of `targets` is ignored.
   */
  readonly redirect?: (asked: Asked, seqno: number, message: M) => EndPoint | undefined;
  /**
   * Whether the retries of a request stay with the node that got it, until that node redirects it. Use it if each node
   * recognizes only its own duplicates, so that a second node would execute the request again.
   */
  readonly isPinned?: (asked: Asked) => boolean;
  /**
   * For transformers that number packets: adds the number `transmission` to an outgoing message. It starts at the first
   * `seqno`, and grows with every packet that the client sends, retries included.
   */
  readonly stamp?: (message: M, transmission: number) => M;
}

/** A request's answer, or an error that says whether the request may have executed. */
export type AskingOutcome<Answer> = E.Either<Timeout | Closed, Answer>;

interface Question<Asked> extends Request<Asked>, Retry {
  readonly sentAtMs: number;
}

/** Chooses the node for a request's first transmission or for a timed retry; `undefined` leaves it to the client. */
type Route = (transmission: 'first' | 'retry') => EndPoint | undefined;

/**
 * Whether to give up early on a request whose retries must stay with `node` (`isPinned`). Its outcome is then unknown.
 */
type GivesUp = (node: EndPoint, waitedMs: number) => boolean;

/** The client as a deterministic state machine: a `SessionPort` drives it on a socket, `askingUsers` in simulation. */
export class AskingCore<M, Asked, Answer> extends RequestCore<M, Asked, AskingOutcome<Answer>> {
  readonly #words: ClientWords<M, Asked, Answer>;
  readonly #route: Route | undefined;
  readonly #givesUp: GivesUp | undefined;
  #outstanding: Question<Asked> | undefined;
  /** The index of the current target. */
  #target = 0;
  #transmission: number;
  /** Hints followed since the request or its last timed retry was sent. */
  #redirects = 0;
  protected readonly failed = E.left;

  /** `seqno` is the first request's sequence number and ID. It must exceed all that this endpoint has used before. */
  constructor(
    words: ClientWords<M, Asked, Answer>,
    seqno: number,
    effects: ClientEffects<M, AskingOutcome<Answer>>,
    retries: RetryOptions,
    route?: Route,
    givesUp?: GivesUp,
  ) {
    super(retries, effects, seqno);
    if (words.targets.length === 0) throw new RangeError('a client needs at least one target node');
    this.#words = words;
    this.#route = route;
    this.#givesUp = givesUp;
    this.#transmission = seqno;
  }

  onPacket(source: EndPoint, message: M, nowMs: number): void {
    const question = this.#outstanding;
    if (question === undefined || !this.isServer(source)) return;
    const answer = this.#words.answer(question.asked, question.id, message);
    if (answer === undefined) {
      this.#follow(question, source, message);
      return;
    }
    if (this.#words.targets.includes(source)) this.#target = this.#words.targets.indexOf(source);
    this.clock.answeredAfter(nowMs - question.sentAtMs, nowMs);
    this.#outstanding = undefined;
    this.end([[question.id, E.right(answer)]]);
    this.advance(nowMs);
  }

  protected isServer(source: EndPoint): boolean {
    return this.#words.targets.includes(source) || this.#words.repliers?.includes(source) === true;
  }

  protected advance(nowMs: number): void {
    const request = this.#outstanding === undefined ? this.waiting.shift() : undefined;
    if (request === undefined) return;
    const waitMs = this.clock.firstWaitMs;
    this.#outstanding = { sentAtMs: nowMs, waitMs, retryAtMs: this.clock.after(nowMs, waitMs), ...request };
    this.#redirects = 0;
    this.#reroute('first');
    this.#send(this.#outstanding);
  }

  protected takeOverdue(nowMs: number): readonly Ended<AskingOutcome<Answer>>[] {
    const question = this.#outstanding;
    if (question === undefined || (nowMs < question.deadlineMs && !this.#isHopeless(question, nowMs))) return [];
    this.#outstanding = undefined;
    this.#askNext();
    return [[question.id, E.left(timedOut(question.timeoutMs, true))]];
  }

  protected askAgain(nowMs: number): void {
    const question = this.#outstanding;
    if (question === undefined || nowMs < question.retryAtMs) return;
    const moves = this.#words.isPinned?.(question.asked) !== true;
    if (moves) this.#askNext();
    this.clock.backOff(question, nowMs);
    this.#redirects = 0;
    if (moves) this.#reroute('retry');
    this.#send(question);
  }

  protected nextWakeMs(): number {
    const { deadlineMs = Infinity, retryAtMs = Infinity } = this.#outstanding ?? {};
    return Math.min(deadlineMs, retryAtMs);
  }

  protected leaveAll(): readonly Ended<AskingOutcome<Answer>>[] {
    const question = this.#outstanding;
    this.#outstanding = undefined;
    return question === undefined ? [] : [[question.id, E.left(closedError(true))]];
  }

  #isHopeless({ asked, sentAtMs }: Question<Asked>, nowMs: number): boolean {
    const { isPinned, targets } = this.#words;
    return isPinned?.(asked) === true && this.#givesUp?.(targets[this.#target] as EndPoint, nowMs - sentAtMs) === true;
  }

  #follow(question: Question<Asked>, source: EndPoint, message: M): void {
    const { targets, redirect } = this.#words;
    const leader = redirect?.(question.asked, question.id, message);
    if (leader === undefined || leader === source || source !== targets[this.#target] || !targets.includes(leader))
      return;
    // During an election two nodes may name each other. Without a limit, the request would bounce between them at
    // network speed.
    if (this.#redirects++ >= targets.length) return;
    this.#target = targets.indexOf(leader);
    this.#send(question);
  }

  #reroute(transmission: 'first' | 'retry'): void {
    const target = this.#route?.(transmission);
    if (target !== undefined && this.#words.targets.includes(target))
      this.#target = this.#words.targets.indexOf(target);
  }

  /** Moves on to the next target, because the current one has not replied. */
  #askNext(): void {
    this.#target = (this.#target + 1) % this.#words.targets.length;
    this.clock.spreadAnew();
  }

  #send({ asked, id }: Question<Asked>): void {
    const target = this.#words.targets[this.#target] as EndPoint;
    const message = this.#words.request(asked, id);
    this.effects.send([target], this.#words.stamp?.(message, this.#transmission++) ?? message);
  }
}
