/** Where the members of each group are: the log's rosters, or else the node's cluster configuration. */
import { type EndPoint, type GroupRoster, groupAddress } from '../../../../src/host/index.js';
import { type GroupConstants, groupsMax } from './constants.js';

/** The rosters of other groups that a group has applied, sorted by name. */
export type Directory = readonly GroupRoster[];

/** One group, as a node knows it. */
export interface Route {
  readonly address: EndPoint;
  readonly roster: GroupRoster;
  /** The nodes that may speak for it. Former members are among them if the cluster configuration still names them. */
  readonly senders: ReadonlySet<EndPoint>;
}

/** All groups that a node knows, its own included. */
export interface Routes {
  readonly byName: ReadonlyMap<string, Route>;
  readonly byAddress: ReadonlyMap<EndPoint, Route>;
}

const computed = (constants: GroupConstants, directory: Directory): Routes => {
  const byName = new Map<string, Route>();
  for (const { name, address, nodes } of constants.groups) {
    const members = nodes.slice(-64).map((node) => ({ address: node, key: '' }));
    byName.set(name, { address, roster: { group: name, configuration: 0, members }, senders: new Set(nodes) });
  }
  for (const roster of directory) {
    const { address = groupAddress(roster.group), senders = [] } = byName.get(roster.group) ?? {};
    const members = roster.members.map((member) => member.address);
    byName.set(roster.group, { address, roster, senders: new Set([...senders, ...members]) });
  }
  return { byName, byAddress: new Map([...byName.values()].map((route) => [route.address, route])) };
};

const known = new WeakMap<Directory, { readonly constants: GroupConstants; readonly routes: Routes }>();

/** The routes of a node. They are computed once for each directory. */
export const routesOf = (constants: GroupConstants, directory: Directory): Routes => {
  const last = known.get(directory);
  if (last?.constants === constants) return last.routes;
  const routes = computed(constants, directory);
  known.set(directory, { constants, routes });
  return routes;
};

/** The rosters of the groups other than `own`. */
export const otherRosters = ({ byName }: Routes, own: string): readonly GroupRoster[] =>
  [...byName.values()].flatMap(({ roster }) => (roster.group === own ? [] : [roster])).slice(0, groupsMax);

/** Whether `directory` has this roster or a later one. */
export const hasRoster = (directory: Directory, { group, configuration }: GroupRoster): boolean =>
  directory.some((roster) => roster.group === group && roster.configuration >= configuration);

/**
 * `directory` with `roster`; the same array if that is outdated or changes nothing, or if there is no room. A member
 * keeps its known key, because a group's own log lacks the keys that its cluster configuration has.
 */
export const withRoster = (directory: Directory, { group, configuration, members: given }: GroupRoster): Directory => {
  const last = directory.find((roster) => roster.group === group);
  const keyOf = (node: EndPoint): string => last?.members.find(({ address }) => address === node)?.key ?? '';
  const members = given.map(({ address, key }) => ({ address, key: key === '' ? keyOf(address) : key }));
  const textOf = (all: GroupRoster['members']): string => all.map(({ address, key }) => `${address} ${key}`).join();
  if (last === undefined ? directory.length >= groupsMax : last.configuration > configuration) return directory;
  if (last?.configuration === configuration && textOf(last.members) === textOf(members)) return directory;
  const others = directory.filter((roster) => roster !== last);
  return [...others, { group, configuration, members }].sort((a, b) => (a.group < b.group ? -1 : 1));
};
