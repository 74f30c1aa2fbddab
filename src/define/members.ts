/** Helpers for systems whose constants are only the nodes, their roles and the parameters. */
import type { PlainConstants } from '../checks/counterexamples/plain-constants.js';
import type { ClusterDescription } from '../refinement/definition.js';
import { defaultsIn, type Members, memberMistakes, type ParameterTable, parameterMistakes } from '../spec/constants.js';
import { E } from '../spec/prelude.js';
import { nodesWithRole, type RoleMembers, type RoleTable, roleMistakes } from '../spec/roles.js';

/**
 * The `parameters`, `constants` and `plain` parts of a system whose clusters have `least` to `most` nodes. Spread the
 * result into the argument of `defineSystem`. The constants hold the node addresses and the parameter values.
 */
export const membersOf = <T extends ParameterTable>(parameters: T, [least, most]: readonly [number, number]) => {
  const constants = (cluster: ClusterDescription): E.Either<readonly string[], Members<T>> => {
    const nodes = cluster.nodes.map(({ address }) => address);
    const mistakes = [...memberMistakes(nodes, 'node'), ...parameterMistakes(parameters, cluster.parameters)];
    const size = least === most ? String(least) : `${least} to ${most}`;
    if (nodes.length < least || nodes.length > most)
      mistakes.push(`a cluster must have ${size} nodes, not ${nodes.length}`);
    if (mistakes.length > 0) return E.left(mistakes);
    return E.right({ nodes, parameters: { ...defaultsIn(parameters), ...cluster.parameters } });
  };
  const plain: PlainConstants<Members<T>> = {
    describe: ({ nodes, parameters: chosen }) => ({
      nodes: nodes.map((address, i) => ({ id: String(i + 1), address })),
      application: undefined,
      parameters: chosen,
    }),
    restore: constants,
  };
  return { parameters, constants, plain };
};

/**
 * Like `membersOf`, for a system with roles. It adds the `roles` part, and the constants list the nodes of each role.
 */
export const rolesOf = <T extends ParameterTable, const R extends RoleTable>(parameters: T, roles: R) => {
  // The roles limit the size of the cluster.
  const members = membersOf(parameters, [1, Infinity]);
  const constants = (cluster: ClusterDescription): E.Either<readonly string[], RoleMembers<T, R>> => {
    const mistakes = roleMistakes(roles, cluster.nodes);
    const common = mistakes.length > 0 ? E.left(mistakes) : members.constants(cluster);
    if (E.isLeft(common)) return common;
    const byRole = Object.fromEntries(Object.keys(roles).map((role) => [role, nodesWithRole(cluster, role)]));
    return E.right({ ...common.right, roles: byRole as RoleMembers<T, R>['roles'] });
  };
  const plain: PlainConstants<RoleMembers<T, R>> = {
    describe: (given) => {
      const cluster = members.plain.describe(given);
      const nodes = cluster.nodes.map((node) => ({
        ...node,
        roles: Object.keys(roles).filter((role) => given.roles[role]?.includes(node.address)),
      }));
      return { ...cluster, nodes };
    },
    restore: constants,
  };
  return { parameters, roles, constants, plain };
};
