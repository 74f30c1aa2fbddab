/** Schedules the retries of unanswered requests and of `open` (README.md, "What clients add"). */
import type { RetryClock } from '../../../src/client/retry-clock.js';
import type { ClientCoreOptions } from './options.js';
import type { OrderedSenderEffects } from './ordered-sender.js';
import { isAstray, type Pending } from './pending.js';
import type { Repeater, Repeats } from './repeats.js';
import type { Sessions } from './sessions.js';

/** The callbacks that retries need from their client. */
export interface RetryEffects extends OrderedSenderEffects {
  /** The `HostDirectory` number of the presumed owner of the request's key. */
  ownerOf(pending: Pending): number;
  /** Marks a request for resending in order. */
  hold(pending: Pending): void;
  /** Sends as many requests as the windows allow. */
  pump(nowMs: number): void;
}

/** The retries of one client. */
export class Retries implements Repeater {
  readonly #options: ClientCoreOptions;
  readonly #clock: RetryClock;
  readonly #sessions: Sessions;
  readonly #repeats: Repeats;
  readonly #effects: RetryEffects;

  constructor(
    options: ClientCoreOptions,
    clock: RetryClock,
    sessions: Sessions,
    repeats: Repeats,
    effects: RetryEffects,
  ) {
    this.#options = options;
    this.#clock = clock;
    this.#sessions = sessions;
    this.#repeats = repeats;
    this.#effects = effects;
  }

  /** The earliest deadline or retry time of any pending request or `open`. */
  wakeAtMs(nowMs: number): number {
    let wakeMs = this.#sessions.retryAtMs;
    for (const { deadlineMs, retryAtMs, target } of this.#sessions.outstanding()) {
      wakeMs = Math.min(wakeMs, deadlineMs);
      // An unsent request that is already due is waiting for other requests, not for a timer.
      if (target !== undefined || retryAtMs > nowMs) wakeMs = Math.min(wakeMs, retryAtMs);
    }
    return wakeMs;
  }

  /** Resends everything that is due, in one batch. */
  askAgain(nowMs: number): void {
    const { ordered } = this.#options;
    const outstanding = this.#sessions.outstanding();
    const due = outstanding.filter((p) => nowMs >= p.retryAtMs && (p.target !== undefined || !ordered));
    if (due.length === 0 && !this.#sessions.isDue(nowMs)) return;
    this.#clock.spreadAnew();
    this.#sessions.askAgain(nowMs);
    if (!ordered) this.#askAgainEach(due, nowMs);
    else if (due.length > 0) this.#askAgainInOrder(due, outstanding, nowMs);
  }

  /** Resends a postponed request. In an ordered session, resends all requests that may have been lost. */
  repeat(pending: Pending, nowMs: number): void {
    const { window } = pending;
    // The owner has just answered, so there is no need to probe another host.
    if (isAstray(pending)) pending.silences++;
    if (!this.#options.ordered) this.#effects.send(window, pending, this.#effects.targetOf(pending), nowMs);
    else {
      for (const other of this.#mayBeLost(window.all())) this.#effects.hold(other);
      this.#effects.pump(nowMs);
    }
  }

  #askAgainEach(due: readonly Pending[], nowMs: number): void {
    const { send, targetOf } = this.#effects;
    const again: Pending[] = [];
    for (const pending of due) {
      const wasSent = pending.target !== undefined;
      if (wasSent && !this.#admits([pending], nowMs)) {
        this.#waitOnce(pending, nowMs);
        continue;
      }
      again.push(pending);
      if (wasSent) this.#countSilence(pending, nowMs);
    }
    for (const pending of again) send(pending.window, pending, targetOf(pending), nowMs);
  }

  /** Retries the session's requests together, because one lost request blocks the rest. */
  #askAgainInOrder(due: readonly Pending[], outstanding: readonly Pending[], nowMs: number): void {
    const together = this.#mayBeLost(outstanding);
    if (together.length === 0) return;
    if (!this.#admits(together, nowMs)) {
      for (const pending of due) this.#waitOnce(pending, nowMs);
      return;
    }
    for (const pending of due) this.#countSilence(pending, nowMs);
    for (const pending of together) this.#effects.hold(pending);
  }

  /**
   * Whether these requests may be retried now. Even a probe is charged to the presumed owner, because only replies
   * release postponed retries before their timers do, and the probed host may never reply.
   */
  #admits(together: readonly Pending[], nowMs: number): boolean {
    const owner = this.#effects.ownerOf(together[0] as Pending);
    if (owner === this.#options.reliableHost) return true;
    return this.#repeats.admits(owner, together, this, nowMs, this.#clock.firstWaitMs);
  }

  /** The requests in flight over lossy links. */
  #mayBeLost(outstanding: readonly Pending[]): readonly Pending[] {
    return outstanding.filter(({ target }) => target !== undefined && target !== this.#options.reliableHost);
  }

  /** Waits again without increasing the backoff, because nothing was sent. */
  #waitOnce(pending: Pending, nowMs: number): void {
    pending.retryAtMs = this.#clock.after(nowMs, pending.waitMs);
  }

  #countSilence(pending: Pending, nowMs: number): void {
    pending.silences++;
    pending.redirects = 0;
    pending.backlog?.pace.silentFor(pending.waitMs, nowMs);
    this.#clock.backOff(pending, nowMs);
  }
}
