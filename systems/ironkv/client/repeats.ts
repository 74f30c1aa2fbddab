/**
 * Limits the bytes that clients retry at once. A large reply that seems lost is usually still queued at the host, which
 * would build it again for every retry. Postponed retries are released as replies arrive.
 */
import type { Outcome } from '../shared/commands.js';
import type { Pending } from './pending.js';
import { messageBytesOf } from './requests.js';

/** The budget of one retry round: each request counts as its size, or as the estimated size of a read. */
const repeatBytesMax = 1 << 20;

/** The initial estimate of a read's size. It allows eight reads per round. */
const answerBytesFirst = repeatBytesMax / 8;

/** The weight of a new sample that is below `#answerBytes`. A larger sample replaces the estimate. */
const smoothing = 1 / 8;

/** How many times the round length can double while the host is silent. */
const doublingsMax = 2;

/** A client that can resend its postponed requests. */
export interface Repeater {
  /** Resends `pending`, along with any requests that must go with it. */
  repeat(pending: Pending, nowMs: number): void;
}

/** The retry budget for one host. */
class HostRepeats {
  /** The estimated size of a read, from recent replies. */
  #answerBytes = answerBytesFirst;
  /** The bytes used in the current round. */
  #bytes = 0;
  #roundEndsAtMs = 0;
  /** Rounds since the last answer. */
  #silentRounds = 0;
  /** Due retries that exceeded the budget. */
  readonly #postponed = new Map<Pending, Repeater>();

  answered(outcome: Outcome | undefined): void {
    this.#silentRounds = 0;
    if (outcome?.tag !== 'value') return;
    const bytes = outcome.value?.length ?? 0;
    this.#answerBytes = Math.max(bytes, this.#answerBytes + (bytes - this.#answerBytes) * smoothing);
  }

  /**
   * Whether these requests may be retried now, as a unit. Starts a new round if the last is over. A round lasts
   * `waitMs`, with backoff while the host is silent.
   */
  admits(together: readonly Pending[], nowMs: number, waitMs: number): boolean {
    if (nowMs >= this.#roundEndsAtMs) {
      this.#bytes = 0;
      this.#roundEndsAtMs = nowMs + waitMs * 2 ** Math.min(this.#silentRounds++, doublingsMax);
    }
    if (this.#bytes >= repeatBytesMax) return false;
    for (const pending of together) this.#bytes += this.#weightOf(pending);
    return true;
  }

  postpone(pending: Pending, repeater: Repeater): void {
    this.#postponed.set(pending, repeater);
  }

  forget(pending: Pending): void {
    this.#postponed.delete(pending);
  }

  /** Starts a new round after a reply. Removes and returns the oldest postponed retries, up to the budget. */
  next(nowMs: number, waitMs: number): readonly (readonly [Pending, Repeater])[] {
    if (this.#postponed.size === 0) return none;
    this.#bytes = 0;
    this.#roundEndsAtMs = nowMs + waitMs;
    const next: (readonly [Pending, Repeater])[] = [];
    for (const postponed of this.#postponed) {
      if (this.#bytes >= repeatBytesMax) break;
      this.#bytes += this.#weightOf(postponed[0]);
      next.push(postponed);
    }
    for (const [pending] of next) this.#postponed.delete(pending);
    return next;
  }

  #weightOf({ asked: command }: Pending): number {
    if (command.tag === 'readAll') return Math.min(command.reads.length * this.#answerBytes, repeatBytesMax);
    return command.tag === 'get' ? this.#answerBytes : messageBytesOf(command);
  }
}

const none: readonly (readonly [Pending, Repeater])[] = [];

/** The retry budgets of clients that share a socket. Each round allows at least one retry per host. */
export class Repeats {
  /** By the host's number in the client's `HostDirectory`. */
  readonly #hosts = new Map<number, HostRepeats>();
  /** The host at which each request is postponed. */
  readonly #postponedAt = new Map<Pending, HostRepeats>();

  /** Releases postponed retries after a reply from `host`. `outcome` is `undefined` for a redirect. */
  answered(host: number, outcome: Outcome | undefined, nowMs: number, waitMs: number): void {
    const repeats = this.#at(host);
    repeats.answered(outcome);
    for (const [pending, repeater] of repeats.next(nowMs, waitMs)) {
      this.#postponedAt.delete(pending);
      repeater.repeat(pending, nowMs);
    }
  }

  /**
   * Whether the non-empty batch `together` may be retried at `host` now. If not, its first request is passed to
   * `repeater` once replies free the budget, unless it is admitted or forgotten first.
   */
  admits(host: number, together: readonly Pending[], repeater: Repeater, nowMs: number, waitMs: number): boolean {
    const repeats = this.#at(host);
    const first = together[0] as Pending;
    this.forget(first);
    if (repeats.admits(together, nowMs, waitMs)) return true;
    repeats.postpone(first, repeater);
    this.#postponedAt.set(first, repeats);
    return false;
  }

  /** Cancels a postponed retry, because the request was sent or has ended. */
  forget(pending: Pending): void {
    if (this.#postponedAt.size === 0) return;
    this.#postponedAt.get(pending)?.forget(pending);
    this.#postponedAt.delete(pending);
  }

  #at(host: number): HostRepeats {
    let repeats = this.#hosts.get(host);
    if (repeats === undefined) {
      repeats = new HostRepeats();
      this.#hosts.set(host, repeats);
    }
    return repeats;
  }
}
