/** The constants of a cluster in a form that a file can hold and a search can make smaller. */
import { type ClusterDescription, foundersOf } from '../../refinement/definition.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';

/** Serializes the constants of a simulated cluster. */
export interface PlainConstants<C> {
  readonly describe: (constants: C) => ClusterDescription;
  /** The inverse of `describe`. It may accept values that a configuration file may not. `Left` lists the errors. */
  readonly restore: (cluster: ClusterDescription) => E.Either<readonly string[], C>;
}

/** The parts of the constants other than parameters. */
interface Named extends Partial<Pick<ClusterDescription, 'application' | 'administrators'>> {
  readonly nodes: readonly EndPoint[];
  /** Nodes that joined after bootstrap. */
  readonly joined?: readonly EndPoint[];
}

/** Parameters, and host sizes that only simulations set. Their names must not overlap. */
interface Numbered<P> {
  readonly parameters: P;
  readonly sizes?: Readonly<Record<string, number>>;
}

/**
 * Builds `PlainConstants` for nonempty clusters. Parameters may be any natural numbers, because simulations use smaller
 * values than operators may. `constantsOf` returns an error message for invalid input. The keys of `sizes` name the
 * host sizes that constants may also have.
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
