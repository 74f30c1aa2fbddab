/** Ties the host code of a group's member to its protocol. */

import { projectedComponent } from '../../../../src/define/transformers/index.js';
import type { EndPoint } from '../../../../src/protocol/index.js';
import type { Component, Hosted, NodeHealth, TableComponent } from '../../../../src/refinement/index.js';
import { positions } from '../../../../src/replication/abstraction/index.js';
import { itemsOf } from '../../../../src/replication/protocol/index.js';
import { GroupHost } from '../../host/groups/group-host.js';
import type { Inner } from '../../protocol/groups/entries.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import type { HostMachine, MachineIo } from '../../shared/groups/machine.js';
import type { InnerMessage } from '../../shared/groups/messages.js';
import { coreComponents, restoreCore } from '../components.js';
import { isStarting } from '../health.js';
import { ComparedMember } from './compared.js';
import { ProtocolMachine } from './protocol-machine.js';
import { type MemberView, memberHealth, membershipStatusBy } from './reports.js';
import type { ReplicatedTypes } from './types.js';
import { type InnerVersions, memberVersion } from './versions.js';

/** The code `H` of an inner host with constants `C`, state `S` and messages `M`, and what ties it to its protocol. */
export interface HostedMachine<C, S, M, H> {
  readonly create: (constants: C, me: EndPoint, io: MachineIo<M>) => H & HostMachine<M>;
  /** The abstraction function, as in `Hosted`. Names must not start with `raft` or `group`. */
  readonly components: readonly Component<H, S>[];
  readonly restore: (machine: H, state: S) => void;
  /** Converts the `app` of a protocol's state image, if the machine keeps images in another form. */
  readonly restoreImage?: (app: unknown) => unknown;
  readonly health?: (machine: H) => NodeHealth | undefined;
  readonly counters?: (machine: H) => Readonly<Record<string, number>>;
}

type AnyMachine = HostedMachine<unknown, unknown, InnerMessage, unknown>;

/** The machine that runs the inner protocol itself. */
export const hostedProtocol = (inner: Inner, health?: (state: unknown) => NodeHealth): AnyMachine => ({
  create: (constants, me, io) => new ProtocolMachine(inner, constants, me, io),
  components: [
    { kind: 'persistent', name: 'inner', host: (machine) => (machine as ProtocolMachine).state, protocol: (s) => s },
  ],
  restore: (machine, state) => {
    (machine as ProtocolMachine).state = state;
  },
  health: (machine) => health?.((machine as ProtocolMachine).state),
});

const queue: TableComponent<GroupHost, Member> = {
  ...positions(
    'group.queue',
    ({ intake }: GroupHost) => intake.queue,
    (s: Member) => s.queue.items,
  ),
  hostAt: ({ intake }, position) => intake.queue.at(position as number)?.bytes,
};

const ownComponents: readonly Component<GroupHost, Member>[] = [
  // A host keeps the snapshot that it sends in a form of its own. The judge compares each piece as it is sent.
  ...coreComponents<GroupHost, Member>().filter(({ name }) => name !== 'raft.outbound.app'),
  {
    kind: 'whole',
    name: 'group',
    host: ({ life, replica, intake: { queue: q, reads: r }, membership: m }) => [
      [life, replica.time, replica.started],
      [q.first, q.next, q.bytes, r.first, r.next],
      [m.configuration, m.acknowledged, m.tries, m.dueMs],
    ],
    protocol: ({ life, machine, queue: q, queueBytes, reads: r, introductions: m }) => [
      [life, machine.time, machine.started],
      [q.first, q.next, queueBytes, r.first, r.next],
      [m.configuration, m.acknowledged, m.tries, m.dueMs],
    ],
  },
  {
    kind: 'persistent',
    name: 'group.directory',
    host: (h) => h.replica.directory,
    protocol: (s) => s.machine.directory,
  },
  queue,
  positions(
    'group.reads',
    ({ intake }: GroupHost) => intake.reads,
    (s: Member) => s.reads.items,
  ),
];

const restoreOwn = (host: GroupHost, s: Member): void => {
  const { replica, intake, membership } = host;
  restoreCore(host, s.raft);
  host.life = s.life;
  replica.time = s.machine.time;
  replica.started = s.machine.started;
  replica.directory = s.machine.directory;
  intake.queue = intake.queue.emptyAt(s.queue.first);
  for (const bytes of itemsOf(s.queue)) intake.queue.push({ bytes, replyBytes: 0 });
  intake.reads = intake.reads.emptyAt(s.reads.first);
  for (const read of itemsOf(s.reads)) intake.reads.push(read);
  membership.configuration = s.introductions.configuration;
  membership.acknowledged = [...s.introductions.acknowledged];
  membership.tries = s.introductions.tries;
  membership.dueMs = s.introductions.dueMs;
};

const viewOf = ({ life, constants, group, consensus: { server }, replica }: GroupHost): MemberView => ({
  me: server.me,
  life,
  constants,
  group,
  server,
  configs: server.log.configs,
  directory: replica.directory,
  innerHasLeft: () => replica.machine.hasLeft,
});

const healthOf = (host: GroupHost, inner: NodeHealth | undefined): NodeHealth => {
  const { queue: inputs, reads, readsAnswered } = host.intake;
  const health = memberHealth(viewOf(host), inputs.length + reads.length, inner, host.consensus.server.reportedCommit);
  const answered = [readsAnswered, 'Reads that this node answered as a leader, without the log'] as const;
  const { transfers, discardedCopies } = host.consensus;
  return {
    ...health,
    ...(transfers.length > 0 && { transfers }),
    ...(discardedCopies.length > 0 && { discardedCopies }),
    isStarting: isStarting(host.consensus.server, host.readyIndex),
    figures: { ...health.figures, reads_answered_total: answered },
  };
};

/** The `host` part of the system that replicates `inner` with `machine`. */
export const hostedGroups = (inner: Inner, machine: AnyMachine, versions?: InnerVersions): Hosted<ReplicatedTypes> => {
  const { create, components, restore, restoreImage, health, counters } = machine;
  const machineOf = (host: GroupHost): unknown => host.machine;
  const innerOf = (s: Member): unknown => s.machine.inner;
  const hosted: Hosted<ReplicatedTypes<never, GroupHost> & { readonly state: Member }> = {
    createHost: (constants, me) => new GroupHost(constants, me, inner, (io, own) => create(constants.inner, own, io)),
    components: [...ownComponents, ...components.map((one) => projectedComponent(one, machineOf, innerOf))],
    restore: (host, s) => {
      restoreOwn(host, s);
      const { outbound } = s.raft;
      if (outbound && restoreImage) host.consensus.server.outbound = { ...outbound, app: restoreImage(outbound.app) };
      restore(host.machine, s.machine.inner);
    },
    members: membershipStatusBy(viewOf),
    health: (host) => healthOf(host, health?.(host.machine)),
    ...(counters && { counters: (host: GroupHost) => counters(host.machine) }),
    activeVersion: (host) => memberVersion(versions, host.machine.version),
    groupReplica: (s) => new ComparedMember(inner, s),
    handOver: (host) => host.consensus.handOver(),
  };
  return hosted as unknown as Hosted<ReplicatedTypes>;
};
