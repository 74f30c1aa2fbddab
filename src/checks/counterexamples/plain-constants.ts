/** The constants of a cluster in a form that a file can hold and a search can make smaller. */
import { type ClusterDescription, foundersOf } from '../../refinement/definition.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** How a system writes down the constants of a simulated cluster. */
export interface PlainConstants<C> {
  readonly describe: (constants: C) => ClusterDescription;
  /**
   * The constants again; unlike a configuration file's they need not make sense to an operator. `Left`: why they cannot
   * be.
   */
  readonly restore: (cluster: ClusterDescription) => E.Either<readonly string[], C>;
}

/** What constants say besides their parameters, whatever their system calls it. */
interface Named extends Partial<Pick<ClusterDescription, 'application' | 'administrators'>> {
  readonly nodes: readonly EndPoint[];
  /** Those that came after the cluster had begun. */
  readonly joined?: readonly EndPoint[];
}

/** Parameters, and what of host code only simulations choose; no two of one name. */
interface Numbered<P> {
  readonly parameters: P;
  readonly sizes?: Readonly<Record<string, number>>;
}

/**
 * Of clusters of one node or more, whose parameters are natural numbers and need not be ones that an operator may
 * choose: simulated clusters have smaller ones. `constantsOf` gives a sentence where there can be none. `sizes`: those
 * that constants may have besides, with what they are where nothing is said.
 */
export const plainConstants = <P extends Readonly<Record<string, number>>, C extends Numbered<P>>(
  defaults: P,
  namedIn: (constants: C) => Named,
  constantsOf: (named: Named, parameters: P) => C | string,
  sizes: Readonly<Record<string, number>> = {},
): PlainConstants<C> => ({
  describe: (constants) => {
    const { nodes, joined = [], ...others } = namedIn(constants);
    const described = [...nodes, ...joined].map((address, i) => ({
      ...{ id: String(i + 1), address },
      ...(i >= nodes.length && { joined: true }),
    }));
    const parameters = { ...constants.parameters, ...constants.sizes };
    return { application: undefined, ...others, nodes: described, parameters };
  },
  restore: ({ nodes, parameters, ...others }) => {
    const mistakes = nodes.length === 0 ? ['a cluster needs at least one node'] : [];
    for (const [name, value] of Object.entries(parameters)) {
      if (!Object.hasOwn(defaults, name) && !Object.hasOwn(sizes, name)) mistakes.push(`unknown parameter "${name}"`);
      else if (!Number.isSafeInteger(value) || value < 0) mistakes.push(`${name} must be a natural number`);
    }
    const founders = foundersOf(nodes).map(({ address }) => address);
    const joined = nodes.filter((node) => node.joined === true).map(({ address }) => address);
    const named = { ...others, nodes: founders, ...(joined.length > 0 && { joined }) };
    const given = Object.entries(parameters);
    const those = (known: Readonly<Record<string, number>>) =>
      Object.fromEntries(given.filter(([name]) => Object.hasOwn(known, name)));
    const constants = constantsOf(named, { ...defaults, ...those(defaults) });
    if (typeof constants === 'string') return E.left([...mistakes, constants]);
    if (mistakes.length > 0) return E.left(mistakes);
    const chosen = those(sizes);
    return E.right(Object.keys(chosen).length === 0 ? constants : { ...constants, sizes: chosen });
  },
});
