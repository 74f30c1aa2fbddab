/** The parts of a cluster with their own members, quorum and leader: its groups, or else the whole cluster. Pure. */

import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { groupNameOf, groupsOf } from '../../spec/groups.js';
import { healthOf, type MembersHealth, quorumLossOf, requestRateOf } from './cluster-health.js';
import type { ClusterView, GroupView, NodeView } from './cluster-view.js';
import {
  type Answers,
  leaderIn,
  nodesOf,
  nodeViews,
  outsideState,
  type Poll,
  type Roster,
  rosterIn,
  statesIn,
} from './node-views.js';

/** One section, and what polls have shown of its members. */
export interface Section {
  /** Absent in a cluster without groups. */
  readonly group?: { readonly name: string; readonly address: string; readonly joined: boolean };
  readonly listed: ClusterConfig['nodes'];
  readonly roster: Roster;
}

/** The last known membership of a cluster and its groups. */
export interface Layout {
  readonly sections: readonly Section[];
  /** The groups that belong to the cluster, by their addresses. */
  readonly groups: Roster;
}

/** The layout before any node has answered. */
export const layoutOf = (nodes: ClusterConfig['nodes']): Layout => {
  const sections = groupsOf(nodes).map(({ nodes: listed, ...group }) => ({ group, listed, roster: {} }));
  return { sections: sections.length === 0 ? [{ listed: nodes, roster: {} }] : sections, groups: {} };
};

const answersOf = ({ group, listed, roster }: Section, answers: Answers): Answers => {
  if (group === undefined) return answers;
  const own = new Set(nodesOf(listed, roster).map(({ address }) => address));
  return new Map([...answers].filter(([address]) => own.has(address)));
};

/** `layout` with the newer rosters among `answers`. */
export const layoutAfter = ({ sections, groups }: Layout, answers: Answers): Layout => ({
  sections: sections.map((section) => ({ ...section, roster: rosterIn(answersOf(section, answers), section.roster) })),
  groups: [...statesIn(answers).values()].reduce<Roster>((newest, { health }) => {
    const told = health?.groups;
    return told?.members === undefined || (told.configuration ?? 0) < (newest.configuration ?? 0) ? newest : told;
  }, groups),
});

/** Why a section's group is no part of the cluster; `undefined` if it is one, as far as is known. */
const absenceOf = ({ group }: Section, { members, removed = [] }: Roster): 'removed' | 'not a member' | undefined => {
  if (group === undefined || members === undefined || members.includes(group.address)) return undefined;
  return group.joined && !removed.includes(group.address) ? 'not a member' : 'removed';
};

/** The roster by which a section's nodes are described. A group outside the cluster has no members to be missed. */
const rosterOf = (section: Section, groups: Roster): Roster => {
  const absence = absenceOf(section, groups);
  if (absence === undefined || (absence === 'not a member' && section.roster.members?.length)) return section.roster;
  const removed = absence === 'removed' ? section.listed.map(({ address }) => address) : [];
  return { members: [], removed, configuration: 0 };
};

/** The nodes of the configuration, and the members that it does not list. */
export const addressesIn = ({ sections }: Layout): readonly EndPoint[] =>
  sections.flatMap(({ listed, roster }) => nodesOf(listed, roster).map(({ address }) => address));

/** Whether the node at `address`, or its group, was removed. */
export const isRemoved = ({ sections, groups }: Layout, address: EndPoint): boolean =>
  sections.some((section) => {
    const unlisted = section.group === undefined ? { id: address, address, joined: true } : undefined;
    const node = section.listed.find((listed) => listed.address === address) ?? unlisted;
    return node !== undefined && outsideState(node, rosterOf(section, groups)) === 'removed';
  });

/** The results of a poll, from which the summary is computed. */
export interface Findings extends Pick<Poll, 'answers' | 'before'> {
  /** Why nodes may not answer, if the tool knows. */
  readonly obstacle: string | undefined;
  /** Whether the tool has what it takes to reach a node. */
  readonly canAsk: Parameters<typeof nodeViews>[1];
}

/** What the nodes' reports show by themselves. */
export type Summary = MembersHealth & Pick<ClusterView, 'leader' | 'requestsPerSecond' | 'nodes' | 'groups'>;

/** IronRSM and WormPaxos replace a leader only once it fails a request, so an idle cluster stays without one. */
const lostLeaderOf = ({ answers, roster }: Poll, nodes: readonly NodeView[]): readonly string[] => {
  const followed = [...statesIn(answers).values()].map(({ health }) => health?.leader?.address);
  const lost = nodes.find(({ state, address }) => state === 'down' && followed.includes(address));
  if (lost === undefined || roster.quorum === undefined) return [];
  return [`node ${lost.id} was the leader, and another node takes over at the latest with the next request`];
};

const sectionSummary = (section: Section, roster: Roster, findings: Findings): Summary => {
  const { before, obstacle, canAsk } = findings;
  const poll = {
    nodes: nodesOf(section.listed, roster),
    answers: answersOf(section, findings.answers),
    roster,
    before,
  };
  const views = nodeViews(poll, canAsk);
  // Followers name their last leader until they elect another, which they cannot do without a quorum.
  const isLost = roster.quorum !== undefined && quorumLossOf(views, roster) !== undefined;
  const nodes = views.map((node) =>
    isLost && node.role === 'leader' ? { ...node, role: 'leader without quorum' } : node,
  );
  const leaderAddress = isLost ? undefined : leaderIn(poll);
  const leader = nodes.find(({ address }) => address === leaderAddress)?.id;
  const requestsPerSecond = requestRateOf(nodes, roster, leader);
  const { health, problems } = healthOf(nodes, roster, obstacle);
  const isLeaderless = leader === undefined && health === 'degraded' && section.group === undefined;
  return {
    health,
    problems: isLeaderless ? [...problems, ...lostLeaderOf(poll, nodes)] : problems,
    ...(leader !== undefined && { leader }),
    ...(requestsPerSecond !== undefined && { requestsPerSecond }),
    nodes,
  };
};

const groupView = (section: Section, groups: Roster, summary: Summary): GroupView => {
  const { nodes, leader, requestsPerSecond } = summary;
  const isElecting = leader === undefined && summary.health !== 'unavailable';
  const health = isElecting ? 'degraded' : summary.health;
  const problems = isElecting ? ['no leader is elected', ...summary.problems] : summary.problems;
  const absence = absenceOf(section, groups);
  const members = nodes.filter(({ state }) => state !== 'removed' && state !== 'not a member');
  const { size, quota } = nodes.find(({ id }) => id === leader) ?? {};
  return {
    name: section.group?.name ?? '',
    state: absence ?? health,
    problems: absence === undefined ? problems : [],
    members: members.map(({ id }) => id),
    // The nodes of a removed group keep their leader until they exit.
    ...(leader !== undefined && absence !== 'removed' && { leader }),
    ...(requestsPerSecond !== undefined && { requestsPerSecond }),
    ...(size && { size }),
    ...(quota && absence === undefined && { quota }),
  };
};

/** The health, the nodes and the groups of a cluster. It counts as unavailable as soon as one of its groups is. */
export const summaryOf = ({ sections, groups: known }: Layout, findings: Findings): Summary => {
  const nodes: NodeView[] = [];
  const groups: GroupView[] = [];
  for (const section of sections) {
    const summary = sectionSummary(section, rosterOf(section, known), findings);
    if (section.group === undefined) return summary;
    const { name } = section.group;
    nodes.push(...summary.nodes.map((node) => ({ ...node, group: name })));
    groups.push(groupView(section, known, summary));
  }
  const unlisted = (known.members ?? []).filter((address) => sections.every(({ group }) => group?.address !== address));
  const problems = [
    ...groups.flatMap(({ name, problems: own }) => own.map((problem) => `group ${name}: ${problem}`)),
    ...unlisted.map((address) => `the configuration does not list group ${groupNameOf(address)}: add its nodes`),
  ];
  const rates = groups.flatMap(({ requestsPerSecond }) => requestsPerSecond ?? []);
  const isUnavailable = groups.some(({ state }) => state === 'unavailable');
  return {
    health: isUnavailable ? 'unavailable' : problems.length === 0 ? 'healthy' : 'degraded',
    problems,
    ...(rates.length > 0 && { requestsPerSecond: rates.reduce((sum, rate) => sum + rate, 0) }),
    nodes,
    groups,
  };
};
