/**
 * Retries a large request without its payload (README.md, "What clients add"). The probe is the `open` of an unused
 * session. Like any request, it also makes IronRSM's followers suspect a dead leader.
 */
import { Probe, probeReorderMs } from '../../client/probe.js';
import type { RetryClock } from '../../client/retry-clock.js';
import { largeRequestBytes } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import type { Leader } from './leader.js';
import type { ClientCoreOptions, ClientEffects } from './options.js';
import type { Pending } from './pending.js';

/** The probes of one client. */
export class LargeRequests {
  readonly #options: ClientCoreOptions;
  readonly #clock: RetryClock;
  readonly #effects: ClientEffects;
  readonly #leader: Leader;
  readonly #probe: Probe<Pending>;
  /**
   * The session of the last probe stays open until the next. Otherwise followers could take a late copy of the probe
   * for a new request, which the leader never got, and depose it.
   */
  #opened: Message<'opened'> | undefined;

  constructor(options: ClientCoreOptions, clock: RetryClock, effects: ClientEffects, leader: Leader) {
    this.#options = options;
    this.#clock = clock;
    this.#effects = effects;
    this.#leader = leader;
    this.#probe = new Probe(options.token);
  }

  includes({ value }: Pending): boolean {
    return value.length > largeRequestBytes;
  }

  sent(pending: Pending): void {
    this.#probe.sent(pending);
  }

  /** Sends a probe for the large requests among `due`, and returns the requests that need to be sent again. */
  probe(due: readonly Pending[], nowMs: number): readonly Pending[] {
    const { ordered } = this.#options;
    const awaits = (pending: Pending): boolean => this.includes(pending) && !this.#probe.isLost(pending);
    const first = due.findIndex(awaits);
    if (first < 0) return due;
    // Followers would hold the later requests of an ordered session, which cannot execute yet, and suspect the leader.
    const waiting = new Set(ordered ? due.slice(first) : due.filter(awaits));
    for (const pending of waiting) this.#clock.backOff(pending, nowMs);
    this.#send(this.#leader.replicas, this.#probe.tokenFor(due.filter(awaits)));
    return due.filter((pending) => !waiting.has(pending));
  }

  /** If only the followers got the last probe, they would wait for its execution, and depose a working leader. */
  onReply(replica: EndPoint, pending: Pending): void {
    const { token } = this.#probe;
    if (token !== undefined && this.includes(pending)) this.#send([replica], token);
  }

  /** Handles the answer to an `open`, which may be a probe. */
  onAnswer(replica: EndPoint, m: Message<'opened' | 'noRoom'>, outstanding: readonly Pending[], nowMs: number): void {
    if (m.token !== this.#probe.token) return;
    this.close();
    if (m.tag === 'opened') this.#opened = m;
    const lost = this.#probe.answered(m.token, outstanding);
    const isOfTarget = lost.every(({ target }) => target === replica);
    for (const pending of lost)
      pending.retryAtMs = this.#clock.after(nowMs, isOfTarget ? probeReorderMs : pending.waitMs);
    if (isOfTarget) return;
    // Either the leader has changed, or a follower was faster than the leader's reply. Its status redirects the client.
    this.#leader.isLed(replica);
    this.#effects.send([replica], { tag: 'statusRequest', nonce: 0 });
  }

  /** Closes the session of the last probe. */
  close(): void {
    if (this.#opened === undefined) return;
    const { session, token } = this.#opened;
    this.#opened = undefined;
    this.#effects.send(this.#leader.replicas, { tag: 'close', session, token });
  }

  #send(targets: readonly EndPoint[], token: number): void {
    this.#effects.send(targets, { tag: 'open', token, ordered: false, opener: this.#options.opener ?? '' });
  }
}
