/** `replicated(system)`: runs each host of a system as the state machine of a Raft group (GROUPS.md). */

import { type ActionModel, type ActionValue, type Claims, handOversOption } from '../../src/checks/index.js';
import { type PartTable, wrapSystem } from '../../src/define/transformers/index.js';
import {
  type ActionTypes,
  type ClientParts,
  codecOf,
  E,
  type EndPoint,
  type HostRefinement,
  type HostTypes,
  holds,
  ModuleFault,
  type NetworkSemantics,
  networks,
  type SystemParts,
  type SystemTypes,
  type TypedSystem,
} from '../../src/index.js';
import type { MonitorLink } from '../../src/refinement/index.js';
import type { GroupModelParts } from './checks/groups/model.js';
import { plainGroups } from './checks/groups/plain.js';
import type { GroupSimulationOptions } from './checks/groups/simulation.js';
import { entryApplied, type GroupMachine, type Inner, type StateImage } from './protocol/groups/entries.js';
import type { GroupMemberState } from './protocol/groups/member.js';
import { groupProtocol } from './protocol/groups/protocol.js';
import { groupsCluster } from './refinement/groups/cluster.js';
import type { HostedMachine } from './refinement/groups/host.js';
import { groupMonitor } from './refinement/groups/monitor.js';
import { type MemberView, memberHealth, membershipStatusBy } from './refinement/groups/reports.js';
import { groupSnapshots } from './refinement/groups/snapshots.js';
import type { ReplicatedTypes } from './refinement/groups/types.js';
import { groupVersions, innerVersions, startVersionOf } from './refinement/groups/versions.js';
import { wholeImage, wholeImageOf } from './refinement/groups/whole-image.js';
import { raftStepInvariants } from './refinement/invariants.js';
import { snapshotTransfers } from './refinement/stored.js';
import { groupConstants, innerCluster, parametersWith } from './shared/groups/configuration.js';
import type { GroupConstants } from './shared/groups/constants.js';
import { inputCodecOf } from './shared/groups/entries.js';
import { type Envelope, envelopeOf, type ReplicatedMessage } from './shared/groups/messages.js';
import type { Entry } from './shared/messages.js';

/** The options of `replicated`. `T` are the types of the inner system, and `H` is the code of its replicated host. */
export interface ReplicatedOptions<T extends SystemTypes, H = unknown> {
  /** The system's name; by default `NAME-replicated`. */
  readonly name?: string;
  /** The messages that a leader tries to answer without the log, under this protocol version; by default none. */
  readonly isRead?: (message: T['message'], version?: number) => boolean;
  /** Actions that each entry also takes before its packets. They do not cause an entry by themselves. */
  readonly first?: readonly string[];
  /** Actions whose witnesses the leader chooses and logs. Every member takes the others with their own witnesses. */
  readonly chosen?: readonly string[];
  /** How a host's state is sent to a member that is far behind; by default as JSON. */
  readonly image?: StateImage<T['state']>;
  /** Loads imperative code for the replicated host. Without it, members run the inner protocol as their machine. */
  readonly machine?: () => Promise<HostedMachine<T['constants'], T['state'], T['message'], H>>;
  readonly simulation?: GroupSimulationOptions<T['constants']>;
}

/** A replicated system, with the function that its log applies. */
export type ReplicatedSystem<T extends SystemTypes> = TypedSystem<ReplicatedTypes<T>> & {
  /** The machine of the group at `address` after one more entry. */
  readonly applied: (address: EndPoint, machine: GroupMachine<T['state']>, entry: Entry) => GroupMachine<T['state']>;
  /** A bounded model in which the members' own actions run on the spec of a replicated log, instead of on Raft. */
  readonly modelOnSpec: (parts: GroupModelParts<T>) => Promise<ActionModel<unknown, ActionValue>>;
};

type InnerParts = SystemParts<ActionTypes & SystemTypes>;
type Parts = SystemParts<ReplicatedTypes>;
type Stored = HostRefinement<HostTypes>['trace'];

/** The dropped parts address a single host or read its files, but here each host is a group of nodes. */
const table: Required<PartTable> = {
  applicationFiles: 'same',
  applications: 'same',
  api: 'same',
  askArguments: 'same',
  asks: 'same',
  said: 'projected',
  toleratesClockLeap: 'projected',
  administrators: 'derived',
  agreed: 'derived',
  audit: 'derived',
  changesAdministrators: 'derived',
  claims: 'derived',
  clients: 'derived',
  cluster: 'derived',
  constants: 'derived',
  constantsFor: 'derived',
  fixed: 'derived',
  groups: 'derived',
  health: 'derived',
  host: 'derived',
  joins: 'derived',
  parameters: 'derived',
  plain: 'derived',
  protocol: 'derived',
  returning: 'derived',
  schema: 'derived',
  service: 'derived',
  simulation: 'derived',
  simulationOptions: 'derived',
  snapshots: 'derived',
  stepInvariants: 'derived',
  stored: 'derived',
  varying: 'derived',
  versions: 'derived',
  capabilities: 'dropped',
  acceptsByteViews: 'dropped',
  answersFirst: 'dropped',
  explorations: 'dropped',
  gateway: 'dropped',
  libraries: 'dropped',
  members: 'dropped',
  openerOf: 'dropped',
  provides: 'dropped',
  roles: 'dropped',
  stateVersion: 'dropped',
  status: 'dropped',
  toleratesRetries: 'dropped',
  tools: 'dropped',
  uses: 'dropped',
  wire2: 'dropped',
  wireName: 'dropped',
};

const toleratesFailover = (claimed: readonly NetworkSemantics[]): boolean =>
  claimed.some(({ reorders, drops, duplicates }) => reorders && drops && duplicates);

/** A failover can lose a packet, and a client's retry can reach two leaders. */
const claimsFrom = (name: string, { safeUnder, liveUnder }: Claims): Claims => {
  if (!toleratesFailover(safeUnder))
    throw new ModuleFault(
      `replicated needs a system that is safe when packets are lost, duplicated and reordered, but ${name} does not claim that: wrap it in reliable first`,
    );
  return { safeUnder: networks, liveUnder: toleratesFailover(liveUnder) ? networks : [] };
};

const assertReplicable = (system: unknown, { first = [], chosen = [] }: ReplicatedOptions<SystemTypes>): void => {
  if (typeof system !== 'object' || system === null || !('parts' in system && 'explorationsOf' in system))
    throw new ModuleFault('replicated needs a system: pass the result of defineSystem, handlers or a transformer');
  const { protocol, uses, groups } = system.parts as InnerParts;
  if (uses !== undefined)
    throw new ModuleFault(`replicated cannot run ${protocol.name}, which uses ${uses.name}: pass their stack instead`);
  if (groups === true) throw new ModuleFault(`${protocol.name} is already replicated: use it as it is`);
  const own = protocol.namesFor(undefined);
  const unknown = [...first, ...chosen].find((name) => !own.includes(name));
  if (unknown !== undefined)
    throw new ModuleFault(
      `${protocol.name} has no action "${unknown}" that consumes no packet: choose from ${own.join(', ')}`,
    );
};

const without = (fields: readonly unknown[], state: unknown): object =>
  Object.fromEntries(Object.entries(state as object).filter(([name]) => !fields.includes(name)));

const storedInner = ({ stored, fixed }: InnerParts): Stored =>
  stored ?? {
    strip: (state) => without(fixed, state),
    restore: (own, stripped) => ({ ...without(Object.keys(without(fixed, own)), own), ...(stripped as object) }),
  };

const storedMember = (inner: Stored): NonNullable<Parts['stored']> => ({
  strip: (s) => ({
    ...without(['me', 'constants', 'group'], s),
    machine: { ...s.machine, inner: inner.strip(s.machine.inner) },
  }),
  restore: (initial, stripped) => {
    const stored = stripped as GroupMemberState;
    const machine = { ...stored.machine, inner: inner.restore(initial.machine.inner, stored.machine.inner) };
    return { ...initial, ...stored, machine };
  },
  transfers: snapshotTransfers,
});

const innerOf = (parts: InnerParts, options: ReplicatedOptions<SystemTypes>): Inner => {
  const { protocol, schema, versions, returning } = parts;
  const upgrades = versions?.switchover === undefined ? [] : [versions.switchover.message(startVersionOf(versions))];
  return {
    protocol: protocol as Inner['protocol'],
    ...innerVersions(versions),
    envelope: envelopeOf(schema),
    inputs: inputCodecOf(schema),
    isRead: options.isRead ?? (() => false),
    firstInputs: (seed) => (protocol.boot === undefined ? upgrades : [protocol.boot(seed), ...upgrades]),
    image: options.image ?? wholeImage(storedInner(parts)),
    strip: storedInner(parts).strip,
    ...((options.image ?? options.machine) === undefined && { plain: { ...storedInner(parts), wholeImageOf } }),
    first: options.first ?? [],
    chosen: options.chosen ?? [],
    hasLeft: (state) => returning?.hasLeft(state) === true,
  };
};

/** A client without a session asks the members of its targets in turn, and follows their referrals. */
const groupClients = (
  clients: ClientParts<ReplicatedMessage>,
  { groups }: GroupConstants,
): ClientParts<ReplicatedMessage> => {
  const nodesOf = (target: EndPoint | undefined) => groups.find(({ address }) => address === target)?.nodes ?? [];
  return {
    ...clients,
    targets: clients.targets.flatMap(nodesOf),
    redirect: (asked, seqno, m) =>
      m.tag === 'groupStatus' ? (m.leader ?? undefined) : nodesOf(clients.redirect?.(asked, seqno, m))[0],
  };
};

/** On a node, the inner system's own checks judge the steps of some entries. */
const entryCheck =
  (inner: Inner, { service, stepInvariants = [] }: InnerParts): NonNullable<Parts['service']> =>
  (constants) => {
    const ofService = service?.(constants.inner);
    return ({ before: { group, machine, raft }, step }) => {
      if (step.tag !== 'apply') return undefined;
      let verdict = holds;
      entryApplied(inner, group.address, machine, raft.log.entries.get(raft.applied + 1) as Entry, (taken) => {
        const checks = [...stepInvariants.map(({ check }) => check(taken.before, taken.after)), ofService?.(taken)];
        if (E.isRight(verdict)) verdict = checks.find((check) => check !== undefined && E.isLeft(check)) ?? holds;
      });
      return verdict;
    };
  };

const configurationParts = (parts: InnerParts): Partial<Parts> => {
  const { constants, constantsFor, agreed, versions, protocol } = parts;
  const parameters = parametersWith(parts.parameters);
  return {
    parameters,
    constants: (cluster) => groupConstants(cluster, parameters, constants(innerCluster(cluster, parts.parameters))),
    ...(constantsFor && {
      constantsFor: async (cluster, side) =>
        groupConstants(cluster, parameters, await constantsFor(innerCluster(cluster, parts.parameters), side)),
    }),
    // Members that start at different versions of the inner protocol would apply an entry differently.
    agreed: ({ inner }) => ({ ...agreed?.(inner), [`version of ${protocol.name}`]: String(startVersionOf(versions)) }),
  };
};

const nodeParts = (parts: InnerParts, inner: Inner) => {
  const { health } = parts;
  const viewOf = ({ me, life, constants, group, raft, machine }: GroupMemberState): MemberView => ({
    me,
    life,
    constants,
    group,
    server: raft,
    configs: raft.configs,
    directory: machine.directory,
    innerHasLeft: () => inner.hasLeft(machine.inner),
  });
  return {
    fixed: [],
    stored: storedMember(storedInner(parts)),
    varying: ['inner', 'lastBatch'],
    returning: { ...membershipStatusBy(viewOf), from: (initial, life) => ({ ...initial, life }) },
    stepInvariants: raftStepInvariants,
    service: entryCheck(inner, parts),
    health: (s) => memberHealth(viewOf(s), s.queue.items.size + s.reads.items.size, health?.(s.machine.inner)),
  } satisfies Partial<Parts>;
};

/** A member runs Raft's monitor and the inner system's. A link for simulated runs would misread a member's steps. */
const provedParts = ({ monitor, proofs, protocol: own }: InnerParts, inner: Inner, name: string) => {
  const protocol = groupProtocol(name, inner);
  const link = monitor?.protocol === own ? (monitor as unknown as MonitorLink<HostTypes>) : undefined;
  return {
    protocol,
    monitor: groupMonitor(protocol, inner, link),
    proofs: async () => {
      const ofInner = ((await proofs?.()) ?? []).map(({ checkRun: _, ...claims }) => claims);
      return [...(await import('./proof/link.js')).proofs, ...ofInner];
    },
  } satisfies Partial<Parts>;
};

const adminTags = ['groupRequest', 'groupChange', 'groupFound', 'groupIntroduce', 'transferLeadership'] as const;

const auditOf = async ({ audit, asks = [] }: InnerParts, { tags }: Envelope) => {
  const { clientMessages = asks.length > 0 ? tags : [], requestsIn = () => 0 } = (await audit?.()) ?? {};
  const ofClients = tags.filter((tag) => tag === 'inner' || (clientMessages as readonly string[]).includes(tag));
  return { clientMessages: [...ofClients, ...adminTags], requestsIn };
};

const changesOption = {
  type: 'boolean',
  description: 'an operator replaces a member of one group, and founds the groups that join',
} as const;

/**
 * Runs each host of `system` as the state machine of a Raft group. Nodes with the same `group` in the cluster
 * configuration replicate one host. The result has the spec and the invariants of `system`, and survives the loss of a
 * minority of each group. Throws a `ModuleFault` if `system` is not safe when packets are lost and duplicated.
 */
export const replicated = <T extends ActionTypes & SystemTypes, H = unknown>(
  system: TypedSystem<T>,
  given: ReplicatedOptions<T, H> = {},
): ReplicatedSystem<T> => {
  const options = given as unknown as ReplicatedOptions<SystemTypes>;
  assertReplicable(system, options);
  const wrapped = system as unknown as TypedSystem<ActionTypes & SystemTypes>;
  const { parts } = wrapped;
  const { stepInvariants = [], cluster: model } = parts;
  const inner = innerOf(parts, options);
  const checked = { inner, model, stepInvariants, encode: codecOf(parts.schema).encode };
  const versions = groupVersions(parts.versions, inner);
  const snapshots = groupSnapshots(inner, parts.snapshots);
  const view = {
    ...inner.envelope,
    constants: (constants: GroupConstants) => constants.inner,
    state: ({ machine }: GroupMemberState) => machine.inner,
  };
  const result = wrapSystem<ActionTypes & SystemTypes, ReplicatedTypes>(
    wrapped,
    table,
    view,
    ({ clients, claims }) => ({
      ...configurationParts(parts),
      ...nodeParts(parts, inner),
      ...provedParts(parts, inner, options.name ?? `${system.name}-replicated`),
      schema: inner.envelope.schema,
      groups: true,
      joins: true,
      administrators: true,
      changesAdministrators: parts.changesAdministrators ?? !parts.administrators,
      host: async () => {
        const { hostedGroups, hostedProtocol } = await import('./refinement/groups/host.js');
        return hostedGroups(inner, (await options.machine?.()) ?? hostedProtocol(inner, parts.health), parts.versions);
      },
      cluster: (constants) => groupsCluster(checked, constants),
      ...(snapshots && { snapshots }),
      ...(versions && { versions }),
      ...(inner.earlyAppendsSince !== undefined && { earlyRequests: { tags: ['append'] } }),
      ...(clients && { clients: (constants) => groupClients(clients(constants), constants) }),
      ...(claims && { claims: claimsFrom(system.name, claims) }),
      simulation: async (application) => {
        const { groupSimulation, withoutGroupParameters } = await import('./checks/groups/simulation.js');
        const simulated = await wrapped.simulated(application);
        const ofGroups = groupSimulation(
          inner,
          withoutGroupParameters(simulated, parts.parameters),
          claimsFrom(system.name, simulated.claims),
          options.simulation,
        );
        // A member that installs a snapshot skips inner steps, so it has no complete journal of them.
        const omitted = simulated.decisions ? [`decision rules of ${system.name}`] : [];
        const decisions = ofGroups.decisions && { ...ofGroups.decisions, omitted };
        return { ...ofGroups, decisions };
      },
      ...(parts.plain && { plain: plainGroups(parts.plain) }),
      simulationOptions: { ...parts.simulationOptions, handOvers: handOversOption, changes: changesOption },
      audit: () => auditOf(parts, inner.envelope),
    }),
  );
  const applied: ReplicatedSystem<SystemTypes>['applied'] = (...args) => entryApplied(inner, ...args).machine;
  const modelOnSpec = async (of: GroupModelParts<SystemTypes>) =>
    (await import('./checks/groups/model.js')).groupModel(inner, of);
  return Object.assign(result, { applied, modelOnSpec }) as unknown as ReplicatedSystem<T>;
};
