/**
 * The simulator: a cluster of real host code in one process, deterministic from its seed, with every check on every
 * step. After FoundationDB's simulation and TigerBeetle's; the checks are IronFleet's (SOSP 2015, section 3).
 */

import type { StepRecord } from '../../host/step/step-io.js';
import { outOfBudget, reported, stopsNode } from '../../refinement/check-kind.js';
import { ClusterJudge } from '../../refinement/cluster/cluster-judge.js';
import { RunRecord } from '../../refinement/cluster/proved-module.js';
import { letsForgottenIn } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostOf, SystemTypes } from '../../refinement/system-types.js';
import { baseVersion } from '../../refinement/versions.js';
import { type Check, holds, type Violation, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { versionSource } from '../../spec/version-source.js';
import { actionNamesOf } from './action-names.js';
import { Births, type LivingNode } from './births.js';
import { blamed, tookWithoutRight } from './blame.js';
import { boundedRate } from './clock-bound.js';
import { ConductJudge } from './conduct.js';
import { DefaultObligations } from './default-obligations.js';
import { DetoursOfRun } from './detours.js';
import { checksOf, checksProvedModules, type ExpensiveCheck } from './drawn-checks.js';
import { endless, whereItWas } from './endless.js';
import { Environment, stranger } from './environment.js';
import {
  allFaultNames,
  drawStrengths,
  type FaultName,
  type FaultParts,
  Faults,
  type RunFaults,
  selectedFaults,
  steerStrengths,
  storageFaults,
} from './faults/faults.js';
import { claimsLiveness, safeFaults } from './faults/faults-of-network.js';
import {
  goalOf,
  needDisks,
  syncEvent,
  type Trigger,
  Triggers,
  triggeredFaults,
  triggersOf,
} from './faults/triggers.js';
import { GuidedRun } from './guidance/guided-run.js';
import { ownSeedOf } from './guidance/mutation.js';
import { controlOf } from './host-gate.js';
import { stopSomeLibraries } from './libraries.js';
import { LightNetwork } from './light/light-network.js';
import { drawLightCluster, drawLightStrengths, withLightFaults } from './light/light-run.js';
import { LightScheduler } from './light/scheduler.js';
import { type Healed, noProgress, type Progress } from './progress.js';
import { QuotaOffers } from './quota-offers.js';
import { Random } from './random.js';
import { RoleBudget } from './role-budget.js';
import { RunActivity } from './run-activity.js';
import { type Found, OutOfTime, type RunOptions, type RunResult } from './run-result.js';
import { describeStep } from './shown-step.js';
import { type RunNetwork, type SimulatedDatagram, SimulatedNetwork } from './simulated-network.js';
import { SimulatedNode } from './simulated-node.js';
import type { SimulatedCluster, SimulatedSystem } from './simulated-system.js';
import type { Steering } from './steering.js';
import type { DiskFault } from './storage/simulated-disk.js';
import { faultsBeside, StorageLosses, withoutCompetingLosses } from './storage/storage-losses.js';
import { StoreChecks } from './store-checks.js';
import { systemOptionsOf } from './system-options.js';
import { TraceHash } from './trace-hash.js';
import { drawTransportSizes } from './transport-sizes.js';
import { Upgrades } from './upgrades.js';
import { highestVersion, VersionOffers } from './version-offers.js';
import { VirtualTime } from './virtual-time.js';
import { type Pace, Watchdog } from './watchdog.js';

export { type Found, OutOfTime, type RunOptions, type RunResult } from './run-result.js';

/** The minimum number of protocol steps between two full checks of the cluster. */
const fullJudgementPeriod = 400;

/** The interval grows by this fraction of the steps so far, because a full check visits every packet ever sent. */
const fullJudgementGrowth = 0.5;

/** The unauthorized sender's packets per simulated millisecond, and the number of peer packets kept for replay. */
const strangerRateMax = 0.05;
const overheardMax = 8;

/** The cluster is idle after this much simulated time without a host step. Fault timers alone would run forever. */
const idleMsMax = 10_000;

/** The node name in violations that belong to no single host. */
const wholeCluster = 'cluster' as EndPoint;

/** Runs one seed. Throws `OutOfTime` if the run passes its deadline. */
export const simulate = async <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  options: RunOptions,
): Promise<RunResult> => {
  const run = new Run(system, options.tier === 'light' ? withLightFaults(options, system.claims) : options);
  await run.open();
  run.go();
  await run.checkProvedModules();
  return run.close();
};

class Run<T extends SystemTypes> {
  readonly #system: SimulatedSystem<T>;
  readonly #options: RunOptions;
  readonly #steering: Steering;
  readonly #checks: readonly ExpensiveCheck[];
  readonly #random: Random;
  readonly #time = new VirtualTime();
  readonly #cluster: SimulatedCluster<T>;
  readonly #judge: ClusterJudge<T>;
  readonly #network: RunNetwork;
  readonly #faults: RunFaults;
  /** The same as `#faults` in a light run, and otherwise absent. */
  readonly #scheduler: LightScheduler | undefined;
  /** Absent unless the run is checked against proved modules. */
  #record: RunRecord<T, Pick<Found, 'node' | 'step' | 'timeMs'>> | undefined;
  readonly #triggerList: readonly Trigger[];
  /** Absent unless the system or the run asks for some. */
  readonly #triggers: Triggers | undefined;
  /** Absent unless the run is mutated, or records its coverage. */
  readonly #guided: GuidedRun<T> | undefined;
  readonly #actions: Map<string, number>;
  readonly #environment: Environment<T['message']>;
  readonly #nodes = new Map<EndPoint, SimulatedNode<T>>();
  readonly #hash = new TraceHash();
  readonly #births: Births;
  readonly #activity: RunActivity<T>;
  readonly #roles: RoleBudget;
  /** Absent unless disks lose durable data in this run. */
  readonly #storageLosses: StorageLosses<T> | undefined;
  readonly #watchdog: Watchdog;
  readonly #detours: DetoursOfRun<T> | undefined;
  /** The first broken default obligation. It is reported last, so that it never hides a graver violation. */
  #brokenObligation: Violation | undefined;
  readonly #versions: VersionOffers<T> | undefined;
  /** Present in runs with a full start, where it replaces the offers of `#versions`. */
  readonly #upgrades: Upgrades | undefined;
  readonly #quotas: QuotaOffers<T> | undefined;
  readonly #store: StoreChecks<T> | undefined;
  readonly #reached: Record<string, number> = {};
  /** Nodes that may still hold an unconsumed packet from the unauthorized sender. */
  readonly #fromStranger = new Set<EndPoint>();
  /** The last packets from one host to another. */
  readonly #overheard: { readonly target: EndPoint; readonly bytes: Uint8Array }[] = [];
  #steps = 0;
  #transitions = 0;
  #nextFullJudgement = fullJudgementPeriod;
  #lastStepMs = 0;
  #liveness = { steps: 0, ms: 0 };
  #found: Omit<Found, 'stoppedBeforeRelease'> | undefined;
  #inconclusive: string | undefined;
  #endless = false;
  /** Steps that passed the judges of nodes that ended, and were started again. */
  #endedSteps = 0;

  constructor(system: SimulatedSystem<T>, options: RunOptions) {
    this.#system = system;
    this.#options = options;
    this.#steering = system.steering ?? {};
    this.#checks = checksOf(options);
    this.#watchdog = new Watchdog(options);
    this.#random = new Random(options.seed);
    const ofCluster = this.#random.fork();
    const allowed = selectedFaults(options);
    // A proof assumes the network that the system claims, so any other fault would be refused even if harmless.
    const isCovered = safeFaults(system.claims, allowed).length === allowed.length;
    if (system.proofs && (this.#steering.provedModules ?? (isCovered && checksProvedModules(options))))
      this.#record = new RunRecord();
    const drawn = (this.#isLight ? drawLightStrengths : drawStrengths)(this.#random.fork(), allowed);
    const strengths = { ...steerStrengths(drawn, allowed, this.#steering), ...options.strengths };
    this.#triggerList = triggersOf(this.#isLight ? {} : system, options);
    // Two sources of crashes could together stop a majority.
    if (this.#crashesByTrigger) strengths.crash = 0;
    this.#cluster = this.#isLight
      ? drawLightCluster(system, ofCluster, options)
      : system.draw(ofCluster, {
          ...options,
          forgets: strengths.forget > 0,
          wrongDates: strengths.date > 0 || strengths.reboot > 0,
        });
    const { constants, hosts } = this.#cluster;
    this.#activity = new RunActivity(system, this.#cluster);
    this.#roles = new RoleBudget(this.#cluster.roles);
    const { protocol, codec } = system.definition.refinement;
    this.#judge = new ClusterJudge(system.model(constants), protocol, constants, this.#participants, codec.encode);
    const detours = this.#checks.includes('differentialTests') && !this.#isLight ? system.detours : undefined;
    this.#detours =
      detours && new DetoursOfRun(detours, system.conduct, constants, ownSeedOf(options), this.#cluster.libraries);
    this.#network = this.#networkOfRun(strengths.loss > 0 || strengths.partition > 0);
    this.#environment = new Environment({
      codec,
      network: this.#network,
      time: this.#time,
      onSend: (packet) => {
        if (packet.source === stranger) this.#cluster.history?.strangerSent(packet);
        const check = this.#judge.environmentSends(packet);
        if (E.isLeft(check)) this.#onViolation(packet.source, check.left, undefined);
      },
      openDoor: (beside, client, listener) => {
        const node = this.#nodes.get(beside);
        if (node === undefined) throw new Error(`the client ${client} is attached to ${beside}, which is not a host`);
        return node.openDoor(client, listener);
      },
    });
    const livingAt = (host: EndPoint): LivingNode | undefined => {
      const node = this.#nodes.get(host);
      return node && { life: node.life, crashed: node.isGone, begun: node.begun };
    };
    this.#births = new Births(hosts, livingAt, letsForgottenIn(system.definition));
    const hasMembershipChanges = letsForgottenIn(system.definition) && this.#cluster.losses !== undefined;
    const faultParts: FaultParts = {
      strengths: withoutCompetingLosses(strengths, hasMembershipChanges),
      alwaysCorruptsDisks: this.#steering.alwaysCorruptsDisks,
      random: this.#random.fork(),
      time: this.#time,
      hosts,
      control: this.#control(),
      deliver: (datagram) => this.#deliver(datagram),
    };
    this.#scheduler = this.#isLight
      ? new LightScheduler(faultParts, this.#participants, codec, this.#cluster.isolatesLeader)
      : undefined;
    this.#faults = this.#scheduler ?? new Faults(faultParts);
    this.#versions = VersionOffers.of(system.definition, options, this.#random, (packet) => this.#offer(packet));
    this.#upgrades = this.#upgradesOfRun();
    this.#quotas = this.#quotasOfRun();
    this.#storageLosses = this.#storageLossesOfRun();
    this.#triggers = this.#triggersOfRun();
    this.#guided = this.#guidedRun();
    this.#store = this.#storeChecks();
    this.#actions = new Map(actionNamesOf(system.definition).map((name) => [name, 0]));
    this.#declareGoals(faultsBeside(options.faults, hasMembershipChanges));
  }

  get #isLight(): boolean {
    return this.#options.tier === 'light';
  }

  /** How far the clocks may have drifted apart within the system's declared bound. */
  get #driftMs(): number {
    return (this.#system.claims.clocks?.driftMax ?? 0) * this.#time.nowMs;
  }

  #networkOfRun(mayDrop: boolean): RunNetwork {
    const send = (datagram: SimulatedDatagram): void => {
      if (this.#triggers?.takes(datagram) !== true && this.#guided?.takes(datagram) !== true)
        this.#faults.send(datagram);
    };
    return this.#isLight ? new LightNetwork(send, mayDrop) : new SimulatedNetwork(send);
  }

  #control(): FaultParts['control'] {
    return {
      ...controlOf(this.#nodes),
      setClockRate: (host, rate) => this.#nodes.get(host)?.clock.setRate(boundedRate(rate, this.#system.claims.clocks)),
      crash: (host) => this.#crash(host),
      forget: (host) => this.#forget(host),
      restart: (host, losesPower, isClean) => this.#restart(host, losesPower, isClean),
      spoil: (host, fault) => this.#spoil(host, fault),
      damage: (host) => this.#damage(host),
      copyDisk: (host) => this.#storageLosses?.copyDisk(host),
      truncateWal: (host) => this.#storageLosses?.truncateWal(host),
    };
  }

  #declareGoals(possibleFaults: readonly FaultName[]): void {
    const system = this.#system;
    for (const goal of this.#versions?.goals ?? []) this.#reached[goal] = 0;
    for (const goal of system.goals) {
      const needed = system.goalsOfFaults?.[goal];
      if (needed === undefined || possibleFaults.includes(needed)) this.#reached[goal] = 0;
    }
  }

  /** Everything that runs the system's protocol: members and libraries. */
  get #participants(): readonly EndPoint[] {
    return [...this.#cluster.hosts, ...(this.#cluster.libraries ?? [])];
  }

  /** How the members start. Only runs with reboots pay for the whole start of a real node. */
  get #start(): 'full' | 'bootstrap' | 'at once' {
    const { reboot, forget } = this.#faults.strengths;
    if (reboot > 0 && this.#isDurable) return 'full';
    return forget > 0 ? 'bootstrap' : 'at once';
  }

  /** In a full start, no state is lost before the bootstrap is complete: an operator would start it over. */
  get #isBootstrapping(): boolean {
    return this.#start === 'full' && !this.#births.isComplete;
  }

  get #crashesByTrigger(): boolean {
    return this.#triggerList.some(({ fault }) => fault === 'crash');
  }

  #quotasOfRun(): QuotaOffers<T> | undefined {
    const switchover = this.#system.definition.versions?.switchover;
    return switchover && this.#cluster.hasQuotas ? new QuotaOffers(switchover, this.#random.fork()) : undefined;
  }

  #upgradesOfRun(): Upgrades | undefined {
    if (this.#start !== 'full') return undefined;
    const target = this.#versions === undefined ? baseVersion : highestVersion(this.#system.definition, this.#options);
    return new Upgrades(target, this.#cluster.hosts, this.#nodes, this.#random.fork());
  }

  #triggersOfRun(): Triggers | undefined {
    if (this.#triggerList.length === 0) return undefined;
    for (const trigger of this.#triggerList) this.#reached[goalOf(trigger)] = 0;
    return new Triggers({
      triggers: this.#triggerList,
      seed: this.#options.seed,
      time: this.#time,
      hosts: this.#cluster.hosts,
      control: { crash: (host) => this.#crash(host), restart: (host, losesPower) => this.#restart(host, losesPower) },
      onStrike: (trigger) => {
        this.#faults.fired[triggeredFaults[trigger.fault]]++;
        this.#count(goalOf(trigger));
      },
    });
  }

  #storeChecks(): StoreChecks<T> | undefined {
    const { store, constants, hosts } = this.#cluster;
    if (store === undefined) return undefined;
    return new StoreChecks(store, {
      definition: this.#system.definition,
      snapshots: this.#system.snapshots,
      constants,
      hosts,
      seed: this.#options.seed,
      stateOf: (host) => this.#judge.cluster.hosts.get(host) as T['state'],
      isGone: (host) => this.#nodes.get(host)?.isGone === true,
      nowMs: () => this.#time.nowMs,
      clockGainMs: () => this.#faults.clockGainMs + this.#driftMs,
    });
  }

  #guidedRun(): GuidedRun<T> | undefined {
    const { mutations = [], recordCoverage = false, faults, strengths } = this.#options;
    const timed = this.#faults;
    if (!(timed instanceof Faults) || (mutations.length === 0 && !recordCoverage)) return undefined;
    return new GuidedRun({
      mutations,
      recordsCoverage: recordCoverage,
      random: this.#random,
      time: this.#time,
      hosts: this.#cluster.hosts,
      allows: (fault) =>
        faults.includes(fault) && strengths?.[fault] !== 0 && (this.#isDurable || !storageFaults.includes(fault)),
      control: { ...controlOf(this.#nodes), restart: (host, losesPower) => this.#restart(host, losesPower) },
      calm: () => timed.calm(),
      onStrike: (fault) => {
        this.#faults.fired[fault]++;
      },
    });
  }

  #storageLossesOfRun(): StorageLosses<T> | undefined {
    const { rollback, truncate } = this.#faults.strengths;
    if (!this.#isDurable || (rollback === 0 && truncate === 0)) return undefined;
    return new StorageLosses({
      definition: this.#system.definition,
      nodes: this.#nodes,
      groups: this.#cluster.groups,
      random: this.#random.fork(),
      stateOf: (host) => this.#judge.cluster.hosts.get(host) as T['state'],
      canEnd: (host) => !this.#isBootstrapping && this.#endable(host) !== undefined,
      canLose: (host) => this.#canStayDown(host),
      onLost: (host) => this.#lose(host),
      restart: (host) => {
        this.#upgrades?.losesDisk(host);
        return this.#restart(host, false);
      },
    });
  }

  get #crashPoints(): 'all' | 'some' | 'none' {
    if (this.#options.everyCrashPoint === true) return 'all';
    return this.#checks.includes('crashPoints') ? 'some' : 'none';
  }

  #count(goal: string): void {
    this.#reached[goal] = (this.#reached[goal] ?? 0) + 1;
  }

  async open(): Promise<void> {
    const sizes = drawTransportSizes(this.#options.seed);
    const byDefault = this.#cluster.handsOver === true && this.#system.definition.handOver !== undefined;
    const { handOvers = byDefault } = {
      ...this.#steering.systemOptions,
      ...systemOptionsOf(this.#options),
    };
    const isGuarded = this.#storageLosses !== undefined || this.#start === 'full';
    // If the run changes the members, its operator replaces a damaged node.
    const mayRejoin = letsForgottenIn(this.#system.definition) && this.#cluster.losses === undefined;
    for (const me of this.#participants) {
      const isMember = this.#cluster.hosts.includes(me);
      const node = await SimulatedNode.open<T>({
        definition: this.#system.definition,
        constants: this.#cluster.constants,
        me,
        network: this.#network,
        time: this.#time,
        random: this.#random.fork(),
        sizes,
        hosts: this.#cluster.hosts,
        start: isMember ? this.#start : 'at once',
        upgrades: this.#upgrades,
        steering: this.#steering,
        durable: isMember && this.#isDurable,
        keepsState: isMember && this.#isLight && this.#canRestore,
        guarded: isGuarded ? { mayRejoin, onGoal: (goal) => this.#count(goal) } : undefined,
        crashPoints: this.#crashPoints,
        comparesAll: this.#checks.includes('fullComparison'),
        agreedVersion: this.#upgrades ? undefined : this.#versions?.agreedVersion,
        onBegin: (host, birth) => this.#births.begins(host, birth),
        onReturn: (host, state) => {
          if (this.#start === 'full') this.#births.forgets(host);
          this.#judge.returns(host, state);
        },
        onInput: (packet) => {
          const check = this.#judge.environmentSends(packet);
          if (E.isLeft(check)) this.#onViolation(me, check.left, undefined);
        },
        onExcluded: (host) => this.#births.excludes(host),
        onStep: (host, record) => this.#onStep(host, record),
        onTransition: (transition) => this.#onTransition(transition),
        conductOf: (host) => this.#conductOf(me, host),
        isJustified: (packet) => this.#isJustified(packet),
        understudies: this.#options.understudies === true,
        handsOver: () => handOvers === true && !this.#faults.healed,
        onViolation: (host, violation, record) => this.#onViolation(host, violation, record),
      });
      this.#nodes.set(me, node);
      // A margin that is too thin fails only while clocks run at opposite ends of the bound.
      const { clocks } = this.#system.claims;
      if (clocks !== undefined) node.clock.setRate(boundedRate(this.#random.pick([0, Infinity]), clocks));
    }
    for (const program of this.#cluster.clients) await this.#environment.openClient(program, this.#random.fork());
    await this.#openStranger();
    if (this.#faults.strengths.crash > 0)
      stopSomeLibraries(this.#cluster.libraries ?? [], this.#options.seed, this.#time, (library) => {
        if (!this.#faults.healed) this.#nodes.get(library)?.gate.crash();
      });
  }

  /** Does the run, up to a violation or a step that does not end. */
  go(): void {
    const interruption = this.#watchdog.watch(this.#phases());
    if (interruption === undefined) return;
    const busy = [...this.#nodes.values()].find((node) => node.busy !== undefined);
    if (interruption === 'out of time')
      throw new OutOfTime(whereItWas(this.#options.seed, busy, this.#watchdog.silentMs));
    this.#endless = true;
    this.#onViolation(busy?.me ?? wholeCluster, endless(busy, this.#watchdog.stepMsMax), undefined);
  }

  /** The safety phase, then, once the faults have healed, the liveness phase. */
  *#phases(): Generator<Pace, void> {
    for (const node of this.#nodes.values()) node.start();
    this.#judgeAll();
    const { steps, simulatedMs = Infinity } = this.#options;
    yield* this.#runWhile(() => this.#steps < steps && this.#time.nowMs < simulatedMs && !this.#idle);
    this.#faults.heal();
    this.#triggers?.heal();
    this.#guided?.heal();
    yield* this.#demandProgress();
    this.#compareHosts();
    this.#judgeAll();
    // Saved runs of earlier protocol versions, which have no `#store`, must report the same violation as before.
    if (this.#store === undefined) this.#judgeTiming();
    yield 'a long end';
    this.#judgeHistory();
    // A lost write also looks like a TTL that ended early, but its history shrinks to a better counterexample.
    if (this.#store !== undefined) this.#judgeTiming();
    yield 'steps';
    if (this.#found === undefined) yield* this.#takeDetours();
    if (this.#brokenObligation !== undefined) this.#onViolation(wholeCluster, this.#brokenObligation, undefined);
  }

  *#takeDetours(): Generator<Pace, void> {
    for (const check of this.#detours?.verdicts() ?? []) {
      if (E.isLeft(check)) return this.#onViolation(wholeCluster, check.left, undefined);
      if (this.#watchdog.sliceIsOver) yield 'steps';
    }
  }

  #conductOf(me: EndPoint, host: HostOf<T>): ConductJudge<T> | undefined {
    // Such a run shows how real nodes handle a faulty host, and real nodes do not check obligations.
    if (this.#options.understudies === true) return undefined;
    const { definition, conduct, exceptions, steering } = this.#system;
    const defaults = steering?.withoutChecks?.includes('conduct')
      ? undefined
      : new DefaultObligations(definition, host, exceptions);
    return new ConductJudge(definition, host, conduct, (step) => {
      this.#detours?.note(step);
      const check = defaults?.judge(step);
      if (check !== undefined && E.isLeft(check))
        this.#brokenObligation ??= { ...check.left, evidence: { of: me, atMs: step.nowMs, ...check.left.evidence } };
    });
  }

  /** A refusal only says that the proof does not cover the run, so any other violation takes precedence. */
  async checkProvedModules(): Promise<void> {
    if (this.#found !== undefined && this.#steering.provedModules !== true) this.#record = undefined;
    const proofs = (this.#record && (await this.#system.proofs?.())) ?? [];
    if (!proofs.some(({ checkRun }) => checkRun !== undefined)) this.#record = undefined;
    const refusal = this.#record?.firstRefusal(proofs, this.#cluster.constants, this.#participants);
    if (refusal)
      this.#found = { ...reported(refusal.violation), ...refusal.place, seed: this.#options.seed, trace: [] };
  }

  async close(): Promise<RunResult> {
    let stepsChecked = this.#endedSteps;
    for (const node of this.#nodes.values()) {
      stepsChecked += node.stepsChecked;
      await node.close();
    }
    await this.#environment.close();
    if (this.#found?.code === outOfBudget) {
      this.#inconclusive = `a check ran out of its budget: ${this.#found.rule}`;
      this.#found = undefined;
    }
    const { reboot: reboots, ...faultsFired } = this.#faults.fired;
    return {
      seed: this.#options.seed,
      ...(this.#isLight && { tier: 'light' as const }),
      steps: this.#steps,
      stepsChecked,
      specSteps: this.#judge.specSteps,
      simulatedMs: Math.round(this.#time.nowMs),
      livenessSteps: this.#liveness.steps,
      livenessMs: Math.round(this.#liveness.ms),
      faultsFired,
      ...((this.#options.reboots === true || reboots > 0) && { reboots }),
      crashPoints: [...this.#nodes.values()].reduce((sum, { store }) => sum + (store?.crashPoints ?? 0), 0),
      checks: {
        fullComparison: this.#checks.includes('fullComparison'),
        ...(this.#isDurable && { crashPoints: this.#crashPoints !== 'none' }),
        ...(this.#system.detours && { differentialTests: this.#detours !== undefined }),
        ...(this.#system.proofs && { provedModules: this.#record !== undefined }),
      },
      ...(this.#record && { linkedSteps: this.#record.linkedSteps }),
      reached: { ...this.#reached, ...this.#cluster.tally?.counts(), ...this.#store?.counts },
      ...this.#activity.result(),
      actions: Object.fromEntries(this.#actions),
      ...(this.#options.recordCoverage === true && { coverage: this.#guided?.coverage() }),
      traceHash: this.#hash.digest(),
      found: this.#found && { ...this.#found, stoppedBeforeRelease: this.#stoppedBeforeRelease(this.#found) },
      understudies: [...this.#nodes.values()].filter((node) => node.protocolActs).length,
      inconclusive: this.#inconclusive,
      ...(this.#endless ? { endless: true } : {}),
    };
  }

  /** Call only after the refused step has returned. Until then, it could still release a packet. */
  #stoppedBeforeRelease({ check, node }: Pick<Found, 'check' | 'node'>): boolean | undefined {
    return stopsNode(check) ? (this.#nodes.get(node as EndPoint)?.released ?? 0) === 0 : undefined;
  }

  /** Whether no host has had anything to do for long. */
  get #idle(): boolean {
    return this.#time.nextMs - this.#lastStepMs > idleMsMax;
  }

  *#runWhile(goesOn: () => boolean): Generator<Pace, void> {
    this.#lastStepMs = this.#time.nowMs;
    while (this.#found === undefined && goesOn() && this.#time.runNext()) {
      if (this.#watchdog.sliceIsOver) yield 'steps';
    }
  }

  #judgeAll(): void {
    if (this.#found !== undefined) return;
    const check = this.#judge.full();
    if (E.isLeft(check)) this.#onViolation(wholeCluster, check.left, undefined);
  }

  #compareHosts(): void {
    for (const [me, node] of this.#nodes) {
      const check = this.#found === undefined ? node.compareAll() : holds;
      if (E.isLeft(check)) this.#onViolation(me, check.left, undefined);
    }
  }

  #judgeTiming(): void {
    if (this.#found !== undefined) return;
    const timing = this.#cluster.judgeTiming?.(this.#faults.clockGainMs + this.#driftMs, this.#time.nowMs);
    for (const check of [this.#store?.judge() ?? holds, timing ?? holds])
      if (E.isLeft(check)) this.#onViolation(wholeCluster, check.left, undefined);
  }

  /** Checks the clients' history, unless a violation was already found. */
  #judgeHistory(): void {
    if (this.#found !== undefined) return;
    const verdict = this.#cluster.history?.judge(this.#faults.fired.skew === 0 && this.#driftMs === 0);
    this.#activity.history = verdict;
    if (verdict?.answer === 'not') this.#onViolation(wholeCluster, { kind: 'LIN', ...verdict.violation }, undefined);
    if (verdict?.answer === 'unknown') this.#inconclusive = verdict.why;
  }

  *#demandProgress(): Generator<Pace, void> {
    if (this.#storageLosses !== undefined && this.#start !== 'full')
      yield* this.#awaitProgress(this.#storageLosses.checked());
    const fired = allFaultNames.filter((name) => this.#faults.fired[name] > 0);
    // A switchover drops packets even if no machine has rebooted.
    if (this.#start === 'full') fired.push('reboot');
    // A node with a damaged disk may stay down permanently.
    if ([...this.#nodes.values()].some(({ isGone }) => isGone)) fired.push('crash');
    if (this.#found !== undefined || !claimsLiveness(this.#system.claims, fired)) return;
    if (this.#start !== 'at once') {
      yield* this.#awaitProgress(this.#births.settled());
      if (this.#found !== undefined || !this.#births.served || this.#births.isHopeless) return;
    }
    this.#quotas?.lift();
    if (this.#upgrades !== undefined) yield* this.#awaitProgress(this.#upgrades.settled());
    const progress = this.#cluster.progress?.(this.#running);
    this.#activity.checksLiveness = progress !== undefined;
    if (progress !== undefined) yield* this.#awaitProgress(progress);
  }

  get #running(): Healed<T['state']> {
    const running = this.#participants.filter((host) => {
      const node = this.#nodes.get(host);
      return node?.gate.crashed === false && node.begun;
    });
    // For a running node, include unsynced steps: a client may already have their replies.
    const stateOf = (host: EndPoint): T['state'] | undefined =>
      (running.includes(host) ? this.#nodes.get(host)?.state : undefined) ?? this.#judge.cluster.hosts.get(host);
    return { running, stateOf: (host) => stateOf(host) as T['state'] };
  }

  *#awaitProgress(progress: Progress, before = { steps: 0, ms: 0 }): Generator<Pace, void> {
    const [fromSteps, fromMs] = [this.#steps, this.#time.nowMs];
    let seenSteps = -1;
    let reached = false;
    yield* this.#runWhile(() => {
      // Evaluate the goal only after a step, or when the hosts are idle. Idleness does not end the wait, because a long
      // timer may still lead to progress.
      if (seenSteps !== this.#steps || this.#idle) reached = progress.reached();
      seenSteps = this.#steps;
      const late = this.#steps - fromSteps > progress.withinSteps || this.#time.nextMs - fromMs > progress.withinMs;
      return !reached && !late;
    });
    const [steps, ms] = [this.#steps - fromSteps, this.#time.nowMs - fromMs];
    this.#liveness = { steps: before.steps + steps, ms: before.ms + ms };
    if (this.#found !== undefined) return;
    if (!progress.reached()) {
      const nodeLines = this.#activity.nodeLines(this.#running, this.#time.nowMs);
      this.#onViolation(wholeCluster, noProgress(progress, steps, ms, nodeLines), undefined);
    }
    const check = progress.check?.();
    if (check !== undefined && E.isLeft(check))
      this.#onViolation(wholeCluster, { kind: 'LIVE', ...check.left }, undefined);
    if (this.#found === undefined && progress.afterwards !== undefined)
      yield* this.#awaitProgress(progress.afterwards(), this.#liveness);
  }

  #crash(host: EndPoint): boolean {
    // A crash before bootstrap would keep the cluster from ever forming.
    const isBorn = this.#start === 'at once' || (this.#births.served && this.#births.canSpare(host));
    if (!isBorn || !this.#canSpare(host)) return false;
    this.#nodes.get(host)?.gate.crash();
    this.#lose(host);
    return true;
  }

  #lose(host: EndPoint): void {
    this.#cluster.losses?.lose(host);
    this.#roles.lose(host);
  }

  #canSpare(host: EndPoint): boolean {
    if (this.#isBootstrapping || !this.#roles.canLose(host)) return false;
    if (this.#storageLosses?.hasIntactMajorityWithout(host) === false) return false;
    // The cluster's judge sees a step only once it is durable.
    const stateOf = (other: EndPoint) => this.#judge.cluster.hosts.get(other) as T['state'];
    return this.#cluster.losses?.canSpare(host, stateOf) ?? true;
  }

  #forget(host: EndPoint): (() => void) | undefined {
    const node = this.#endable(host);
    if (node === undefined || !this.#births.canSpare(host) || !this.#roles.canLose(host)) return undefined;
    if (this.#isBootstrapping) return undefined;
    this.#upgrades?.losesDisk(host);
    this.#births.forgets(host);
    this.#roles.lose(host);
    return this.#replaced(node, node.forgotten());
  }

  /** Nodes get disks only if a fault or trigger needs them, because writing a WAL slows the run. */
  get #isDurable(): boolean {
    if (this.#isLight) return false;
    const isNeeded = storageFaults.some((name) => this.#faults.strengths[name] > 0) || needDisks(this.#triggerList);
    return isNeeded && this.#canRestore;
  }

  get #canRestore(): boolean {
    const { restore, understudy } = this.#system.definition;
    return (restore ?? understudy) !== undefined;
  }

  #restart(host: EndPoint, losesPower: boolean, isClean = false): (() => void) | undefined {
    const node = this.#endable(host);
    if (isClean && node?.store !== undefined) node.shutDown();
    const next = node?.restarted(losesPower);
    if (node === undefined || next === undefined) return undefined;
    this.#births.restarts(host);
    return this.#replaced(node, next);
  }

  #spoil(host: EndPoint, fault: DiskFault): (() => void) | undefined {
    const store = this.#endable(host)?.store;
    if (store === undefined) return undefined;
    store.fault = fault;
    return () => {
      store.fault = undefined;
      if (this.#nodes.get(host)?.diskFailed === true) this.#restart(host, false)?.();
    };
  }

  /** Whether the cluster can tolerate losing `host` permanently to disk damage. */
  #canStayDown(host: EndPoint): boolean {
    const canSpare =
      this.#faults.strengths.crash === 0 && this.#cluster.hosts.length > 2 && this.#births.canSpare(host);
    const isOnly = [...this.#nodes.values()].every(({ store }) => store?.isSpoiled !== true);
    return canSpare && !this.#crashesByTrigger && isOnly && this.#canSpare(host);
  }

  #damage(host: EndPoint): boolean {
    const store = this.#endable(host)?.store;
    if (this.#start === 'full' && store?.hasBegun !== true) return false;
    if (!this.#canStayDown(host) || store?.damage() !== true) return false;
    this.#upgrades?.losesDisk(host);
    this.#lose(host);
    return true;
  }

  /** Returns the node if it may be killed. A node with in-process clients may not, as they would die with it. */
  #endable(host: EndPoint): SimulatedNode<T> | undefined {
    const node = this.#nodes.get(host);
    const hasClients = this.#cluster.clients.some(({ beside }) => beside === host);
    const isOver = node?.gate.crashed === true && !node.diskFailed;
    return isOver || hasClients ? undefined : node;
  }

  /** Puts `next` in the place of `node`, which has ended; the result starts it, unless another fault ended it too. */
  #replaced(node: SimulatedNode<T>, next: SimulatedNode<T>): () => void {
    this.#endedSteps += node.stepsChecked;
    this.#nodes.set(node.me, next);
    return () => {
      if (!next.gate.crashed) next.start();
    };
  }

  /** Hands a node the input of a switchover, after the step that runs now. */
  #offer(packet: Packet<T['message']>): void {
    this.#time.after(0, () => {
      const check = this.#judge.environmentSends(packet);
      if (E.isLeft(check)) this.#onViolation(packet.target, check.left, undefined);
      else this.#nodes.get(packet.target)?.receiveLocally(packet);
    });
  }

  #deliver(datagram: SimulatedDatagram): void {
    if (this.#nodes.get(datagram.target)?.gate.crashed === true) return;
    if (datagram.source === stranger) this.#fromStranger.add(datagram.target);
    this.#network.deliver(datagram);
  }

  #onStep(me: EndPoint, record: StepRecord<T['action']>): void {
    this.#steps++;
    this.#lastStepMs = this.#time.nowMs;
    if (this.#scheduler !== undefined) {
      this.#hash.addSends(record, this.#time.nowMs);
      this.#scheduler.stepped(me);
      return;
    }
    this.#hash.add(me, record, this.#time.nowMs);
    for (const event of record.events)
      if (event.tag === 'send' && event.target !== me && this.#nodes.has(event.target)) this.#overheard.push(event);
    this.#overheard.splice(0, this.#overheard.length - overheardMax);
  }

  #isJustified(packet: Packet<T['message']>): Check {
    if (!this.#nodes.has(packet.target))
      return this.#steering.withoutChecks?.includes('early replies') ? holds : this.#judge.justifies(packet);
    return violated('LEFT_TOO_EARLY', 'packets between nodes wait for the WAL sync', { to: packet.target });
  }

  #onTransition(transition: Transition<T>): Check {
    const { host: node } = transition;
    this.#record?.add(transition, { node, step: this.#nodes.get(node)?.steps ?? 0, timeMs: this.#time.nowMs });
    const reached = this.#system.reached(transition) ?? [];
    for (const goal of typeof reached === 'string' ? [reached] : reached) this.#count(goal);
    this.#triggers?.observe(transition.host, [transition.step.tag, reached, this.#isDurable ? syncEvent : []].flat());
    const isPartitioned = this.#faults.isPartitioned || this.#triggers?.cuts === true || this.#guided?.cuts === true;
    this.#cluster.tally?.observe(transition, isPartitioned);
    this.#activity.observe(transition, this.#time.nowMs);
    this.#actions.set(transition.step.tag, (this.#actions.get(transition.step.tag) ?? 0) + 1);
    const consumed = this.#system.definition.refinement.protocol.consumes(transition.step);
    this.#guided?.observe(transition, consumed);
    this.#scheduler?.observe(transition);
    const { host, before, step, after, sends } = transition;
    // Spreading the transition would cost several percent of a light run.
    const change = { host, before, step, after, sends, consumed };
    this.#cluster.history?.handled?.(change);
    // The unauthorized packet may still be queued unless the inbox is empty.
    if (this.#nodes.get(transition.host)?.pending === 0) this.#fromStranger.delete(transition.host);
    const version = this.#versions?.reached(transition);
    if (version !== undefined) this.#reached[version] = (this.#reached[version] ?? 0) + 1;
    const active = this.#system.definition.versions?.switchover?.active;
    const ofVersions =
      this.#upgrades?.uses(transition.host, active?.(transition.after) ?? baseVersion) ??
      this.#versions?.observe(transition) ??
      holds;
    const check = E.isLeft(ofVersions) ? ofVersions : this.#judge.observe(transition);
    if (E.isLeft(check)) return check;
    if (this.#births.returned(transition.host) && this.#system.definition.returning?.isIn(transition.after) === true) {
      this.#births.letsIn(transition.host);
      this.#roles.regain(transition.host);
    }
    const quota = this.#quotas?.after(transition);
    if (quota !== undefined) this.#offer(quota);
    const message = this.#cluster.inputAfter?.(transition.after);
    if (message !== undefined) this.#offer({ source: versionSource, target: transition.host, message });
    this.#store?.observe(transition);
    this.#transitions++;
    if (this.#transitions < this.#nextFullJudgement) return check;
    this.#nextFullJudgement = Math.floor(this.#transitions * (1 + fullJudgementGrowth)) + fullJudgementPeriod;
    return this.#judge.full();
  }

  #onViolation(me: EndPoint, found: Violation, record: StepRecord<T['action']> | undefined): void {
    const fromStranger = this.#fromStranger.has(me);
    const withoutRight = record !== undefined && this.#tookWithoutRight(me, record);
    const violation = reported(blamed(found, { fromStranger, withoutRight }));
    const node = this.#nodes.get(me);
    const steps = node?.window() ?? [];
    this.#found ??= {
      ...violation,
      seed: this.#options.seed,
      node: me,
      step: record?.step ?? node?.steps ?? 0,
      timeMs: this.#time.nowMs,
      trace: steps.map((step) => describeStep(step, this.#system.definition.refinement.codec)),
    };
  }

  #tookWithoutRight(me: EndPoint, { events }: StepRecord<T['action']>): boolean {
    const { definition, withoutRight } = this.#system;
    const lacksRight = (packet: Packet<T['message']>): boolean =>
      withoutRight?.(packet, this.#cluster.constants) === true;
    return tookWithoutRight(me, events, definition.refinement.codec, lacksRight);
  }

  async #openStranger(): Promise<void> {
    const { fired, strengths } = this.#faults;
    if (strengths.stranger === 0) return;
    await this.#environment.openStranger({
      messages: this.#system.strangers,
      inputs: this.#versions?.inputs,
      maySend: ({ tag }) => this.#system.libraryMessages?.includes(tag) !== true,
      overheard: this.#overheard,
      hosts: this.#cluster.hosts,
      random: this.#random.fork(),
      rate: strengths.stranger * strangerRateMax,
      onSend: () => {
        if (this.#faults.healed) return false;
        fired.stranger++;
        return true;
      },
    });
  }
}
