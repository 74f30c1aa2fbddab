/**
 * The client as a deterministic state machine: clock readings and packets go in, sends and results come out (README.md,
 * "What clients add"). It opens sessions on demand, finds each key's owner, and retries until it gets a reply.
 * `ClientPort` and the Redis gateway drive it.
 */

import { closedError, keyTooLong, overloaded, sessionExpired, valueTooLarge } from '../../../src/client/failure.js';
import type { ReportedMember } from '../../../src/client/member-list.js';
import { Overloads } from '../../../src/client/overloads.js';
import { type Ended, type Request, RequestCore } from '../../../src/client/request-core.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupAddress } from '../../../src/spec/groups.js';
import { type Command, isRead, longestIn, type Outcome, textOfKey } from '../shared/commands.js';
import type { KvMessage, Message } from '../shared/messages.js';
import { Backlogs, charge } from './backlogs.js';
import { HostDirectory } from './directory.js';
import { HostTimes } from './host-times.js';
import { HostsWatch } from './hosts-watch.js';
import { LargeValues } from './large-values.js';
import type { ClientCoreOptions, ClientEffects, ScaleOptions } from './options.js';
import { OrderedSender } from './ordered-sender.js';
import { Outages } from './outages.js';
import { type ClientError, failed, orderLost, outOfWindow, type Settlement, sessionGone } from './outcome.js';
import { endOf, isAstray, overdue, type Pending, partsOf, pendingOf, silencesPerHost, type Window } from './pending.js';
import { RangeCache } from './range-cache.js';
import { ReadRuns } from './read-runs.js';
import { Repeats } from './repeats.js';
import { fits, fitsMessages, problemOf } from './requests.js';
import { Retries } from './retries.js';
import { Sessions } from './sessions.js';

/** The number of consecutive redirects to follow without backoff. */
const redirectsAtOnce = 4;
/** How long to wait before resending when the in-process queue to `reliableHost` is full. */
const fullWaitMs = 5;
/** The shortest wait before a write is resent to a paused host. */
const pausedWaitMs = 2;
/** The shortest run of reads. A group answers a single read without its log, so it pays to send a few in turn. */
const runLengthMin = { host: 2, group: 3 };
/** A gateway limits its own bytes in flight, so requests up to this size need no slow start. */
const unpacedValueBytesMax = 1024;

/** A client and its session. */
export class ClientCore extends RequestCore<KvMessage, Command, Settlement> {
  readonly #options: ScaleOptions;
  readonly #directory: HostDirectory;
  readonly #hosts: HostsWatch;
  readonly #ranges: RangeCache;
  readonly #times: HostTimes;
  readonly #sessions: Sessions;
  readonly #lane: OrderedSender;
  readonly #repeats: Repeats;
  readonly #retries: Retries;
  /** Present only for an unordered client with congestion control. */
  readonly #backlogs: Backlogs | undefined;
  readonly #large: LargeValues;
  readonly #reads: ReadRuns | undefined;
  readonly #outages: Outages | undefined;
  /** Set if this client probes silent hosts itself. */
  readonly #ownOutages: Outages | undefined;
  readonly #overloads: Overloads;
  protected readonly failed = failed;

  constructor(options: ClientCoreOptions, effects: ClientEffects) {
    // An ordered client has one queue and one congestion window, so it uses congestion control only with a single host.
    super({ ...options, paced: options.paced === true && options.ordered && options.hosts.length === 1 }, effects);
    if (!(options.window >= 1)) throw new RangeError('the window must be at least 1');
    const { hosts, random, reliableHost } = options;
    this.#options = options;
    this.#directory = options.directory ?? new HostDirectory(hosts);
    this.#hosts = new HostsWatch(this.#directory, effects);
    this.#large = new LargeValues(options, this.clock, this.#directory, effects);
    this.#ranges = options.ranges ?? new RangeCache();
    this.#times = options.times ?? new HostTimes();
    this.#repeats = options.repeats ?? new Repeats();
    const anyHost =
      options.firstHost ?? reliableHost ?? Math.min(Math.floor(random() * hosts.length), hosts.length - 1);
    const { outages } = this.#options;
    const directory = this.#directory;
    // A gateway's sessions are limited together, by its outages and its retry budget.
    this.#overloads = new Overloads({ ...options, paced: options.paced === true && outages === undefined });
    if (options.paced === true && !options.ordered)
      this.#ownOutages = new Outages({
        directory,
        ranges: this.#ranges,
        suspectMs: options.retryMsMax,
        isOverloaded: (host, nowMs) => this.#overloads.isOverloaded(host, nowMs),
      });
    this.#outages = outages ?? this.#ownOutages;
    if (options.ordered) this.#reads = this.#readRuns();
    const mayAsk = (host: number, nowMs: number): boolean => {
      if (nowMs < this.#overloads.restsUntilMs(host)) return false;
      this.#asked(host, nowMs);
      return true;
    };
    this.#sessions = new Sessions(options, this.clock, { anyHost, directory, mayAsk }, effects);
    this.#lane = new OrderedSender({
      targetOf: (pending) => this.#targetOf(pending),
      send: (window, pending, host, nowMs) => this.#send(window, pending, host, nowMs),
    });
    this.#retries = new Retries(options, this.clock, this.#sessions, this.#repeats, {
      targetOf: (pending) => this.#targetOf(pending),
      send: (window, pending, host, nowMs) => this.#send(window, pending, host, nowMs),
      ownerOf: ({ key }) => this.#ownerOf(key),
      hold: (pending) => this.#hold(pending, 0),
      pump: (nowMs) => this.advance(nowMs),
    });
    if (options.paced !== true || options.ordered) return;
    this.#backlogs = new Backlogs(options, {
      ownerOf: ({ key }) => this.#ownerOf(textOfKey(key)),
      areSeveral: () => this.#directory.after(0, 1) !== 0,
      wakeBy: (timeMs) => this.clock.wakeBy(timeMs),
      isSuspected: this.#outages?.isSuspected.bind(this.#outages),
    });
  }

  /** Queues a request and returns its ID. Throws, without queuing it, if `command` is invalid or too large. */
  override request(nowMs: number, command: Command, timeoutMs: number): number {
    const problem = problemOf(command);
    if (problem !== undefined) throw new RangeError(problem);
    if (!fitsMessages(command)) throw new RangeError('the key or the value is too large for a message');
    this.#ownOutages?.requested();
    this.clock.wakeBy(this.#ownOutages?.wakeAtMs ?? Infinity);
    return super.request(nowMs, command, timeoutMs);
  }

  /** Handles a packet. Ignores unknown senders, and replies to requests that are no longer pending. */
  onPacket(source: EndPoint, message: KvMessage, nowMs: number): void {
    const host = this.#directory.numberOf(source);
    if (host === undefined) return;
    this.#backlogs?.heard(host, nowMs);
    // A reply to a settled request calls no `advance`, although it may end a suspicion.
    if (this.#ownOutages?.isSuspected(host)) this.clock.wakeBy(nowMs);
    this.#outages?.heard(host);
    if (message.tag === 'status') this.#onStatus(host, message, nowMs);
    else if (message.tag === 'opened') {
      this.#large.onOpened(host, message.session.nonce, this.#sessions.outstanding(), nowMs);
      const { openWaitMs } = this.#sessions;
      if (!this.#sessions.onOpened(message.session, nowMs)) {
        this.#overloads.answeredLate(host, nowMs);
        return;
      }
      // Otherwise the first request would be retried as early, and as needlessly, as the `open` was.
      if (openWaitMs > this.#options.retryMs) this.#backlogs?.of(host).pace.silentFor(openWaitMs, nowMs);
      this.#overloads.opened(host);
      this.#times.heard(host, message.time, nowMs);
      this.advance(nowMs);
    } else if (message.tag === 'reply' || message.tag === 'refused' || message.tag === 'redirect') {
      const window = this.#sessions.windowOf(message.session);
      const pending = window?.get(message.seqno);
      if (window === undefined || pending === undefined) {
        this.#overloads.answeredLate(host, nowMs);
        return;
      }
      this.#overloads.answered(host, nowMs);
      this.#times.heard(host, message.time, nowMs);
      if (this.#reads?.isInFlight) this.#onRunAnswer(this.#reads, host, pending, message, nowMs);
      else if (message.tag === 'reply') this.#onReply(window, host, pending, message.outcome, nowMs);
      else if (message.tag === 'refused') this.#onRefused(window, host, pending, message, nowMs);
      else if (pending.target === host) this.#onRedirect(window, host, pending, message, nowMs);
    }
  }

  /** Polls for the current list of hosts. */
  look(asksAll?: boolean): void {
    this.#hosts.look(asksAll);
  }

  /** Adds a host that another socket has discovered. */
  meet({ address, group }: ReportedMember): void {
    this.#directory.learn(group === undefined ? address : groupAddress(group));
  }

  protected isServer(source: EndPoint): boolean {
    return this.#directory.numberOf(source) !== undefined;
  }

  /** The cluster ID has changed, so no host knows this client's sessions. */
  protected override onAnotherBirth(nowMs: number): void {
    const windows = new Set([this.#sessions.current, ...this.#sessions.outstanding().map(({ window }) => window)]);
    this.end([...windows].flatMap((window) => (window ? this.#abandon(window, nowMs, () => sessionGone) : [])));
    this.advance(nowMs);
  }

  protected askAgain(nowMs: number): void {
    this.#ownOutages?.onTime(nowMs, this.effects);
    this.#reads?.onTime(nowMs);
    this.#large.probe(this.#sessions.outstanding(), nowMs);
    if (this.busy) this.#retries.askAgain(nowMs);
    else this.#sessions.endQuestion();
  }

  protected nextWakeMs(nowMs: number): number {
    const timerMs = (this.#reads ?? this.#ownOutages)?.wakeAtMs ?? Infinity;
    return Math.min(this.#retries.wakeAtMs(nowMs), this.#backlogs?.wakeAtMs(nowMs) ?? Infinity, timerMs);
  }

  protected leaveAll(): readonly Ended<Settlement>[] {
    const sent = this.#sessions.outstanding();
    this.#sessions.close();
    this.#reads?.forget();
    this.waiting.putBack(this.#backlogs?.takeHopeless(Infinity) ?? []);
    for (const pending of sent) this.#repeats.forget(pending);
    return sent.map(({ id, sentAtMs }) => [id, failed(closedError(sentAtMs !== undefined))]);
  }

  protected advance(nowMs: number): void {
    // The session must not be replaced under a run, which may still give back the requests behind it.
    if (this.#reads?.isInFlight) return;
    const { ordered } = this.#options;
    const { current } = this.#sessions;
    const someWait = !this.waiting.empty || this.#backlogs?.empty === false;
    if (!someWait && (current === undefined || !ordered)) return;
    const window = this.#sessions.windowFor(nowMs, someWait);
    if (window === undefined) {
      // Pending requests finish in the old session.
      if (ordered && current !== undefined) this.#sendInOrder(current, nowMs);
      return;
    }
    while (!window.full && (this.#isUnpaced(this.waiting.first) || this.clock.allows(window.size, nowMs))) {
      const request = this.#backlogs === undefined ? this.waiting.shift() : this.#backlogs.take(this.waiting, nowMs);
      if (request === undefined) break;
      const pending = pendingOf(request, window, this.clock.firstWaitMs);
      window.add(pending);
      if (ordered) continue;
      const host = this.#targetOf(pending);
      charge(pending, this.#backlogs?.of(host));
      pending.waitMs = this.#backlogs?.firstWaitMs(host) ?? pending.waitMs;
      this.#send(window, pending, host, nowMs);
    }
    if (ordered) this.#sendInOrder(window, nowMs);
  }

  #sendInOrder(window: Window, nowMs: number): void {
    if (!this.#reads?.advance(window, nowMs)) this.#lane.advance(window, nowMs);
  }

  #isUnpaced(request: Request<Command> | undefined): boolean {
    const { outages, reliableHost } = this.#options;
    if (outages === undefined || reliableHost !== undefined) return false;
    return request === undefined || longestIn(request.asked).valueBytes <= unpacedValueBytesMax;
  }

  #readRuns(): ReadRuns {
    const { reliableHost, unorderedReads, outages } = this.#options;
    return new ReadRuns(this.clock, runLengthMin[unorderedReads ? 'group' : 'host'], {
      targetOf: (pending) => {
        const host = this.#targetOf(pending);
        return host === reliableHost || outages?.isSuspected(host) ? undefined : host;
      },
      send: (pending, host, nowMs) => this.#send(pending.window, pending, host, nowMs),
      settle: (pending, host, outcome, nowMs) => this.#onReply(pending.window, host, pending, outcome, nowMs),
      requeue: (window) => {
        const all = window.all();
        for (const pending of all) this.#remove(window, pending);
        this.waiting.putBack(all);
      },
    });
  }

  #onRunAnswer(
    reads: ReadRuns,
    host: number,
    pending: Pending,
    message: Message<'reply' | 'refused' | 'redirect'>,
    nowMs: number,
  ): void {
    const outcome = message.tag === 'reply' ? message.outcome : undefined;
    if (message.tag === 'refused' && message.reason === 'SESSION_EXPIRED') {
      reads.cancel();
      this.#onRefused(pending.window, host, pending, message, nowMs);
    } else if (outcome === undefined || fits(pending.asked, outcome)) reads.onAnswer(pending, host, outcome, nowMs);
    this.advance(nowMs);
  }

  #onStatus(host: number, status: Message<'status'>, nowMs: number): void {
    this.#hosts.onStatus(status);
    if (this.#ownOutages === undefined) return;
    this.waiting.putBack(this.#backlogs?.takeSuspected() ?? []);
    this.#ownOutages.onStatus(host, status, this.effects);
    this.advance(nowMs);
  }

  #asked(host: number, nowMs: number): void {
    // An overloaded host is not down, so its silence must not start probes.
    this.#overloads.sent(host, nowMs);
    if (this.#overloads.isOverloaded(host, nowMs)) return;
    if (host !== this.#options.reliableHost) this.#outages?.asked(host);
    this.clock.wakeBy(this.#ownOutages?.wakeAtMs ?? Infinity);
  }

  #onReply(window: Window, host: number, pending: Pending, outcome: Outcome, nowMs: number): void {
    if (!fits(pending.asked, outcome)) return;
    // A host other than the presumed owner answered, so cache it. The old owner may have left, and cannot redirect.
    if (isAstray(pending) && host !== this.#ownerOf(pending.key)) this.#ranges.learnAround(pending.key, host);
    const { sentAtMs = nowMs, redirectedAtMs = sentAtMs } = pending;
    this.clock.answeredAfter(nowMs - sentAtMs, nowMs);
    pending.backlog?.pace.answeredAfter(nowMs - redirectedAtMs, nowMs);
    this.#backlogs?.answeredAfter(host, nowMs - redirectedAtMs);
    this.#reads?.note(outcome);
    this.#settle(window, pending, { tag: 'outcome', outcome }, nowMs);
    if (host !== this.#options.reliableHost) this.#repeats.answered(host, outcome, nowMs, this.clock.firstWaitMs);
  }

  /** Removes a finished request from its window. */
  #remove(window: Window, pending: Pending): void {
    window.remove(pending);
    charge(pending, undefined);
    this.#repeats.forget(pending);
    this.#sessions.settledIn(window);
  }

  #settle(window: Window, pending: Pending, settlement: Settlement, nowMs: number): void {
    this.#remove(window, pending);
    this.end([[pending.id, settlement]]);
    this.advance(nowMs);
  }

  #onRefused(window: Window, host: number, pending: Pending, message: Message<'refused'>, nowMs: number): void {
    switch (message.reason) {
      case 'SESSION_EXPIRED':
        // If the request only ever went to `reliableHost`, no reply was lost, so it has not executed. Mark it as
        // unsent, so that it is retried in the next session.
        if (this.#options.survivesExpiry && window.size === 1 && !pending.maybeUnheard) pending.sentAtMs = undefined;
        this.#sessions.expired(window, nowMs);
        this.end(this.#abandon(window, nowMs, (lost) => (lost === pending ? sessionExpired : sessionGone)));
        this.advance(nowMs);
        return;
      case 'TOO_LATE':
        this.#onTooLate(window, host, pending, message.time, nowMs);
        return;
      case 'OUT_OF_ORDER':
        if (pending.target === undefined) return;
        // Retry without backoff the first time, because its predecessor was probably still in flight.
        this.#hold(pending, pending.silences === 0 ? 0 : this.#backedOffMs(pending, nowMs));
        pending.silences++;
        this.advance(nowMs);
        return;
      case 'PAUSED':
        if (pending.target === host) this.#onPaused(window, pending, nowMs);
        return;
      case 'KEY_TOO_LONG':
        this.#settle(window, pending, failed(keyTooLong(pending.asked.key.length)), nowMs);
        return;
      case 'VALUE_TOO_LARGE':
        this.#settle(window, pending, failed(valueTooLarge(longestIn(pending.asked).valueBytes)), nowMs);
        return;
      case 'OUT_OF_WINDOW':
        this.#settle(window, pending, failed(outOfWindow), nowMs);
    }
  }

  /** A pause usually lasts for a round trip, so the wait starts short, and grows with the time that has passed. */
  #onPaused(window: Window, pending: Pending, nowMs: number): void {
    const waitMs = Math.min(
      pausedWaitMs + Math.floor((nowMs - (pending.sentAtMs ?? nowMs)) / 2),
      this.#options.retryMs,
    );
    // The host refuses the requests behind it as out of order, for which they would back off much longer.
    const behind = this.#options.ordered ? window.all().filter(({ seqno }) => seqno > pending.seqno) : [];
    for (const later of behind) if (later.target === pending.target) this.#hold(later, 0);
    this.#hold(pending, nowMs + waitMs);
  }

  /** A copy arrived after its `until`, which is 0 if the client did not yet know the host's time. */
  #onTooLate(window: Window, host: number, pending: Pending, time: number, nowMs: number): void {
    // Ignore the refusal of an older copy: a newer one may still execute.
    if (pending.target !== host || time < pending.until) return;
    const inTime = this.#untilAt(window, host, pending) > time;
    if (this.#options.ordered) {
      this.#hold(pending, inTime ? 0 : this.#backedOffMs(pending, nowMs));
      this.advance(nowMs);
    } else if (inTime) this.#send(window, pending, host, nowMs);
  }

  #onRedirect(window: Window, source: number, pending: Pending, message: Message<'redirect'>, nowMs: number): void {
    const { lo, hi, address, key } = message;
    if (key !== '') this.effects.know?.(address, key);
    const [from, to] = [textOfKey(lo), hi === null ? null : textOfKey(hi)];
    const host = this.#directory.learn(address);
    if (host === source) return;
    if (pending.key < from || (to !== null && pending.key >= to)) return;
    if (this.#outages === undefined) this.#ranges.learn(from, to, host);
    else this.#outages.onRedirect([from, to], { source, host, presumed: this.#ownerOf(pending.key) });
    if (this.#options.localOnly?.has(pending.asked)) {
      this.#settle(window, pending, { tag: 'outcome', outcome: { tag: 'failed', error: 'KEYS_APART' } }, nowMs);
      return;
    }
    charge(pending, this.#backlogs?.of(host));
    pending.redirects++;
    pending.redirectedAtMs = nowMs;
    pending.silences = 0;
    const atOnce = pending.redirects <= redirectsAtOnce;
    // Back off after `redirectsAtOnce` redirects, because the range is probably in transit between two hosts.
    this.#hold(pending, atOnce ? 0 : this.#backedOffMs(pending, nowMs));
    const { ordered } = this.#options;
    if (atOnce && !ordered) this.#send(window, pending, host, nowMs);
    if (ordered || this.#backlogs !== undefined) this.advance(nowMs);
    this.#repeats.answered(source, undefined, nowMs, this.clock.firstWaitMs);
  }

  /** Marks a request for resending, no earlier than `fromMs`. */
  #hold(pending: Pending, fromMs: number): void {
    pending.target = undefined;
    this.#repeats.forget(pending);
    pending.retryAtMs = fromMs;
    if (fromMs > 0) this.clock.wakeBy(fromMs);
    this.#lane.backTo(pending.seqno);
  }

  /** Abandons a session. Requests that are safe to resend move to the next one; the rest fail with `errorOf`. */
  #abandon(window: Window, nowMs: number, errorOf: (pending: Pending) => ClientError): readonly Ended<Settlement>[] {
    for (const pending of window.all()) {
      this.#repeats.forget(pending);
      charge(pending, undefined);
    }
    this.#reads?.forget();
    const { lost, again } = partsOf(window, this.#options.ordered, nowMs, errorOf);
    this.#sessions.leave(window);
    this.waiting.putBack(again);
    return lost;
  }

  /**
   * Fails the overdue requests. An ordered session is abandoned as a whole, because continuing it past an abandoned
   * request could execute its requests out of order.
   */
  protected takeOverdue(nowMs: number): readonly Ended<Settlement>[] {
    const refused = this.#takeRefused();
    const due = this.#sessions.outstanding().filter((p) => nowMs >= p.deadlineMs);
    const { current } = this.#sessions;
    const hopeless = this.#backlogs?.takeHopeless(nowMs) ?? [];
    const unsent = [...refused, ...hopeless.map((request) => [request.id, failed(this.#whyUnsent(request))] as const)];
    if (due.length === 0) return unsent;
    this.clock.gaveUp(due.length, nowMs);
    for (const { key, timeoutMs } of due) this.#overloads.timedOut(this.#ownerOf(key), timeoutMs);
    if (this.#options.ordered && current !== undefined)
      return [...refused, ...this.#abandon(current, nowMs, () => orderLost)];
    for (const { backlog } of due) backlog?.pace.gaveUp(1, nowMs);
    for (const pending of due) this.#remove(pending.window, pending);
    return [...due.map(overdue), ...unsent];
  }

  /** Without a session, the request has waited for whichever host would open one. */
  protected override unsent(timeoutMs: number): Settlement {
    if (this.#sessions.current === undefined)
      for (const host of this.#directory.addresses.keys()) this.#overloads.timedOut(host, timeoutMs);
    return super.unsent(timeoutMs);
  }

  #whyUnsent({ asked, timeoutMs }: Request<Command>): ClientError {
    const host = this.#ownerOf(textOfKey(asked.key));
    const isHeld = this.#directory.addresses.length > 1 && this.#outages?.isSuspected(host);
    return (isHeld && this.#outages?.errorAt(host, timeoutMs)) || overloaded(timeoutMs);
  }

  /** Fails the requests whose owner is down. A write that was sent may still execute, so it waits for its deadline. */
  #takeRefused(): readonly Ended<Settlement>[] {
    const { outages, ordered } = this.#options;
    if (!outages?.isWaiting || this.#reads?.isInFlight) return [];
    const refused: Ended<Settlement>[] = [];
    const refuses = ({ id, asked }: Request<Command>): boolean => {
      const host = this.#ownerOf(textOfKey(asked.key));
      return outages.isDown(host) && refused.push([id, failed(outages.errorAt(host))]) > 0;
    };
    for (const pending of this.#sessions.outstanding()) {
      const isHarmless = pending.sentAtMs === undefined || isRead(pending.asked);
      if (isHarmless && refuses(pending)) this.#remove(pending.window, pending);
      else if (ordered) return refused;
    }
    while (this.waiting.first !== undefined && refuses(this.waiting.first)) this.waiting.shift();
    return refused;
  }

  #send(window: Window, pending: Pending, host: number, nowMs: number): boolean {
    const { reliableHost, outages } = this.#options;
    if (pending.sentAtMs === undefined && outages?.isSuspected(host)) {
      this.#hold(pending, nowMs + outages.periodMs / 4);
      return false;
    }
    const restsUntilMs = this.#overloads.restsUntilMs(host);
    if (nowMs < restsUntilMs) {
      // The reply to an earlier copy may end the rest sooner.
      this.#hold(pending, Math.min(restsUntilMs, nowMs + pending.waitMs));
      return false;
    }
    const unorderedReads = this.#options.unorderedReads === true && !this.#reads?.isInFlight;
    const { session, floor } = window;
    const { seqno, asked: command } = pending;
    const ordered = this.#options.ordered && !(unorderedReads && seqno === floor && isRead(command));
    const until = this.#untilAt(window, host, pending);
    const target = [this.#directory.at(host)];
    if (!this.effects.send(target, { tag: 'request', session, seqno, floor, until, ordered, command })) {
      this.#hold(pending, nowMs + fullWaitMs);
      return false;
    }
    this.#backlogs?.asked(host, nowMs);
    this.#asked(host, nowMs);
    this.#large.sent(pending, host);
    pending.target = host;
    pending.until = until;
    this.#repeats.forget(pending);
    pending.sentAtMs ??= nowMs;
    if (host !== reliableHost) pending.maybeUnheard = true;
    pending.retryAtMs = host === reliableHost ? Infinity : this.clock.after(nowMs, pending.waitMs);
    return true;
  }

  /** The request's deadline on the host's clock. */
  #untilAt(window: Window, host: number, pending: Pending): number {
    return this.#times.at(host, endOf(window, pending, this.#options.ordered));
  }

  #ownerOf(key: string): number {
    // A gateway's sessions must guess as its routing does. A lucky guess gets no redirect, so the key would stay
    // uncached, and the gateway would refuse it during an outage of the first host.
    const { outages, firstHost } = this.#options;
    return this.#ranges.hostOf(key) ?? (outages && firstHost) ?? this.#sessions.anyHost;
  }

  /** The host to send to: the key's presumed owner, or another host when a probe is due. */
  #targetOf(pending: Pending): number {
    const { localOnly, reliableHost } = this.#options;
    if (reliableHost !== undefined && localOnly?.has(pending.asked)) return reliableHost;
    const believed = this.#ownerOf(pending.key);
    if (!isAstray(pending)) return believed;
    return this.#directory.after(believed, pending.silences / silencesPerHost);
  }

  /** Increases a request's backoff, and returns its next retry time. */
  #backedOffMs(pending: Pending, nowMs: number): number {
    this.clock.backOff(pending, nowMs);
    return pending.retryAtMs;
  }
}
