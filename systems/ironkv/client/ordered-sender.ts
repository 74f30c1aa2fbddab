/** The send order of an ordered session's requests (README.md, "Why this is safe", "Order within a session"). */
import { isRead } from '../shared/commands.js';
import { isAstray, type Pending, type Window } from './pending.js';

/** The callbacks that the ordered sender needs from its client. */
export interface OrderedSenderEffects {
  /** The host to ask. */
  targetOf(pending: Pending): number;
  /** Sends the request. Returns false if that is not possible now. */
  send(window: Window, pending: Pending, host: number, nowMs: number): boolean;
}

/**
 * Sends an ordered session's requests in sequence. It pipelines only requests to the same host, so that they arrive in
 * order. Nothing is sent behind an unanswered read that was ever sent over a lossy link: once a later request executes,
 * a retry of the read is refused. This holds even if the retry goes to another host over a lossless link, because a
 * move may have informed that host that the read executed, so that it accepts the later request.
 */
export class OrderedSender {
  readonly #effects: OrderedSenderEffects;
  #window: Window | undefined;
  /** All requests with lower seqnos have been sent. */
  #cursor = 0;
  /** The host of the last sent request, and whether another request may be pipelined behind it. */
  #lastHost = -1;
  #lastFollowed = false;

  constructor(effects: OrderedSenderEffects) {
    this.#effects = effects;
  }

  /** Rewinds so that the request with this seqno is sent again. */
  backTo(seqno: number): void {
    if (seqno < this.#cursor) this.#cursor = seqno;
  }

  /** Sends the requests of `window` that are next. */
  advance(window: Window, nowMs: number): void {
    // Seqnos restart in each session.
    this.#cursor = window === this.#window ? Math.max(this.#cursor, window.floor) : window.floor;
    this.#window = window;
    for (; this.#cursor < window.next; this.#cursor++) {
      const pending = window.get(this.#cursor);
      if (pending === undefined) continue;
      const first = pending.seqno === window.floor;
      const host = pending.target ?? this.#effects.targetOf(pending);
      const follows = this.#lastFollowed && this.#lastHost === host;
      if (!first && !follows) return;
      if (pending.target === undefined) {
        if (nowMs < pending.retryAtMs || !this.#effects.send(window, pending, host, nowMs)) return;
      }
      const repeatable = !pending.maybeUnheard || !isRead(pending.asked);
      this.#lastHost = host;
      // Pipeline nothing behind a probe (an attempt at a host other than the presumed owner). Later requests would
      // probably not execute there, and would have unknown outcomes if the probe timed out.
      this.#lastFollowed = repeatable && !isAstray(pending) && (first || follows);
    }
  }
}
