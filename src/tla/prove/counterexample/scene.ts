/** The constants and states of a candidate counterexample, with readable names for its model values. */
import type { Term } from '../../modules/terms.js';
import type { Atoms } from '../../values/atoms.js';
import type { Value } from '../../values/value.js';
import { nodesBehind } from '../encoding/axioms.js';
import type { SymbolicState } from '../encoding/encoder.js';
import { type Expr, same } from '../logic/expr.js';
import { groupsOf, type Position } from '../logic/relax.js';
import type { Problem, Situation } from '../obligations.js';
import { isOfSort, type Symbolic } from '../symbolic/value.js';
import type { Model } from './model.js';
import { type Reader, type Reading, readerOf } from './read.js';

/** Values by name. */
export type Values = ReadonlyMap<string, Value>;

/** Concrete values for a situation. */
export interface Scene {
  readonly constants: Values;
  /** The values of the definitions `CHOOSE x : x \notin S`, by the index of a call in the claim's terms. */
  readonly outsiders: ReadonlyMap<number, Value>;
  readonly before: Values | undefined;
  readonly parameters: Values;
  readonly after: Values;
}

interface Part<K = string> {
  readonly key: K;
  readonly name: string;
  readonly value: Symbolic;
  readonly read: Reader;
  readonly used: readonly Expr[];
}

const partOf = <K>(key: K, value: Symbolic, name = String(key)): Part<K> => {
  const used: Expr[] = [];
  return { key, name, value, read: readerOf(value, used), used };
};

/** A model value is named after the first constant set that contains it, or else after a constant that equals it. */
const namesFor = (
  constants: readonly Part<unknown>[],
  reading: Reading,
  groupOf: (e: Expr) => Position,
): Reading['nameOf'] => {
  const names = new Map<Position, Map<Expr, string>>();
  const taken = new Set<string>();
  const naming =
    (stem: string, isNumbered: boolean): Reading['nameOf'] =>
    (source, element) => {
      const group = names.get(groupOf(source)) ?? new Map<Expr, string>();
      let name = group.get(element);
      for (let n = isNumbered ? 1 : 0; name === undefined; n++)
        if (!taken.has(stem + (n || ''))) name = stem + (n || '');
      taken.add(name);
      names.set(groupOf(source), group.set(element, name));
      return name;
    };
  const stemOf = (name: string): string => name.toLowerCase().replace(/(?<=ss)es$|(?<=[^s])s$/, '');
  const sets = constants.filter(({ value }) => value.kind === 'set').sort((a, b) => a.used.length - b.used.length);
  for (const { name, read } of sets) read({ ...reading, nameOf: naming(stemOf(name), true) }, new Map());
  for (const { name, read, value } of constants)
    if (isOfSort(value, 'Any')) read({ ...reading, nameOf: naming(name, false) }, new Map());
  return naming('other', true);
};

/**
 * Prepares to read a situation in models of `formulas`. A small model reuses its elements for nodes, values and so on.
 * With `separates`, terms that the formulas never compare get different model values.
 */
export const sceneReader = (
  { claim, encoder }: Problem,
  { path, start }: Situation,
  formulas: readonly Expr[],
): ((model: Model, atoms: Atoms, separates: boolean) => Scene) => {
  const partsOf = (state: SymbolicState): Part[] =>
    claim.modules.variables.map((variable) => partOf(variable.name, state.get(variable) as Symbolic));
  const constants = [...encoder.constants.values].map(([{ name }, value]) => partOf(name, value));
  const outsiders = claim.terms.flatMap((term, index) => {
    if (term.kind !== 'call' || term.operator.body?.kind !== 'unsupported') return [];
    const value = encoder.constants.outsiders.get(term.operator.body.unbounded as Term);
    return value === undefined ? [] : [partOf(index, value, term.operator.name)];
  });
  const [before, after] = [start && partsOf(start.state), partsOf(path.state)];
  const parameters = path.parameters.map(([name, value]) => partOf(name, value));
  const used = [...constants, ...outsiders, ...(before ?? []), ...after, ...parameters].flatMap((part) => part.used);
  const nodes = nodesBehind([...formulas, ...used], encoder.named);
  const links = nodes.flatMap((e) => {
    const [set, measure] = encoder.named.meaningOf(e) ?? [];
    const leaf = set?.leaves.find((_, i) => measure === `choice${i}`);
    return [same(e, leaf ?? e), ...(set?.parameters ?? []).map((v, i) => same(v, e.args[i] as Expr))];
  });
  const groupOf = groupsOf([...nodes, ...links]);
  return (model, atoms, separates) => {
    const unnamed = { model, atoms, nameOf: () => '' };
    const nameOf = namesFor([...constants, ...outsiders], unnamed, separates ? groupOf : () => 'all');
    const valuesOf = <K>(parts: readonly Part<K>[]): Map<K, Value> =>
      new Map(parts.map(({ key, read }) => [key, read({ model, atoms, nameOf }, new Map())]));
    return {
      constants: valuesOf(constants),
      outsiders: valuesOf(outsiders),
      before: before && valuesOf(before),
      parameters: valuesOf(parameters),
      after: valuesOf(after),
    };
  };
};
