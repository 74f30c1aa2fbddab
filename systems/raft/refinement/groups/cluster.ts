/** The invariants of a cluster of groups, and how it refines the inner system's spec (GROUPS.md, "Checks"). */
import { E, firstViolation, holds, type SentSet, violated } from '../../../../src/protocol/index.js';
import {
  type Cluster,
  type ClusterInvariant,
  type ClusterModel,
  equalValues,
  everyHost,
  ofHistory,
  showValue,
} from '../../../../src/refinement/index.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import type { GroupConstants } from '../../shared/groups/constants.js';
import type { ReplicatedMessage } from '../../shared/groups/messages.js';
import { raftInvariants } from '../invariants.js';
import { type CheckedInner, type GroupHistory, GroupsHistory } from './history.js';

type Groups = Cluster<Member, ReplicatedMessage, GroupsHistory>;
type Invariant = ClusterInvariant<Member, ReplicatedMessage, GroupsHistory>;
type OneGroup = Cluster<Member, ReplicatedMessage, GroupHistory>;

const source = 'GROUPS.md, "Checks"';

const oneGroup = ({ hosts, sent }: Groups, history: GroupHistory): OneGroup => ({
  hosts: new Map([...hosts].filter(([, { group }]) => group.name === history.group.name)),
  sent,
  history,
});

/** Raft's invariants hold in each group by itself. */
const inEachGroup = (): readonly Invariant[] => {
  // Every invariant asks for the same change in turn.
  let last: { readonly change: object; readonly cluster: OneGroup } | undefined;
  return raftInvariants<Member, ReplicatedMessage, GroupHistory>().map(({ check, checkChange, ...named }) => ({
    ...named,
    check: (cluster) => firstViolation(cluster.history.groups.map((own) => () => check(oneGroup(cluster, own)))),
    checkChange: (cluster, change) => {
      const own = change.host === undefined ? undefined : cluster.history.of(change.host);
      if (own === undefined) return holds;
      if (last?.change !== change) last = { change, cluster: oneGroup(cluster, own) };
      return checkChange(last.cluster, change);
    },
  }));
};

const sameMachine: Invariant = everyHost('StateMachineCorrect', 'verdi-raft', ({ raft, machine }, host, { history }) =>
  equalValues(machine, history.of(host)?.machines[raft.applied]) ? undefined : { host, applied: raft.applied },
);

/** It compares whole states, so it runs only from scratch and after a step that did not apply an entry. */
const stateMachineCorrect: Invariant = {
  ...sameMachine,
  checkChange: (cluster, change) => {
    const { before, after } = change;
    if (before === undefined || after === undefined || before.machine === after.machine) return holds;
    const isApply = before.raft.log === after.raft.log && after.raft.applied === before.raft.applied + 1;
    return isApply ? holds : sameMachine.checkChange(cluster, change);
  },
};

const onlyLeadersSend: Invariant = {
  name: 'OnlyLeadersSend',
  source,
  check: () => holds,
  checkChange: ({ history }, { host, before, sends }) => {
    if (before === undefined || before.raft.role === 'leader') return holds;
    const packet = sends.find((one) => history.outputIn(one) !== undefined);
    return packet === undefined ? holds : violated('INVARIANT', 'OnlyLeadersSend', { host, packet: showValue(packet) });
  },
};

const outputsAreCommitted: Invariant = {
  name: 'OutputsAreCommitted',
  source,
  check: () => holds,
  checkChange: ({ history }, { host, sends }) => {
    for (const packet of host === undefined ? [] : sends) {
      const output = history.outputIn(packet);
      if (output !== undefined && !history.judge.cluster.sent.has(output))
        return violated('INVARIANT', 'OutputsAreCommitted', { host, packet: showValue(output) });
    }
    return holds;
  },
};

const readsAreFresh: Invariant = ofHistory('ReadsAreFresh', source, ({ history }: Groups) => history.staleRead);

/** The model of a cluster, for its judge. It has the inner system's invariants and spec. */
export const groupsCluster = (
  checked: CheckedInner,
  constants: GroupConstants,
): ClusterModel<Member, ReplicatedMessage, GroupsHistory, unknown, unknown> => {
  const { invariants, refinement } = checked.model(constants.inner);
  const timed = invariants.find(({ isTimed }) => isTimed);
  if (timed !== undefined)
    throw new Error(
      `replicated cannot check the timed invariant "${timed.name}", because a group's clock is its log's. Check it on the inner system, and leave it out here`,
    );
  const { service } = refinement;
  // A spec sees the packets of a cluster, but not its history, which has the inner ones.
  const histories = new WeakMap<SentSet<ReplicatedMessage>, GroupsHistory>();
  const ofInner = invariants.map(
    ({ check, ...named }): Invariant => ({
      ...named,
      check: ({ history }) => check(history.judge.cluster),
      // The inner judge has checked each step of the entries that this change committed.
      checkChange: () => holds,
    }),
  );
  const ofEntries: Invariant = {
    name: 'EntriesAreInnerSteps',
    source,
    check: ({ history }) => history.verdict,
    checkChange: ({ history }) => history.verdict,
  };
  return {
    history: (hosts) => new GroupsHistory(checked, constants, hosts),
    remember: (history, change, { sent }) => {
      histories.set(sent, history);
      history.remember(change);
    },
    invariants: [
      ...inEachGroup(),
      readsAreFresh,
      ofEntries,
      onlyLeadersSend,
      outputsAreCommitted,
      stateMachineCorrect,
      ...ofInner,
    ],
    refinement: {
      service: {
        ...service,
        justifies: (spec, outer, sent) => {
          const history = histories.get(sent);
          const packet = history?.outputIn(outer);
          return history && packet ? service.justifies(spec, packet, history.judge.cluster.sent) : holds;
        },
        asked: (step, sent) => {
          const history = histories.get(sent);
          return history === undefined ? holds : service.asked(step, history.judge.cluster.sent);
        },
      },
      steps: ({ history }) => (E.isLeft(history.verdict) ? [] : history.takeSpecSteps()),
      abstract: ({ history }) => refinement.abstract(history.judge.cluster),
    },
  };
};
