/** Roles: the jobs that a system's nodes can have, such as server or sequencer (docs/extend.md). */
import type { Members, ParameterTable } from './constants.js';
import type { EndPoint } from './endpoint.js';

/** One role. */
export interface Role {
  /** The minimum number of nodes with this role in a cluster. */
  readonly min: number;
  readonly max: number;
  /** How many of these nodes may fail permanently while the system stays live. The simulator respects this limit. */
  readonly tolerates: 'none' | 'minority' | 'allButOne' | 'all';
}

/** The roles of a system, by name. */
export type RoleTable = Readonly<Record<string, Role>>;

/** The fields of a node's configuration that determine its roles. A node without `roles` has all of them. */
interface Assigned {
  readonly address: EndPoint;
  readonly roles?: readonly string[] | undefined;
}

/** The constants that `rolesOf` makes. */
export interface RoleMembers<P extends ParameterTable, R extends RoleTable> extends Members<P> {
  /** The nodes of each role, in the order of the configuration. */
  readonly roles: { readonly [Name in keyof R]: readonly EndPoint[] };
}

/** The nodes of one role, and how many of them may be lost. */
export interface RoleGroup {
  readonly hosts: readonly EndPoint[];
  readonly lossesMax: number;
}

/** The addresses of the nodes that have `role`, in the order of the configuration. */
export const nodesWithRole = (cluster: { readonly nodes: readonly Assigned[] }, role: string): readonly EndPoint[] =>
  cluster.nodes.filter(({ roles }) => roles?.includes(role) ?? true).map(({ address }) => address);

/** One sentence for each role that has too few or too many nodes. */
export const roleMistakes = (table: RoleTable, nodes: readonly Assigned[]): readonly string[] =>
  Object.entries(table).flatMap(([role, { min, max }]) => {
    const count = nodesWithRole({ nodes }, role).length;
    const has = count === 0 ? 'no node has' : `${count} ${count === 1 ? 'node has' : 'nodes have'}`;
    if (count < min) return [`${has} the role "${role}"; add "role: ${role}" to at least ${min} of the nodes`];
    return count > max
      ? [`${has} the role "${role}", but at most ${max} may; a node without "role" has all roles`]
      : [];
  });

/** The crash budget of a simulated cluster, for `SimulatedCluster.roles`. */
export const roleGroups = (table: RoleTable, nodes: readonly Assigned[]): readonly RoleGroup[] =>
  Object.entries(table).map(([role, { tolerates }]) => {
    const hosts = nodesWithRole({ nodes }, role);
    const { length } = hosts;
    const lossesMax = { none: 0, minority: Math.floor((length - 1) / 2), allButOne: length - 1, all: length };
    return { hosts, lossesMax: lossesMax[tolerates] };
  });
