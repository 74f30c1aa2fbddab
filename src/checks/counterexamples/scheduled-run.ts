/** Runs a schedule: the real host code under the host's and the cluster's judge, with no choice left to chance. */

import type { StepRecord } from '../../host/step/step-io.js';
import { reported, stopsNode } from '../../refinement/check-kind.js';
import { ClusterJudge } from '../../refinement/cluster/cluster-judge.js';
import { RunRecord, type SystemProof } from '../../refinement/cluster/proved-module.js';
import type { Transition } from '../../refinement/host/transition.js';
import { continuedAlone } from '../../refinement/run/alone.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { type Check, type CheckKind, holds, type Violation } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { blamed, tookWithoutRight } from '../simulator/checkers/blame.js';
import { DecisionJudge } from '../simulator/checkers/decisions.js';
import { mayRecover } from '../simulator/checkers/recoveries.js';
import { endless } from '../simulator/endless.js';
import type { ScheduledClients, SimulatedSystem } from '../simulator/simulated-system.js';
import { stranger } from '../simulator/users/environment.js';
import { type Pace, Watchdog } from '../simulator/watchdog.js';
import type { Hints } from './hints.js';
import { PacketsOfRun } from './packets-of-run.js';
import type { DrawnCluster, Restart } from './recorder.js';
import { packetKey, type Received, type Schedule, type ScheduledStep, timeAt } from './schedule.js';
import { ScheduleHash } from './schedule-hash.js';
import { ScheduledNode } from './scheduled-node.js';
import type { Sides } from './sides.js';
import { clientStep, type WatchedStep } from './watched-host.js';

/** A violation in a schedule. */
export interface FoundInSchedule extends Violation {
  readonly check: CheckKind;
  /** The host that was stepping, or `cluster`. */
  readonly node: string;
  /**
   * The zero-based index of the failing step. It is the last step for a non-linearizable history, the schedule's length
   * for other violations outside a host step, and -1 for the initial state.
   */
  readonly at: number;
  /** For a violation that stops a node: whether the node stopped before it sent any packet of the refused step. */
  readonly stoppedBeforeRelease: boolean | undefined;
}

/** The effects of one step, for display. */
export interface ExecutedStep<T extends SystemTypes> {
  readonly scheduled: ScheduledStep;
  /** The protocol's state before the step; none for a step of a client. */
  readonly before: T['state'] | undefined;
  /** The protocol's state after the step. Unchanged if the host's judge refused it; `undefined` for a client's step. */
  readonly after: T['state'] | undefined;
  readonly spec: T['spec'] | undefined;
  /** The protocol steps that the host step refines, as far as they were judged. */
  readonly transitions: readonly Transition<T>[];
  readonly watched: WatchedStep<unknown> | undefined;
  readonly refused: boolean;
  /** The host's state beside the protocol's, if `sidesFrom` asks for them. */
  readonly sides?: { readonly before: Sides; readonly after: Sides };
}

/** The result of executing a schedule. */
export interface Execution {
  readonly found: FoundInSchedule | undefined;
  /**
   * The schedule as it happened: until the violation, with the packets that were really received, and where each came
   * from.
   */
  readonly happened: Schedule;
  /**
   * For each executed step: whether the host neither changed its state nor sent a packet, or the client ignored its
   * packets.
   */
  readonly idle: readonly boolean[];
  /** The hash of the whole trace. `hashes` has the running hash after each step. */
  readonly traceHash: string;
  readonly hashes: readonly string[];
}

/** Options for executing a schedule. */
export interface ExecutionOptions<T extends SystemTypes> {
  readonly onStep?: (step: ExecutedStep<T>) => void;
  /** The first step, counted from 0, for which `onStep` gets `sides`. Each such step copies the host's state twice. */
  readonly sidesFrom?: number;
  /**
   * The checks to make. `changes` compares only the changed parts of each host, and `changes of hosts` also skips the
   * cluster-wide checks. Hashes are meaningful only with `everything` (the default) or with `onStep`.
   */
  readonly judged?: 'everything' | 'changes' | 'changes of hosts';
  /**
   * Whether to model the clients. Steps of non-hosts are then client steps, packets that no client could have sent are
   * dropped, and the history is checked at the end.
   */
  readonly clients?: boolean;
  /**
   * The restarts of the recorded run, by step ID. They undo steps that the cluster's judge has seen, so pass them only
   * with `changes of hosts`.
   */
  readonly restarts?: ReadonlyMap<number, Restart<T['state']>>;
  /** Each host's own constants. Such a cluster need not refine the spec, so pass it only with `changes of hosts`. */
  readonly constantsOf?: (host: EndPoint) => T['constants'];
  /** The hints of the transport and the disk in the recorded run, by step ID. */
  readonly hints?: ReadonlyMap<number, Hints>;
  /** The send to which a receive is attributed if equal packets were sent. Default `first`. */
  readonly origin?: 'first' | 'own';
  /** The real time after which a step or its check counts as hung, as in a simulated run. */
  readonly stepMsMax?: number;
}

/** A schedule runs synchronously, so it is checked only against proved modules that are loaded already. */
export type ScheduledSystem<T extends SystemTypes> = SimulatedSystem<T> & {
  readonly loadedProofs?: readonly SystemProof<T>[];
  /** Off by default, so that a schedule which was saved with another violation still reaches it. */
  readonly checksDecisions?: boolean;
  readonly probesDecisions?: boolean;
  readonly isMonitored?: boolean;
  readonly triesAdoptions?: boolean;
  /** See `lacksLinks` in hints.ts. */
  readonly lacksLinks?: boolean;
};

/** The number of protocol steps between full checks of the cluster. One more full check runs at the end. */
const fullJudgementPeriod = 400;

/** Runs `schedule` on a fresh cluster. Skips receives that match no sent packet, and steps of absent hosts. */
export const execute = <T extends SystemTypes>(
  system: ScheduledSystem<T>,
  cluster: DrawnCluster<T['constants']>,
  schedule: Schedule,
  options: ExecutionOptions<T> = {},
): Execution => new Run(system, cluster, options).go(schedule);

/** Like `execute`, for a schedule that is not known in advance: each call of the result continues the same run. */
export const executeInParts = <T extends SystemTypes>(
  system: SimulatedSystem<T>,
  cluster: DrawnCluster<T['constants']>,
  options: ExecutionOptions<T>,
): ((steps: Schedule) => Execution) => {
  const run = new Run(system, cluster, options);
  return (steps) => run.go(steps);
};

class Run<T extends SystemTypes> {
  readonly #system: ScheduledSystem<T>;
  readonly #record = new RunRecord<T, Pick<FoundInSchedule, 'node' | 'at'>>();
  readonly #constants: T['constants'];
  readonly #options: ExecutionOptions<T>;
  /** Absent if the cluster-wide checks are off. */
  readonly #judge: ClusterJudge<T> | undefined;
  readonly #decisions: DecisionJudge<T> | undefined;
  readonly #nodes: Map<EndPoint, ScheduledNode<T>>;
  readonly #nodeOf: (me: EndPoint, state?: T['state'], byProtocol?: boolean) => ScheduledNode<T>;
  readonly #packets: PacketsOfRun<T['message']>;
  readonly #clients: ScheduledClients<T['message']> | undefined;
  readonly #fromOutside = new Set<string>();
  readonly #hash = new ScheduleHash();
  readonly #happened: ScheduledStep[] = [];
  readonly #idle: boolean[] = [];
  readonly #hashes: string[] = [];
  readonly #watchdog: Watchdog;
  #step: ScheduledStep | undefined;
  #watched: WatchedStep<T['action']> | undefined;
  #released = 0;
  #transitions: Transition<T>[] = [];
  #judged = 0;
  #isStarted = false;
  #found: Omit<FoundInSchedule, 'stoppedBeforeRelease'> | undefined;

  constructor(
    system: SimulatedSystem<T>,
    { constants, hosts }: DrawnCluster<T['constants']>,
    options: ExecutionOptions<T>,
  ) {
    this.#system = system;
    this.#constants = constants;
    this.#options = options;
    this.#watchdog = new Watchdog(options);
    const { definition } = system;
    const { protocol, codec } = definition.refinement;
    const { judged = 'everything' } = options;
    this.#packets = new PacketsOfRun(codec, options.origin ?? 'first');
    this.#clients = options.clients === true ? system.scheduledClients?.(constants) : undefined;
    const cluster = new ClusterJudge(system.model(constants), protocol, constants, hosts, codec.encode);
    this.#judge = judged === 'changes of hosts' ? undefined : cluster;
    const { decisions, checksDecisions, probesDecisions } = this.#system;
    const probed = probesDecisions ? this.#system.definition.refinement.protocol : undefined;
    this.#decisions = decisions && checksDecisions ? new DecisionJudge(decisions, probed) : undefined;
    const parts = {
      definition,
      lacksLinks: this.#system.lacksLinks,
      isMonitored: this.#system.isMonitored,
      triesAdoptions: this.#system.triesAdoptions,
      thoroughness: judged === 'everything' ? ('full' as const) : ('changed' as const),
      onStep:
        judged === 'everything' || options.onStep !== undefined
          ? (step: WatchedStep<T['action']>) => this.#onStep(step)
          : undefined,
      onTransition: (transition: Transition<T>) => this.#onTransition(transition),
      onViolation: (me: EndPoint, violation: Violation, _: StepRecord<T['action']> | undefined) =>
        this.#onViolation(me, violation),
      onRelease: (target: EndPoint, bytes: Uint8Array) => this.#onRelease(target, bytes),
    };
    this.#nodeOf = (me, state, byProtocol) =>
      new ScheduledNode(
        {
          ...parts,
          me,
          constants: options.constantsOf?.(me) ?? constants,
          ...(byProtocol && { definition: continuedAlone(definition, state) }),
        },
        state,
      );
    this.#nodes = new Map(hosts.map((me) => [me, this.#nodeOf(me)]));
  }

  go(schedule: Schedule): Execution {
    if (this.#watchdog.watch(this.#phases(schedule)) !== undefined) this.#onEndless();
    this.#checkProvedModules();
    const found = this.#found;
    return {
      // The refused step was the last and has returned, so it cannot release any more packets.
      found: found && { ...found, stoppedBeforeRelease: stopsNode(found.check) ? this.#released === 0 : undefined },
      happened: this.#happened,
      idle: this.#idle,
      traceHash: this.#hash.digest(),
      hashes: this.#hashes,
    };
  }

  *#phases(schedule: Schedule): Generator<Pace, void> {
    if (!this.#isStarted) {
      this.#isStarted = true;
      for (const [me, node] of this.#nodes) this.#check(me, node.init());
      this.#check('cluster', this.#judge?.full() ?? holds);
    }
    for (const step of schedule) {
      if (this.#found !== undefined) break;
      this.#take(step);
      if (this.#watchdog.sliceIsOver) yield 'steps';
    }
    if (this.#found === undefined) this.#check('cluster', this.#judge?.full() ?? holds);
    yield* this.#judgeHistory();
  }

  #checkProvedModules(): void {
    const { loadedProofs = [], steering } = this.#system;
    if (this.#found !== undefined && steering?.provedModules !== true) return;
    const refusal = this.#record.firstRefusal(loadedProofs, this.#constants, [...this.#nodes.keys()]);
    if (refusal !== undefined) this.#found = { ...reported(refusal.violation), ...refusal.place };
  }

  /** Reports a hung step, and records it as the last step of the execution. */
  #onEndless(): void {
    const node = this.#nodes.get(this.#step?.node as EndPoint);
    const busy =
      node?.busy === undefined ? undefined : { me: this.#step?.node ?? '', steps: node.steps, busy: node.busy };
    this.#onViolation(busy?.me ?? 'cluster', endless(busy, this.#watchdog.stepMsMax));
    if (this.#idle.length === this.#happened.length) return;
    this.#idle.push(false);
    this.#hashes.push(this.#hash.digest());
  }

  #take(step: ScheduledStep): void {
    const last = this.#nodes.get(step.node);
    if (last === undefined) {
      this.#clientReceives(step);
      return;
    }
    if (step.life !== undefined && !this.#mayLoseState(step.node)) return;
    if (step.instant) this.#judge?.setTime(timeAt(step.instant));
    const receives = this.#arrivals(step);
    const scheduled = { ...step, receives };
    if (this.#found !== undefined) {
      this.#found = { ...this.#found, at: this.#happened.length };
      this.#refuseArrival(scheduled, last.state);
      return;
    }
    this.#step = scheduled;
    this.#released = 0;
    this.#transitions = [];
    this.#watched = undefined;
    this.#happened.push(scheduled);
    const before = last.state;
    const node = this.#restarted(step) ?? (step.life === undefined ? last : this.#comesBack(step.node, step.life));
    const sides = this.#happened.length > (this.#options.sidesFrom ?? Infinity) ? node.sides : undefined;
    node.step(step.timeMs, receives, this.#options.hints?.get(step.id));
    if (step.instant && this.#transitions.length === 0) this.#check(step.node, this.#judge?.checkTimed() ?? holds);
    this.#idle.push(this.#released === 0 && node.state === before && this.#found === undefined);
    this.#hashes.push(this.#hash.digest());
    this.#options.onStep?.({
      scheduled,
      before,
      after: node.state,
      spec: this.#judge?.spec,
      transitions: this.#transitions,
      watched: this.#watched,
      refused: this.#found !== undefined,
      ...(sides && { sides: { before: sides, after: node.sides } }),
    });
  }

  /** A packet from outside broke a rule by being sent. Its node takes no step, but a replay needs the packet. */
  #refuseArrival(scheduled: ScheduledStep, state: T['state']): void {
    this.#happened.push(scheduled);
    this.#idle.push(false);
    this.#hashes.push(this.#hash.digest());
    const unchanged = { before: state, after: state, spec: this.#judge?.spec };
    this.#options.onStep?.({ scheduled, ...unchanged, transitions: [], watched: undefined, refused: true });
  }

  #restarted({ id, node: me }: ScheduledStep): ScheduledNode<T> | undefined {
    const restart = this.#options.restarts?.get(id);
    const node = restart && this.#nodeOf(me, restart.state, restart.byProtocol);
    if (node !== undefined) this.#nodes.set(me, node);
    return node;
  }

  /** Shrinking may remove the end of one recovery. The next loss would then break the protocol's assumption. */
  #mayLoseState(me: EndPoint): boolean {
    const { returning } = this.#system.definition;
    if (returning?.recoveringMax === undefined || this.#judge === undefined) return true;
    return mayRecover(returning, this.#nodes, me);
  }

  /** Restarts a host without its state, as incarnation `life`. Without `returning`, it gets the initial state. */
  #comesBack(me: EndPoint, life: number): ScheduledNode<T> {
    const { returning, refinement } = this.#system.definition;
    const state = returning?.from(refinement.protocol.init(this.#constants, me), life);
    const node = this.#nodeOf(me, state);
    if (state !== undefined) this.#judge?.returns(me, state);
    this.#decisions?.returns(me);
    this.#nodes.set(me, node);
    this.#check(me, node.init());
    return node;
  }

  /** Delivers packets from hosts to a client. */
  #clientReceives(step: ScheduledStep): void {
    if (this.#clients === undefined) return;
    const { codec } = this.#system.definition.refinement;
    const receives = step.receives.flatMap((r) =>
      this.#nodes.has(r.source) ? (this.#packets.find(r, step.node) ?? []) : [],
    );
    if (receives.length === 0) return;
    const scheduled = { ...step, receives };
    this.#step = scheduled;
    let noticed = false;
    for (const { source, bytes } of receives) {
      const message = codec.decode(bytes);
      if (E.isLeft(message)) continue;
      noticed = this.#clients.receives({ source, target: step.node, message: message.right }) || noticed;
    }
    this.#hash.add(clientStep(step.node, receives));
    this.#happened.push(scheduled);
    this.#idle.push(!noticed);
    this.#hashes.push(this.#hash.digest());
    this.#options.onStep?.({
      scheduled,
      before: undefined,
      after: undefined,
      spec: this.#judge?.spec,
      transitions: [],
      watched: undefined,
      refused: false,
    });
  }

  /** The packets of a step that exist in this run. */
  #arrivals(step: ScheduledStep): readonly Received[] {
    const arrived: Received[] = [];
    for (const received of step.receives) {
      const found = this.#nodes.has(received.source) ? this.#packets.find(received, step.node) : received;
      if (found === undefined || !this.#sentFromOutside(found, step.node)) continue;
      arrived.push(found);
    }
    return arrived;
  }

  /** Registers an outside packet with the judge, once. Returns false if it is invalid or no client could send it. */
  #sentFromOutside({ source, bytes }: Received, target: EndPoint): boolean {
    if (this.#nodes.has(source)) return true;
    const key = packetKey(source, target, bytes);
    if (this.#fromOutside.has(key)) return true;
    const message = this.#system.definition.refinement.codec.decode(bytes);
    if (E.isLeft(message)) return false;
    const packet: Packet<T['message']> = { source, target, message: message.right };
    if (this.#clients?.sends(packet) === false) return false;
    this.#fromOutside.add(key);
    this.#check(source, this.#judge?.environmentSends(packet) ?? holds);
    return true;
  }

  #onStep(step: WatchedStep<T['action']>): void {
    this.#watched = step;
    this.#hash.add(step);
  }

  #onRelease(target: EndPoint, bytes: Uint8Array): void {
    const step = this.#step as ScheduledStep;
    this.#released++;
    this.#packets.add(step.node, step.id, target, bytes);
  }

  #onTransition(transition: Transition<T>): Check {
    this.#transitions.push(transition);
    if (this.#system.loadedProofs)
      this.#record.add(transition, { node: transition.host, at: this.#happened.length - 1 });
    if (this.#judge === undefined) return holds;
    const check = this.#judge.observe(transition);
    if (E.isLeft(check)) return check;
    const decided = this.#decisions?.observe(transition) ?? holds;
    if (E.isLeft(decided)) return decided;
    this.#judged++;
    return this.#judged % fullJudgementPeriod === 0 ? this.#judge.full() : check;
  }

  /** Checks the clients' history, unless a violation was already found. */
  *#judgeHistory(): Generator<Pace, void> {
    if (this.#found !== undefined || this.#clients === undefined) return;
    yield 'a long end';
    const verdict = this.#clients.judge();
    if (verdict.answer !== 'not') return;
    const at = this.#happened.length - 1;
    const violation = reported({ kind: 'LIN', ...verdict.violation });
    this.#found = { ...violation, node: 'cluster', at };
  }

  #check(node: string, check: Check): void {
    if (E.isLeft(check)) this.#onViolation(node, check.left);
  }

  #onViolation(node: string, violation: Violation): void {
    const receives = this.#step?.receives ?? [];
    const fromUnauthorized = receives.some(({ source }) => source === stranger);
    const withoutRight = node === this.#step?.node && this.#withoutRight(receives);
    const told = reported(blamed(violation, { fromUnauthorized, withoutRight }));
    const stepping = this.#step !== undefined && node === this.#step.node;
    this.#found ??= {
      ...told,
      node,
      at: stepping || this.#happened.length === 0 ? this.#happened.length - 1 : this.#happened.length,
    };
  }

  #withoutRight(receives: ScheduledStep['receives']): boolean {
    const me = this.#step?.node as EndPoint;
    const events = receives.map(({ source, bytes }) => ({ tag: 'receive' as const, source, bytes }));
    const { definition, withoutRight } = this.#system;
    const lacksRight = (packet: Packet<T['message']>): boolean => withoutRight?.(packet, this.#constants) === true;
    return tookWithoutRight(me, events, definition.refinement.codec, lacksRight);
  }
}
