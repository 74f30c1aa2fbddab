/** Executes the events of a plan on a cluster. */

import { Random } from '../../platform/random.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { bootSource, seedMax } from '../../spec/boot.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { versionSource } from '../../spec/version-source.js';
import { goalOf } from '../counterexamples/healed-run.js';
import type { DrawnCluster } from '../counterexamples/recorder.js';
import type { HistoryVerdict } from '../linearizability/index.js';
import type { RunOptions } from '../simulator/run-result.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import { EpisodeClients, type Requests } from './clients.js';
import { Clocks, waitMsMax } from './clocks.js';
import { OverLimit, ProtocolCluster } from './cluster.js';
import { Expiry } from './expiry.js';
import { type Convergence, Healing } from './healing.js';
import { EpisodeNetwork } from './network.js';
import { type Plan, type PlannedEvent, shuffled } from './plan.js';
import type { Stage } from './stage.js';

/** What the behaviors of one seed share. `run` is the simulated run that has the same cluster. */
export interface Setting<T extends SystemTypes> {
  readonly system: SimulatedSystem<T>;
  readonly run: RunOptions;
  readonly cluster: DrawnCluster<T['constants']>;
  readonly requests: Requests<T['message']> | undefined;
  /** The time that the simulator allows for progress, which a system may raise. */
  readonly withinMs?: number | undefined;
}

/** The packets that are delivered in a row before the nodes count as sending for ever. */
const deliveriesMax = 300;

/** Only a longer behavior asks whether its time is up, because reading the CPU time costs as much as many steps. */
const usualStepsMax = 500;

/** A protocol may count this many ticks of its timer before it acts. */
const silentTimersMax = 40;

export class Behavior<T extends SystemTypes> {
  readonly setting: Setting<T>;
  readonly plan: Plan;
  readonly cluster: ProtocolCluster<T>;
  readonly clients: EpisodeClients<T['message']> | undefined;
  /** Whether the nodes were still sending at a limit. */
  isCutShort = false;
  verdict: HistoryVerdict | undefined;
  /** Set once the network has healed. */
  convergence: Convergence | undefined;
  readonly expiry: Expiry<T>;
  readonly #stage: Stage<T>;
  readonly #network: EpisodeNetwork<T['message']>;
  readonly #clocks: Clocks;
  #random: Random;
  /** The requests that made a node send to a peer. */
  #passedOn = 0;

  constructor(setting: Setting<T>, plan: Plan) {
    const { system, cluster, requests } = setting;
    this.plan = plan;
    this.clients = requests && new EpisodeClients(requests, plan, (...offered) => this.#offer(...offered));
    this.setting = setting;
    this.#random = new Random(plan.seed);
    this.#network = new EpisodeNetwork(plan, cluster.hosts);
    this.#clocks = new Clocks(cluster.hosts, system.claims.clocks, this.#random);
    this.cluster = new ProtocolCluster(system, cluster, this.#clocks, plan.checkedAfter !== 'step');
    this.#stage = {
      ...cluster,
      system,
      cluster: this.cluster,
      clocks: this.#clocks,
      network: this.#network,
      clients: this.clients,
      step: (node, packet) => this.#step(node, packet),
      flow: () => this.#flow(Infinity, 0),
    };
    this.expiry = new Expiry(this.#stage);
  }

  /** Returns the rule that seems broken, or the message of an exception. Only a replay can confirm it. */
  run(goesOn: () => boolean = () => true): string | undefined {
    try {
      this.#start();
      for (const event of this.plan.events) {
        if (this.cluster.stepCount > usualStepsMax && !goesOn()) break;
        this.#take(event);
      }
      this.#heal(goesOn);
      this.cluster.checkAll();
      this.verdict = this.clients?.history.judge();
      if (this.verdict?.answer === 'not') return this.verdict.violation.rule;
      return typeof this.convergence === 'object' ? 'progress' : undefined;
    } catch (error) {
      if (!(error instanceof OverLimit)) return error instanceof Error ? error.message : String(error);
      this.isCutShort = true;
      return undefined;
    }
  }

  #start(): void {
    const { system, cluster } = this.setting;
    const { versions } = system.definition;
    for (const node of cluster.hosts) this.#boot(node);
    const message = this.#random.chance(0.5) ? versions?.switchover?.message(versions.current) : undefined;
    if (message) for (const target of cluster.hosts) this.#step(target, { source: versionSource, target, message });
    if (this.#random.chance(0.5)) this.#flow(Infinity);
  }

  #heal(goesOn: () => boolean): void {
    const { system, constants, cluster } = this.#stage;
    if (this.plan.healing === undefined) return;
    const healing = { ...this.plan.healing, running: this.#survivors(this.plan.healing.running) };
    cluster.checkDeferred();
    // This also turns off the faults of `#step`, and stays if a limit ends the behavior.
    this.convergence = 'undecided';
    const goal = goalOf(system, constants, { running: healing.running, stateOf: cluster.stateOf });
    const withinMs = Math.max(goal.withinMs, this.setting.withinMs ?? 0);
    this.convergence = new Healing(this.#stage, healing, { ...goal, withinMs }, this.plan.retries).run(goesOn);
  }

  /** Spares nodes from their planned crash, so that the crashed and the recovering nodes together stay a minority. */
  #survivors(planned: readonly EndPoint[]): readonly EndPoint[] {
    const { system, hosts, cluster } = this.#stage;
    const intact = hosts.filter((host) => system.definition.returning?.isIn(cluster.stateOf(host)) !== false);
    const crashesMax = Math.max(0, intact.length - (hosts.length >> 1) - 1);
    const crashed = intact.filter((host) => !planned.includes(host)).slice(0, crashesMax);
    return hosts.filter((host) => !crashed.includes(host));
  }

  #take(event: PlannedEvent): void {
    const { episode, seed, deliveries } = event;
    const { may } = this.plan;
    const random = new Random(seed);
    const resumes = random.chance(may.loss ? 0.05 : 0.7) || !may.reorder;
    const isNew = episode !== this.#network.episode;
    if (isNew || this.plan.checkedAfter === 'event') this.cluster.checkDeferred();
    if (isNew) this.#network.connect(episode, resumes);
    this.#random = random;
    this.#clocks.advance(1);
    if (isNew) for (const node of episode.restarted) this.#restart(node);
    this.#act(event);
    this.#flow(deliveries);
  }

  #act({ episode: { connected }, kind, position }: PlannedEvent): void {
    const random = this.#random;
    const node = random.pick(connected);
    if (kind === 'timer') this.#fireTimer(node);
    else if (kind === 'wait') this.#wait(connected);
    else if (kind === 'tick') this.#tick(connected);
    else if (kind === 'expire') this.expiry.expire(position, connected, random);
    else if (kind === 'restart') for (const one of random.chance(0.15) ? connected : [node]) this.#restart(one);
    else if (kind === 'release') this.#network.releaseSome(random);
    else if (kind === 'read') this.clients?.read(connected, random);
    else if (kind === 'retry') this.clients?.retry(connected, random);
    else if (kind === 'write') this.clients?.write(position, connected, random);
    else this.#insist(position, connected);
  }

  /** Fires timers until a connected node starts to replicate a write. That usually takes an election. */
  #insist(position: number, connected: readonly EndPoint[]): void {
    const random = this.#random;
    for (let attempts = connected.length > 1 ? 4 : 0; attempts > 0; attempts--) {
      const sent = this.#passedOn;
      this.clients?.write(position, connected, random, true);
      if (this.#passedOn > sent) return;
      this.#fireTimer(random.pick(connected));
      this.#flow(Infinity);
    }
  }

  #restart(node: EndPoint): void {
    const { wipeChance } = this.plan;
    if (wipeChance > 0 && this.#random.chance(wipeChance)) this.cluster.wipe(node, this.#random.int(1, seedMax));
    this.#boot(node);
  }

  /** A node's whole state is durable, so a restart shows to its protocol only as the boot input. */
  #boot(target: EndPoint): void {
    const message = this.setting.system.definition.refinement.protocol.boot?.(this.#random.int(0, seedMax));
    this.#step(target, message && { source: bootSource, target, message });
  }

  /** Without a bound on drift, the other clocks stand still, so a deposed leader does not notice its timeout. */
  #pass(ms: number, nodes: readonly EndPoint[]): void {
    if (this.plan.may.jump) for (const node of nodes) this.#clocks.jump(node, ms);
    else this.#clocks.advance(ms);
  }

  /** Fires the timers of one node until it sends. A late timer lets a periodic check find its peers overdue. */
  #fireTimer(node: EndPoint): void {
    // Clocks that end minutes apart could keep a correct protocol from converging within its bound.
    const lateness = this.#random.pick([1, 1, 1, 1, 4, this.plan.healing ? 4 : 30]);
    for (let fired = 0; fired < silentTimersMax; fired++) {
      const ms = this.cluster.msUntilTimer(node) * lateness;
      if (!(ms < waitMsMax)) return;
      this.#pass(ms, [node]);
      if (this.#step(node) > 0) return;
    }
  }

  /** Fires the next timer, and all that are overdue. */
  #tick(connected: readonly EndPoint[]): void {
    const ms = Math.min(...connected.map((node) => this.cluster.msUntilTimer(node)));
    if (ms < waitMsMax) this.#clocks.advance(ms);
    for (const node of shuffled(this.#random, connected)) if (this.cluster.isDue(node)) this.#step(node);
  }

  /** Lets the connected nodes run normally for a while, so that a failure detector suspects only the others. */
  #wait(connected: readonly EndPoint[]): void {
    const stride = this.#random.pick([1, 1, 3]);
    for (let rounds = this.#random.pick([2, 5, 12]); rounds > 0; rounds--) {
      this.#flow(Infinity);
      const waitsMs = connected.map((node) => this.cluster.msUntilTimer(node)).filter((ms) => ms < waitMsMax);
      // A lease may expire without any timer.
      const ms = waitsMs.length === 0 ? this.#random.pick([10, 100, 1000]) : Math.min(...waitsMs) * stride;
      this.#pass(ms, connected);
      for (const node of connected) if (this.cluster.isDue(node)) this.#step(node);
    }
  }

  #flow(deliveries: number, delayShare = this.plan.delayShare): void {
    for (let left = Math.min(deliveries, deliveriesMax); left > 0; left--) {
      const packet = this.#network.next(this.#random);
      if (packet === undefined) return;
      this.#network.mayDuplicate(packet, this.#random);
      if (delayShare > 0 && this.#random.chance(0.3))
        this.#clocks.advance(this.#random.between(0, delayShare * this.expiry.scaleMs));
      this.#step(packet.target, packet);
      if (this.plan.staleChance > 0) this.#network.remember(packet);
    }
    if (deliveries > deliveriesMax) this.isCutShort = true;
  }

  /** Returns the number of packets sent. */
  #step(node: EndPoint, packet?: Packet<T['message']>): number {
    const sends = this.cluster.step(node, packet) ?? [];
    this.#route(sends);
    if (sends.length > 1) this.#deliverOld(node);
    return sends.length;
  }

  /** A node that has just asked its peers for something is the most likely to mistake an old packet for an answer. */
  #deliverOld(node: EndPoint): void {
    if (!this.#strikes(this.plan.staleChance)) return;
    for (const packet of this.#network.oldPackets(node, this.#random))
      this.#route(this.cluster.step(node, packet, true) ?? []);
  }

  #offer(packet: Packet<T['message']>, isTentative: boolean, onReceived: () => void): boolean {
    const before = this.cluster.stateOf(packet.target);
    const sends = this.cluster.step(packet.target, packet, isTentative);
    if (sends === undefined) return false;
    onReceived();
    if (sends.length === 0 && this.cluster.stateOf(packet.target) === before) return false;
    if (sends.some(({ target }) => this.cluster.has(target))) this.#passedOn++;
    this.#network.mayDuplicate(packet, this.#random);
    this.#route(sends);
    if (sends.length > 1) this.#deliverOld(packet.target);
    return true;
  }

  #strikes(chance: number): boolean {
    return this.convergence === undefined && this.#random.chance(chance);
  }

  /** The targets of a broadcast that its sender does not need for a majority. */
  #beyondMajority(sends: readonly Packet<T['message']>[]): readonly EndPoint[] {
    const { hosts } = this.#stage;
    const peers = hosts.filter((host) => sends.some(({ target }) => target === host));
    return shuffled(this.#random, peers).slice(hosts.length >> 1);
  }

  /** A reply arrives at once or never. The shorter a request takes, the fewer orders can explain its reply. */
  #route(sends: readonly Packet<T['message']>[]): void {
    const lossChance = this.plan.healing?.replyLossChance ?? this.plan.holdChance;
    const late = this.plan.splitsBroadcasts ? this.#beyondMajority(sends) : undefined;
    for (const packet of sends) {
      if (late?.includes(packet.target)) this.#network.hold(packet);
      else if (this.cluster.has(packet.target)) this.#network.send(packet);
      else if (!this.#strikes(lossChance) && this.clients?.history.receives(packet)) this.cluster.clientStep(packet);
    }
  }
}
