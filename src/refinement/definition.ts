/** A system as the node and the simulator take it: its protocol, and who acts by it. */
import type { ActionRecord } from '../host/action-record.js';
import type { Codec } from '../network/codec/codec.js';
import type { ActionProtocol } from '../protocol/actions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { frozen } from '../spec/frozen.js';
import type { E } from '../spec/prelude.js';
import type { NodeHealth } from './health.js';
import type { Component, HostRefinement, ServiceCheck, StepInvariant } from './host/host-refinement.js';
import { versionInvariant } from './host/version-invariant.js';
import { witnessOf } from './host/witness.js';
import { type AnswersFirst, ProtocolRunner } from './run/protocol-runner.js';
import type { RunningService } from './running-service.js';
import type { ServiceAccess } from './service-control.js';
import type { HostOf, HostTypes } from './system-types.js';
import type { UserCode } from './user-code.js';
import { copied } from './values/index.js';

/** A node as the cluster's file names it. */
export interface ClusterNode<A = EndPoint> {
  readonly id: string;
  readonly address: A;
  /** Whether it came after the cluster had begun. Such nodes stand behind all others. */
  readonly joined?: boolean;
  /** Absent: the node has every role of its system. */
  readonly roles?: readonly string[];
  /** The nodes of one group replicate one host. Absent in a system without groups. */
  readonly group?: string;
}

/** As it stands in what a node writes down. */
export const writtenNode = ({ id, address, joined, roles, group }: ClusterNode<string>): ClusterNode<string> => ({
  id,
  address,
  ...(joined === true && { joined }),
  ...(roles && { roles }),
  ...(group !== undefined && { group }),
});

/** Those with which a cluster began. */
export const foundersOf = <A>(nodes: readonly ClusterNode<A>[]): readonly ClusterNode<A>[] =>
  nodes.filter(({ joined }) => joined !== true);

/**
 * The nodes that any of `files` names, each address once. Files of one cluster begin alike, and differ in which of
 * those that joined they name.
 */
export const nodesOfAll = (files: readonly Pick<WrittenCluster, 'nodes'>[]): readonly ClusterNode<string>[] => [
  ...new Map(files.flatMap(({ nodes }) => nodes.map((node) => [node.address, node] as const))).values(),
];

/** A cluster as its configuration file describes it, before a system has looked at its application and parameters. */
export interface ClusterDescription {
  readonly nodes: readonly ClusterNode[];
  readonly application: string | undefined;
  /** Who may give the nodes orders; absent where the system knows no such role. */
  readonly administrators?: readonly EndPoint[];
  readonly parameters: Readonly<Record<string, number>>;
}

/** A cluster as traces, journals and counterexamples hold it. */
export interface WrittenCluster {
  readonly nodes: readonly ClusterNode<string>[];
  readonly application: string | null;
  readonly administrators?: readonly string[] | undefined;
  readonly parameters: Readonly<Record<string, number>>;
}

/** The cluster that was written. Its addresses were valid then. */
export const clusterIn = ({ nodes, application, administrators, parameters }: WrittenCluster): ClusterDescription => ({
  nodes: nodes.map((node) => writtenNode(node) as ClusterNode),
  application: application ?? undefined,
  ...(administrators && { administrators: administrators as readonly EndPoint[] }),
  parameters,
});

/** Who has constants of its own in a node. */
export type Side = 'host' | 'judge' | 'service';

/** Makes the constants of one side. `Left`: one sentence for each mistake, saying what to mend. */
export type ConstantsFor<C> = (cluster: ClusterDescription, side: Side) => Promise<E.Either<readonly string[], C>>;

/** What a node knows of who takes part, where its system lets nodes in and out. `S`: its protocol's state or host. */
export interface KnownMembers<S> {
  /** Whether the node, in the life that it has, is counted on by the others. */
  readonly isIn: (state: S) => boolean;
  /** Whether the node was removed, and the others can do without what it knows. */
  readonly hasLeft: (state: S) => boolean;
  /** The nodes whose public keys came after the cluster had begun. The same value as long as nothing changed. */
  readonly newcomers: (state: S) => readonly { readonly address: EndPoint; readonly key: string }[];
  /** The parameters that change while the cluster runs. The same value as long as none did. */
  readonly parameters?: (state: S) => Readonly<Record<string, number>>;
}

/** How a node takes part that is new, or lost its memory: in a life that the others let in. */
export interface Returning<S> extends KnownMembers<S> {
  /** Whether only new nodes are let in: what a node had that lost its memory, nobody else has. */
  readonly onlyNew?: true;
  /** The first state of that life. */
  readonly from: (initial: S, life: number) => S;
}

/** Whether a system lets nodes in again that lost their memory. */
export const letsForgottenIn = ({
  returning,
}: {
  readonly returning?: { readonly onlyNew?: true } | undefined;
}): boolean => returning !== undefined && returning.onlyNew !== true;

/** The protocol of an earlier version, as `rulesOf` makes it. It only replays that version's WAL. */
export interface Rules {
  readonly refinement: HostRefinement<HostTypes>;
  readonly constantsFor: ConstantsFor<unknown>;
}

/**
 * How to get from one version to the next. The states here are stored states: they lack the `fixed` fields. The
 * constants `C` are those of this build.
 */
export interface EarlierVersion<C = unknown> {
  /** Loads this version's protocol. Omit it if the next version accepts all of its steps, with the same results. */
  readonly rules?: () => Promise<Rules>;
  /** Converts a state of this version to the next one. It must be pure. Omit it if the form is the same. */
  readonly migrate?: (state: never, constants: C) => unknown;
  /**
   * The inverse of `migrate`, for states before the switchover. With it, and without `rules`, a node keeps writing this
   * version's files until all members are upgraded, so that the operator can roll back.
   */
  readonly revert?: (state: never, constants: C) => unknown;
}

/** The versions of a protocol whose files a build can read. */
export interface VersionHistory<C = never> {
  /** The version in this build, from 1. Raise it with every change of the protocol's steps, messages or state. */
  readonly current: number;
  /** By version. An entry must not change after its release. */
  readonly earlier?: Readonly<Record<number, EarlierVersion<C>>>;
}

/** How a running cluster starts to use new messages and semantics. */
export interface Switchover<S, M> {
  /**
   * The input that says that all members support `version`. The node receives it from `versionSource`, about once a
   * second, until `active` has reached that version.
   */
  readonly message: (version: number) => M;
  /** The version whose semantics the node uses in this state; 1 in the initial state. It never decreases. */
  readonly active: (state: S) => number;
  /**
   * For a system whose health reports `memory`: the input that sets its quota, from the version `since` on. A node
   * receives it from `versionSource` while it reports another quota, unless another node is its leader.
   */
  readonly quota?: { readonly since: number; readonly message: (limitBytes: number) => M };
  /** For a replication engine: how its node rolls out the versions of a user's service. */
  readonly service?: ServiceAccess<S, M> | undefined;
  /** For a service without an engine; `undefined` until the protocol version has its limits. */
  readonly runningService?: (state: S) => RunningService<M> | undefined;
}

/** The versions of a protocol (docs/guides/evolve-a-system.md). */
export interface Versions<C, S, M> extends VersionHistory<C> {
  /** Omit it if all changes are local to a node, so that nodes of any two versions work together. */
  readonly switchover?: Switchover<S, M>;
  /** How `replicated` runs the versions. Without it, groups start at `current` and have no rolling upgrade. */
  readonly inGroups?: {
    /** The version at which a group starts. It must never change. Later versions are switched to through the log. */
    readonly startVersion: number;
    /**
     * An action that the host takes whenever its time may have jumped, from the version `since` on. Its witness is the
     * number of milliseconds that are known to have passed since the previous entry.
     */
    readonly clockChange?: { readonly action: string; readonly since: number };
  };
}

/** The nodes of a system, without host code. */
export interface NodeDefinition<T extends HostTypes> {
  readonly protocol: ActionProtocol<T['constants'], T['state'], T['message'], T['step']>;
  readonly codec: Codec<T['message']>;
  /** The name in its datagrams, if that is not the protocol's. Systems that share one serve the same clients. */
  readonly wireName?: string;
  /** `Left`: one sentence for each mistake, saying what to mend. */
  readonly constants: (cluster: ClusterDescription) => E.Either<readonly string[], T['constants']>;
  /**
   * The constants with a copy of every module that they need: who judges knows none of those that he judges, and what
   * a module keeps or draws is common to nobody. By default `constants`, for systems that load nothing.
   */
  readonly constantsFor?: ConstantsFor<T['constants']>;
  /** What of the constants all members must have alike, and no parameter says: values by name. */
  readonly agreed?: (constants: T['constants']) => Readonly<Record<string, string>>;
  /** Set by the engines, `raft`, `primaryBackup` and `handlers`, whose nodes refuse undeclared edits of a user's code. */
  readonly userCode?: UserCode<T['constants'], T['state'], T['host']>;
  /** The fields of a node's state that come from the constants and never change. Traces and checkpoints omit them. */
  readonly fixed: readonly (keyof T['state'])[];
  /** Replaces `fixed` for a state whose fixed fields are nested: removes them from a state, and puts them back. */
  readonly stored?: HostRefinement<T>['trace'];
  readonly stepInvariants?: readonly StepInvariant<T['state']>[];
  /** The key that a message says its sender has, empty for none; `undefined` where it says nothing of it. */
  readonly openerOf?: ((message: T['message']) => string | undefined) | undefined;
  /** Absent where a node that lost its memory can never take part again. */
  readonly returning?: Returning<T['state']>;
  /** Absent: the protocol is at version 1. */
  readonly versions?: Versions<T['constants'], T['state'], T['message']>;
  /**
   * A node refuses a checkpoint with another number than this one (1 by default). To migrate old checkpoints instead,
   * leave it unchanged and use `versions`.
   */
  readonly stateVersion?: number;
  /**
   * Says that objects of its state always have the same fields, except in fields of these names, such as an
   * application's, which may also be absent. A state on disk that has others is refused, for who forgot to raise
   * `stateVersion`.
   */
  readonly varying?: readonly string[];
  /**
   * Whether a node in this state can handle a clock that leaps ahead by at least `clockLeapMsMin` after a reboot. If
   * not, which is the default, the node takes its downtime from the machine's date (docs/clocks.md).
   */
  readonly toleratesClockLeap?: (state: T['state']) => boolean;
  /**
   * Whether the byte strings of a recovered state may be views of shared buffers, which makes a large state faster to
   * load and smaller. Code that uses `bytes.buffer` must then respect `byteOffset` and `length`. The default is no.
   */
  readonly acceptsByteViews?: (constants: T['constants']) => boolean;
  /** What operators are told of a node, from its protocol's state. */
  readonly health?: (state: T['state']) => NodeHealth;
  /**
   * For a node whose protocol acts by itself: whether others wait for what these packets of one step make it send, and
   * not for its actions. These then follow in a later step, and a few more such packets may come between. It changes no
   * step of the protocol, only their order. The packets must not be changed. Absent: it acts in every step.
   */
  readonly answersFirst?: AnswersFirst<T['message']>;
  /** What the spec says of a step of the protocol, as far as one node can tell. */
  readonly service?: (constants: T['constants']) => ServiceCheck<T>;
}

/** The types of a system whose hosts name the actions of their protocol. */
export interface ActionTypes extends HostTypes {
  readonly action: ActionRecord;
}

/** Host code, and what ties it to the protocol: whoever makes this value alone knows both. */
export interface Hosted<T extends HostTypes> {
  readonly createHost: (constants: T['constants'], me: EndPoint) => HostOf<T>;
  /** The abstraction function, in parts: together they cover the protocol's state. */
  readonly components: readonly Component<T['host'], T['state']>[];
  /**
   * The inverse of the abstraction function, used after a restart. It updates `host`, fresh from `createHost`, so that
   * it abstracts to `state`, and rebuilds any derived data. The host owns everything in `state` except the constants.
   * Without `restore`, a restarted node runs the protocol instead of the host.
   */
  readonly restore?: (host: T['host'], state: T['state']) => void;
  /** As `Returning` says it of the protocol's state: where nobody keeps that, the host alone knows. */
  readonly members?: KnownMembers<T['host']>;
  /** `Switchover.active` for the host. A node with `--check off` keeps no protocol state, and asks this instead. */
  readonly activeVersion?: (host: T['host']) => number;
  /** Likewise, `Switchover.runningService` for the host. */
  readonly runningService?: (host: T['host']) => RunningService<T['message']> | undefined;
  /** What a node counts, by name. */
  readonly counters?: (host: T['host']) => Readonly<Record<string, number>>;
  /** As `NodeDefinition` says it of the protocol's state, for as long as the host acts. */
  readonly health?: (host: T['host']) => NodeHealth;
  /**
   * The node is about to stop: its host is to give up, by steps of its protocol, what others would have to notice
   * first, such as its lead. Whether it has something to give up.
   */
  readonly handOver?: (host: T['host']) => boolean;
}

/** Nodes that run host code, and are judged by their protocol. */
export interface SystemDefinition<T extends HostTypes> {
  readonly name: string;
  readonly wireName?: string;
  /** Set if the nodes run the protocol itself, so that there is no host code to check. */
  readonly runsProtocol?: true;
  readonly refinement: HostRefinement<T>;
  readonly createHost: (constants: T['constants'], me: EndPoint) => HostOf<T>;
  readonly constants: NodeDefinition<T>['constants'];
  readonly constantsFor: ConstantsFor<T['constants']>;
  readonly agreed: NonNullable<NodeDefinition<T>['agreed']>;
  readonly service: NodeDefinition<T>['service'];
  readonly userCode?: NodeDefinition<T>['userCode'];
  readonly returning?: NodeDefinition<T>['returning'];
  readonly members?: Hosted<T>['members'];
  readonly openerOf?: NodeDefinition<T>['openerOf'];
  readonly counters?: Hosted<T>['counters'];
  readonly versions?: NodeDefinition<T>['versions'];
  readonly activeVersion?: Hosted<T>['activeVersion'];
  readonly runningService?: Hosted<T>['runningService'];
  readonly stateVersion?: NodeDefinition<T>['stateVersion'];
  readonly varying?: NodeDefinition<T>['varying'];
  readonly toleratesClockLeap?: NodeDefinition<T>['toleratesClockLeap'];
  readonly acceptsByteViews?: NodeDefinition<T>['acceptsByteViews'];
  /** What operators are told: of the host while it acts, else of the protocol's state. */
  readonly health?: { readonly host?: Hosted<T>['health']; readonly state?: NodeDefinition<T>['health'] };
  readonly handOver?: Hosted<T>['handOver'];
  /** Brings a host that took no step into the state that abstracts to `state`, with which it then shares nothing. */
  readonly restore?: Hosted<T>['restore'];
  /** Who can go on from a state of the protocol in a host's place: the protocol itself. */
  readonly understudy?: (me: EndPoint, from: T['state']) => ProtocolRunner<T['constants'], T['state'], T['message']>;
}

/** The stored form of a state, which omits the fields `fixed`. */
export const storedWithout = <T extends HostTypes>(fixed: readonly unknown[]): HostRefinement<T>['trace'] => ({
  strip: (state) => Object.fromEntries(Object.entries(state as object).filter(([name]) => !fixed.includes(name))),
  restore: (initial, stripped) => ({ ...(initial as object), ...(stripped as object) }),
});

/** The system whose nodes run the host code of `hosted`. */
export const hostedBy = <T extends ActionTypes>(
  {
    protocol,
    codec,
    wireName,
    constants,
    constantsFor,
    agreed,
    userCode,
    fixed,
    stored,
    service,
    stepInvariants = [],
    openerOf,
    returning,
    versions,
    stateVersion,
    varying,
    toleratesClockLeap,
    acceptsByteViews,
    health,
    answersFirst,
  }: NodeDefinition<T>,
  hosted: Hosted<T>,
): SystemDefinition<T> => {
  const { createHost, components, counters, restore, members, health: hostHealth, handOver } = hosted;
  const trace = stored ?? storedWithout<T>(fixed);
  const ofVersions = versions?.switchover ? [versionInvariant(versions.switchover.active, versions.current)] : [];
  return {
    name: protocol.name,
    ...(wireName !== undefined && { wireName }),
    // Host code that writes into them would change them for its judge.
    createHost: (given, me) => createHost(frozen(given), me),
    constants,
    constantsFor: constantsFor ?? (async (cluster) => constants(structuredClone(cluster))),
    agreed: agreed ?? (() => ({})),
    service,
    openerOf,
    ...(userCode && { userCode }),
    ...(returning && { returning }),
    ...(members && { members }),
    ...(counters && { counters }),
    ...(versions && { versions }),
    ...(hosted.activeVersion && { activeVersion: hosted.activeVersion }),
    ...(hosted.runningService && { runningService: hosted.runningService }),
    ...(stateVersion !== undefined && { stateVersion }),
    ...(varying && { varying }),
    ...(toleratesClockLeap && { toleratesClockLeap }),
    ...(acceptsByteViews && { acceptsByteViews }),
    health: { host: hostHealth, state: health },
    ...(handOver && { handOver }),
    ...(restore && { restore: (host, state) => restore(host, trace.restore(state, copied(trace.strip(state)))) }),
    understudy: (me, from) => new ProtocolRunner(protocol as never, me, from, answersFirst),
    refinement: {
      protocol,
      codec,
      components,
      stepInvariants: [...stepInvariants, ...ofVersions],
      witness: witnessOf(protocol),
      trace,
    },
  };
};
