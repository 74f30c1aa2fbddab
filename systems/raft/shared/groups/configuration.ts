/** From a cluster configuration to the constants of `replicated(system)`. */
import {
  choice,
  defaultsIn,
  E,
  type EndPoint,
  groupsOf,
  memberMistakes,
  type Parameter,
  type ParameterTable,
  parameterMistakes,
} from '../../../../src/host/index.js';
import { coreMistakes } from '../core.js';
import { type GroupConstants, groupMembersMax, groupParameterTable, groupsMax } from './constants.js';

/** The parts of a cluster configuration that the transformer reads. */
interface Described {
  readonly nodes: readonly {
    readonly id: string;
    readonly address: EndPoint;
    readonly joined?: boolean;
    readonly group?: string;
  }[];
  readonly administrators?: readonly EndPoint[];
  readonly parameters: Readonly<Record<string, number>>;
}

const clusterWide = (parameter: Parameter): Parameter => {
  const { names } = parameter as { readonly names?: readonly [string, ...string[]] };
  const [value, least, most, meaning] = parameter;
  return names === undefined ? [value, least, most, meaning] : choice(names, meaning, names[value]);
};

/**
 * The parameters of the replicated system. The inner ones decide what an entry does, so none of them is node-local any
 * more. A name in both tables sets both parameters.
 */
export const parametersWith = (inner: ParameterTable): ParameterTable => ({
  ...groupParameterTable,
  ...Object.fromEntries(Object.entries(inner).map(([name, parameter]) => [name, clusterWide(parameter)])),
});

const among = (table: ParameterTable, chosen: Described['parameters']): Record<string, number> =>
  Object.fromEntries(Object.entries(chosen).filter(([name]) => Object.hasOwn(table, name)));

/**
 * The cluster that the inner system sees: a node for each founding group. It leaves out the groups that joined, because
 * members may have different lists of those, and must still have the same inner constants.
 */
export const innerCluster = <D extends Described>(cluster: D, inner: ParameterTable): D => ({
  ...cluster,
  nodes: groupsOf(cluster.nodes).flatMap(({ name, address, joined }) => (joined ? [] : [{ id: name, address }])),
  parameters: among(inner, cluster.parameters),
});

const groupMistakes = ({ nodes }: Described): readonly string[] => {
  const groups = groupsOf(nodes);
  return [
    ...nodes.flatMap(({ id, group }) =>
      group === undefined ? [`node ${id} has no group: add "group: NAME" to it`] : [],
    ),
    ...(groups.length > groupsMax ? [`a cluster can have ${groupsMax} groups, not ${groups.length}`] : []),
    ...groups.flatMap(({ name, nodes: own }) => {
      const { length } = own.filter(({ joined }) => joined !== true);
      return length > groupMembersMax ? [`group ${name} has ${length} nodes, but the limit is ${groupMembersMax}`] : [];
    }),
  ];
};

/** The constants around those of the inner system. `Left`: one sentence for each mistake. */
export const groupConstants = <C>(
  cluster: Described,
  table: ParameterTable,
  inner: E.Either<readonly string[], C>,
): E.Either<readonly string[], GroupConstants<C>> => {
  const { nodes, administrators = [] } = cluster;
  const ofGroups = groupMistakes(cluster);
  if (ofGroups.length > 0) return E.left(ofGroups);
  const chosen = among(groupParameterTable, { ...defaultsIn(table), ...cluster.parameters });
  const parameters = { ...defaultsIn(groupParameterTable), ...chosen };
  const addresses = nodes.map(({ address }) => address);
  const mistakes = [
    ...memberMistakes(addresses, 'node'),
    ...administrators.flatMap((a) =>
      addresses.includes(a) ? [`${a} cannot be both a node and an administrator`] : [],
    ),
    ...parameterMistakes(table, cluster.parameters),
    ...coreMistakes(parameters),
    ...(E.isLeft(inner) ? inner.left : []),
  ];
  if (mistakes.length > 0 || E.isLeft(inner)) return E.left([...new Set(mistakes)]);
  const groups = groupsOf(nodes).map(({ name, address, nodes: own }) => ({
    name,
    address,
    founders: own.flatMap((node) => (node.joined === true ? [] : [node.address])),
    nodes: own.map((node) => node.address),
  }));
  return E.right({ inner: inner.right, groups, administrators, parameters });
};
