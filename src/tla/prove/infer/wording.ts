/** Writes lemmas as definitions, with names that the module does not use. */
import type { Scope } from '../../modules/scope.js';
import { keywords } from '../../syntax/operators.js';
import { formulaOf, implicationsOf } from './implications.js';
import { keyOf, type Naming, print } from './language/print.js';
import { titleOf } from './names.js';
import type { Lemma } from './search/lemma.js';

/** A definition to add to the module, and the lemmas that it states. */
export interface Definition {
  readonly name: string;
  readonly body: string;
  readonly lemmas: readonly Lemma[];
}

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
      type.kind === 'structure' || type.kind === 'union'
        ? 'm'
        : isNumber
          ? 'i'
          : sort?.members || type.kind === 'set'
            ? 'Q'
            : initial;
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
      const name = numbered(
        titleOf(implication).replace(/^(?![A-Z])/, 'Lemma'),
        (one) => this.#isFree(one) && !taken.has(one),
      );
      taken.add(name);
      return {
        name,
        body: print(formulaOf(implication), new Map(), namingIn(this.#isFree)),
        lemmas: implication.lemmas,
      };
    });
  }
}
