/** How one cluster configuration is divided between the layers of a stack, and put together again. */
import type { PlainConstants } from '../../../checks/counterexamples/plain-constants.js';
import type { ClusterDescription, ClusterNode, WrittenCluster } from '../../../refinement/definition.js';
import { E } from '../../../spec/prelude.js';
import type { Stack } from './layer.js';
import { type Layers, type Side, sides } from './routes.js';

type Constants<C> = E.Either<readonly string[], C>;

/** The entries of `values` for the parameters of the layer `side`. The upper layer gets those that neither declares. */
export const parametersOf = <V>({ systems }: Stack, side: Side, values: Readonly<Record<string, V>>) =>
  Object.fromEntries(
    Object.entries(values).filter(([name]) => Object.hasOwn(systems.lower.parameters, name) === (side === 'lower')),
  );

/** What the layer `side` sees of a cluster: its own parameters, and the nodes that have one of its roles. */
export const layerCluster = <D extends ClusterDescription | WrittenCluster>(
  stack: Stack,
  side: Side,
  cluster: D,
): D => {
  const table = stack.systems[side].roles;
  const nodes = (cluster.nodes as readonly ClusterNode<string>[]).flatMap(({ roles, ...node }) => {
    if (table === undefined || roles === undefined) return [node];
    const own = roles.filter((role) => Object.hasOwn(table, role));
    return own.length === 0 ? [] : [{ ...node, roles: own }];
  });
  const own = { ...cluster, nodes, parameters: parametersOf(stack, side, cluster.parameters) };
  return side === 'upper' ? own : { ...own, application: undefined };
};

/** The constants of a stack, or the mistakes that either layer found. */
export const bothConstants = ({ upper, lower }: Layers<Constants<unknown>>): Constants<Layers<unknown>> =>
  E.isRight(upper) && E.isRight(lower)
    ? E.right({ upper: upper.right, lower: lower.right })
    : E.left([...new Set([upper, lower].flatMap((one) => (E.isLeft(one) ? one.left : [])))]);

/** The inverse of `layerCluster`. */
const joinedCluster = ({ systems }: Stack, clusters: Layers<ClusterDescription>): ClusterDescription => {
  const { upper, lower } = clusters;
  const others = lower.nodes.filter(({ address }) => upper.nodes.every((node) => node.address !== address));
  const hasRoles = sides.some((side) => systems[side].roles !== undefined);
  const nodes = [...upper.nodes, ...others].map((node, i) => {
    const roles = sides.flatMap((side) => {
      const own = clusters[side].nodes.find(({ address }) => address === node.address);
      return own === undefined ? [] : (own.roles ?? Object.keys(systems[side].roles ?? {}));
    });
    return { ...node, id: String(i + 1), ...(hasRoles && { roles }) };
  });
  return { ...upper, nodes, parameters: { ...lower.parameters, ...upper.parameters } };
};

/** How a counterexample holds the constants of a stack. */
export const stackedPlain = (
  stack: Stack,
  plain: Layers<PlainConstants<unknown>>,
): PlainConstants<Layers<unknown>> => ({
  describe: ({ upper, lower }) =>
    joinedCluster(stack, { upper: plain.upper.describe(upper), lower: plain.lower.describe(lower) }),
  restore: (cluster) =>
    bothConstants({
      upper: plain.upper.restore(layerCluster(stack, 'upper', cluster)),
      lower: plain.lower.restore(layerCluster(stack, 'lower', cluster)),
    }),
});
