/** Turns clauses into the implications that an author would write, and joins those that differ little. */
import {
  allOf,
  anyOf,
  applies,
  binder,
  builtin,
  conjunctsOf,
  literal,
  negated,
  partOf,
  readBy,
} from './language/formula.js';
import { keyOf } from './language/print.js';
import type { Formula } from './language/tree.js';
import type { Lemma } from './search/lemma.js';

/** One or more lemmas of one shape. */
export interface Implication {
  readonly lemmas: readonly Lemma[];
  readonly premises: readonly Formula[];
  readonly conclusions: readonly Formula[];
}

const isComparison = (formula: Formula): boolean => applies(formula, '=', '#', '<', '<=', '>', '>=');

/** Whether it says that something is empty or unset. */
const isBlank = (formula: Formula): boolean =>
  applies(formula, '=') && (partOf(formula, 1).kind === 'constant' || keyOf(partOf(formula, 1)) === '{}');

/** What says most about the state reads best as the conclusion. */
const rankOf = (formula: Formula): number => {
  if (applies(formula, '/\\')) return Math.max(3, rankOf(partOf(formula, -1)));
  if (formula.kind === 'defined' || formula.bound !== undefined) return 4;
  if (applies(formula, '~')) return rankOf(partOf(formula, 0)) === 4 ? 2.5 : 0.5;
  if (applies(formula, '#', '\\notin')) return readBy(formula).length > 0 ? 0.5 : -1;
  if (applies(formula, '>')) return 0.7;
  if (readBy(formula).length === 0) return applies(formula, '=') ? 1 : 2;
  return isBlank(formula) ? 2.8 : 3;
};

const implicationOf = (lemma: Lemma): Implication => {
  const { quantifiers } = lemma.shape;
  const bounds = quantifiers.flatMap(({ ranges }) => ranges.map(({ bound }) => bound));
  const disjuncts = lemma.literals
    .map(({ atom, isPositive }) => (isPositive ? atom.formula : negated(atom.formula)))
    .sort((a, b) => rankOf(a) - rankOf(b) || (keyOf(a, bounds) < keyOf(b, bounds) ? -1 : 1));
  const last = disjuncts.pop();
  const isAlternative = (formula: Formula): boolean => rankOf(formula) >= 3 && !isComparison(formula);
  const premises = [
    ...quantifiers.flatMap(({ tests }) => tests),
    ...disjuncts.filter((one) => !isAlternative(one)).map(negated),
  ];
  // The tests that give the last atom a value belong among the premises.
  const denied = last !== undefined && applies(last, '~') ? conjunctsOf(partOf(last, 0)) : [];
  premises.push(...denied.slice(0, -1));
  const final = denied.length > 0 ? [negated(denied.at(-1) as Formula)] : last === undefined ? [] : [last];
  const distinct = new Map(premises.flatMap(conjunctsOf).map((one) => [keyOf(one, bounds), one]));
  const alternatives = [...disjuncts.filter(isAlternative), ...final].map((alternative) => {
    const news = conjunctsOf(alternative).filter((one) => !distinct.has(keyOf(one, bounds)));
    return news.length > 0 ? allOf(news) : alternative;
  });
  const conclusion = alternatives.length > 0 ? anyOf(alternatives) : literal('FALSE');
  return { lemmas: [lemma], premises: [...distinct.values()], conclusions: [conclusion] };
};

export const formulaOf = ({ lemmas: [lemma], premises, conclusions }: Implication): Formula => {
  const conclusion = allOf(conclusions);
  const body: Formula = premises.length === 0 ? conclusion : builtin('=>', allOf(premises), conclusion);
  const ranges = (lemma as Lemma).shape.quantifiers.flatMap((quantifier) => quantifier.ranges);
  return ranges.reduceRight((inner, { bound, set }) => binder('\\A', bound, set, inner), body);
};

const textsOf = ({ lemmas: [lemma] }: Implication, formulas: readonly Formula[]): string => {
  const bounds = (lemma as Lemma).shape.quantifiers.flatMap(({ ranges }) => ranges.map(({ bound }) => bound));
  return formulas
    .map((formula) => keyOf(formula, bounds))
    .sort()
    .join();
};

/** Joins each implication to the first earlier one of its shape for which `join` has a result. */
const joined = (
  all: readonly Implication[],
  join: (a: Implication, b: Implication) => Omit<Implication, 'lemmas'> | undefined,
): Implication[] => {
  const result: Implication[] = [];
  for (const next of all) {
    const unions = result.map((old) => (old.lemmas[0]?.shape === next.lemmas[0]?.shape ? join(old, next) : undefined));
    const at = unions.findIndex((union) => union !== undefined);
    const union = unions[at];
    if (union === undefined) result.push(next);
    else result[at] = { ...union, lemmas: [...(result[at] as Implication).lemmas, ...next.lemmas] };
  }
  return result;
};

/** The values that a premise such as `pc[p] = "a"` or `pc[p] \in {"a", "b"}` allows. */
const casesOf = (premise: Formula): readonly Formula[] => {
  if (applies(premise, '=') && partOf(premise, 1).kind === 'literal') return [partOf(premise, 1)];
  return applies(premise, '\\in') && applies(partOf(premise, 1), '{}') ? partOf(premise, 1).args : [];
};

const joinCases = (a: Implication, b: Implication): Implication | undefined => {
  const own = (one: Implication, other: Implication): Formula[] =>
    one.premises.filter((premise) => other.premises.every((theirs) => textsOf(a, [theirs]) !== textsOf(a, [premise])));
  const differences = [own(a, b), own(b, a)];
  if (textsOf(a, a.conclusions) !== textsOf(b, b.conclusions)) return undefined;
  if (!differences.every(([only, more]) => only !== undefined && more === undefined && casesOf(only).length > 0))
    return undefined;
  const [mine, theirs] = differences.flat() as [Formula, Formula];
  if (textsOf(a, [partOf(mine, 0)]) !== textsOf(a, [partOf(theirs, 0)])) return undefined;
  const either = builtin('\\in', partOf(mine, 0), builtin('{}', ...casesOf(mine), ...casesOf(theirs)));
  return { ...a, premises: a.premises.map((premise) => (premise === mine ? either : premise)) };
};

const joinConclusions = (a: Implication, b: Implication): Implication | undefined => {
  const conclusions = [...a.conclusions, ...b.conclusions];
  const sharesSomething = a.premises.length > 0 || a.lemmas[0]?.shape.domains.some(({ sort }) => sort === undefined);
  const isTitled = [a, b].some(({ lemmas }) => lemmas[0]?.literals.some(({ atom }) => atom.title !== undefined));
  const isShort = !isTitled && textsOf(a, conclusions).length < 110;
  return sharesSomething && isShort && textsOf(a, a.premises) === textsOf(b, b.premises)
    ? { ...a, conclusions }
    : undefined;
};

export const implicationsOf = (lemmas: readonly Lemma[]): Implication[] =>
  joined(joined(lemmas.map(implicationOf), joinCases), joinConclusions);
