/**
 * What a system adds to be simulated: how a seed draws a cluster, who its clients are, and what a campaign must have
 * reached.
 */

import type * as fc from 'fast-check';
import type { NetworkSemantics } from '../../protocol/network.js';
import type { Change } from '../../refinement/cluster/cluster.js';
import type { SystemProof } from '../../refinement/cluster/proved-module.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostTypes, ModelOf, SystemTypes } from '../../refinement/system-types.js';
import type { Check } from '../../spec/check.js';
import type { ParameterTable } from '../../spec/constants.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { RoleGroup } from '../../spec/roles.js';
import type { SnapshotParts } from '../../storage/snapshot-parts.js';
import type { HistoryVerdict } from '../linearizability/index.js';
import type { ClockBound } from './clock-bound.js';
import type { Conduct } from './conduct.js';
import type { Detours } from './detours.js';
import type { CheckExceptions } from './exceptions.js';
import type { FaultName } from './faults/faults.js';
import type { Trigger } from './faults/triggers.js';
import type { Healed, Progress } from './progress.js';
import type { Random } from './random.js';
import type { ParameterChoices, Steering } from './steering.js';
import type { StoreUnderTest } from './store-checks.js';
import type { WithSystemOptions } from './system-options.js';

/** What a client of the simulation may do. */
export interface ClientIo<M> {
  readonly me: EndPoint;
  readonly random: Random;
  nowMs(): number;
  /** False where the message was not taken, which only the host that the client is `beside` may say. */
  send(target: EndPoint, message: M): boolean;
  after(delayMs: number, callback: () => void): void;
}

/** A client: asks, retries, and listens. */
export interface ClientProgram<M> {
  /** Where the client sends from; by default anywhere. */
  readonly bind?: EndPoint;
  /** The host in whose process it is, if any: between the two nothing is lost, repeated or reordered. */
  readonly beside?: EndPoint | undefined;
  /** The client's address as that host sees it, such as `libraryCaller`. By default, that of its socket. */
  readonly source?: EndPoint | undefined;
  start(io: ClientIo<M>): void;
  receive(packet: Packet<M>): void;
}

/** What the clients of a run asked and were told. `S` are the hosts' protocol states. */
export interface ClientHistory<M, S = unknown> {
  /** Called for each packet of someone who is no host and no client: nobody sees the replies. */
  strangerSent(packet: Packet<M>): void;
  /** A host took a step: it may tell when a request took effect. A hint, which `judge` must not believe. */
  handled?(change: Change<S, M>): void;
  /**
   * Asked once, at the end of a run without a violation. Reads no clock: equal runs have equal answers. `evenClocks`:
   * all clocks ran equally fast, though some may have jumped ahead.
   */
  judge(evenClocks: boolean): HistoryVerdict;
  /** Adds what no order explains, for a canary: `judge` must say so then. */
  spoil(): void;
}

/**
 * The clients of a scheduled run. They have no program: what they asked and were told follows from their packets. A
 * request is asked when it is first received by a host, which is no earlier than it was in the run; that leaves a
 * history fewer orders.
 */
export interface ScheduledClients<M> {
  /**
   * Someone who is no host sends a packet; told once, when it is first received. False for what no client could have
   * sent, such as another request under a number that it used before: the packet then does not exist.
   */
  sends(packet: Packet<M>): boolean;
  /** A packet reaches a client; false where it takes no notice of it. */
  receives(packet: Packet<M>): boolean;
  /** Asked once, at the end. */
  judge(): HistoryVerdict;
}

/** Counts what no single step shows. A campaign prints these beside its goals, and demands none of them. */
export interface Tally<T extends HostTypes> {
  /** Told each protocol step, and whether links between hosts are cut just then. */
  readonly observe: (transition: Transition<T>, isPartitioned: boolean) => void;
  /** By name, each above 0; asked once, at the end. */
  readonly counts: () => Readonly<Record<string, number>>;
}

/** Which hosts may be lost for good, by a crash or a damaged disk, within what the system claims to tolerate. */
export interface Losses<S> {
  /** Whether the cluster can do without `host` too. `stateOf`: what each host would come back with. */
  canSpare(host: EndPoint, stateOf: (host: EndPoint) => S): boolean;
  /** `host` is lost, or may be at any time from now on. */
  lose(host: EndPoint): void;
}

/** A cluster as a seed draws it. */
export interface SimulatedCluster<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly hosts: readonly EndPoint[];
  /** Limits the permanent losses in each role, in addition to the limit for all hosts. */
  readonly roles?: readonly RoleGroup[] | undefined;
  /** Hosts that form quorums among themselves. Disks then lose data only while a majority of the group is intact. */
  readonly groups?: readonly (readonly EndPoint[])[] | undefined;
  /**
   * The addresses of judged client libraries. They run the system's host code but are not members and have no disk.
   * The `crash` fault may stop any number of them. A client drives one by being `beside` it.
   */
  readonly libraries?: readonly EndPoint[] | undefined;
  readonly clients: readonly ClientProgram<T['message']>[];
  /** Called once the faults have healed: what is demanded from then on. Without it a run has no liveness phase. */
  readonly progress?: (healed: Healed<T['state']>) => Progress;
  /** For a cluster whose members change; without it, less than half of all hosts may be lost. */
  readonly losses?: Losses<T['state']> | undefined;
  /** What `clients` record, to be judged for linearizability. */
  readonly history?: ClientHistory<T['message'], T['state']>;
  readonly tally?: Tally<T> | undefined;
  /**
   * Judges what clients observed against simulated time, once, at the end of a run of `runMs`. `clockGainMs` bounds the
   * time that the hosts' clocks gained through `skew` and `jump`. It is `Infinity` in a light run.
   */
  readonly judgeTiming?: ((clockGainMs: number, runMs: number) => Check) | undefined;
  /** Present if the run checks a key-value store's TTLs against real time, and restores it. */
  readonly store?: StoreUnderTest | undefined;
  /** Whether the nodes get small memory quotas. The clients must expect refused writes then. */
  readonly hasQuotas?: boolean | undefined;
  /** An input from `versionSource` for a node whose protocol step has led to `state`, if any. */
  readonly inputAfter?: ((state: T['state']) => T['message'] | undefined) | undefined;
  /** Whether leaders transfer leadership periodically, unless the run sets the option `handOvers`. */
  readonly handsOver?: boolean | undefined;
  /** For a light run: a few long partitions of the busiest node, in place of many short outages. */
  readonly isolatesLeader?: boolean | undefined;
}

/** Options of a system's own, such as the number of nodes. */
export interface DrawOptions extends WithSystemOptions {
  readonly nodes: number | undefined;
  /** Requests of all clients together in a simulated second. */
  readonly rate?: number | undefined;
  /** Clients, for a system that has some. */
  readonly clients?: number | undefined;
  /** Requests of each client before the heal, at most. */
  readonly requests?: number | undefined;
  /** The highest protocol version that the cluster may switch to. By default, the system's current version. */
  readonly holdVersion?: number | undefined;
  /** Set for a stored run: the simulation's `workloadVersion` when it was saved. By default, the current one. */
  readonly workloadVersion?: number | undefined;
  /** By default `full`. A light run has few steps, so a small workload suits it. */
  readonly tier?: 'light' | 'full' | undefined;
  /** The seed of a light run. */
  readonly seed?: number | undefined;
  /** Whether nodes lose their memory in this run. */
  readonly forgets?: boolean | undefined;
  /** Whether the `date` or the `reboot` fault is on in this run. */
  readonly wrongDates?: boolean | undefined;
  /** Parameters that a plant or a light run chooses, in place of those that the seed draws; see `drawNumbers`. */
  readonly parameters?: ParameterChoices | undefined;
}

/** The addresses of a simulated cluster: as many as `options` say, or from `least` to `most`. */
export const drawNodes = (random: Random, options: DrawOptions, least: number, most: number): readonly EndPoint[] =>
  Array.from({ length: options.nodes ?? random.int(least, most) }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));

/** Under which networks a system claims what. */
export interface Claims {
  readonly safeUnder: readonly NetworkSemantics[];
  /** Under the others no progress is demanded of it. */
  readonly liveUnder: readonly NetworkSemantics[];
  /** Without it, the claims hold whatever the clocks do. */
  readonly clocks?: ClockBound;
}

/** A system as the simulator takes it: what runs, how a seed draws a cluster, and what is stated of it. */
export interface SimulatedSystem<T extends SystemTypes> {
  readonly definition: SystemDefinition<T>;
  readonly draw: (random: Random, options: DrawOptions) => SimulatedCluster<T>;
  readonly claims: Claims;
  /**
   * Raise it when `draw` makes another run from the same seed, and keep the earlier runs for `options.workloadVersion`.
   * Saved counterexamples, regressions and plant seeds then replay as they were. Default 1.
   */
  readonly workloadVersion?: number | undefined;
  /** Lets light runs draw parameters at their bounds. They skip a value if one of the mistakes names its parameter. */
  readonly declaredParameters?:
    | { readonly table: ParameterTable; mistakesIn(constants: T['constants']): readonly string[] }
    | undefined;
  /** The system's own, for runs that have a `store`. */
  readonly snapshots?: SnapshotParts<T['state']> | undefined;
  /** Whether the packet is from someone without the right to send it, so that it must change nothing. */
  readonly withoutRight?: (packet: Packet<T['message']>, constants: T['constants']) => boolean;
  /** Clients of schedules; without them a history that is not linearizable is kept as a whole run. */
  readonly scheduledClients?: (constants: T['constants']) => ScheduledClients<T['message']>;
  readonly model: (constants: T['constants']) => ModelOf<T>;
  /** Loads the proved modules against which runs are checked. */
  readonly proofs?: (() => Promise<readonly SystemProof<T>[]>) | undefined;
  /** What host code owes beyond its protocol, such as when it wakes. */
  readonly conduct?: Conduct<T> | undefined;
  /** What host code is handed beside a run, to be compared with its protocol over packets that no right peer sends. */
  readonly detours?: Detours<T> | undefined;
  /** The default checks that do not apply to this system, each with its reason. */
  readonly exceptions?: CheckExceptions | undefined;
  /** How a plant steers the simulator itself; set by `steered`. */
  readonly steering?: Steering | undefined;
  /** Messages that someone who is no host may send. */
  readonly strangers: fc.Arbitrary<T['message']>;
  /** Tags that nodes accept from any library. The unauthorized sender does not forge these: keys must keep it out. */
  readonly libraryMessages?: readonly string[] | undefined;
  /** Names of what a campaign must reach, or it was vacuous. */
  readonly goals: readonly string[];
  /** Goals that one fault alone leads to: a campaign without it does not owe them. */
  readonly goalsOfFaults?: Readonly<Record<string, FaultName>>;
  /** Faults that follow events. A run uses those whose kind of fault it allows. */
  readonly triggers?: readonly Trigger[] | undefined;
  /** The goal or the goals that a protocol step reaches, if any. */
  readonly reached: (transition: Transition<T>) => string | readonly string[] | undefined;
}
