/** A lemma is a clause under the quantifiers of a shape. */
import type { Value } from '../../../values/value.js';
import { binder, builtin, negated } from '../language/formula.js';
import type { Shape, ShapeAtom } from '../language/language.js';
import type { Formula } from '../language/tree.js';
import { type Binding, evaluatorOf, type Sample } from '../model/sample.js';

/** The clause is true where the atom has this truth value. */
export interface Literal {
  readonly atom: ShapeAtom;
  readonly isPositive: boolean;
}

export class Lemma {
  readonly shape: Shape;
  readonly literals: readonly Literal[];
  /** Lemmas of less cost are simpler. */
  readonly cost: number;
  /** The places in a state of the variables that it reads. */
  readonly slots: readonly number[];
  readonly key: string;
  /** The literals that can be tested once the first `n` quantifiers are bound, by `n`. */
  readonly #stages: readonly (readonly Literal[])[];
  #formula: Formula | undefined;

  constructor(shape: Shape, literals: readonly Literal[], cost: number) {
    this.shape = shape;
    this.literals = literals;
    this.cost = cost;

    this.slots = [...new Set([...shape.slots, ...literals.flatMap(({ atom }) => atom.template.slots)])].sort(
      (a, b) => a - b,
    );
    const keys = literals.map(({ atom, isPositive }) => `${isPositive} ${atom.template.id} ${atom.positions}`);
    this.key = `${shape.domains.map(({ id }) => id)}: ${keys.sort()}`;
    this.#stages = Array.from({ length: shape.domains.length + 1 }, (_, n) =>
      literals.filter(({ atom }) => Math.max(-1, ...atom.positions) + 1 === n),
    );
  }

  /** Whether one of its atoms has turned out to have no value in some state. */
  get isBroken(): boolean {
    return this.literals.some(({ atom }) => atom.template.isBroken);
  }

  /** The lemma as one closed formula. */
  get formula(): Formula {
    const { quantifiers } = this.shape;
    const exemptions = quantifiers.flatMap(({ tests }) => tests).map(negated);
    const clause = this.literals.map(({ atom, isPositive }) =>
      isPositive ? atom.formula : builtin('~', atom.formula),
    );
    this.#formula ??= quantifiers
      .flatMap(({ ranges }) => ranges)
      .reduceRight((body, { bound, set }) => binder('\\A', bound, set, body), builtin('\\/', ...exemptions, ...clause));
    return this.#formula;
  }

  holdsIn(sample: Sample): boolean {
    return this.#holdsFrom(sample, 0, []);
  }

  #holdsFrom(sample: Sample, depth: number, bindings: Binding[]): boolean {
    for (const { atom, isPositive } of this.#stages[depth] as readonly Literal[]) {
      const { template, positions } = atom;
      const locals: Value[] = [];
      for (const position of positions) for (const value of bindings[position] as Binding) locals.push(value);
      if (sample.test(template, evaluatorOf(sample.world, template), locals) === isPositive) return true;
    }
    const domain = this.shape.domains[depth];
    if (domain === undefined) return false;
    for (const binding of sample.bindingsOf(domain)) {
      bindings[depth] = binding;
      if (!this.#holdsFrom(sample, depth + 1, bindings)) return false;
    }
    return true;
  }
}
