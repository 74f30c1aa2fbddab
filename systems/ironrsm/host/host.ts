/**
 * A replica of IronRSM as a machine runs it: imperative, over native maps and arrays (IronFleet, SOSP 2015, section
 * 5.1.4). It is written from README.md alone; `refinement/host.ts` ties it to the protocol, step by step.
 */
import { afterOthers, type Host } from '../../../src/host/host.js';
import { Scheduler } from '../../../src/host/scheduler.js';
import { processActions } from '../../../src/replication/host/action.js';
import type { Executor } from '../../../src/replication/host/executor.js';
import { FirstQuorum } from '../../../src/replication/host/first-quorum.js';
import type { Members } from '../../../src/replication/host/members.js';
import { ServiceHost } from '../../../src/replication/host/service-host.js';
import { Ticker } from '../../../src/replication/host/ticker.js';
import type { Transfer } from '../../../src/replication/host/transfer.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { add } from '../../../src/spec/nat.js';
import type { Packet } from '../../../src/spec/packet.js';
import type { Configuration } from '../shared/configuration.js';
import {
  type AdmittedMessage,
  configurationOf,
  firstBallotOf,
  isOfClient,
  type Membership,
  type Message,
  type Request,
  type RsmMessage,
  type TransferMessage,
} from '../shared/messages.js';
import { Acceptor } from './acceptor.js';
import { actions, type ReplicaAction } from './action.js';
import { Election } from './election.js';
import { Learner } from './learner.js';
import { ProgressCheck } from './progress.js';
import { Proposer } from './proposer.js';
import { Reads } from './reads.js';
import type { Cluster, RsmIo, Service, StepScope } from './service.js';
import { Successor } from './successor.js';
import { newTimers, type Timers } from './timers.js';

export { ApplicationFailure } from '../../../src/replication/host/application-failure.js';
export { StateDiffers } from '../../../src/replication/host/comparison.js';
export type { ReplicaAction } from './action.js';

/** What replicas say to each other. */
type ReplicaMessage = Exclude<
  RsmMessage,
  | { tag: 'open' | 'opened' | 'noRoom' | 'close' | 'request' | 'reply' | 'refused' | 'ended' | 'redirect' }
  | { tag: 'statusRequest' | 'status' | 'read' | 'answer' | 'change' | 'upgrade' }
>;

/** The host of one replica. Others may look at its roles, and must not change them. */
export class ReplicaHost implements Host<RsmMessage, ReplicaAction> {
  readonly members: Members;
  readonly proposer: Proposer;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly executor: Executor;
  readonly transfer: Transfer;
  readonly election: Election;
  readonly reads: Reads;
  readonly timers: Timers;
  readonly firstQuorum: FirstQuorum;
  readonly #successor: Successor;
  readonly #progress: ProgressCheck;
  readonly #ticker: Ticker;
  readonly #service: Service;
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #scheduler: Scheduler;
  readonly #received = processActions(false);
  readonly #toSelf = processActions(true);
  #unfinished = false;
  /** Whether the last step ended with its packets, and left the actions to a later one. */
  #hasPutOff = false;

  /** The replica at `me` as it starts: no member where the configuration does not name it. */
  constructor(configuration: Configuration, me: EndPoint) {
    const { app } = configuration;
    const service: Service = new ServiceHost(configuration, me);
    const { cluster, scope } = service;
    this.#service = service;
    this.#cluster = cluster;
    this.#scope = scope;
    this.timers = newTimers(cluster.parameters);
    this.firstQuorum = new FirstQuorum(cluster);
    // Each looks at those before it and changes only itself; what follows from that for others, this host tells them.
    this.members = service.members;
    this.acceptor = new Acceptor(cluster, scope, this.members);
    this.learner = new Learner(cluster, scope, this.acceptor.votes);
    this.executor = service.executor;
    this.election = new Election(cluster, scope, this.timers, this.executor);
    this.transfer = service.transfer;
    this.proposer = new Proposer(cluster, scope, this.acceptor, this.election, this.executor);
    this.reads = new Reads(service, this);
    this.#successor = new Successor(cluster);
    this.#progress = new ProgressCheck(cluster, scope, this.timers, this);
    this.#ticker = new Ticker(app, scope, this.executor, this.proposer);
    this.#scheduler = this.#newScheduler();
  }

  /**
   * One macro step: take what came, then act until nothing is enabled; after a vote for a long batch, in a later one.
   * Throws `ApplicationFailure` and `StateDiffers`.
   */
  next(io: RsmIo): void {
    const packets = io.receiveAll(this.#packetsMax);
    this.#scope.begin(io, io.clock());
    // What was put off may change the members, and only then does the call of their leader count.
    if (this.#hasPutOff && packets.some(({ message: { tag } }) => tag !== '2a' && tag !== '2b')) this.#scheduler.run();
    for (let i = 0; i < packets.length; i++) {
      const packet = packets[i] as (typeof packets)[number];
      io.record(this.#received(i));
      this.#process(packet.source, packet.message);
    }
    this.#drain();
    this.#hasPutOff = this.#votesFirst(packets);
    if (this.#hasPutOff) return;
    this.#unfinished = !this.#scheduler.run();
  }

  /**
   * Clients wait for a follower's vote, and not for it to execute: it may lag by as much as the pipeline holds. A
   * heartbeat that is due goes with the vote, for a durable replica would write once more for it.
   */
  #votesFirst(packets: readonly Packet<RsmMessage>[]): boolean {
    if (this.proposer.isMine() || this.#scope.now >= this.timers.nextHeartbeatMs) return false;
    const { parameters, sizes } = this.#cluster;
    const { learner, executor } = this;
    if (learner.slots.size > parameters.pipelineMax || learner.chosen(executor.opsComplete) === undefined) return false;
    return packets.some(({ message }) => message.tag === '2a' && message.batch.length >= sizes.longBatchBytes);
  }

  /**
   * The earliest timer; at once where the last step put something off, or ended before everything was done, or it is
   * to hand over. A quiet replica wakes only for ticks and for fewer heartbeats.
   */
  wakeAtMs(): number {
    if (this.#hasPutOff) return afterOthers;
    if (this.#unfinished || this.#successor.isWanted) return 0;
    if (this.#isQuiet()) {
      const { heartbeatPeriodMs, quietHeartbeatPeriodMs } = this.#cluster.parameters;
      const heartbeatMs = this.timers.nextHeartbeatMs + Math.max(0, quietHeartbeatPeriodMs - heartbeatPeriodMs);
      return Math.min(heartbeatMs, this.#ticker.dueMs);
    }
    return Math.min(this.timers.nextHeartbeatMs, this.timers.nextProgressCheckMs, this.election.epochEndMs);
  }

  /**
   * Others send one heartbeat a step at most. With room for these, whoever is no slower than they are has `receiveMax`
   * left for all the rest, however many they are and however often they beat.
   */
  get #packetsMax(): number {
    return this.#cluster.parameters.receiveMax + this.#cluster.others.length + this.members.outsiders.size;
  }

  /** This replica is about to stop: in its next step it leaves the view that it leads. Whether it leads one. */
  handOver(): boolean {
    this.#successor.isWanted = this.proposer.leading() && this.#cluster.others.length > 0;
    return this.#successor.isWanted;
  }

  /** Whether this replica was removed, and a majority of the members has executed as much as it needs to go on. */
  get hasLeft(): boolean {
    return this.members.excludeMe && this.acceptor.quorumCheckpoint >= this.members.current.since;
  }

  // Nothing is owed to a client, proposed, suspected, known to be missing or on its way, and a progress check has seen
  // that it stays so.
  #isQuiet(): boolean {
    const { opsComplete } = this.executor;
    return (
      this.members.includeMe &&
      opsComplete === this.timers.opsAtLastCheck &&
      this.election.fresh.size === 0 &&
      this.election.waiting.size === 0 &&
      this.election.suspectors.length === 0 &&
      this.proposer.settled() &&
      this.acceptor.highestCheckpoint <= opsComplete &&
      this.transfer.inbound === undefined &&
      this.transfer.outbound.size === 0
    );
  }

  // What frees room in the pipeline stands before what fills it.
  #newScheduler(): Scheduler {
    const inOrder = [
      { name: 'enterNewView', run: () => this.#enterNewView() },
      { name: 'enterPhase2', run: () => this.proposer.enterPhase2() },
      { name: 'truncate', run: () => this.acceptor.truncate(this.executor.opsComplete) },
      { name: 'decide', run: () => this.#decide() },
      { name: 'execute', run: () => this.#execute() },
      { name: 'catchUp', run: () => this.transfer.catchUp() },
      { name: 'tellDigest', run: () => this.#service.tellDigest() },
      { name: 'tick', run: () => this.#tick() },
      { name: 'nominate', run: () => this.proposer.nominate() },
      { name: 'beginThriftyRound', run: () => this.reads.beginThriftyRound() },
      { name: 'beginRound', run: () => this.reads.beginRound() },
      { name: 'answerReads', run: () => this.reads.answer() },
      { name: 'turnReadsAway', run: () => this.reads.turnAway() },
      { name: 'checkViewTimeout', run: () => this.#checkViewTimeout() },
      { name: 'checkSuspicions', run: () => this.election.checkSuspicions() },
      { name: 'handOver', run: () => this.#handOver() },
      { name: 'heartbeat', run: () => this.#heartbeat() },
      { name: 'checkProgress', run: () => this.#progress.run() },
    ];
    // A replica with more to do asks to be called again at once.
    return new Scheduler(inOrder, this.#cluster.sizes.roundsMax, () => this.#drain());
  }

  readonly #consumeToSelf = (message: RsmMessage, index: number): void => {
    this.#scope.record(this.#toSelf(index));
    this.#process(this.#cluster.me, message);
  };

  #drain(): void {
    this.#scope.drainToSelf(this.#consumeToSelf);
  }

  /** Consumes one packet. Only replicas speak the replicas' messages; what is out of place is ignored. */
  #process(source: EndPoint, message: RsmMessage): void {
    switch (message.tag) {
      case 'open':
      case 'request':
      case 'close':
      case 'change':
      case 'upgrade':
        this.#admit(source, message);
        break;
      case 'read':
        this.reads.onRead(source, message);
        break;
      case 'statusRequest':
        this.#onStatusRequest(source, message.nonce);
        break;
      case 'opened':
      case 'noRoom':
      case 'reply':
      case 'refused':
      case 'ended':
      case 'redirect':
      case 'status':
      case 'answer':
        break;
      default: {
        const sender = this.#cluster.indexOf.get(source);
        if (sender !== undefined) this.#processOfMember(source, sender, message);
        else if (this.members.outsiders.has(source)) this.#processOfOutsider(source, message);
      }
    }
  }

  #processOfMember(source: EndPoint, sender: number, message: ReplicaMessage): void {
    switch (message.tag) {
      case '1a':
        this.acceptor.on1a(sender, message);
        break;
      case '1b':
        // Below its truncation point an acceptor tells of no votes, so nothing may be proposed there.
        if (this.proposer.on1b(sender, message)) this.acceptor.truncateTo(message.truncationPoint);
        break;
      case '2a':
        this.acceptor.on2a(sender, message);
        break;
      case '2b':
        // What another configuration votes for here is void, or follows on what this replica lacks.
        if (this.executor.awaits(message.opn) && this.members.hold(message.ballot)) this.learner.on2b(sender, message);
        break;
      case 'batchRequest':
        this.acceptor.onBatchRequest(source, message);
        break;
      case 'batchSupply':
        this.learner.onBatchSupply(message);
        break;
      case 'heartbeat':
        this.#onHeartbeat(source, sender, message);
        break;
      case 'join':
        this.#onJoin(source, message);
        break;
      case 'stateDigest':
        this.executor.comparison.told(source, message);
        break;
      case 'confirm':
        this.reads.onConfirm(sender, message);
        break;
      case 'confirmed':
        this.reads.onConfirmed(sender, message);
        break;
      default:
        this.#processTransfer(source, message);
    }
  }

  /** Of who is no member, or not yet known as one: it lacks the news, or has some. */
  #processOfOutsider(source: EndPoint, message: ReplicaMessage): void {
    switch (message.tag) {
      case 'heartbeat':
        if (configurationOf(message.view) > this.members.current.configuration) this.transfer.isAhead(source);
        else this.#answerOutsider(source);
        break;
      case 'join':
        if (this.#onJoin(source, message)) this.#answerOutsider(source);
        break;
      case 'catchUpRequest':
      case 'catchUpSupply':
      case 'stateRequest':
      case 'statePiece':
        this.#processTransfer(source, message);
        break;
      default:
        break;
    }
  }

  #answerOutsider(outsider: EndPoint): void {
    if (this.members.includeMe) this.#scope.send(outsider, this.#heartbeatMessage());
  }

  /** What was decided anybody may hand on. */
  #processTransfer(source: EndPoint, message: TransferMessage): void {
    const before = this.members.current;
    if (!this.#service.onTransfer(source, message)) return;
    this.learner.dropBelow(this.executor.opsComplete);
    this.election.keepOwed();
    this.#enterConfiguration(before);
  }

  #admit(source: EndPoint, message: AdmittedMessage): void {
    const request = this.#service.admit(source, message);
    if (request?.tag === 'upgrade' && (request.quotaBytes ?? request.command) !== undefined && !this.proposer.isMine())
      return;
    // A follower holds no close: it must not suspect the leader over one, and the session expires once it is idle.
    if (request !== undefined && (request.tag !== 'close' || this.proposer.isMine())) this.#hold(request);
  }

  #onHeartbeat(source: EndPoint, sender: number, message: Message<'heartbeat'>): void {
    // It may be of a life whose memory is gone.
    if (configurationOf(message.view) < this.members.current.configuration) return;
    this.acceptor.reported(sender, message.opsComplete);
    this.#successor.heard(source, this.#scope.now);
    this.firstQuorum.heard(sender, this.acceptor.highestCheckpoint);
    this.transfer.reported(source, message.opsComplete);
    if (this.members.hold(message.view)) this.election.onHeartbeat(sender, message);
  }

  /** A replica that does not belong says where it is; false where that is ahead: it was removed, and knows more. */
  #onJoin(source: EndPoint, message: Message<'join'>): boolean {
    if (message.configuration > this.members.current.configuration) {
      this.transfer.isAhead(source);
      return false;
    }
    this.#admit(source, message);
    return true;
  }

  // Who cannot propose it holds it all the same: that is how it comes to suspect a leader that does not execute it.
  #hold(request: Request): void {
    const { view } = this.election;
    const isMine = this.proposer.isMine();
    if (isOfClient(request) && !isMine && view.proposer !== this.#cluster.myIndex) {
      this.#scope.send(request.client, { tag: 'redirect', view });
    }
    // What others proposed is held no longer, and stays in the queue until its turn.
    if (isMine && !this.proposer.hasRoomFor(request)) return;
    if (this.election.hold(request) && isMine) this.proposer.enqueue(request);
  }

  #onStatusRequest(asker: EndPoint, nonce: number): void {
    const { truncationPoint } = this.acceptor;
    this.#service.sendStatus(asker, nonce, {
      view: this.election.view,
      leading: this.proposer.leading(),
      truncationPoint,
    });
  }

  #enterNewView(): boolean {
    if (!this.proposer.enterNewView()) return false;
    this.reads.forget();
    return true;
  }

  // The next batch is the one that was chosen, or one that a replica ahead supplied.
  #decide(): boolean {
    const { executor, learner } = this;
    const { opsComplete } = executor;
    if (executor.decided !== undefined) return false;
    const chosen = learner.batchOf(opsComplete);
    const batch = chosen ?? this.transfer.supplied.get(opsComplete);
    if (batch === undefined) return false;
    executor.decide(chosen === undefined ? null : learner.maxBal, batch);
    return true;
  }

  #execute(): boolean {
    const before = this.members.current;
    // If another replica voted for the batch, this one's proposal has left, so its own vote is on disk.
    const isSettled = this.#cluster.quorum > 1;
    const requests = this.executor.execute(this.acceptor.lowestCheckpoint, isSettled);
    if (requests === undefined) return false;
    const { opsComplete } = this.executor;
    this.learner.drop(opsComplete - 1);
    this.transfer.executed(opsComplete);
    this.#ticker.executed(requests);
    // Also those that were not executed: their clients ask again if they still want it.
    for (let i = 0; i < requests.length; i++) this.election.forget(requests[i] as Request);
    this.#enterConfiguration(before);
    return true;
  }

  /** Where the log led to another configuration, votes, promises and views begin anew. */
  #enterConfiguration(before: Membership): void {
    const { configuration, since } = this.members.current;
    if (configuration === before.configuration) return;
    const first = firstBallotOf(configuration);
    this.acceptor.enter(first, since);
    this.learner.enter(first);
    this.proposer.rest();
    this.reads.enter();
    this.election.enter(first, this.#firstLeader(before));
  }

  /** Who led goes on, unless it was removed, or is another life, which has to catch up: then the one after it does. */
  #firstLeader(before: Membership): number {
    const { members } = this.members.current;
    const { proposer } = this.election.view;
    const leader = before.members[proposer];
    const index = leader === undefined ? undefined : this.#cluster.indexOf.get(leader.address);
    if (index === undefined) return proposer % members.length;
    return members[index]?.life === leader?.life ? index : (index + 1) % members.length;
  }

  #tick(): boolean {
    if (!this.#ticker.poll()) return false;
    const request = { tag: 'tick', opn: this.executor.opsComplete } as const;
    const isMine = this.proposer.isMine();
    if ((isMine && !this.proposer.hasRoomFor(request)) || !this.election.hold(request)) return false;
    this.#scope.record({ action: 'tick', witness: request.opn });
    if (isMine) this.proposer.enqueue(request);
    return true;
  }

  #checkViewTimeout(): boolean {
    if (this.#scope.now < this.election.epochEndMs) return false;
    this.#scope.record(actions.checkViewTimeout);
    this.transfer.endEpoch();
    this.election.endEpoch();
    return true;
  }

  #handOver(): boolean {
    if (!this.#successor.isWanted) return false;
    this.#successor.isWanted = false;
    const to = this.#successor.choose(this.acceptor.checkpoints);
    // A packet of this step may have ended its lead.
    if (to === undefined || !this.proposer.leading()) return false;
    this.election.handOver(to);
    return true;
  }

  #heartbeat(): boolean {
    const { now } = this.#scope;
    if (now < this.timers.nextHeartbeatMs) return false;
    this.#scope.record(actions.heartbeat);
    this.timers.nextHeartbeatMs = add(now, this.#cluster.parameters.heartbeatPeriodMs);
    this.#scope.touch('timers');
    this.executor.comparison.heartbeat();
    if (!this.members.includeMe) {
      this.#service.askToJoin();
      return true;
    }
    this.#scope.sendToAll(this.#heartbeatMessage());
    return true;
  }

  #heartbeatMessage(): Message<'heartbeat'> {
    return {
      tag: 'heartbeat',
      view: this.election.view,
      suspicious: this.election.suspectors.includes(this.#cluster.myIndex),
      opsComplete: this.executor.opsComplete,
    };
  }
}
