/**
 * A client's sessions: the current one, its replacement, the pending `open`, and retired sessions that still have
 * requests in flight.
 */
import type { RetryClock } from '../../../src/client/retry-clock.js';
import { SessionOpener } from '../../../src/client/session-opener.js';
import { SessionWindow } from '../../../src/client/session-window.js';
import type { Message, Session } from '../shared/messages.js';
import type { HostDirectory } from './directory.js';
import type { ClientCoreOptions, ClientEffects } from './options.js';
import { type Pending, silencesPerHost, type Window } from './pending.js';
import { sameSession } from './requests.js';

/**
 * The maximum number of replaced sessions that still have requests in flight. Without a limit, requests to a dead host
 * would make the client open ever more sessions, and hosts would expire those of other clients.
 */
const leftOpenMax = 8;

/** The hosts to ask for a session, starting with the one whose `directory` number is `anyHost`. */
export interface Openers {
  readonly anyHost: number;
  readonly directory: HostDirectory;
  /** Called before each `open`. Returns false if the host must not get it now. */
  readonly mayAsk: (host: number, nowMs: number) => boolean;
}

/**
 * Chooses the session for each request. A session is replaced when it is old, or when an unanswered request has blocked
 * an unordered session's window for too long. An ordered session must drain first, to preserve order. An unordered
 * session finishes its pending requests alongside the new one.
 */
export class Sessions {
  readonly #options: ClientCoreOptions;
  readonly #effects: ClientEffects;
  readonly #opener: SessionOpener<Message<'open'>, number>;
  #current: Window | undefined;
  /** The opened session that will replace `#current`. */
  #fresh: Window | undefined;
  /** Retired sessions with requests in flight. */
  readonly #leftOpen = new Set<Window>();
  readonly #directory: HostDirectory;
  readonly #mayAsk: Openers['mayAsk'];
  #wasAnswered = false;
  #anyHost: number;

  constructor(
    options: ClientCoreOptions,
    clock: RetryClock,
    { anyHost, directory, mayAsk }: Openers,
    effects: ClientEffects,
  ) {
    this.#options = options;
    this.#effects = effects;
    this.#opener = new SessionOpener(options, clock);
    this.#directory = directory;
    this.#anyHost = anyHost;
    this.#mayAsk = mayAsk;
  }

  /** The session in use. */
  get current(): Window | undefined {
    return this.#current;
  }

  /** The pending requests of all sessions, in a new array. */
  outstanding(): readonly Pending[] {
    const inUse = this.#current?.all() ?? [];
    return this.#leftOpen.size === 0 ? inUse : [...[...this.#leftOpen].flatMap((window) => window.all()), ...inUse];
  }

  /** The window of `session`, if that is open. */
  windowOf(session: Session): Window | undefined {
    const current = this.#current;
    if (current !== undefined && sameSession(current.session, session)) return current;
    for (const window of this.#leftOpen) if (sameSession(window.session, session)) return window;
    return undefined;
  }

  /** Called when a request in `window` settles. Drops a retired session once it is empty. */
  settledIn(window: Window): void {
    if (window.size === 0) this.#leftOpen.delete(window);
  }

  /** The `HostDirectory` number of the host to try when a key's owner is unknown. */
  get anyHost(): number {
    return this.#anyHost;
  }

  /** How far the retries of the pending `open` have backed off. */
  get openWaitMs(): number {
    return this.#opener.underWay?.waitMs ?? 0;
  }

  /** When the pending `open` is retried. */
  get retryAtMs(): number {
    return this.#opener.retryAtMs;
  }

  /**
   * The window for new requests, or `undefined` if a session must open or drain first. Starts opening a session if one
   * is needed and `wanted`.
   */
  windowFor(nowMs: number, wanted: boolean): Window | undefined {
    const current = this.#current;
    if (current !== undefined && !this.#isOver(current, nowMs)) return current;
    const mayLeave = current === undefined || current.size === 0 || this.#mayLeaveOpen;
    const fresh = this.#fresh;
    if (fresh === undefined || (mayLeave && this.#aged(fresh, nowMs))) {
      if (wanted || (current !== undefined && current.size > 0)) this.#open(nowMs);
      return current !== undefined && current.size > 0 ? current : undefined;
    }
    if (!mayLeave) return this.#options.ordered ? undefined : current;
    if (current !== undefined && current.size > 0) this.#leftOpen.add(current);
    this.#current = fresh;
    this.#fresh = undefined;
    return fresh;
  }

  /** Handles `opened`. Returns whether it answers the pending `open`. */
  onOpened(session: Session, nowMs: number): boolean {
    if (this.#opener.underWay?.message.nonce !== session.nonce) return false;
    this.#opener.end();
    this.#wasAnswered = true;
    this.#fresh = new SessionWindow({ session, next: 0, openedAtMs: nowMs }, this.#options.window);
    return true;
  }

  /** Whether it is time to ask for a session again. */
  isDue(nowMs: number): boolean {
    return this.#opener.due(nowMs) !== undefined;
  }

  /** Retries the pending `open`, periodically switching hosts. */
  askAgain(nowMs: number): void {
    const opening = this.#opener.due(nowMs);
    if (opening === undefined) return;
    const { reliableHost } = this.#options;
    this.#opener.again(opening, nowMs);
    // Until the first reply, switch on every attempt: the configuration may list hosts that are down or have left.
    const turn = (!this.#wasAnswered || opening.tries % silencesPerHost === 0) && reliableHost === undefined;
    if (turn) this.#anyHost = this.#directory.after(this.#anyHost, 1);
    this.#ask(opening.message, nowMs);
  }

  /**
   * Stops opening a session, because all requests have timed out. The next attempt goes to another host: with short
   * timeouts, the client could otherwise keep asking a dead host.
   */
  endQuestion(): void {
    if (this.#options.reliableHost === undefined && this.#opener.underWay !== undefined)
      this.#anyHost = this.#directory.after(this.#anyHost, 1);
    this.#opener.end();
  }

  /** Abandons a session with its pending requests. */
  leave(window: Window): void {
    this.#leftOpen.delete(window);
    if (window === this.#current) this.#current = undefined;
  }

  /** Records that a session has expired. */
  expired(window: Window, nowMs: number): void {
    this.#opener.expired(window.openedAtMs, nowMs);
  }

  /** Abandons all sessions. */
  close(): void {
    this.#leftOpen.clear();
    this.#current = undefined;
    this.#fresh = undefined;
    this.#opener.end();
  }

  get #mayLeaveOpen(): boolean {
    return !this.#options.ordered && this.#leftOpen.size < leftOpenMax;
  }

  /** Whether the session should be replaced. */
  #isOver(window: Window, nowMs: number): boolean {
    if (this.#aged(window, nowMs)) return true;
    const heldUpBy = window.full && this.#mayLeaveOpen ? window.get(window.floor) : undefined;
    return heldUpBy?.sentAtMs !== undefined && nowMs - heldUpBy.sentAtMs >= this.#options.retryMsMax;
  }

  #aged(window: Window, nowMs: number): boolean {
    return nowMs - window.openedAtMs >= this.#options.renewMs;
  }

  #open(nowMs: number): void {
    const message = this.#opener.begin(nowMs, this.#anyHost, () => ({ tag: 'open', nonce: this.#options.nonce() }));
    if (message !== undefined) this.#ask(message, nowMs);
  }

  #ask(message: Message<'open'>, nowMs: number): void {
    if (this.#mayAsk(this.#anyHost, nowMs)) this.#effects.send([this.#directory.at(this.#anyHost)], message);
  }
}
