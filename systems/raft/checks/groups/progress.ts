/** What a cluster of groups owes once the faults have healed. */
import type { Healed, Progress } from '../../../../src/checks/index.js';
import type { EndPoint } from '../../../../src/protocol/index.js';
import type { GroupMemberState as Member } from '../../protocol/groups/member.js';
import { votersIn } from '../../refinement/history.js';
import type { Group } from '../../shared/groups/constants.js';
import type { GroupOperator, Transfer } from './operator.js';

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

/** A transfer may fail without any bug, so the operator gives up after so many rounds. */
const transferRoundsMax = 25;

/**
 * Every running voter leads once. A clock that a reboot left ahead shows only when its node takes part in an election.
 */
export const everyVoterLed = (groups: readonly Group[], operator: GroupOperator, healed: Healed<Member>): Progress => {
  const led = new Set<EndPoint>();
  const open = new Set(groups);
  const transfersIn = (group: Group): readonly Transfer[] => {
    const leader = runningIn(group, healed)
      .map(healed.stateOf)
      .find(({ raft }) => raft.role === 'leader');
    if (leader === undefined) return [];
    led.add(leader.me);
    const next = votersIn(leader.raft).find(({ address }) => healed.running.includes(address) && !led.has(address));
    if (next === undefined) open.delete(group);
    return next === undefined ? [] : [{ leader: leader.me, term: leader.raft.term, to: next.address }];
  };
  let rounds = 0;
  operator.keepTransferring(() => {
    if (++rounds > transferRoundsMax) open.clear();
    return open.size === 0 ? undefined : [...open].flatMap(transfersIn);
  });
  return {
    ...recovery,
    reached: () => open.size === 0,
    waitingFor: () => [...open].map(({ name }) => `the leadership of ${name} to rotate`),
    afterwards: () => groupsRecovered(groups, operator, healed),
  };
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
