/** The constants of simulated groups, in the form that a counterexample's file holds. */
import type { PlainConstants } from '../../../../src/checks/index.js';
import { defaultsIn, E, type EndPoint, groupsOf, parseEndPoint } from '../../../../src/protocol/index.js';
import type { ClusterDescription, ClusterNode } from '../../../../src/refinement/index.js';
import { type Group, type GroupConstants, groupParameterTable } from '../../shared/groups/constants.js';

/** A parameter of the transformer can have the name of an inner one, and another value in a simulation. */
const prefix = 'group.';

/** A simulated inner host has an ordinary endpoint, so a member's ID names it: `g1.2 of 10.0.0.1:7000 joined`. */
const idOf = (member: string, { address, joined }: Pick<ClusterNode, 'address' | 'joined'>): string =>
  `${member} of ${address}${joined === true ? ' joined' : ''}`;

const hostIn = (name: string, id = ''): ClusterNode | undefined => {
  const [, , text = '', joined] = id.split(' ');
  const address = parseEndPoint(text);
  return E.isLeft(address) ? undefined : { id: name, address: address.right, ...(joined && { joined: true }) };
};

const describe = <C>(inner: PlainConstants<C>, constants: GroupConstants<C>): ClusterDescription => {
  const { groups, administrators, parameters } = constants;
  const described = inner.describe(constants.inner);
  const nodes = groups.flatMap(({ name, address: own, founders, nodes: members }) => {
    const host = described.nodes.find(({ address }) => address === own) ?? { address: own };
    return members.map((address, i): ClusterNode => {
      const id = idOf(`${name}.${i + 1}`, host);
      return { id, address, group: name, ...(!founders.includes(address) && { joined: true }) };
    });
  });
  const own = Object.entries(parameters).map(([name, value]) => [`${prefix}${name}`, value] as const);
  return {
    ...described,
    nodes,
    // A simulation has one administrator of the groups.
    administrators: [...(described.administrators ?? []), ...administrators.slice(0, 1)],
    parameters: { ...described.parameters, ...Object.fromEntries(own) },
  };
};

const restore = <C>(inner: PlainConstants<C>, cluster: ClusterDescription) => {
  const { nodes, administrators = [] } = cluster;
  const named = groupsOf(nodes);
  const hosts = named.flatMap(({ name, nodes: members }) => hostIn(name, members[0]?.id) ?? []);
  if (hosts.length < named.length || nodes.some(({ group }) => group === undefined))
    return E.left(['every node needs a group, and an ID such as "g1.1 of 10.0.0.1:7000"']);
  const given = Object.entries(cluster.parameters);
  const constants = inner.restore({
    ...cluster,
    nodes: hosts,
    administrators: administrators.slice(0, -1),
    parameters: Object.fromEntries(given.filter(([name]) => !name.startsWith(prefix))),
  });
  if (E.isLeft(constants)) return constants;
  const groups = named.map(
    ({ name, nodes: members }, g): Group => ({
      name,
      address: hosts[g]?.address as EndPoint,
      founders: members.flatMap(({ address, joined }) => (joined === true ? [] : [address])),
      nodes: members.map(({ address }) => address),
    }),
  );
  const own = given.flatMap(([name, value]) => (name.startsWith(prefix) ? [[name.slice(prefix.length), value]] : []));
  const parameters = { ...defaultsIn(groupParameterTable), ...Object.fromEntries(own) };
  return E.right({ inner: constants.right, groups, administrators: administrators.slice(-1), parameters });
};

/** The `plain` part, from that of the inner system. */
export const plainGroups = <C>(inner: PlainConstants<C>): PlainConstants<GroupConstants<C>> => ({
  describe: (constants) => describe(inner, constants),
  restore: (cluster) => restore(inner, cluster),
});
