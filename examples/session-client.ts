/**
 * A session client built from `ironkeel/client`, for a counter that executes each increment at most once. It opens a
 * session, keeps several requests in flight, retries them, and fails each at its deadline.
 */
import {
  type ClientEffects,
  closedError,
  type Ended,
  type EndPoint,
  type Request,
  RequestCore,
  type Retry,
  type RetryOptions,
  type SessionFailure,
  SessionOpener,
  SessionWindow,
  sessionExpired,
  timedOut,
} from 'ironkeel/client';

/**
 * Clients send `open` and `increment`, and the server sends the rest. `token` is the client's secret: the server
 * ignores requests without it. Every seqno below `floor` is settled, so the server can discard those replies.
 */
export type CountMessage =
  | { readonly tag: 'open'; readonly token: number }
  | { readonly tag: 'opened'; readonly token: number; readonly session: number }
  | {
      readonly tag: 'increment';
      readonly session: number;
      readonly token: number;
      readonly seqno: number;
      readonly floor: number;
      readonly by: number;
    }
  | { readonly tag: 'count'; readonly session: number; readonly seqno: number; readonly count: number }
  | { readonly tag: 'expired'; readonly session: number };

/** The outcome of an increment. */
export type CountOutcome =
  { readonly tag: 'count'; readonly count: number } | { readonly tag: 'failed'; readonly error: SessionFailure };

/** The options of a client. `window` is the number of seqnos, starting at the floor, that the server accepts. */
export interface CountClientOptions extends RetryOptions {
  readonly server: EndPoint;
  readonly window: number;
  /** Generates a session token, as `drawToken` from `ironkeel/client` does. */
  readonly token: () => number;
}

interface Session {
  readonly id: number;
  readonly token: number;
}

interface Pending extends Request<number>, Retry {
  seqno: number;
  readonly sentAtMs: number;
}

const failed = (error: SessionFailure): CountOutcome => ({ tag: 'failed', error });

/** A client with one session. A request is the amount to add. A `SessionPort` or the simulator drives it. */
export class CountClient extends RequestCore<CountMessage, number, CountOutcome> {
  readonly #options: CountClientOptions;
  readonly #opener: SessionOpener<CountMessage & { tag: 'open' }, undefined>;
  #window: SessionWindow<Session, Pending> | undefined;
  protected readonly failed = failed;

  constructor(options: CountClientOptions, effects: ClientEffects<CountMessage, CountOutcome>) {
    super(options, effects);
    this.#options = options;
    this.#opener = new SessionOpener(options, this.clock);
  }

  onPacket(source: EndPoint, message: CountMessage, nowMs: number): void {
    if (!this.isServer(source)) return;
    const window = this.#window;
    if (message.tag === 'opened' && message.token === this.#opener.underWay?.message.token) {
      this.#opener.end();
      const session: Session = { id: message.session, token: message.token };
      this.#window = new SessionWindow({ session, next: 0, openedAtMs: nowMs }, this.#options.window);
    } else if (message.tag === 'count' && message.session === window?.session.id) {
      const pending = window.get(message.seqno);
      if (pending === undefined) return;
      window.remove(pending);
      this.clock.answeredAfter(nowMs - pending.sentAtMs, nowMs);
      this.end([[pending.id, { tag: 'count', count: message.count }]]);
    } else if (message.tag === 'expired' && message.session === window?.session.id) {
      this.#opener.expired(window.openedAtMs, nowMs);
      this.end(this.#leave(sessionExpired));
    }
    this.advance(nowMs);
  }

  protected isServer(source: EndPoint): boolean {
    return source === this.#options.server;
  }

  /** Sends as many waiting requests as the window allows, or opens a session if there is none. */
  protected advance(nowMs: number): void {
    if (this.waiting.empty) return;
    const window = this.#window;
    if (window === undefined) {
      const open = this.#opener.begin(nowMs, undefined, () => ({ tag: 'open', token: this.#options.token() }));
      if (open !== undefined) this.#send(open);
      return;
    }
    while (!window.full) {
      const request = this.waiting.shift();
      if (request === undefined) return;
      const waitMs = this.clock.firstWaitMs;
      const pending = { ...request, seqno: 0, sentAtMs: nowMs, waitMs, retryAtMs: this.clock.after(nowMs, waitMs) };
      window.add(pending);
      this.#increment(window, pending);
    }
  }

  protected takeOverdue(nowMs: number): readonly Ended<CountOutcome>[] {
    const overdue = this.#window?.all().filter(({ deadlineMs }) => nowMs >= deadlineMs) ?? [];
    for (const pending of overdue) this.#window?.remove(pending);
    return overdue.map(({ id, timeoutMs }) => [id, failed(timedOut(timeoutMs, true))]);
  }

  protected askAgain(nowMs: number): void {
    if (!this.busy) this.#opener.end();
    this.clock.spreadAnew();
    const opening = this.#opener.due(nowMs);
    if (opening !== undefined) {
      this.#opener.again(opening, nowMs);
      this.#send(opening.message);
    }
    const window = this.#window;
    for (const pending of window?.all() ?? []) {
      if (window === undefined || nowMs < pending.retryAtMs) continue;
      this.clock.backOff(pending, nowMs);
      this.#increment(window, pending);
    }
  }

  protected nextWakeMs(): number {
    const times = this.#window?.all().flatMap(({ deadlineMs, retryAtMs }) => [deadlineMs, retryAtMs]) ?? [];
    return Math.min(this.#opener.retryAtMs, ...times);
  }

  protected leaveAll(): readonly Ended<CountOutcome>[] {
    this.#opener.end();
    return this.#leave(closedError(true));
  }

  /** Abandons the session, and fails every request in flight with `error`. */
  #leave(error: SessionFailure): readonly Ended<CountOutcome>[] {
    const sent = this.#window?.all() ?? [];
    this.#window = undefined;
    return sent.map(({ id }) => [id, failed(error)]);
  }

  #increment({ session, floor }: SessionWindow<Session, Pending>, { seqno, asked: by }: Pending): void {
    this.#send({ tag: 'increment', session: session.id, token: session.token, seqno, floor, by });
  }

  #send(message: CountMessage): void {
    this.effects.send([this.#options.server], message);
  }
}
