/** Writes lemmas as an author would: as named implications, with short names for their variables. */
import type { Scope } from '../../modules/scope.js';
import { keywords } from '../../syntax/operators.js';
import {
  allOf,
  anyOf,
  applies,
  binder,
  conjunctsOf,
  type Formula,
  negated,
  partOf,
  partsOf,
  readBy,
} from './language/formula.js';
import { keyOf, type Naming, print } from './language/print.js';
import type { Lemma } from './search/lemma.js';

/** A definition to add to the module, and the lemmas that it states. */
export interface Definition {
  readonly name: string;
  readonly body: string;
  readonly lemmas: readonly Lemma[];
}

interface Implication {
  readonly lemmas: Lemma[];
  readonly premises: readonly Formula[];
  readonly conclusions: Formula[];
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
  const conclusion: Formula =
    alternatives.length > 0 ? anyOf(alternatives) : { kind: 'literal', name: 'FALSE', args: [] };
  return { lemmas: [lemma], premises: [...distinct.values()], conclusions: [conclusion] };
};

const formulaOf = ({ lemmas: [lemma], premises, conclusions }: Implication): Formula => {
  const conclusion = allOf(conclusions);
  const body: Formula =
    premises.length === 0 ? conclusion : { kind: 'builtin', name: '=>', args: [allOf(premises), conclusion] };
  const ranges = (lemma as Lemma).shape.quantifiers.flatMap((quantifier) => quantifier.ranges);
  return ranges.reduceRight((inner, { bound, set }) => binder('\\A', bound, set, inner), body);
};

const capitalized = (name: string): string =>
  name.replace(/(?:^|_+)([A-Za-z\d])/g, (_, letter: string) => letter.toUpperCase()).replaceAll('_', '');

/** The first definition or variable that the formulas mention. */
const topicOf = (formulas: readonly Formula[], except = ''): string | undefined =>
  formulas
    .flatMap(partsOf)
    .filter((part) => part.kind === 'variable' || (part.kind === 'defined' && readBy(part).length > 0))
    .map(({ name }) => capitalized(name))
    .find((name) => name !== except);

const titleOf = ({ lemmas: [lemma], premises, conclusions }: Implication): string => {
  const { quantifiers } = (lemma as Lemma).shape;
  const sets = quantifiers.flatMap(({ ranges }) => ranges.map(({ set }) => set));
  const tag = quantifiers.flatMap(({ tests }) =>
    tests.map((test) => /^"(\w+)"$/.exec(partOf(test, 1).name)?.[1] ?? ''),
  )[0];
  const topic = topicOf([...sets, ...premises, ...conclusions]) ?? 'Constants';
  const subject = topic + capitalized(tag ?? '');
  const object = topicOf([...conclusions, ...premises, ...sets], topic);
  const first = conjunctsOf(conclusions[0] as Formula).at(-1) as Formula;
  if (partsOf(first).some((part) => applies(part, '+')) && premises.length === 0) return `${subject}Sum`;
  if (applies(first, '=') && readBy(first).length === 0 && first.args.every(({ kind }) => kind !== 'literal'))
    return `Unique${subject}`;
  const isBound = applies(first, '<', '<=', '>', '>=');
  const isDenial = applies(first, '~', '#', '\\notin');
  if (object === undefined) return isDenial ? `Unique${subject}` : `${subject}${isBound ? 'Bound' : 'Shape'}`;
  return `${subject}${isDenial ? 'Excludes' : isBound ? 'Bounds' : 'Implies'}${object}`;
};

/** The first of `stem`, `stem2` and so on that `isFree`. */
const numbered = (stem: string, isFree: (name: string) => boolean): string => {
  for (let n = 1; ; n++) {
    const name = n === 1 ? stem : `${stem}${/\d$/.test(stem) ? '_' : ''}${n}`;
    if (isFree(name)) return name;
  }
};

const namingIn =
  (isFree: (name: string) => boolean): Naming =>
  ({ type }, domain, names) => {
    const sort = type.kind === 'scalar' ? type.sort : undefined;
    const initial = /[A-Za-z]/.exec(keyOf(sort?.set ?? domain))?.[0]?.toLowerCase() ?? 'x';
    const isNumber = sort?.isInteger === true && sort.set.kind === 'builtin';
    const stem =
      type.kind === 'structure' || type.kind === 'union' ? 'm' : isNumber ? 'i' : sort?.members ? 'Q' : initial;
    return numbered(stem, (name) => isFree(name) && ![...names.values()].includes(name));
  };

/** Names for new definitions and bound variables, which hide no name of the module. */
export class Wording {
  readonly #isFree: (name: string) => boolean;

  constructor(scope: Scope) {
    this.#isFree = (name) => scope.lookUp(name) === undefined && !keywords.has(name);
  }

  /** The name of the whole invariant. */
  get invariantName(): string {
    return this.#isFree('Inv') ? 'Inv' : numbered('InferredInv', this.#isFree);
  }

  /** Lemmas with the same quantifiers and premises share a definition. */
  definitionsOf(lemmas: readonly Lemma[]): Definition[] {
    const merged = new Map<string, Implication>();
    for (const lemma of lemmas) {
      const implication = implicationOf(lemma);
      const { domains, quantifiers } = lemma.shape;
      const bounds = quantifiers.flatMap(({ ranges }) => ranges.map(({ bound }) => bound));
      const isShared =
        domains.length + implication.premises.length > 0 &&
        implication.conclusions.every((one) => keyOf(one, bounds).length < 60);
      const key = isShared
        ? `${domains.map(({ id }) => id)} ${implication.premises.map((one) => keyOf(one, bounds)).sort()}`
        : lemma.key;
      merged.get(key)?.lemmas.push(lemma);
      merged.get(key)?.conclusions.push(...implication.conclusions);
      if (!merged.has(key)) merged.set(key, implication);
    }
    const taken = new Set<string>();
    return Array.from(merged.values(), (implication) => {
      const name = numbered(titleOf(implication), (one) => this.#isFree(one) && !taken.has(one));
      taken.add(name);
      return {
        name,
        body: print(formulaOf(implication), new Map(), namingIn(this.#isFree)),
        lemmas: implication.lemmas,
      };
    });
  }
}
