/** The groups of a cluster configuration: their rules, and the cluster that the replicated system sees. */
import type { GroupMembers } from '../../client/group-router.js';
import type { Path } from '../../platform/text/yaml.js';
import { type ClusterNode, foundersOf } from '../../refinement/definition.js';
import { groupsOf } from '../../spec/groups.js';

/** The system that runs `system` with groups. */
export const replicatedName = (system: string): string => `${system}-replicated`;

/** One sentence if some node lacks a group. `where` begins a sentence about a place in the file. */
export const groupMistakes = (
  system: string,
  nodes: readonly ClusterNode[],
  where: (path: Path) => string,
): readonly string[] => {
  const lacks = nodes.findIndex(({ group }) => group === undefined);
  if (lacks < 0) return [];
  const grouped = nodes.find(({ group }) => group !== undefined);
  const start = `${where(['nodes', lacks])}node ${nodes[lacks]?.id} has no "group"`;
  return [
    grouped === undefined
      ? `${start}; ${system} needs one for every node, as in "group: g1"`
      : `${start}, but node ${grouped.id} has one; give a group to every node or to none`,
  ];
};

/** The warning for a group that has exactly two voting members. */
export const groupOfTwoWarning = (name: string): string =>
  `group ${name} has two nodes, so it stops if either one fails; use three to tolerate a failure`;

/**
 * One sentence for each group of two. A group that lists both initial and joined nodes is left out, because the file
 * also lists the nodes that were replaced.
 */
export const groupWarnings = (nodes: readonly ClusterNode[]): readonly string[] =>
  groupsOf(nodes)
    .filter((group) => group.nodes.length === 2 && (group.joined || foundersOf(group.nodes).length === 2))
    .map(({ name }) => groupOfTwoWarning(name));

/** The hosts of a cluster: one for each group, with the group's name and address, or else the nodes themselves. */
export const hostsOf = (nodes: readonly ClusterNode[]): readonly ClusterNode[] => {
  const groups = groupsOf(nodes);
  return groups.length === 0
    ? nodes
    : groups.map(({ name, address, joined }) => ({ id: name, address, ...(joined && { joined }) }));
};

/** The `groups` option of a client; `undefined` for a cluster without groups. */
export const groupMembersOf = (nodes: readonly ClusterNode[]): GroupMembers | undefined => {
  const groups = groupsOf(nodes).map(({ name, nodes: own }) => [name, own.map(({ address }) => address)] as const);
  return groups.length === 0 ? undefined : Object.fromEntries(groups);
};
