/** Gives each constant an arbitrary value that satisfies the assumptions. */
import type { Operator, Term } from '../../modules/terms.js';
import { type Expr, hintOf, not, TRUE, variable } from '../logic/expr.js';
import { print } from '../logic/smt.js';
import { Refusal, unsupported } from '../refusal.js';
import { boxed, combinations, flatCases, isFlat } from '../symbolic/flat.js';
import { generated, has } from '../symbolic/operations.js';
import { filter, pick, powerSet, union } from '../symbolic/sets.js';
import { type Supply, symbols } from '../symbolic/supply.js';
import {
  cases,
  choice,
  type Guarded,
  mapSet,
  type Scalar,
  type Symbolic,
  scalar,
  stored,
  truth,
  type Use,
} from '../symbolic/value.js';
import { builtinOf, type Closure, closed, headOf, partOf } from './closure.js';

/** The structure of a constant, as its uses show it: scalars of a sort, within `depth` levels of sets. */
export interface Shape {
  readonly depth: number;
  readonly sort: 'Any' | 'Int' | 'Bool';
  /** Whether the scalars may also be values of any other kind. */
  readonly isOpen?: boolean;
}

/** A constant's shape has been refined, so the encoding must start again. */
export class Restart extends Error {}

/** Whether the term is `x = e`, `x \in e` or `x \subseteq e`. */
export const isDefining = (term: Term): boolean => ['=', '\\in', '\\subseteq'].includes(builtinOf(term) ?? '');

/** An arbitrary `x` that satisfies a defining term whose right side is `right`. */
export const solve = (term: Term, right: Symbolic, supply: Supply): Guarded => {
  if (builtinOf(term) === '=') return [TRUE, stored(right)];
  return pick(builtinOf(term) === '\\in' ? right : mapSet(right, powerSet), supply);
};

/** The class of all values of a sort. Each element has the given `traits`. */
export const everything = (sort: Shape['sort'], traits: Partial<Scalar> = {}): Symbolic =>
  generated(
    (supply) => [[TRUE, { ...traits, ...scalar(supply.get(sort)) }]],
    () => (sort === 'Any' ? TRUE : undefined),
  );

const excluded = (value: Scalar, sets: readonly (() => Symbolic)[]): Scalar => ({
  ...value,
  exclusions: sets.map((set) => ({ constant: value.expr, set })),
});

/** An arbitrary value, on which the operators of `sort` are specified if it has that sort. */
const openValue = (sort: Shape['sort'], supply: Supply): Symbolic => {
  const constant = supply.get('Any');
  const other = { ...scalar(constant), exclusions: [{ constant, set: () => everything(sort), sort }] };
  return choice(supply.sub('fits').get('Bool'), scalar(supply.get(sort)), other);
};

/** The class of all values, with a separate form for those of `sort`. */
const openClass = (sort: Shape['sort']): Symbolic => {
  const others = filter(everything('Any'), (x) => not(has(everything(sort), x)));
  return union(everything(sort), others);
};

/** `SUBSET all`, whose elements are sets only according to their use. */
const inferredSubsets = (all: Symbolic): Symbolic => {
  const subsets = powerSet(all);
  return {
    ...subsets,
    forms: (supply) => subsets.forms(supply).map(([guard, v]) => [guard, { ...v, isInferred: true }]),
  };
};

const depthMax = 3;

/** The constants of one encoding. */
export class Constants {
  /** The constants without parameters that have been used. */
  readonly values = new Map<Operator, Symbolic>();
  /** The values of the terms `CHOOSE x : x \notin S`. */
  readonly outsiders = new Map<Term, Scalar>();
  /** What is known about all these values. */
  readonly facts: Expr[] = [];
  readonly #shapes: Map<Operator, Shape>;
  readonly #pending: Set<Term>;
  readonly #evaluate: (closure: Closure) => Symbolic;
  readonly #open = new Set<Operator>();
  readonly #supplies = new Map<object | string, Supply>();

  /** `shapes` outlives a `Restart`. */
  constructor(assumptions: readonly Term[], shapes: Map<Operator, Shape>, evaluate: (closure: Closure) => Symbolic) {
    this.#pending = new Set(assumptions);
    this.#shapes = shapes;
    this.#evaluate = evaluate;
  }

  /** Gives these constants their values, and adds the assumptions that did not define one to `facts`. */
  assume(constants: readonly Operator[]): void {
    for (const constant of constants) if (constant.parameters.length === 0) this.valueOf(constant);
    for (const term of this.#pending) this.facts.push(truth(this.#evaluate(closed(term))));
  }

  /** The value of a constant. The first assumption of the form `C \in S`, `C \subseteq S` or `C = e` defines it. */
  valueOf(constant: Operator): Symbolic {
    const known = this.values.get(constant);
    if (known !== undefined) return known;
    const isAbout = (term: Term): boolean => {
      const left = headOf(partOf(closed(term), 0)).term;
      return left.kind === 'call' && left.operator === constant;
    };
    const defines = (term: Term): boolean => isDefining(term) && isAbout(term);
    const given = this.#open.has(constant) ? undefined : [...this.#pending].find(defines);
    this.#open.add(constant);
    const supply = this.#supplyFor({}, constant.name);
    const [fact, value] =
      given === undefined
        ? this.#inferred(constant, supply)
        : solve(given, this.#evaluate(partOf(closed(given), 1)), supply);
    // In a cycle of assumptions, the evaluation above has already given the constant a value.
    if (this.values.has(constant)) return this.valueOf(constant);
    if (given !== undefined) this.#pending.delete(given);
    this.facts.push(fact);
    const sets = [...this.#pending]
      .filter((term) => builtinOf(term) === '\\notin' && isAbout(term))
      .map((term) => () => this.#evaluate(partOf(closed(term), 1)));
    this.values.set(constant, value.kind === 'scalar' ? excluded(value, sets) : value);
    return this.valueOf(constant);
  }

  /** An application of a constant operator, which is an arbitrary function of its arguments. */
  applied(constant: Operator, args: readonly Symbolic[]): Symbolic {
    if (!args.every(isFlat)) unsupported(`a set, function or sequence as an argument of the constant ${constant.name}`);
    const supply = this.#supplyFor(constant, constant.name);
    return cases(
      combinations(args.map(flatCases)).map(([guard, row]) => [
        guard,
        this.#inferred(constant, supply.sub('of', row.map(boxed)))[1],
      ]),
    );
  }

  /** The value of a closed term `CHOOSE x : x \notin set`. It exists, because no set contains every value. */
  outsiderOf(term: Term, set: Symbolic): Scalar {
    const known = this.outsiders.get(term);
    if (known !== undefined) return known;
    const x = variable('Any');
    const member = has(set, scalar(x));
    // Equal sets give equal choices, but a vague formula does not identify its set.
    const value = scalar(this.#supplyFor(member.isVague ? term : print(member, [x]), 'outsider').get('Any'));
    this.facts.push(not(has(set, value)));
    this.outsiders.set(term, excluded(value, [() => set]));
    return this.outsiderOf(term, set);
  }

  #supplyFor(key: object | string, name: string): Supply {
    const supply = this.#supplies.get(key) ?? symbols(`${hintOf(name)}~c${this.#supplies.size}`);
    this.#supplies.set(key, supply);
    return supply;
  }

  #inferred(constant: Operator, supply: Supply): Guarded {
    const { depth, sort, isOpen }: Shape = this.#shapes.get(constant) ?? { depth: 0, sort: 'Any' };
    const onUse = (use: Use): never => {
      const { name } = constant;
      if (use === 'function' || depth === depthMax)
        throw new Refusal(
          `no assumption gives the structure of the constant ${name}; add ASSUME ${name} ${depth === 0 ? '\\in' : '\\subseteq'} ...`,
        );
      this.#shapes.set(constant, use === 'set' ? { depth: depth + 1, sort } : { depth, sort: use });
      throw new Restart();
    };
    if (isOpen && depth === 0) return [TRUE, openValue(sort, supply)];
    let all = isOpen ? openClass(sort) : everything(sort, sort === 'Any' ? { onUse } : { isInferred: true });
    for (let level = 0; level < depth; level++) all = inferredSubsets(all);
    return pick(all, supply);
  }
}

/** Encodes something that the proof itself does not need, and that may therefore be outside the supported language. */
export const ifSupported = <T>(encode: () => T): T | undefined => {
  try {
    return encode();
  } catch (error) {
    if (error instanceof Refusal || error instanceof Restart) return undefined;
    throw error;
  }
};
