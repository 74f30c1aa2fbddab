/**
 * Runs a service's code on the leader, outside every step, and gives the host its effects (README.md, "Effects").
 * Nothing here must be right about who leads: the store ignores an effect that was computed on another state.
 */
import { anySender, type SenderIdentity } from '../../network/sender-identity.js';
import { every } from '../../node/environment.js';
import type { NodeHealth } from '../../refinement/health.js';
import type { ServicePorts, ServiceStatus } from '../../refinement/service-control.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { versionSource } from '../../spec/version-source.js';
import { firstTimer } from '../service/timers.js';
import type { ServiceCommand } from '../shared/application.js';
import { type ServiceMessage, serviceCodec } from '../shared/messages.js';
import {
  isEffect,
  joined,
  managedVersion,
  parted,
  partHeaderBytes,
  requestDigest,
  wireMax,
} from '../shared/requests.js';
import { Chain, type Pending } from './chain.js';
import type { Draft } from './contents.js';
import { effectValue } from './link.js';
import { Peers } from './peers.js';
import { type QueuedRead, ReadQueue } from './read-queue.js';
import type { ReplicaView } from './replica-view.js';
import { isDoomed, type QueuedRequest, RequestQueue } from './request-queue.js';
import { Rollout } from './rollout.js';
import type { Progress, ServiceRunner } from './service-runner.js';
import type { SharedContents } from './shared-contents.js';
import { contentsOf, isStore, type Store, serviceTime } from './store.js';

type Phase =
  | { readonly tag: 'following' }
  /** A claim is a barrier. Once it has executed, every earlier link has executed or is void for good. */
  | { readonly tag: 'claiming'; readonly from: number; readonly owner: number; readonly sinceMs: number }
  | { readonly tag: 'leading'; readonly chain: Chain<QueuedRequest>; mayEvaluate: boolean };

const following: Phase = { tag: 'following' };

/** After this long, the evaluator lets the host take a step, so that replies and heartbeats leave. */
const sliceMs = 10;

/** A timer that reschedules itself would otherwise fill the log. */
const timerGapMs = 10;
/** A slow or aborted timer is followed by a longer gap, in which the clients' requests commit. */
const slowTimer = { factor: 9, gapMsMax: 500 } as const;
const timersPerEffectMax = 256;

/** A request that is closer to its deadline is not evaluated, because its expiry would break the chain. */
const marginMsMax = 50;

/** A follower keeps requests for so many ticks, and evaluates them if it becomes the leader. */
const keptTicks = 20;

/** The chain counts as broken if no link executes for so many ticks, and for so many times the recent latency. */
const stall = { ticks: 5, latencies: 4 } as const;

const noReply = new Uint8Array();

export class Evaluator {
  readonly #ports: ServicePorts<ServiceMessage>;
  readonly #replica: () => ReplicaView;
  #runner: ServiceRunner;
  readonly #shared: SharedContents;
  readonly #requests = new RequestQueue();
  readonly #reads: ReadQueue;
  readonly #peers: Peers;
  #rollout: Rollout;
  readonly #stops: (() => void)[];
  #phase = following;
  /** The view in which this node leads, if it does. */
  #view: string | undefined;
  #isDue = false;
  #isStopped = false;
  #wakeUp: { readonly atMs: number; readonly cancel: () => void } | undefined;
  /** The log's time of the last batch, and when this node saw it. */
  #seen = { logMs: 0, atMs: 0 };
  /** How long links have lately taken to execute. */
  #latencyMs = 0;
  /** Counted in ticks, so that the time of a long call does not count. */
  #stalledTicks = 0;
  #nextTimersMs = 0;

  constructor(
    ports: ServicePorts<ServiceMessage>,
    replica: () => ReplicaView,
    runner: ServiceRunner,
    shared: SharedContents,
  ) {
    const { limiter, timers, periodMs } = ports;
    this.#ports = ports;
    this.#replica = replica;
    this.#runner = runner;
    this.#shared = shared;
    this.#reads = new ReadQueue(ports, () => this.#store, this.#soon);
    this.#peers = new Peers(ports, (crash) => this.#runner.crashed(crash));
    runner.announceCallsTo(this.#peers);
    this.#rollout = new Rollout(ports, runner, this.#peers);
    this.#stops = [every(timers, periodMs, () => this.#tick())];
    if (limiter !== undefined) {
      shared.start(limiter);
      this.#stops.push(
        limiter.onBusy(() => this.#peers.busy()),
        () => shared.stop(),
      );
    }
    ports.onStep(this.#soon);
    this.#tick();
  }

  /** `undefined` before the switch to effects. */
  get status(): ServiceStatus | undefined {
    const { app, applicationMs } = this.#replica();
    if (!isStore(app)) return undefined;
    // The log's time stands still in an idle cluster, but a consumer's lag must grow.
    const nowMs =
      this.#phase.tag === 'leading' ? this.#phase.chain.timeAt(this.#nowMs) : serviceTime(app, applicationMs);
    return this.#rollout.statusOf(app, nowMs);
  }

  get isStarting(): boolean {
    const { app, isUnused } = this.#replica();
    return isStore(app) && (app.code === null || (isUnused && this.#rollout.delaysFirstRequests(app)));
  }

  /** Goes on with other code, whose build the ports now give. A leader claims anew, and so logs that build first. */
  continueWith(runner: ServiceRunner): void {
    this.#runner = runner;
    runner.announceCallsTo(this.#peers);
    this.#rollout = new Rollout(this.#ports, runner, this.#peers);
    this.#view &&= 'of earlier code';
    this.#tick();
  }

  /** Handles a message of the control channel. Returns `false` if it is not for the evaluator. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    return this.#peers.receive(source, bytes);
  }

  /** Takes a packet that has arrived, and returns whether the host gets it too. */
  arrived(message: ServiceMessage, source: EndPoint): boolean {
    if (message.tag !== 'request' && message.tag !== 'read' && message.tag !== 'close') return true;
    // Otherwise a client could write any state.
    if (message.tag !== 'close' && isEffect(message.value)) return false;
    const replica = this.#replica();
    if (!isStore(replica.app)) return true;
    const isFollowing = this.#phase === following;
    if (message.tag === 'close') {
      if (!isFollowing) this.#requests.closing(message, replica);
      return true;
    }
    const sender = this.#ports.senderOf === undefined ? anySender : this.#ports.senderOf(source);
    // The packet has waited while its channel closed. It must not run without its caller; the client retries.
    if (sender === undefined) return false;
    if (message.tag === 'read') {
      if (!isFollowing) this.#reads.add(source, sender, message, replica.parameters);
    } else if (replica.session(message.session)?.token !== message.token) return true;
    else this.#requests.add(source, sender, message, this.#nowMs, replica);
    // Not at once: the socket is corked while it delivers, and would hold back the busy notes of a long call.
    this.#soon();
    return isFollowing;
  }

  stop(): void {
    this.#isStopped = true;
    this.#wakeUp?.cancel();
    for (const stop of this.#stops) stop();
  }

  get #nowMs(): number {
    return this.#ports.timers.nowMs();
  }

  get #store(): Store | undefined {
    const { app } = this.#replica();
    return isStore(app) ? app : undefined;
  }

  readonly #soon = (): void => {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#ports.afterStep(() => {
      this.#isDue = false;
      if (!this.#isStopped) this.#advance();
    });
  };

  #wakeAt(atMs: number): void {
    if (atMs >= (this.#wakeUp?.atMs ?? this.#nowMs + this.#ports.periodMs)) return;
    this.#wakeUp?.cancel();
    const cancel = this.#ports.timers.at(atMs, () => {
      this.#wakeUp = undefined;
      this.#soon();
    });
    this.#wakeUp = { atMs, cancel };
  }

  #tick(): void {
    const store = this.#store;
    const health = this.#ports.health();
    if (store === undefined || health === undefined) return;
    this.#rollout.tick(store, health);
    this.#followLeadership(store, health);
    const phase = this.#phase;
    if (phase.tag === 'following') this.#requests.expire(this.#nowMs - keptTicks * this.#ports.periodMs);
    else if (phase.tag === 'claiming') this.#offerClaim(store, phase);
    else {
      this.#requests.prune(this.#replica());
      const isWaiting = phase.chain.pending.length > 0 && !this.#peers.isAnyBusy;
      this.#stalledTicks = isWaiting ? this.#stalledTicks + 1 : 0;
      const ticksMax = Math.max(stall.ticks, (stall.latencies * this.#latencyMs) / this.#ports.periodMs);
      if (this.#stalledTicks > ticksMax) this.#claim(store);
      else phase.mayEvaluate ||= this.#takeOver(phase.chain, store);
    }
    this.#soon();
  }

  /** The engine may have lost the links of an earlier view, so each view gets a claim of its own. */
  #followLeadership(store: Store, { leader, members }: NodeHealth): void {
    const { me, isConfirmed } = this.#ports;
    // The results of an earlier protocol version are final only once a majority has computed them.
    const leads = leader?.address === me && members?.includes(me) === true && (store.history === null || isConfirmed());
    const view = leads ? leader.view : undefined;
    if (view === this.#view) return;
    this.#view = view;
    if (view === undefined) this.#resign();
    else this.#claim(store);
  }

  #advance(): void {
    const replica = this.#replica();
    const { app: store, logMs } = replica;
    if (!isStore(store)) return;
    this.#shared.release(store);
    if (logMs !== this.#seen.logMs) this.#seen = { logMs, atMs: this.#nowMs };
    const isSteady = this.#phase.tag === 'leading' ? this.#phase.chain.owns(store) : this.#isIdleFollower(store);
    const health = isSteady ? undefined : this.#ports.health();
    if (health !== undefined) this.#followLeadership(store, health);
    const phase = this.#phase;
    if (phase.tag === 'claiming' && store.owner === phase.owner) this.#begin(store, replica, phase.sinceMs);
    else if (phase.tag === 'claiming' && store.epoch !== phase.from) this.#claim(store);
    else if (phase.tag === 'leading' && !this.#continues(phase.chain, store, replica)) this.#claim(store);
    if (this.#phase.tag === 'leading') this.#work(this.#phase, store, replica);
  }

  /** A report of health costs too much for each step of a follower that no client is waiting for. */
  #isIdleFollower({ epoch }: Store): boolean {
    return this.#phase === following && this.#requests.size === 0 && epoch > 0;
  }

  /** Removes the links that have executed, and returns whether the next one still can. */
  #continues(chain: Chain<QueuedRequest>, store: Store, replica: ReplicaView): boolean {
    if (!chain.owns(store)) return false;
    const executed = chain.executed(store);
    for (const { request } of executed) if (request !== undefined) this.#requests.executed(request);
    const [oldest] = executed;
    if (oldest !== undefined) {
      this.#stalledTicks = 0;
      this.#latencyMs = Math.max(this.#nowMs - oldest.offeredMs, this.#latencyMs / 2);
      this.#reads.changed();
    }
    const request = chain.pending[0]?.request;
    return request === undefined || !isDoomed(request, replica);
  }

  #endChain(): void {
    const pending = this.#phase.tag === 'leading' ? this.#phase.chain.pending : [];
    this.#requests.restart(pending.flatMap(({ request }) => request ?? []));
  }

  /** The host redirects the clients, and holds their requests so that it can suspect the next leader. */
  #resign(): void {
    this.#endChain();
    this.#phase = following;
    this.#rollout.resigned();
    for (let next = this.#requests.shift(); next !== undefined; next = this.#requests.shift()) this.#pass(next);
    for (const read of this.#reads.drain()) this.#pass(read);
  }

  #claim(store: Store): void {
    this.#endChain();
    const phase = { tag: 'claiming', from: store.epoch, owner: this.#ports.draw(), sinceMs: this.#nowMs } as const;
    this.#phase = phase;
    this.#offerClaim(store, phase);
  }

  #offerClaim({ code }: Store, { from, owner }: Phase & { tag: 'claiming' }): void {
    // A third value empties the log. A node that joins later must not execute its earlier requests with other code.
    const followsRequests = code?.builds.length === 0;
    this.#offerCommand({ command: 'claim', values: followsRequests ? [from, owner, 1] : [from, owner] });
  }

  #begin(store: Store, { applicationMs, parameters }: ReplicaView, claimedMs: number): void {
    const nowMs = this.#nowMs;
    const chain = new Chain<QueuedRequest>(store, { applicationMs, nowMs }, parameters, this.#shared);
    this.#latencyMs = nowMs - claimedMs;
    this.#stalledTicks = 0;
    this.#reads.restart();
    this.#phase = { tag: 'leading', chain, mayEvaluate: this.#takeOver(chain, store) };
  }

  /** Logs this node's build before its first result, if its code may run. */
  #takeOver(chain: Chain<QueuedRequest>, store: Store): boolean {
    if (!this.#rollout.mayEvaluate(chain.tip)) return false;
    this.#change(chain, store, (draft) => this.#runner.adopted(draft));
    return true;
  }

  #work({ chain, mayEvaluate }: Phase & { tag: 'leading' }, store: Store, replica: ReplicaView): void {
    if (!mayEvaluate) return;
    const isUnused = replica.isUnused && chain.pending.every(({ request }) => request === undefined);
    if (chain.hasRoom && chain.tip.version < this.#runner.latest.version)
      this.#change(chain, store, (draft) => this.#rollout.switched(draft, isUnused));
    if (!(isUnused && this.#rollout.delaysFirstRequests(chain.tip))) {
      this.#answerReads(chain, store);
      this.#fireTimers(chain, store);
      if (chain.hasRoom && this.#runner.isSweepDue(chain.tip, store.limitBytes, chain.timeAt(this.#nowMs)))
        this.#change(chain, store, (draft) => this.#runner.swept(draft));
      this.#evaluateRequests(chain, store, replica);
    }
    this.#flush(chain);
  }

  #draft(chain: Chain<QueuedRequest>, { limitBytes }: Store): Draft {
    const { version, state, timers, usedBytes, code, events, keys } = chain.tip;
    return { version, state, timers, usedBytes, code, events, keys, limitBytes, nowMs: chain.timeAt(this.#nowMs) };
  }

  /** Logs what `work` changes, as an effect without a request. */
  #change(chain: Chain<QueuedRequest>, store: Store, work: (draft: Draft) => Draft): void {
    const before = this.#draft(chain, store);
    const after = work(before);
    if (after !== before) this.#extend(chain, after, noReply);
  }

  #extend(chain: Chain<QueuedRequest>, draft: Draft, reply: Uint8Array, request?: QueuedRequest): void {
    const extend = (): void => chain.extend(draft, draft.nowMs, reply, request);
    if (this.#ports.limiter === undefined) extend();
    else this.#ports.limiter.whileBusy(extend);
    this.#flush(chain);
  }

  #fireTimers(chain: Chain<QueuedRequest>, store: Store): void {
    const nowMs = this.#nowMs;
    const waitMs = (firstTimer(chain.tip.timers)?.dueMs ?? Infinity) + 1 - chain.timeAt(nowMs);
    const dueMs = Math.max(nowMs + waitMs, this.#nextTimersMs);
    if (dueMs > nowMs) this.#wakeAt(dueMs);
    if (dueMs > nowMs || !chain.hasRoom) return;
    this.#change(chain, store, (before) => {
      let draft = before;
      for (let count = 0; count < timersPerEffectMax && this.#nowMs < nowMs + sliceMs; count++) {
        const next = this.#runner.timer(draft);
        if (next === undefined) break;
        draft = next;
      }
      return draft;
    });
    const overrunMs = this.#nowMs - nowMs - sliceMs;
    this.#nextTimersMs =
      this.#nowMs + timerGapMs + Math.min(slowTimer.factor * Math.max(0, overrunMs), slowTimer.gapMsMax);
  }

  #evaluateRequests(chain: Chain<QueuedRequest>, store: Store, replica: ReplicaView): void {
    const endMs = this.#nowMs + sliceMs;
    const marginMs = Math.min(marginMsMax, 2 + 2 * this.#latencyMs);
    const next = (): QueuedRequest | undefined => this.#nextAdmitted(chain, replica, endMs, marginMs);
    this.#runner.each(next(), next, (request, progress) => {
      // A refusal or a failure is a link too, so that no reply leaves unless the state behind it is committed.
      const before = this.#draft(chain, store);
      const { value, until } = request.message;
      const untilMs = until - this.#seen.logMs + this.#seen.atMs;
      const result = this.#run(before, parted(value), request.sender, untilMs, progress);
      const { draft, reply } = result ?? { draft: before, reply: noReply };
      this.#extend(chain, draft, reply, request);
    });
  }

  /** Each link causes a step, after which the work goes on. */
  #nextAdmitted(
    chain: Chain<QueuedRequest>,
    replica: ReplicaView,
    endMs: number,
    marginMs: number,
  ): QueuedRequest | undefined {
    while (chain.hasRoom && this.#requests.size > 0) {
      const nowMs = this.#nowMs;
      if (nowMs >= endMs) return void this.#wakeAt(nowMs);
      const request = this.#requests.shift() as QueuedRequest;
      const admission = this.#requests.admit(request, replica, this.#seen.logMs + nowMs - this.#seen.atMs + marginMs);
      if (admission === 'evaluate') return request;
      if (admission === 'pass') this.#pass(request);
    }
    return undefined;
  }

  /** Runs the rest of a request's operations. `undefined` if it expires first, or its replies exceed a message. */
  #run(
    before: Draft,
    operations: readonly Uint8Array[],
    sender: SenderIdentity,
    untilMs: number,
    progress: Progress,
  ): { draft: Draft; reply: Uint8Array } | undefined {
    const startMs = this.#nowMs;
    const { replies } = progress;
    progress.draft ??= before;
    while (replies.length < operations.length) {
      if (replies.length > 0 && this.#nowMs > untilMs) return undefined;
      // The watchdog sees only one long call, and not many short ones.
      if (replies.length > 0 && this.#nowMs > startMs + this.#ports.periodMs) this.#peers.busy();
      const result = this.#runner.operation(progress.draft, operations[replies.length] as Uint8Array, sender);
      progress.replyBytes += partHeaderBytes + result.reply.length;
      if (progress.replyBytes > wireMax.valueBytes) return undefined;
      progress.draft = result.draft;
      replies.push(result.reply);
    }
    return { draft: progress.draft, reply: joined(replies) };
  }

  #answerReads(chain: Chain<QueuedRequest>, { version, code }: Store): void {
    // Until then, the committed state is that of other code.
    if (version === chain.tip.version && code?.builds.at(-1) === this.#ports.build.id) this.#reads.confirm();
    const endMs = this.#nowMs + sliceMs;
    const first = this.#reads.shift();
    if (first === undefined) return;
    const next = (): typeof first | undefined => (this.#nowMs < endMs ? this.#reads.shift() : undefined);
    this.#runner.each(first, next, ({ read, store }, progress) => {
      const { source, message } = read;
      const value = store !== undefined && chain.owns(store) ? this.#read(read, store, progress) : null;
      this.#ports.send(source, serviceCodec.encode({ ...message, tag: 'answer', value }));
    });
    this.#ports.flush();
    if (this.#nowMs >= endMs) this.#wakeAt(endMs);
  }

  /** Null sends the client to the log. */
  #read({ message, sender, untilMs }: QueuedRead, store: Store, progress: Progress): Uint8Array | null {
    if (this.#nowMs > untilMs) return null;
    const operations = parted(message.value);
    const before = { ...contentsOf(store), limitBytes: null, nowMs: store.clock[0] };
    if (!operations.every((operation) => this.#runner.isPlainRead(before, operation))) return null;
    const result = this.#run(before, operations, sender, untilMs, progress);
    return result !== undefined && result.draft.state === before.state ? result.reply : null;
  }

  #flush(chain: Chain<QueuedRequest>): void {
    chain.flush(this.#nowMs, this.#offerLink);
  }

  readonly #offerLink = ({ command, link, request }: Pending<QueuedRequest>): boolean => {
    if (request === undefined)
      return this.#offerCommand({
        command,
        values: [link.epoch, link.owner, link.link],
        timeMs: link.timeMs,
        bytes: link.bytes,
      });
    const { source, message } = request;
    return this.#pass({ source, message: { ...message, value: effectValue(requestDigest(message.value), link) } });
  };

  #offerCommand(command: ServiceCommand): boolean {
    return this.#pass({ source: versionSource, message: { tag: 'upgrade', version: managedVersion, ...command } });
  }

  #pass({ source, message }: { readonly source: EndPoint; readonly message: ServiceMessage }): boolean {
    return this.#ports.pass({ source, target: this.#ports.me, message });
  }
}
