/** What a client asks replicas to answer without the log (README.md, "Reads"). */
import type { Ended } from '../../client/request-core.js';
import type { RetryClock } from '../../client/retry-clock.js';
import { UnderWay } from '../../client/under-way.js';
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
  readonly #asked = new UnderWay<Pending>();
  /** Tells this client's reads from those of others at its end point. Drawn with the first. */
  #reader: number | undefined;
  #next = 0;

  constructor(options: ClientCoreOptions, clock: RetryClock, effects: ClientEffects, leader: Leader) {
    this.#options = options;
    this.#clock = clock;
    this.#effects = effects;
    this.#leader = leader;
  }

  /** Whether some wait for an answer. */
  get underWay(): boolean {
    return this.#asked.size > 0;
  }

  /** Asks the first of those that wait, as far as they read. */
  ask(waiting: WaitingQueue<Operation>, sharing: Sharing, nowMs: number): void {
    const { window, ordered } = this.#options;
    // Two questions may be answered in either order.
    while (this.#asked.size < (ordered ? 1 : window) && this.#clock.allows(this.#asked.size, nowMs)) {
      const operations = takeTogether(waiting, sharing, readsOnly);
      if (operations.length === 0) return;
      const pending = pendingOf(operations);
      pending.seqno = this.#next++;
      pending.target = this.#leader.believed;
      pending.sentAtMs = nowMs;
      pending.retryAtMs = this.#clock.after(nowMs, this.#clock.firstWaitMs);
      this.#asked.put(pending.seqno, pending);
      this.#send(pending);
    }
  }

  /** Takes an answer: how reads ended, and those that are to be requested. */
  onAnswer(replica: EndPoint, m: Message<'answer'>, nowMs: number): [readonly Ended<Outcome>[], readonly Operation[]] {
    const pending = m.reader === this.#reader ? this.#asked.take(m.number) : undefined;
    if (pending === undefined) return [[], []];
    this.#leader.isLed(replica);
    this.#clock.answeredAfter(nowMs - pending.sentAtMs, nowMs);
    const ended = m.value === null ? undefined : repliesTo(pending, m.value);
    return ended === undefined ? [[], asRequested([pending])] : [ended, []];
  }

  /** What was sent to another replica is asked of the one that leads. */
  redirect(proposer: EndPoint): void {
    for (const pending of this.#asked.all()) {
      if (pending.target === undefined || pending.target === proposer) continue;
      pending.target = proposer;
      this.#send(pending);
    }
  }

  /**
   * Takes those whose wait is over. They are to be requested: only who holds a request comes to suspect a leader that
   * is silent.
   */
  takeDue(nowMs: number): readonly Operation[] {
    const due = this.#asked.all().filter(({ retryAtMs }) => nowMs >= retryAtMs);
    if (due.some(({ target }) => target === this.#leader.believed)) this.#leader.isSilent();
    for (const { seqno } of due) this.#asked.take(seqno);
    return asRequested(due);
  }

  /** Gives up what is overdue, the caller's own. */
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

  /** Gives up all. */
  takeAll(): readonly Pending[] {
    const all = this.#asked.all();
    this.#asked.clear();
    return all;
  }

  /** The next deadline, or end of a wait. */
  nextWakeMs(): number {
    let wakeMs = Infinity;
    for (const { deadlineMs, retryAtMs } of this.#asked.all()) wakeMs = Math.min(wakeMs, deadlineMs, retryAtMs);
    return wakeMs;
  }

  #send({ seqno, value }: Pending): void {
    this.#reader ??= this.#options.token();
    const message: ServiceMessage = { tag: 'read', reader: this.#reader, number: seqno, value };
    this.#effects.send(this.#leader.targets, message);
  }
}
