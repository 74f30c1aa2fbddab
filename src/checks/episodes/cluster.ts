/**
 * Nodes that run only their protocol, under their monitors and the cluster's judge. Without a main loop and a host
 * judge, a step is many times cheaper than a simulated one. The steps are recorded, so that the ordinary checks can
 * repeat them.
 */
import type { ActionRecord } from '../../host/action-record.js';
import type { StepIo } from '../../host/step/step-io.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import { ClusterJudge } from '../../refinement/cluster/cluster-judge.js';
import { checkStepInvariants } from '../../refinement/host/macro-step.js';
import type { Transition } from '../../refinement/host/transition.js';
import { linkFor, Monitor } from '../../refinement/monitor/monitor.js';
import type { ModelOf, SystemTypes } from '../../refinement/system-types.js';
import type { Check } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { newRunner, type RunnerOf } from '../counterexamples/protocol-only.js';
import type { DrawnCluster } from '../counterexamples/recorder.js';
import { type Instant, type Schedule, timeAt } from '../counterexamples/schedule.js';
import { mayRecover } from '../simulator/checkers/recoveries.js';
import type { SimulatedSystem } from '../simulator/simulated-system.js';
import type { Clocks } from './clocks.js';
import { LazySentPackets } from './sent.js';

/** Ends a behavior whose nodes keep sending, or whose messages keep growing. */
export class OverLimit extends Error {}

const limits = { packets: 20_000, bytes: 32 * 1024 * 1024 };

/** Ends the behavior at a violation. */
const assertHolds = (check: Check): void => {
  if (E.isLeft(check)) throw new Error(check.left.rule);
};

const nothing = (): number => 0;

export class ProtocolCluster<T extends SystemTypes> {
  readonly #system: SimulatedSystem<T>;
  readonly #runners: Map<EndPoint, RunnerOf<T>>;
  readonly #constants: T['constants'];
  readonly #monitors = new Map<EndPoint, Monitor<T>>();
  readonly #judge: ClusterJudge<T>;
  readonly #deferred: ModelOf<T>['invariants'];
  readonly #steps: {
    node: EndPoint;
    timeMs: number;
    packet: Packet<T['message']> | undefined;
    instant?: Instant | undefined;
    life?: number | undefined;
  }[] = [];
  readonly #clocks: Clocks;
  readonly #sent: LazySentPackets<T['message']>;
  readonly #fromOutside = new Set<Packet<T['message']>>();
  readonly #spent = { packets: 0, bytes: 0 };
  #hasChanged = false;
  /** The incarnation ID of the node that has just lost its disk. Its next step records it. */
  #life: number | undefined;

  /** With `defers`, the invariants that have no incremental check wait for `checkDeferred`. */
  constructor(
    system: SimulatedSystem<T>,
    { constants, hosts }: DrawnCluster<T['constants']>,
    clocks: Clocks,
    defers: boolean,
  ) {
    const { protocol, codec } = system.definition.refinement;
    const model = system.model(constants);
    this.#sent = new LazySentPackets(codec.encode);
    this.#system = system;
    this.#clocks = clocks;
    this.#constants = constants;
    this.#runners = new Map(hosts.map((me) => [me, newRunner(system, constants, me)]));
    this.#deferred = model.invariants.filter(
      ({ check, checkChange, isTimed }) => defers && !isTimed && check === checkChange,
    );
    const invariants = model.invariants.filter((invariant) => !this.#deferred.includes(invariant));
    this.#judge = new ClusterJudge<T>({ ...model, invariants }, protocol, constants, hosts, codec.encode, this.#sent);
    // Ghost history and a spec must see each packet once, so they need to know which packets are new.
    this.#sent.isLazy = this.#judge.cluster.history === null && model.refinement.service.unspecified === true;
  }

  get stepCount(): number {
    return this.#steps.length;
  }

  get schedule(): Schedule {
    const { encode } = this.#system.definition.refinement.codec;
    return this.#steps.map(({ node, timeMs, packet, instant, life }, id) => ({
      id,
      node,
      timeMs,
      ...(instant && { instant }),
      ...(life !== undefined && { life }),
      receives: packet ? [{ source: packet.source, bytes: encode(packet.message) }] : [],
    }));
  }

  has(node: EndPoint): boolean {
    return this.#runners.has(node);
  }

  readonly stateOf = (node: EndPoint): T['state'] => (this.#runners.get(node) as RunnerOf<T>).state;

  get wipes(): number {
    return this.#steps.filter(({ life }) => life !== undefined).length;
  }

  /** Gives `node` an empty disk, if the system's `recovery` allows that now. The node must take the next step. */
  wipe(node: EndPoint, life: number): void {
    const { returning, refinement } = this.#system.definition;
    if (returning === undefined || !mayRecover(returning, this.#runners, node)) return;
    this.checkDeferred();
    const state = returning.from(refinement.protocol.init(this.#constants, node), life);
    this.#runners.set(node, newRunner(this.#system, this.#constants, node, state));
    this.#judge.returns(node, state);
    this.#monitors.delete(node);
    this.#life = life;
  }

  /** The clock readings at which `node` has stepped. */
  readingsOf(node: EndPoint): ReadonlySet<number> {
    return new Set(this.#steps.filter((step) => step.node === node).map(({ timeMs }) => timeMs));
  }

  /** Raises the limit on packets. */
  allow(packets: number): void {
    this.#spent.packets -= packets;
  }

  /** The real time until the next timer of `node`. */
  msUntilTimer(node: EndPoint): number {
    return this.#clocks.msUntil(node, this.wakeAtMs(node));
  }

  isDue(node: EndPoint): boolean {
    return this.wakeAtMs(node) <= this.#clocks.read(node);
  }

  wakeAtMs(node: EndPoint): number {
    return (this.#runners.get(node) as RunnerOf<T>).wakeAtMs();
  }

  /**
   * Takes one step, and returns its packets. Throws at a violation. A tentative step that has no effect is forgotten,
   * and its result is `undefined`.
   */
  step(
    node: EndPoint,
    packet?: Packet<T['message']>,
    isTentative = false,
  ): readonly Packet<T['message']>[] | undefined {
    if (this.#spent.packets > limits.packets || this.#spent.bytes > limits.bytes) throw new OverLimit();
    const runner = this.#runners.get(node) as RunnerOf<T>;
    const before = runner.state;
    const timeMs = this.#clocks.read(node);
    const instant = this.#judge.isTimed ? this.#clocks.instant : undefined;
    const io: Partial<StepIo<T['message'], ActionRecord>> = {
      receiveAll: () => (packet ? [packet] : []),
      clock: () => timeMs,
      send: nothing,
      record: nothing,
      touch: nothing,
      deliverToSelf: nothing,
    };
    const life = this.#life;
    this.#life = undefined;
    this.#steps.push({ node, timeMs, packet, instant, life });
    runner.next(io as StepIo<T['message'], ActionRecord>);
    const sends: Packet<T['message']>[] = [];
    for (const taken of runner.taken) for (const sent of taken.sends) if (sent.target !== node) sends.push(sent);
    if (runner.state !== before || sends.length > 0) this.#hasChanged = true;
    else if (isTentative) return void this.#steps.pop();
    if (instant) this.#judge.setTime(timeAt(instant));
    for (const { message } of sends) this.#measure(message);
    if (packet && !this.has(packet.source) && !this.#fromOutside.has(packet)) {
      this.#fromOutside.add(packet);
      assertHolds(this.#judge.environmentSends(packet));
    }
    const { stepInvariants, protocol } = this.#system.definition.refinement;
    const monitor = this.#monitorOf(node, before, life === undefined);
    if (monitor) assertHolds(monitor.follow(runner.taken as readonly Transition<T>[], protocol.consumes));
    for (const taken of runner.taken) {
      assertHolds(checkStepInvariants(stepInvariants, taken.before, taken.after));
      assertHolds(this.#judge.observe(taken as Transition<T>));
    }
    if (instant && runner.taken.length === 0) assertHolds(this.#judge.checkTimed());
    return sends;
  }

  /** Records that a client received `packet`. */
  clientStep(packet: Packet<T['message']>): void {
    this.#steps.push({ node: packet.target, timeMs: 0, packet });
  }

  checkDeferred(): void {
    if (this.#hasChanged) for (const { check } of this.#deferred) assertHolds(check(this.#judge.cluster));
    this.#hasChanged = false;
  }

  checkAll(): void {
    this.checkDeferred();
    if (!this.#sent.isLazy) assertHolds(this.#judge.full());
  }

  /** A monitor starts with its node's first step, so that an exception of its link ends the behavior like any other. */
  #monitorOf(node: EndPoint, state: T['state'], isFounder: boolean): Monitor<T> | undefined {
    const { monitor, refinement } = this.#system.definition;
    const link = linkFor(monitor, refinement.protocol);
    if (link && !this.#monitors.has(node))
      this.#monitors.set(node, new Monitor(link, this.#constants, node, state, isFounder ? 'initial' : undefined));
    return this.#monitors.get(node);
  }

  /** Measures a sample of the messages, and all of them once they are large. */
  #measure(message: T['message']): void {
    const spent = this.#spent;
    if (++spent.packets % 8 === 0 || spent.bytes > limits.bytes / 512)
      spent.bytes += bytesOfValue(message, limits.bytes);
  }
}
