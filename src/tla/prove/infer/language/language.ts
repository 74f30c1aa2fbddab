/** The lemmas that inference can find for a module: clauses of atoms under universal quantifiers. */
import type { Claim } from '../../claim.js';
import { type Atom, AtomMaker } from './atoms.js';
import { type Domain, domainsOf, type Quantifier, quantifierOver } from './domains.js';
import { applies, conjunctsOf, freeIn, readBy } from './formula.js';
import { keyOf } from './print.js';
import type { Bound, Formula, Type } from './tree.js';
import type { ConstantValue } from './typing.js';
import { type Vocabulary, vocabularyOf } from './vocabulary.js';

/** An atom apart from its shape. All shapes share its compiled code, and its truth table in a state. */
export interface Template {
  readonly id: number;
  readonly text: string;
  readonly domains: readonly Domain[];
  /** The places of the variables that it reads in a state. */
  readonly slots: readonly number[];
  /** Set once it fails to have a value in some state. The prover could not use it either. */
  isBroken: boolean;
}

export interface ShapeAtom extends Atom {
  readonly template: Template;
  /** For each domain of the template, the position of its quantifier in the shape. */
  readonly positions: readonly number[];
}

/** A list of quantifiers, with the atoms over them. */
export interface Shape {
  readonly domains: readonly Domain[];
  readonly quantifiers: readonly Quantifier[];
  readonly weight: number;
  /** The places in a state of the variables that it ranges over. */
  readonly slots: readonly number[];
  /** The lightest comes first. They are made on first use. */
  readonly atoms: () => readonly ShapeAtom[];
}

const atomsMax = 800;

const boundsOf = (quantifiers: readonly Quantifier[]): Bound[] =>
  quantifiers.flatMap(({ ranges }) => ranges.map(({ bound }) => bound));

/** `a = b` and `b = a` have the same key. */
const atomKeyOf = (formula: Formula, bounds: readonly Bound[]): string =>
  conjunctsOf(formula)
    .map((part) => (applies(part, '=') ? `${part.args.map((arg) => keyOf(arg, bounds)).sort()}` : keyOf(part, bounds)))
    .sort()
    .join();

export class Language {
  readonly domains: readonly Domain[];
  /** The lightest comes first. */
  readonly shapes: readonly Shape[];
  /** The type of each variable, in the order of a state. */
  readonly types: readonly Type[];
  readonly vocabulary: Vocabulary;
  readonly maker: AtomMaker;
  readonly #variables: readonly string[];
  #domainCount: number;
  readonly #templates = new Map<string, Template>();

  /** Throws a `TlaError` if the invariant gives a variable no type. */
  constructor(claim: Claim, constantOf: ConstantValue) {
    this.vocabulary = vocabularyOf(claim, constantOf);
    const { typing, patterns } = this.vocabulary;
    this.#variables = claim.modules.variables.map(({ name }) => name);
    this.types = this.#variables.map((name) => typing.variables.get(name) as Type);
    this.domains = domainsOf(patterns);
    this.#domainCount = this.domains.length;
    this.maker = new AtomMaker(typing, patterns);
    this.shapes = this.#shapesFrom([], 0).sort((a, b) => a.weight - b.weight);
  }

  /** A shape with one quantifier and atoms of its own. */
  shapeOver(quantifier: Quantifier, atomsOf: () => Atom[]): Shape {
    const domain: Domain = { ...quantifier, id: this.#domainCount++, sort: undefined };
    let atoms: readonly ShapeAtom[] | undefined;
    return {
      domains: [domain],
      quantifiers: [domain],
      weight: 0.01 * domain.ranges.length,
      slots: this.#slotsOf(domain.ranges.map(({ set }) => set)),
      atoms: () => {
        atoms ??= this.#atomsOver([domain], [domain], atomsOf());
        return atoms;
      },
    };
  }

  /** The places in a state of the variables that the formulas read. */
  #slotsOf(formulas: readonly Formula[]): number[] {
    const names = formulas.flatMap(readBy);
    return [...this.#variables.keys()].filter((slot) => names.includes(this.#variables[slot] as string));
  }

  /** A shape has at most four variables over constant sets, or two messages and one such variable. */
  #shapesFrom(domains: readonly Domain[], size: number): Shape[] {
    const quantifiers = domains.map(quantifierOver);
    let atoms: readonly ShapeAtom[] | undefined;
    const shape: Shape = {
      domains,
      quantifiers,
      weight: domains.reduce(
        (sum, { sort, ranges }) => sum + (sort ? (sort.isInteger ? 1 : 0.8) : 0.6 + 0.3 * ranges.length),
        0,
      ),
      slots: this.#slotsOf(domains.flatMap(({ ranges }) => ranges.map(({ set }) => set))),
      atoms: () => {
        atoms ??= this.#atomsOver(domains, quantifiers, this.maker.atomsOver(quantifiers));
        return atoms;
      },
    };
    const longer = this.domains.slice(domains.at(-1)?.id ?? 0).flatMap((domain) => {
      const larger = size + (domain.sort === undefined ? 2 : 1.25);
      const isSecondQuorum = domain.sort?.members !== undefined && domains.includes(domain);
      return larger > 5.25 || isSecondQuorum ? [] : this.#shapesFrom([...domains, domain], larger);
    });
    return [shape, ...longer];
  }

  #atomsOver(domains: readonly Domain[], quantifiers: readonly Quantifier[], all: Atom[]): ShapeAtom[] {
    const bounds = boundsOf(quantifiers);
    const atoms = new Map<string, Atom>();
    for (const atom of all.sort((a, b) => a.weight - b.weight)) {
      const key = atomKeyOf(atom.formula, bounds);
      if (!atoms.has(key) && atoms.size < atomsMax) atoms.set(key, atom);
    }
    return Array.from(atoms.values(), (atom) => {
      const owners = freeIn(atom.formula).map((bound) =>
        quantifiers.findIndex((one) => boundsOf([one]).includes(bound)),
      );
      const positions = [...new Set(owners)];
      const text = keyOf(atom.formula, boundsOf(positions.map((i) => quantifiers[i] as Quantifier)));
      const used = positions.map((i) => domains[i] as Domain);
      const key = `${used.map(({ id }) => id)} ${text}`;
      const template = this.#templates.get(key) ?? {
        id: this.#templates.size,
        text,
        domains: used,
        slots: this.#slotsOf([atom.formula]),
        isBroken: false,
      };
      this.#templates.set(key, template);
      return { ...atom, template, positions };
    });
  }
}
