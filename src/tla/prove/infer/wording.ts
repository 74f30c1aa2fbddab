/** Names lemmas after the variables that they relate, and their bound variables after their sets. */
import type { Scope } from '../../modules/scope.js';
import { keywords } from '../../syntax/operators.js';
import { formulaOf, type Implication, implicationsOf } from './implications.js';
import { applies, conjunctsOf, partOf, partsOf, readBy } from './language/formula.js';
import { keyOf, type Naming, print } from './language/print.js';
import type { Formula } from './language/tree.js';
import type { Lemma } from './search/lemma.js';

/** A definition to add to the module, and the lemmas that it states. */
export interface Definition {
  readonly name: string;
  readonly body: string;
  readonly lemmas: readonly Lemma[];
}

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
  const isPair = new Set((lemma as Lemma).shape.domains).size < quantifiers.length;
  if (object === undefined) return isDenial && isPair ? `Unique${subject}` : `${subject}${isBound ? 'Bound' : 'Shape'}`;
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

  definitionsOf(lemmas: readonly Lemma[]): Definition[] {
    const taken = new Set<string>();
    return implicationsOf(lemmas).map((implication) => {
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
