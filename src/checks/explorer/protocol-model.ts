/**
 * Converts a protocol to a model. By default the network is the growing set of all sent packets, so a packet may be
 * delivered any number of times, in any order. A model may select another network. The cluster's invariants and its
 * refinement of the service are checked in every state and on every step.
 */

import { ignoring } from '../../protocol/actions.js';
import type { EnabledSteps } from '../../protocol/behavior.js';
import {
  type PacketKey,
  packetKeyBy,
  type SystemState,
  systemInit,
  systemStep,
  withSent,
} from '../../protocol/global-state.js';
import type { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { NetworkSemantics } from '../../protocol/network.js';
import type { ProtocolHost } from '../../protocol/protocol.js';
import { listed, SentPackets } from '../../protocol/sent-packets.js';
import type { Change, Cluster, ClusterModel, Tagged } from '../../refinement/cluster/cluster.js';
import { equalValues, firstDifference, showValue } from '../../refinement/values/index.js';
import { bootSource } from '../../spec/boot.js';
import { type Check, firstViolation, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E, O } from '../../spec/prelude.js';
import { ClientRequests, type ExploredClients, type RequestStates } from './client-requests.js';
import { type ActionModel, always, alwaysStep, type Fairness, type Property, type StateProperty } from './model.js';
import { arriving, hasFewCopies, type InFlight, tracksPackets, withoutOne, withSends } from './model-network.js';
import { answeredClass } from './scope.js';

/** A state of the model: hosts, packets, and the ghost history, which is part of it. */
export interface ExploredCluster<S, M, G> extends SystemState<S, M> {
  readonly history: G;
  /** The packets in flight. Present only if the network removes packets, by loss or on delivery. */
  readonly inFlight?: InFlight;
  /** Only under a network with crashes: the hosts that have stopped, sorted. */
  readonly crashed?: readonly EndPoint[];
  /** Only for a protocol with `onBoot`: the hosts that have not started yet, and the reboots that may still happen. */
  readonly boots?: { readonly waiting: readonly EndPoint[]; readonly rebootsLeft: number };
  /** Only for a model with `clients`: their history. */
  readonly requests?: RequestStates;
}

/** A step of one host. */
export interface HostStep<Step> {
  readonly tag: string;
  readonly host: EndPoint;
  readonly step: Step;
  /** Set if a fault causes it. `lose` and `crash` are not protocol steps. */
  readonly fault?: 'lose' | 'crash' | 'reboot';
}

/** The definition of a protocol's model. */
export interface ProtocolModelParts<C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep> {
  readonly name: string;
  readonly protocol: ProtocolHost<C, S, M, Step>;
  readonly constants: C;
  readonly hosts: readonly EndPoint[];
  /**
   * A host's possible steps, given its deliverable packets. `nowMs` is always `timeMs`. If time appears only in guards,
   * set all periods to 0, so that any timer can fire at any moment.
   */
  readonly enabledSteps: EnabledSteps<S, M, Step>;
  readonly timeMs?: number;
  /**
   * The network's semantics. By default every sent packet stays deliverable forever, which covers the `busy` network
   * for safety, and equals the `repeating` network for liveness. If the network drops packets, a packet that is
   * retransmitted forever eventually arrives.
   */
  readonly network?: NetworkSemantics;
  /**
   * For a protocol with `onBoot`: the total number of reboots. Default 1. It applies without a `network`, or with one
   * that both drops and duplicates. Other networks have no reboots.
   */
  readonly rebootsMax?: number;
  /** For a protocol with `onBoot`: the seeds that a boot may bring. Default `[0]`. */
  readonly bootSeeds?: readonly number[];
  readonly encode: (message: M) => Uint8Array;
  /** Client packets that are in the network initially. Each may arrive at any time, or never. */
  readonly clientPackets?: readonly Packet<M>[];
  /** Checks the replies to `clientPackets` for linearizability. `defineSystem` supplies it. */
  readonly clients?: ExploredClients<M> | undefined;
  /** Invariants, ghost history and the refinement of the service. */
  readonly cluster: ClusterModel<S, M, G, Spec, SpecStep>;
  /** A copy of the history that shares nothing that `remember` changes. */
  readonly copyHistory: (history: G) => G;
  /** The bounds: false for states beyond them. */
  readonly within?: (state: ExploredCluster<S, M, G>) => boolean;
  /** `sometimes`, `leadsTo` and `noDeadlock`, over the states. */
  readonly properties?: readonly StateProperty<ExploredCluster<S, M, G>>[];
  readonly fair?: (action: HostStep<Step>) => boolean;
  readonly canonical?: (state: ExploredCluster<S, M, G>) => ExploredCluster<S, M, G>;
  /** Converts a host's state for display. By default all of it is shown. */
  readonly showHost?: (state: S) => unknown;
}

/** A cluster for the invariants to look at, with the abstract state of its service. */
interface View<S, M extends Tagged, G, Spec> {
  readonly cluster: Cluster<S, M, G>;
  readonly spec: Spec;
}

const justifiedRule = 'every packet sent is justified by the service';
const refinesRule = (service: string): string => `every step refines steps of the service ${service}`;
const byChange = (invariant: string): string => `${invariant}, by change`;

class ProtocolExplorer<C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep> {
  readonly #parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep>;
  readonly #keyOf: PacketKey<M>;
  /** Absent if the model has no client requests. */
  readonly #requests: ClientRequests<M> | undefined;
  /** The network, if states hold the packets in flight. */
  readonly #tracked: NetworkSemantics | undefined;
  /** Caches each state's view for as long as the state is in memory. */
  readonly #views = new WeakMap<object, View<S, M, G, Spec>>();

  constructor(parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep>) {
    this.#parts = parts;
    const requests = parts.clients && new ClientRequests(parts.clients, parts.clientPackets ?? []);
    this.#requests = requests?.labels.checked.length ? requests : undefined;
    this.#keyOf = cachedKeys(packetKeyBy(parts.encode));
    this.#tracked = parts.network && tracksPackets(parts.network) ? parts.network : undefined;
  }

  model(): ActionModel<ExploredCluster<S, M, G>, HostStep<Step>> {
    const { name, within, fair, canonical, network, protocol, properties = [] } = this.#parts;
    const { showHost = (state: S): unknown => state } = this.#parts;
    const hasFaults = network !== undefined || protocol.boot !== undefined;
    return {
      name: network === undefined ? name : `${name}, network ${network.name}`,
      init: () => [this.#initial()],
      actions: (state) => this.#actions(state),
      next: (state, action) => this.#next(state, action),
      properties: [...this.#judges(), ...this.#replyChecks(), ...properties],
      scope: this.#scope(),
      ...(this.#requests && {
        stateClass: ({ requests = [] }) => answeredClass(this.#requests?.answered(requests) ?? []),
      }),
      ...(within === undefined ? {} : { within }),
      ...(fair === undefined ? {} : { fair }),
      // The system's `canonical` does not permute `inFlight`, `crashed` or `boots`.
      ...(canonical === undefined || hasFaults
        ? {}
        : { canonical: (state) => ({ ...canonical(state), ...(state.requests && { requests: state.requests }) }) }),
      ...(hasFaults && {
        within: (state) => hasFewCopies(state.inFlight ?? []) && (within?.(state) ?? true),
        fair: (action) => this.#fairness(action),
      }),
      showAction: ({ host, step }) => `${host} ${showValue(step)}`,
      show: ({ hosts, sent, inFlight, crashed }) => ({
        hosts: Object.fromEntries([...hosts].map(([host, state]) => [host, showHost(state)])),
        ...(inFlight ? { inFlight: inFlight.map((key) => sent.get(key)) } : { sent: [...sent.values()] }),
        ...(crashed && { crashed }),
      }),
    };
  }

  #scope(): NonNullable<ActionModel<never, never>['scope']> {
    const { protocol, cluster, clients } = this.#parts;
    const { service } = cluster.refinement;
    const whyNot =
      this.#requests === undefined
        ? 'the model has no requests like those of the clients'
        : 'the service does not claim it';
    return {
      actions: (protocol as { readonly names?: readonly string[] }).names?.filter((name) => name !== ignoring),
      requests: this.#requests?.labels.checked,
      unlisted: [
        ...cluster.invariants.filter(({ isTimed }) => !isTimed).map(({ name }) => byChange(name)),
        ...(service.unspecified === true ? [justifiedRule, refinesRule(service.name)] : []),
      ],
      notChecked: [
        ...cluster.invariants.filter(({ isTimed }) => isTimed).map(({ name }) => `${name} (a model has no real time)`),
        ...(this.#requests?.labels.unchecked ?? []).map((label) => `the reply to ${label} (no client sends it)`),
        ...(service.unspecified === true ? ['refinement (the system has no spec of packets)'] : []),
        ...(clients !== undefined && this.#requests?.model === undefined ? [`linearizability (${whyNot})`] : []),
      ],
    };
  }

  #replyChecks(): readonly StateProperty<ExploredCluster<S, M, G>>[] {
    const clients = this.#requests;
    if (clients?.model === undefined) return [];
    return [always(`replies are linearizable (${clients.model})`, ({ requests = [] }) => clients.check(requests))];
  }

  #initial(): ExploredCluster<S, M, G> {
    const { protocol, constants, hosts, clientPackets = [], cluster, network, rebootsMax = 1 } = this.#parts;
    const system = systemInit(protocol, constants, hosts);
    const history = cluster.history(this.#inOrder(system.hosts));
    // A restart loses queued packets and may repeat others. As in the simulator, nodes therefore reboot only if the
    // network may both drop and duplicate.
    const rebootsLeft = network === undefined || (network.drops && network.duplicates) ? rebootsMax : 0;
    return {
      ...withSent(system, clientPackets, this.#keyOf),
      history,
      ...(this.#requests && { requests: this.#requests.initial }),
      ...(this.#tracked && { inFlight: withSends(this.#tracked, [], clientPackets.map(this.#keyOf)) }),
      ...(network?.crashes && { crashed: [] }),
      ...(protocol.boot && { boots: { waiting: hosts, rebootsLeft } }),
    };
  }

  #fairness(action: HostStep<Step>): Fairness {
    if (action.fault !== undefined || this.#parts.fair?.(action) === false) return false;
    // A packet that is lost and sent again is deliverable infinitely often, but not continuously.
    return this.#tracked?.drops === true ? 'strong' : true;
  }

  *#actions({
    hosts,
    sent,
    inFlight,
    crashed,
    boots,
    requests = [],
  }: ExploredCluster<S, M, G>): Iterable<HostStep<Step>> {
    const { enabledSteps, timeMs = 0 } = this.#parts;
    const network = this.#tracked;
    const all =
      network && inFlight ? arriving(network, inFlight).map((key) => sent.get(key) as Packet<M>) : sent.values();
    const packets = [...all].filter(({ source }) => boots === undefined || source !== bootSource);
    for (const host of this.#parts.hosts) {
      if (crashed?.includes(host)) continue;
      const state = hosts.get(host) as S;
      if (boots?.waiting.includes(host)) {
        yield* this.#boots(host, state);
        continue;
      }
      const inbox = packets.filter((one) => one.target === host && this.#requests?.mayArrive(requests, one) !== false);
      for (const step of enabledSteps(state, { inbox, nowMs: timeMs })) yield { tag: step.tag, host, step };
      const fault = (tag: 'lose' | 'crash', fields: object): HostStep<Step> => ({
        tag,
        host,
        step: { tag, ...fields } as Step,
        fault: tag,
      });
      // A node consumes its packets to itself within its step, so they cannot be lost.
      if (network?.drops)
        for (const packet of inbox)
          if (packet.source !== host && !this.#requests?.isAlternative(packet)) yield fault('lose', { packet });
      if (crashed && 2 * (crashed.length + 1) < hosts.size) yield fault('crash', {});
      if (boots && boots.rebootsLeft > 0)
        for (const boot of this.#boots(host, state)) yield { ...boot, fault: 'reboot' };
    }
  }

  *#boots(host: EndPoint, state: S): Iterable<HostStep<Step>> {
    const { enabledSteps, protocol, timeMs = 0, bootSeeds = [0] } = this.#parts;
    const inbox = bootSeeds.map((seed) => ({ source: bootSource, target: host, message: protocol.boot?.(seed) as M }));
    for (const step of enabledSteps(state, { inbox, nowMs: timeMs }))
      if (protocol.consumes(step) !== undefined) yield { tag: step.tag, host, step };
  }

  #next(state: ExploredCluster<S, M, G>, action: HostStep<Step>): ExploredCluster<S, M, G> | undefined {
    const { host, step, fault } = action;
    if (fault === 'crash') return { ...state, crashed: [...(state.crashed ?? []), host].sort() };
    if (fault === 'lose') {
      const { packet } = step as Step & { readonly packet: Packet<M> };
      return { ...state, inFlight: withoutOne(state.inFlight ?? [], this.#keyOf(packet)) };
    }
    const { protocol, cluster, copyHistory } = this.#parts;
    const consumed = protocol.consumes(step);
    const isBoot = state.boots !== undefined && consumed?.source === bootSource;
    const from = isBoot ? withSent(state, [consumed], this.#keyOf) : state;
    const taken = systemStep(protocol, this.#keyOf, from, host, step);
    if (O.isNone(taken)) return undefined;
    const { hosts, sent } = taken.value.state;
    const moved = isBoot ? this.#booted(state, action) : this.#delivered(state, consumed);
    const inNetwork = this.#sending(moved, taken.value.sends);
    // A stutter keeps the very same hosts and packets, so that nothing is judged again.
    if (sent === state.sent && equalValues(taken.value.before, taken.value.after)) return inNetwork;
    const history = copyHistory(state.history);
    const requests = state.requests && this.#requests?.after(state.requests, consumed, taken.value.sends);
    const next = { ...inNetwork, hosts, sent, history, ...(requests && { requests }) };
    cluster.remember(history, this.#change(state, action, next), this.#clusterOf(next));
    return next;
  }

  #booted(state: ExploredCluster<S, M, G>, { host, fault }: HostStep<Step>): ExploredCluster<S, M, G> {
    const { waiting = [], rebootsLeft = 0 } = state.boots ?? {};
    const left = fault === 'reboot' ? rebootsLeft - 1 : rebootsLeft;
    return { ...state, boots: { waiting: waiting.filter((other) => other !== host), rebootsLeft: left } };
  }

  #delivered(state: ExploredCluster<S, M, G>, packet: Packet<M> | undefined): ExploredCluster<S, M, G> {
    if (packet === undefined || state.inFlight === undefined || this.#tracked?.duplicates) return state;
    return { ...state, inFlight: withoutOne(state.inFlight, this.#keyOf(packet)) };
  }

  #sending(state: ExploredCluster<S, M, G>, sends: readonly Packet<M>[]): ExploredCluster<S, M, G> {
    if (this.#tracked === undefined || state.inFlight === undefined) return state;
    const keys = sends.filter(({ target }) => state.hosts.has(target)).map(this.#keyOf);
    const inFlight = withSends(this.#tracked, state.inFlight, keys);
    return inFlight === state.inFlight ? state : { ...state, inFlight };
  }

  #change(before: ExploredCluster<S, M, G>, { host, step }: HostStep<Step>, after: SystemState<S, M>): Change<S, M> {
    const added = after.sent.diff(before.sent).map((key) => after.sent.get(key) as Packet<M>);
    const sends = before.boots === undefined ? added : added.filter(({ source }) => source !== bootSource);
    const consumed = this.#parts.protocol.consumes(step);
    return { host, before: before.hosts.get(host), after: after.hosts.get(host), consumed, sends };
  }

  #clusterOf({ hosts, sent, history }: ExploredCluster<S, M, G>): Cluster<S, M, G> {
    return { hosts: this.#inOrder(hosts), sent: new ExploredPackets(sent, this.#keyOf), history };
  }

  /** A predicate may take the nodes by position, so it gets them in the configuration's order, as in the simulator. */
  #inOrder(states: ExploredCluster<S, M, G>['hosts']): Map<EndPoint, S> {
    return new Map(this.#parts.hosts.map((host) => [host, states.get(host) as S]));
  }

  #viewOf(state: ExploredCluster<S, M, G>): View<S, M, G, Spec> {
    const known = this.#views.get(state);
    if (known !== undefined) return known;
    const cluster = this.#clusterOf(state);
    const view = { cluster, spec: this.#parts.cluster.refinement.abstract(cluster) };
    this.#views.set(state, view);
    return view;
  }

  #judges(): readonly Property<ExploredCluster<S, M, G>, HostStep<Step>>[] {
    const { refinement } = this.#parts.cluster;
    const invariants = this.#parts.cluster.invariants.filter(({ isTimed }) => !isTimed);
    return [
      ...invariants.map(({ name, check }) =>
        always<ExploredCluster<S, M, G>>(name, (state) => check(this.#viewOf(state).cluster)),
      ),
      always<ExploredCluster<S, M, G>>(justifiedRule, (state) => this.#justified(state)),
      ...invariants.map(({ name, checkChange }) =>
        alwaysStep<ExploredCluster<S, M, G>, HostStep<Step>>(
          byChange(name),
          (before, action, after) =>
            isStutter(before, after) || checkChange(this.#viewOf(after).cluster, this.#change(before, action, after)),
        ),
      ),
      alwaysStep<ExploredCluster<S, M, G>, HostStep<Step>>(
        refinesRule(refinement.service.name),
        (before, action, after) => isStutter(before, after) || this.#refines(before, action, after),
      ),
    ];
  }

  #justified(state: ExploredCluster<S, M, G>): Check {
    const { service } = this.#parts.cluster.refinement;
    const { spec, cluster } = this.#viewOf(state);
    return firstViolation(
      [...state.sent.values()].map((packet) => () => service.justifies(spec, packet, cluster.sent)),
    );
  }

  /**
   * Checks that the service's steps lead from the abstraction of `before` to that of `after`, and execute only requests
   * that were sent.
   */
  #refines(before: ExploredCluster<S, M, G>, action: HostStep<Step>, after: ExploredCluster<S, M, G>): Check {
    const { service, steps } = this.#parts.cluster.refinement;
    const { cluster, spec: expected } = this.#viewOf(after);
    let { spec } = this.#viewOf(before);
    for (const step of steps(cluster, this.#change(before, action, after), spec)) {
      const next = service.next(spec, step);
      if (O.isNone(next))
        return violated('SPEC_STEP_REFUSED', 'every protocol step refines steps of the service', {
          step: showValue(step),
        });
      const asked = service.asked(step, cluster.sent);
      if (E.isLeft(asked)) return asked;
      spec = next.value;
    }
    const difference = firstDifference(expected, spec);
    if (difference === undefined) return holds;
    return violated('SPEC_MISMATCH', 'the cluster abstracts to the state that the service reached', {
      path: difference.path.join('.'),
      cluster: showValue(difference.left),
      spec: showValue(difference.right),
    });
  }
}

/** Whether a step changed at most the network's state. */
const isStutter = <S, M>(before: SystemState<S, M>, after: SystemState<S, M>): boolean =>
  before.hosts === after.hosts && before.sent === after.sent;

/** Keys of packets that many states share are computed once. */
const cachedKeys = <M>(keyOf: PacketKey<M>): PacketKey<M> => {
  const keys = new WeakMap<Packet<M>, string>();
  return (packet) => {
    const known = keys.get(packet);
    if (known !== undefined) return known;
    const key = keyOf(packet);
    keys.set(packet, key);
    return key;
  };
};

const neverEncoded = (): never => {
  throw new Error('the packets of an explored state are known by their keys');
};

/** The packets of a state, as invariants look at them. */
class ExploredPackets<M extends Tagged> extends SentPackets<M> {
  readonly #sent: PersistentMap<string, Packet<M>>;
  readonly #keyOf: PacketKey<M>;
  #byTag: Map<string, Packet<M>[]> | undefined;
  #bySource: Map<EndPoint, Packet<M>[]> | undefined;

  constructor(sent: PersistentMap<string, Packet<M>>, keyOf: PacketKey<M>) {
    super(neverEncoded);
    this.#sent = sent;
    this.#keyOf = keyOf;
  }

  override get size(): number {
    return this.#sent.size;
  }

  override add(): boolean {
    throw new Error('the packets of an explored state do not change');
  }

  override has(packet: Packet<M>): boolean {
    return this.#sent.has(this.#keyOf(packet));
  }

  override packets(): Iterable<Packet<M>> {
    return this.#sent.values();
  }

  override tagged(tag: M['tag']): readonly Packet<M>[] {
    if (this.#byTag === undefined) {
      this.#byTag = new Map();
      for (const packet of this.#sent.values()) listed(this.#byTag, packet.message.tag, packet);
    }
    return this.#byTag.get(tag) ?? [];
  }

  override from(source: EndPoint): readonly Packet<M>[] {
    if (this.#bySource === undefined) {
      this.#bySource = new Map();
      for (const packet of this.#sent.values()) listed(this.#bySource, packet.source, packet);
    }
    return this.#bySource.get(source) ?? [];
  }
}

/** The model of a protocol, within bounds. */
export const protocolModel = <C, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep>(
  parts: ProtocolModelParts<C, S, M, Step, G, Spec, SpecStep>,
): ActionModel<ExploredCluster<S, M, G>, HostStep<Step>> => new ProtocolExplorer(parts).model();
