/** The client side of reads that bypass the log (README.md, "Reads"). */

import { PendingRequests } from '../../client/pending-requests.js';
import type { Ended } from '../../client/request-core.js';
import type { RetryClock } from '../../client/retry-clock.js';
import type { WaitingQueue } from '../../client/waiting-queue.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message, ServiceMessage } from '../shared/messages.js';
import type { Leader } from './leader.js';
import type { ClientCoreOptions, ClientEffects } from './options.js';
import type { Outcome } from './outcome.js';
import {
  asRequested,
  type Operation,
  type Pending,
  pendingOf,
  readsOnly,
  repliesTo,
  type Sharing,
  takeOverdueOf,
  takeTogether,
} from './pending.js';

/** The reads of one client that have no answer yet. */
export class Reads {
  readonly #options: ClientCoreOptions;
  readonly #clock: RetryClock;
  readonly #effects: ClientEffects;
  readonly #leader: Leader;
  /** By number. */
  readonly #asked = new PendingRequests<Pending>();
  /** Distinguishes this client from others at the same endpoint. Generated for the first read. */
  #reader: number | undefined;
  #next = 0;

  constructor(options: ClientCoreOptions, clock: RetryClock, effects: ClientEffects, leader: Leader) {
    this.#options = options;
    this.#clock = clock;
    this.#effects = effects;
    this.#leader = leader;
  }

  /** Whether any read is in flight. */
  get underWay(): boolean {
    return this.#asked.size > 0;
  }

  /** Sends the read-only operations at the head of the queue. Returns whether it sent any. */
  ask(waiting: WaitingQueue<Operation>, sharing: Sharing, nowMs: number): boolean {
    const { window, ordered } = this.#options;
    const first = this.#next;
    // Two reads may be answered in either order, so an ordered client has only one in flight.
    while (this.#asked.size < (ordered ? 1 : window) && this.#clock.allows(this.#asked.size, nowMs)) {
      const operations = takeTogether(waiting, sharing, readsOnly);
      if (operations.length === 0) break;
      const pending = pendingOf(operations);
      pending.seqno = this.#next++;
      pending.target = this.#leader.believed;
      pending.sentAtMs = nowMs;
      pending.retryAtMs = this.#clock.after(nowMs, this.#clock.firstWaitMs);
      this.#asked.put(pending.seqno, pending);
      this.#send(pending);
    }
    return this.#next > first;
  }

  /** Handles an answer. Returns the completed operations, and those that must go through the log instead. */
  onAnswer(replica: EndPoint, m: Message<'answer'>, nowMs: number): [readonly Ended<Outcome>[], readonly Operation[]] {
    const pending = m.reader === this.#reader ? this.#asked.take(m.number) : undefined;
    if (pending === undefined) return [[], []];
    this.#leader.isLed(replica);
    this.#clock.answeredAfter(nowMs - pending.sentAtMs, nowMs);
    const ended = m.value === null ? undefined : repliesTo(pending, m.value);
    return ended === undefined ? [[], asRequested([pending])] : [ended, []];
  }

  /** Resends to the new leader the reads that went to another replica. */
  redirect(proposer: EndPoint): void {
    for (const pending of this.#asked.all()) {
      if (pending.target === undefined || pending.target === proposer) continue;
      pending.target = proposer;
      this.#send(pending);
    }
  }

  /**
   * Removes the reads whose retry is due. They are retried through the log, because an IronRSM replica suspects a
   * silent leader only while it holds a request.
   */
  takeDue(nowMs: number): readonly Operation[] {
    const due = this.#asked.all().filter(({ retryAtMs }) => nowMs >= retryAtMs);
    if (due.some(({ target }) => target === this.#leader.believed)) this.#leader.isSilent();
    for (const { seqno } of due) this.#asked.take(seqno);
    return asRequested(due);
  }

  /** Removes and returns the timed-out operations. */
  takeOverdue(nowMs: number): readonly Operation[] {
    const overdue: Operation[] = [];
    for (const pending of this.#asked.all()) {
      overdue.push(...takeOverdueOf(pending, nowMs));
      if (pending.open.length > 0) continue;
      this.#asked.take(pending.seqno);
      this.#clock.gaveUp(1, nowMs);
    }
    return overdue;
  }

  /** Removes and returns all reads. */
  takeAll(): readonly Pending[] {
    const all = this.#asked.all();
    this.#asked.clear();
    return all;
  }

  /** The time of the next deadline or retry, if no retry is sent before `retriesFromMs`. */
  nextWakeMs(retriesFromMs: number): number {
    let wakeMs = Infinity;
    for (const { deadlineMs, retryAtMs } of this.#asked.all())
      wakeMs = Math.min(wakeMs, deadlineMs, Math.max(retryAtMs, retriesFromMs));
    return wakeMs;
  }

  #send({ seqno, value }: Pending): void {
    this.#reader ??= this.#options.token();
    const message: ServiceMessage = { tag: 'read', reader: this.#reader, number: seqno, value };
    this.#effects.send(this.#leader.targets, message);
  }
}
