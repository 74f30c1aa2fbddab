/**
 * A client as a deterministic state machine: times and packets go in, sends and outcomes come out (README.md, "What
 * clients add"). It opens a session when it needs one. The simulator drives it under virtual time, a port on a socket.
 */

import { closedError, overloaded, sessionExpired, timedOut } from '../../client/failure.js';
import type { ReportedMember } from '../../client/member-list.js';
import { Overloads } from '../../client/overloads.js';
import { type Ended, RequestCore } from '../../client/request-core.js';
import { SessionOpener } from '../../client/session-opener.js';
import { SessionWindow } from '../../client/session-window.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Ballot, Message, ServiceMessage } from '../shared/messages.js';
import { LargeRequests } from './large-requests.js';
import { Leader } from './leader.js';
import { LogTime } from './log-time.js';
import { MembersWatch } from './members.js';
import type { ClientCoreOptions, ClientEffects, ClientSession } from './options.js';
import {
  type ClientError,
  failed,
  noRoom,
  type Outcome,
  replyGone,
  replyTooLarge,
  seqnoReused,
  tooLarge,
} from './outcome.js';
import { Overtaken } from './overtaken.js';
import {
  type Asked,
  isCostly,
  type Pending,
  pendingOf,
  readsOnly,
  repliesTo,
  requestOf,
  type Sharing,
  takeOverdue,
  takeTogether,
  type Window,
} from './pending.js';
import { Reads } from './reads.js';

/** The size limit of a batch of operations. A larger batch gains little, and is executed or lost as a whole. */
const sharedBytesMax = 65_536;

/**
 * A client closes its idle session if the replicas cache more than this many bytes of replies for it. A gateway can
 * have thousands of sessions, so its limit is lower.
 */
const [libraryKeptBytesMax, gatewayKeptBytesMax] = [2 * 2 ** 20, 128 * 1024];

/** All requests go through one log, so the replicas count as one server in `Overloads`. */
const service = 0;

/** Gives every open operation of `requests` the same outcome. */
const endedAll = (requests: readonly Pending[], outcome: Outcome): readonly Ended<Outcome>[] =>
  requests.flatMap(({ open }) => open.map(({ id }) => [id, outcome] as const));

/** A client and its session. */
export class ClientCore extends RequestCore<ServiceMessage, Asked, Outcome> {
  readonly #options: ClientCoreOptions;
  readonly #leader: Leader;
  readonly #opener: SessionOpener<Message<'open'>, EndPoint | undefined>;
  readonly #reads: Reads;
  readonly #large: LargeRequests;
  readonly #members: MembersWatch;
  readonly #overloads: Overloads;
  readonly #overtaken = new Overtaken();
  #window: Window | undefined;
  /** The token of the session being opened. It outlives timeouts, so that a session that did open is not orphaned. */
  #token: number | undefined;
  /** Whether the last `open` was answered with `noRoom`. */
  #hasNoRoom = false;
  #log = new LogTime();
  /** The limits for packing operations into one request. `bytesMax` shrinks if a request is refused as too large. */
  #sharing: Sharing;
  #deferred = false;
  /** Whether a rest holds back the queued operations. */
  #isResting = false;
  /** The bytes of replies received since the window was last empty. */
  #keptBytes = 0;
  /** When the session became idle. `Infinity` if its last request got no reply, and so may still execute. */
  #idleSinceMs = Infinity;
  protected readonly failed = failed;

  constructor(options: ClientCoreOptions, effects: ClientEffects) {
    super(options, effects);
    if (!(options.window >= 1)) throw new RangeError('the window must be at least 1');
    this.#options = options;
    this.#leader = new Leader(options.replicas);
    this.#members = new MembersWatch(this.#leader, effects, options.membersMs ?? Infinity, options.retryMsMax);
    const { requestBytesMax = Infinity, unchunkedBytesMax = Infinity } = options;
    this.#sharing = { bytesMax: Math.min(requestBytesMax, sharedBytesMax), unchunkedBytesMax };
    this.#overloads = new Overloads(options);
    this.#opener = new SessionOpener(options, this.clock);
    this.#large = new LargeRequests(options, this.clock, effects, this.#leader);
    this.#reads = new Reads(options, this.clock, effects, this.#leader);
  }

  /** The members, as far as this client knows. */
  get replicas(): readonly EndPoint[] {
    return this.#leader.replicas;
  }

  /** The presumed leader. It is `undefined` after a silence, until a replica answers. */
  get leader(): EndPoint | undefined {
    return this.#leader.believed;
  }

  /** The session, `undefined` while none is open. */
  get session(): ClientSession | undefined {
    const w = this.#window;
    return w === undefined ? undefined : { id: w.session.id, floor: w.floor, next: w.next };
  }

  /** Handles a packet. Ignores packets from non-replicas, the engine's own messages, and unexpected replies. */
  onPacket(source: EndPoint, received: unknown, nowMs: number): void {
    if (!this.#leader.isReplica(source)) return;
    const message = received as ServiceMessage;
    switch (message.tag) {
      case 'reply':
        this.#onReply(source, message, nowMs);
        return;
      case 'opened':
        this.#large.onAnswer(source, message, this.#window?.all() ?? [], nowMs);
        this.#onOpened(source, message, nowMs);
        return;
      case 'refused':
        this.#onRefused(message, nowMs);
        return;
      case 'noRoom':
        this.#large.onAnswer(source, message, this.#window?.all() ?? [], nowMs);
        this.#onNoRoom(message, nowMs);
        return;
      case 'ended':
        this.#onEnded(message, nowMs);
        return;
      case 'answer': {
        const [ended, toRequest] = this.#reads.onAnswer(source, message, nowMs);
        const isAwaited = ended.length + toRequest.length > 0;
        this.#onAnswered(isAwaited, nowMs);
        if (isAwaited) this.#members.isServed(source, nowMs);
        this.waiting.putBack(toRequest);
        this.end(ended);
        this.advance(nowMs);
        return;
      }
      case 'status':
        this.#members.onStatus(message, nowMs);
        // A status identifies the leader, so treat it as a redirect.
        this.#onRedirect(source, message.view);
        return;
      case 'redirect':
        if (this.#leader.isBehind(message.view)) this.#members.ask([source]);
        else this.#onRedirect(source, message.view);
        return;
      default:
        return;
    }
  }

  /** Requests the current membership. */
  look(asksAll?: boolean): void {
    this.#members.look(asksAll);
  }

  /** Adds a replica that another socket has discovered. */
  meet({ address }: ReportedMember): void {
    this.#leader.meet(address);
  }

  protected isServer(source: EndPoint): boolean {
    return this.#leader.isReplica(source);
  }

  /** The cluster was bootstrapped again, so the log's time restarts and the session is gone. */
  protected override onAnotherBirth(nowMs: number): void {
    this.#log = new LogTime();
    if (this.#window !== undefined) this.#leave(this.#window, null, nowMs);
  }

  protected takeOverdue(nowMs: number): readonly Ended<Outcome>[] {
    const sent = this.#window?.size ?? 0;
    const requested = this.#window === undefined ? [] : takeOverdue(this.#window, nowMs);
    this.clock.gaveUp(sent - (this.#window?.size ?? 0), nowMs);
    const overdue = [...requested, ...this.#reads.takeOverdue(nowMs)];
    if (overdue.length > 0) this.#suspectLeader();
    for (const { timeoutMs } of overdue) this.#overloads.timedOut(service, timeoutMs);
    return overdue.map(({ id, timeoutMs }) => [id, failed(timedOut(timeoutMs, true))]);
  }

  /**
   * Forgets the presumed leader after a timeout. A timeout can come before the first retry, and is then the only sign
   * of a dead leader.
   */
  #suspectLeader(): void {
    this.#leader.forget();
  }

  protected override unsent(timeoutMs: number): Outcome {
    if (this.#hasNoRoom) return failed(noRoom(timeoutMs));
    this.#overloads.timedOut(service, timeoutMs);
    return this.#isResting ? failed(overloaded(timeoutMs)) : super.unsent(timeoutMs);
  }

  #onAnswered(isAwaited: boolean, nowMs: number): void {
    if (!isAwaited) this.#overloads.answeredLate(service, nowMs);
    else if (this.#overloads.answered(service, nowMs)) this.clock.wakeBy(nowMs);
  }

  protected leaveAll(): readonly Ended<Outcome>[] {
    const window = this.#window;
    this.#opener.end();
    this.#large.close();
    const unread = endedAll(this.#reads.takeAll(), failed(closedError(true)));
    if (window === undefined) return unread;
    this.#closeSession(window);
    return [...unread, ...endedAll(window.all(), failed(closedError(true)))];
  }

  /** Sends `close` once. If it is lost, the replicas evict the session when they need room. */
  #closeSession({ session: { id, token } }: Window): void {
    this.#window = undefined;
    this.effects.send(this.#leader.targets, { tag: 'close', session: id, token });
  }

  /** Sends as many queued operations as the window allows. */
  flush(nowMs: number): void {
    this.#deferred = false;
    this.#send(nowMs);
  }

  protected advance(nowMs: number): void {
    if (this.waiting.empty || this.#deferred) return;
    if (this.effects.defer === undefined) {
      this.#send(nowMs);
      return;
    }
    this.#deferred = true;
    this.effects.defer();
  }

  /** Sends as many queued operations as the window allows, or first opens a session. */
  #send(nowMs: number): void {
    const restsUntilMs = this.#overloads.restsUntilMs(service);
    this.#isResting = nowMs < restsUntilMs;
    if (this.#isResting) {
      this.clock.wakeBy(restsUntilMs);
      return;
    }
    const window = this.#window;
    const { ordered, idleMsMax = Infinity } = this.#options;
    // A read that bypasses the log could see later requests and miss earlier ones, which would break the order.
    const mayRead = !ordered || ((window?.size ?? 0) === 0 && this.waiting.every(readsOnly));
    if (mayRead && this.#reads.ask(this.waiting, this.#sharing, nowMs)) this.#overloads.sent(service, nowMs);
    if (this.waiting.empty || (ordered && this.#reads.underWay)) return;
    // The replicas may have evicted and forgotten an idle session. Every operation in its next request would then fail.
    const isStale = window !== undefined && nowMs - this.#idleSinceMs >= idleMsMax;
    if (isStale) this.#closeSession(window);
    if (window === undefined || isStale) {
      this.#open(nowMs);
      return;
    }
    if (window.full || !this.clock.allows(window.size, nowMs)) return;
    const waitMs = this.clock.firstWaitMs;
    while (!window.full && this.clock.allows(window.size, nowMs)) {
      const operations = takeTogether(this.waiting, this.#sharing);
      if (operations.length === 0) break;
      const pending = pendingOf(operations);
      window.add(pending);
      this.#idleSinceMs = Infinity;
      // Use the earliest deadline, so that retries for other operations cannot execute one that has timed out.
      pending.until = this.#log.at(pending.deadlineMs);
      pending.sentAtMs = nowMs;
      pending.waitMs = waitMs;
      pending.retryAtMs = this.clock.after(nowMs, waitMs);
      this.#sendToLeader(window, pending);
      this.#overloads.sent(service, nowMs);
    }
  }

  #sendToLeader(window: Window, pending: Pending): void {
    if (this.#large.includes(pending)) {
      this.#leader.recall();
      this.#large.sent(pending);
    }
    pending.target = this.#leader.believed;
    this.effects.send(this.#leader.targets, requestOf(window, pending));
  }

  #open(nowMs: number): void {
    const { token, ordered, opener = '' } = this.#options;
    const target = this.#leader.believed;
    const message = this.#opener.begin(nowMs, target, () => {
      this.#token ??= token();
      return { tag: 'open', token: this.#token, ordered, opener };
    });
    if (message === undefined) return;
    this.effects.send(this.#leader.targets, message);
    this.#overloads.sent(service, nowMs);
  }

  #onOpened(replica: EndPoint, { token, session: id, time }: Message<'opened'>, nowMs: number): void {
    if (this.#token !== token || this.#opener.underWay === undefined) this.#overloads.answeredLate(service, nowMs);
    if (this.#token !== token) return;
    this.#overloads.opened(service);
    this.#log.hear(time, nowMs);
    this.#token = undefined;
    this.#hasNoRoom = false;
    this.#opener.end();
    this.#leader.isLed(replica);
    this.#idleSinceMs = Infinity;
    this.#window = new SessionWindow({ session: { id, token }, next: 1, openedAtMs: nowMs }, this.#options.window);
    this.advance(nowMs);
  }

  #onReply(replica: EndPoint, { session, seqno, time, value }: Message<'reply'>, nowMs: number): void {
    const pending = session === this.#window?.session.id ? this.#window.get(seqno) : undefined;
    this.#onAnswered(pending !== undefined, nowMs);
    if (pending === undefined) return;
    this.#log.hear(time, nowMs);
    this.#large.onReply(replica, pending);
    // Any replica can answer a retry from its cache, so a reply does not replace a known leader.
    if (this.#leader.believed === undefined) this.#leader.isLed(replica);
    this.clock.answeredAfter(nowMs - pending.sentAtMs, nowMs);
    this.#members.isServed(replica, nowMs);
    if (this.#window?.size === 1 && seqno + 1 === this.#window.next) this.#idleSinceMs = nowMs;
    if (this.#options.repeatsOvertaken === true) this.#repeatOvertaken(this.#window as Window, pending, replica, nowMs);
    if (value.length === 0) this.#fail(pending, replyTooLarge);
    else this.#onReplies(pending, value);
    if (isCostly(pending)) this.#expectPostponed(pending, nowMs);
    this.#releaseReplies(value.length);
    this.advance(nowMs);
  }

  /** Unlike a retry, this goes only to the replica that has answered, and says nothing about its health or its load. */
  #repeatOvertaken(window: Window, answered: Pending, replica: EndPoint, nowMs: number): void {
    for (const pending of this.#overtaken.by(window, answered, replica)) {
      pending.retryAtMs = this.clock.after(nowMs, pending.waitMs);
      this.effects.send([replica], requestOf(window, pending));
    }
  }

  /**
   * A batch executes only a few costly requests, and drops the rest. A pipeline of them takes a retry for each batch,
   * and would time out if the retries backed off although each one makes progress.
   */
  #expectPostponed(answered: Pending, nowMs: number): void {
    const waitMs = this.clock.firstWaitMs;
    if (answered.waitMs <= waitMs) return;
    for (const pending of this.#window?.all() ?? []) {
      pending.waitMs = waitMs;
      pending.retryAtMs = Math.min(pending.retryAtMs, this.clock.after(nowMs, waitMs));
    }
  }

  /**
   * Closes an idle session whose last replies were large, to free memory on the replicas. They cache those replies
   * until the session's next request, or until it is closed.
   */
  #releaseReplies(bytes: number): void {
    const window = this.#window;
    if (this.#options.paced !== true || window === undefined) return;
    this.#keptBytes += bytes;
    if (window.size > 0) return;
    const keptBytesMax = this.#options.idleMsMax === undefined ? libraryKeptBytesMax : gatewayKeptBytesMax;
    if (this.#keptBytes > keptBytesMax && this.waiting.empty && this.#idleSinceMs < Infinity)
      this.#closeSession(window);
    this.#keptBytes = 0;
  }

  #onRefused({ session, seqno, time, reason }: Message<'refused'>, nowMs: number): void {
    const window = this.#window;
    const pending = session === window?.session.id ? window.get(seqno) : undefined;
    this.#onAnswered(pending !== undefined, nowMs);
    if (window === undefined || pending === undefined) return;
    this.#log.hear(time, nowMs);
    if (reason === 'SEQNO_REUSED') this.#fail(pending, seqnoReused);
    else if (reason === 'REPLY_GONE') this.#fail(pending, replyGone);
    else if (reason === 'TOO_LATE') this.#askAnew(window, pending);
    else if (pending.operations.length === 1) this.#fail(pending, tooLarge(pending.value.length));
    else this.#split(window, pending);
    this.advance(nowMs);
  }

  #onNoRoom({ token, time }: Message<'noRoom'>, nowMs: number): void {
    if (this.#token !== token || this.#opener.underWay === undefined) return;
    this.#log.hear(time, nowMs);
    this.#hasNoRoom = true;
    this.#opener.refused(nowMs);
  }

  #onEnded({ session, time, high }: Message<'ended'>, nowMs: number): void {
    const window = this.#window;
    if (window === undefined || session !== window.session.id) return;
    this.#log.hear(time, nowMs);
    this.#opener.expired(window.openedAtMs, nowMs);
    this.#leave(window, high, nowMs);
  }

  /**
   * Abandons the session. Requests above `high` never executed, and are requeued. The others fail with an unknown
   * outcome.
   */
  #leave(window: Window, high: number | null, nowMs: number): void {
    this.#window = undefined;
    const outstanding = window.all();
    const isNew = ({ seqno }: Pending): boolean => high !== null && seqno > high;
    this.waiting.putBack(outstanding.filter(isNew).flatMap(({ open }) => open));
    const lost = outstanding.filter((pending) => !isNew(pending));
    this.end(endedAll(lost, failed(sessionExpired)));
    this.advance(nowMs);
  }

  /** Requeues the operations of an oversized request, to be sent in smaller ones. */
  #split(window: Window, pending: Pending): void {
    const bytesMax = Math.min(this.#sharing.bytesMax, Math.floor(pending.value.length / 2));
    this.#sharing = { ...this.#sharing, bytesMax };
    this.#askAnew(window, pending);
  }

  /**
   * Requeues the operations of a request that will never execute. They get new seqnos, since a seqno is used only once.
   * An ordered session also requeues all later requests. None of those has executed, because their floor was at or
   * below the refused seqno, and none will once the floor has passed them.
   */
  #askAnew(window: Window, pending: Pending): void {
    const back = this.#options.ordered ? window.all().filter(({ seqno }) => seqno >= pending.seqno) : [pending];
    for (const request of back) window.remove(request);
    this.waiting.putBack(back.flatMap(({ open }) => open));
  }

  /** Follows a redirect, and resends the requests that went to a different replica. */
  #onRedirect(source: EndPoint, view: Ballot): void {
    const proposer = this.#leader.redirect(source, view);
    if (proposer === undefined) return;
    const { targets } = this.#leader;
    this.#reads.redirect(proposer);
    const opening = this.#opener.underWay;
    // A message without a target was broadcast, so it already went to the new leader.
    if (opening?.target !== undefined && opening.target !== proposer) {
      opening.target = proposer;
      this.effects.send(targets, opening.message);
    }
    const window = this.#window;
    for (const pending of window?.all() ?? []) {
      if (pending.target === undefined || pending.target === proposer) continue;
      this.#sendToLeader(window as Window, pending);
    }
  }

  #onReplies(pending: Pending, value: Uint8Array): void {
    const ended = repliesTo(pending, value);
    // A replica answers every operation, so a different count means that the reply is for another program.
    if (ended === undefined) return;
    this.#window?.remove(pending);
    this.end(ended);
  }

  #fail(pending: Pending, error: ClientError): void {
    this.#window?.remove(pending);
    this.end(endedAll([pending], failed(error)));
  }

  /**
   * Resends the requests whose retry is due. An ordered session resends all, since one lost request blocks the rest.
   */
  protected askAgain(nowMs: number): void {
    if (!this.busy) {
      if (this.#opener.underWay !== undefined) this.#suspectLeader();
      this.#opener.end();
      return;
    }
    if (nowMs < this.#overloads.restsUntilMs(service)) return;
    this.waiting.putBack(this.#reads.takeDue(nowMs));
    const window = this.#window;
    const outstanding = window?.all() ?? [];
    const due = outstanding.filter((p) => nowMs >= p.retryAtMs);
    const opening = this.#opener.due(nowMs);
    if (due.length === 0 && opening === undefined) return;
    this.clock.spreadAnew();
    this.#overloads.sent(service, nowMs);
    const again = this.#large.probe(this.#options.ordered ? outstanding : due, nowMs);
    const silent = this.#leader.believed;
    if (opening?.target === silent || due.some((p) => p.target === silent)) this.#leader.isSilent();
    // Broadcast: the leader may be dead, and an IronRSM replica suspects it only while holding a request.
    const { replicas } = this.#leader;
    if (!this.#overloads.isOverloaded(service, nowMs)) this.#members.isNotServed(nowMs);
    if (opening !== undefined) {
      // The earlier `noRoom` is stale: there may be room by now.
      this.#hasNoRoom = false;
      this.#opener.again(opening, nowMs);
      opening.target = undefined;
      this.effects.send(replicas, { ...opening.message, opener: this.#options.opener ?? '' });
    }
    for (const pending of again) {
      this.clock.backOff(pending, nowMs);
      if (this.#large.includes(pending)) {
        this.#sendToLeader(window as Window, pending);
        continue;
      }
      pending.target = undefined;
      this.effects.send(replicas, requestOf(window as Window, pending));
    }
  }

  protected nextWakeMs(): number {
    const retriesFromMs = this.#overloads.restsUntilMs(service);
    let wakeMs = Math.min(Math.max(this.#opener.retryAtMs, retriesFromMs), this.#reads.nextWakeMs(retriesFromMs));
    for (const { deadlineMs, retryAtMs } of this.#window?.all() ?? []) {
      wakeMs = Math.min(wakeMs, Math.max(retryAtMs, retriesFromMs), deadlineMs);
    }
    return wakeMs;
  }
}
