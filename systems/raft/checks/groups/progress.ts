/** What a cluster of groups owes once the faults have healed. */
import type { Healed, Progress } from '../../../../src/checks/index.js';
import type { EndPoint } from '../../../../src/protocol/index.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import { votersIn } from '../../refinement/history.js';
import type { Group } from '../../shared/groups/constants.js';
import type { GroupOperator } from './operator.js';

/** One step of an inner host costs its group about this many. */
const stepsPerInnerStep = 8;

/** For the elections and state transfers that precede the inner system's progress. */
const recovery = { withinSteps: 20_000, withinMs: 10_000 };

const runningIn = ({ nodes }: Group, { running }: Healed<Member>): readonly EndPoint[] =>
  nodes.filter((node) => running.includes(node));

/** The cluster as the inner system sees it: every group runs, in the state of its most advanced member. */
export const innerHealed = (groups: readonly Group[], healed: Healed<Member>): Healed<unknown> => {
  const members = new Map(groups.map((group) => [group.address, runningIn(group, healed)]));
  return {
    running: [...members.keys()],
    stateOf: (address) =>
      (members.get(address) ?? []).map(healed.stateOf).reduce((a, b) => (b.raft.applied > a.raft.applied ? b : a))
        .machine.inner,
  };
};

const lagging = (group: Group, healed: Healed<Member>): readonly string[] => {
  const members = runningIn(group, healed).map(healed.stateOf);
  const leader = members.find(({ raft }) => raft.role === 'leader')?.raft;
  if (leader === undefined) return [`a leader of ${group.name}`];
  const voters = votersIn(leader);
  const peers = [...voters, ...(leader.configs.at(-1)?.members.learners ?? [])];
  return members.flatMap(({ me, life, raft }) => {
    if (peers.every(({ address }) => address !== me)) return [];
    const votes = voters.some((voter) => voter.address === me && voter.life === life);
    return [
      ...(raft.applied >= (leader.lead?.start ?? 0) && raft.log.last >= leader.commit ? [] : [`${me} to catch up`]),
      ...(votes ? [] : [`${me} to vote`]),
    ];
  });
};

/** Each group has a leader, its running members have caught up and vote, and possible member changes are done. */
export const groupsRecovered = (
  groups: readonly Group[],
  operator: GroupOperator,
  healed: Healed<Member>,
): Progress => {
  const waitingFor = (): readonly string[] => [
    ...groups.flatMap((group) => lagging(group, healed)),
    ...operator.open
      .filter(({ voters }) => voters.every((voter) => healed.running.includes(voter)))
      .map(({ group }) => `the members of ${group.name} to change`),
  ];
  return { ...recovery, reached: () => waitingFor().length === 0, waitingFor };
};

/** The inner system's progress with the bounds of a replicated one, and then `last`. */
export const replicatedProgress = (inner: Progress, last: () => Progress): Progress => {
  const { afterwards } = inner;
  return {
    ...inner,
    withinSteps: inner.withinSteps * stepsPerInnerStep + recovery.withinSteps,
    withinMs: Math.max(inner.withinMs, recovery.withinMs),
    afterwards: afterwards === undefined ? last : () => replicatedProgress(afterwards(), last),
  };
};
