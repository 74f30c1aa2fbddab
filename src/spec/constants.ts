/** Declares and validates the constants that every cluster has: its members and its parameters. */
import { type EndPoint, namelessProblem } from './endpoint.js';

/**
 * A parameter's default, minimum, maximum and description. `own` marks a node-local setting, which does not affect
 * execution and may differ between nodes. `changes` marks a cluster-wide setting that starts at its configured value,
 * and that running nodes can agree to change.
 */
export type Parameter = readonly [
  value: number,
  least: number,
  most: number,
  meaning: string,
  whose?: 'own' | 'changes',
];

/** A parameter that the configuration sets to one of `names`, by default `initial`. Constants see the name's index. */
export const choice = <const N extends string>(
  names: readonly [N, ...N[]],
  meaning: string,
  initial: NoInfer<N> = names[0],
): Parameter => Object.assign([names.indexOf(initial), 0, names.length - 1, meaning] as const, { names });

/** The names of a parameter that `choice` made; `undefined` for a number. */
export const choicesOf = (parameter: Parameter): readonly string[] | undefined =>
  (parameter as { readonly names?: readonly string[] }).names;

/**
 * Gives a node-local parameter a second default, `served`, which a real node fills in if its configuration omits the
 * parameter, unless the node writes an audit journal. Use this to change a default after its release. A WAL lists only
 * the parameters that were set, and is replayed with the table's defaults for the others, so editing the table would
 * change how old WALs replay.
 */
export const withServedDefault = <const P extends Parameter & { readonly 4: 'own' }>(served: number, parameter: P): P =>
  Object.defineProperty(parameter, 'served', { value: served });

/** The value that `withServedDefault` gave a parameter, if any. */
export const servedDefaultOf = (parameter: Parameter): number | undefined =>
  (parameter as { readonly served?: number }).served;

/**
 * Marks a cluster-wide parameter that a rolling restart changes. It is not stored with the cluster's fixed settings, so
 * the nodes may differ for a while, and the system must put a new value into effect itself.
 */
export const rolledOut = (parameter: Parameter): Parameter => {
  const [value, least, most, meaning] = parameter;
  return Object.assign([value, least, most, meaning, 'own'] as const, {
    names: choicesOf(parameter),
    isRolledOut: true,
  });
};

/** Whether `rolledOut` made the parameter. */
export const isRolledOut = (parameter: Parameter | undefined): boolean =>
  (parameter as { readonly isRolledOut?: boolean } | undefined)?.isRolledOut === true;

/** The parameters of a system, by name. */
export type ParameterTable = Readonly<Record<string, Parameter>>;

/** A number for each parameter of a table. */
export type ParametersIn<T extends ParameterTable> = { readonly [N in keyof T]: number };

/** The constants of a cluster whose nodes need only the member list and the parameters. */
export interface Members<T extends ParameterTable> {
  /** In the order of the configuration. */
  readonly nodes: readonly EndPoint[];
  readonly parameters: ParametersIn<T>;
}

/** The default value of each parameter in `table`. */
export const defaultsIn = <T extends ParameterTable>(table: T): ParametersIn<T> =>
  Object.fromEntries(Object.entries(table).map(([name, [value]]) => [name, value])) as ParametersIn<T>;

/** One sentence for each parameter in `chosen` that `table` does not have, or does not allow. */
export const parameterMistakes = (
  table: ParameterTable,
  chosen: Readonly<Record<string, unknown>>,
): readonly string[] =>
  Object.entries(chosen).flatMap(([name, value]) => {
    const parameter = Object.hasOwn(table, name) ? table[name] : undefined;
    if (parameter === undefined) return [`unknown parameter "${name}": choose from ${Object.keys(table).join(', ')}`];
    const [, min, max] = parameter;
    const isFine = Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max;
    return isFine ? [] : [`${name} must be a whole number from ${min} to ${max}, but is ${String(value)}`];
  });

/** One sentence for each mistake in the members' addresses. `member` is the noun to use, such as "node". */
export const memberMistakes = (members: readonly EndPoint[], member: string): readonly string[] => {
  const mistakes = members.map((address) => namelessProblem(address, member)).filter((why) => why !== undefined);
  if (new Set(members).size !== members.length)
    mistakes.push(`two ${member}s have the same address: give each ${member} its own`);
  return mistakes;
};
