/** What is wrong with the constants of a cluster, whatever its system: its members and its parameters. */
import { type EndPoint, namelessProblem } from './endpoint.js';

/**
 * One parameter: what it is where nothing is said, the least and the most that it may be, and what it means. With `own`
 * it is a node's own business: it decides nothing of what is executed, and nodes may differ in it. With `changes` all
 * nodes begin with the value in their file, and can agree on another one while they run.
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

/** The parameters of a system, by name. */
export type ParameterTable = Readonly<Record<string, Parameter>>;

/** A number for each parameter of a table. */
export type ParametersIn<T extends ParameterTable> = { readonly [N in keyof T]: number };

/** The constants of a cluster whose nodes need to know no more than this. */
export interface Members<T extends ParameterTable> {
  /** In the order of the configuration. */
  readonly nodes: readonly EndPoint[];
  readonly parameters: ParametersIn<T>;
}

/** What the parameters of `table` are where nothing is said. */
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

/** One sentence for each mistake in the addresses of a cluster's members, each of which is called `member`. */
export const memberMistakes = (members: readonly EndPoint[], member: string): readonly string[] => {
  const mistakes = members.map((address) => namelessProblem(address, member)).filter((why) => why !== undefined);
  if (new Set(members).size !== members.length)
    mistakes.push(`two ${member}s have the same address: give each ${member} its own`);
  return mistakes;
};
