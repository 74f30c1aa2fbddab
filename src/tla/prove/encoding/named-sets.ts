/**
 * `Cardinality`, `IsFiniteSet`, `CHOOSE` and `SelectSeq` depend on a whole set. The set gets a name, and each of them
 * becomes a solver function of the variables around it.
 */
import {
  and,
  arithmetic,
  arrayParts,
  type Expr,
  exists,
  forall,
  implies,
  ite,
  le,
  may,
  must,
  nodesOf,
  num,
  or,
  plus,
  type Sort,
  substitute,
  symbol,
  TRUE,
  variable,
} from '../logic/expr.js';
import { simplify } from '../logic/rewrite.js';
import { print } from '../logic/smt.js';
import { unsupported } from '../refusal.js';
import {
  coerced,
  type Flat,
  flatCases,
  isFlat,
  layoutOf,
  layoutsAmong,
  leavesOf,
  mapLeaves,
} from '../symbolic/flat.js';
import { domainOf, every, has, listed, type Predicate } from '../symbolic/operations.js';
import { filter, isFiniteSet, samplesOf } from '../symbolic/sets.js';
import {
  choice,
  integer,
  isOfSort,
  mapSet,
  only,
  type Sequence,
  type Symbolic,
  type SymbolicSet,
  scalar,
  sequence,
  withInteger,
} from '../symbolic/value.js';

/** For each value of `parameters`, the set of the values of one layout whose `leaves` satisfy `member`. */
export interface NamedSet {
  readonly name: string;
  readonly layout: string;
  readonly leaves: readonly Expr[];
  readonly parameters: readonly Expr[];
  readonly member: Expr;
  readonly isFinite: boolean;
}

/** A function of a named set: `choiceN` is a leaf of its CHOOSE, and `nth` lists a set of integers in order. */
export type Measure = 'size' | 'finite' | 'nth' | `choice${number}`;

/** A measure of the set for some arguments. */
export const measureOf = (set: NamedSet, measure: Measure, sort: Sort, args: readonly Expr[]): Expr =>
  symbol(`${set.name}!${measure}`, sort, args);

interface Described {
  readonly set: NamedSet;
  readonly element: Flat;
  readonly isNotEmpty: Expr;
  measure(measure: Measure, sort: Sort, ...more: Expr[]): Expr;
}

/** The named sets of one proof. */
export class NamedSets {
  readonly #byText = new Map<string, NamedSet>();
  readonly #byName = new Map<string, NamedSet>();

  /** For a counted set, the interval, listed set or product that it is drawn from, with the size of that. */
  readonly bases = new Map<NamedSet, { readonly set: NamedSet; readonly size: Expr }>();

  /** The set and the measure that a symbol stands for, if any. */
  meaningOf({ op, kind }: Expr): readonly [NamedSet, Measure] | undefined {
    if (kind !== 'symbol') return undefined;
    const [name = '', measure] = op.split('!');
    const set = this.#byName.get(name);
    return set && [set, measure as Measure];
  }

  /** `IsFiniteSet(s)`. */
  isFinite(s: Symbolic): Symbolic {
    return mapSet(s, (set) =>
      isFiniteSet(set)
        ? scalar(TRUE)
        : this.#describe(set, 'IsFiniteSet', ({ measure }) => scalar(measure('finite', 'Bool'))),
    );
  }

  /** `Cardinality(s)`, which is unspecified for an infinite set. */
  cardinality(s: Symbolic): Symbolic {
    return mapSet(s, (set) => {
      if (set.interval !== undefined) {
        const [low, high] = set.interval;
        return scalar(ite(le(low, high), plus(arithmetic('-', high, low), 1), num(0)));
      }
      if (set.listed !== undefined)
        return set.listed.reduce((count: Symbolic, v, i, all) => {
          const added = choice(has(listed(all.slice(0, i)), v), integer(0), integer(1));
          return withInteger(count, (m) => withInteger(added, (n) => scalar(arithmetic('+', m, n))));
        }, integer(0));
      return this.#describe(set, 'Cardinality', ({ set: named, element, measure }) => {
        this.#noteBase(named, element, set.base ?? set);
        return only(isFiniteSet(set) ? TRUE : measure('finite', 'Bool'), () => scalar(measure('size', 'Int')));
      });
    });
  }

  /** `CHOOSE x \in s : TRUE`. For an empty set it may be any value, which only the sort `Any` can express. */
  choose(s: Symbolic): Symbolic {
    return this.#describe(s, 'CHOOSE', ({ element, isNotEmpty, measure }) => {
      let index = 0;
      const chosen = mapLeaves(element, ({ sort }) => measure(`choice${index++}`, sort));
      return isOfSort(chosen, 'Any') ? chosen : only(isNotEmpty, () => chosen);
    });
  }

  /** `SelectSeq(s, keeps)`. */
  select(s: Sequence, keeps: Predicate): Symbolic {
    const indexes = filter(domainOf(s), (i) => keeps(withInteger(i, s.at)));
    return this.#describe(indexes, 'SelectSeq', ({ measure }) =>
      sequence(measure('size', 'Int'), (i) => s.at(measure('nth', 'Int', i))),
    );
  }

  #noteBase(named: NamedSet, element: Flat, base: SymbolicSet): void {
    if ((base.interval ?? base.listed ?? base.factors) === undefined) return;
    const fits = (v: Symbolic): boolean =>
      flatCases(v).some(([guard, flat]) => guard === TRUE && layoutOf(flat) === layoutOf(element));
    if (!samplesOf(base).every(fits)) return;
    const size = (base.factors ?? [base])
      .map((factor) => this.cardinality(factor))
      .reduce((a, b) => withInteger(a, (m) => withInteger(b, (n) => scalar(arithmetic('*', m, n)))));
    const member = has(base, element);
    if (!isOfSort(size, 'Int') || size.expr.free.size > 0 || member.isVague) return;
    const { set, args } = this.#name(element, simplify(member), true);
    if (args.length === 0) this.bases.set(named, { set, size: size.expr });
  }

  /** The result is specified only where the elements of the set are known exactly. */
  #describe(s: Symbolic, operator: string, use: (described: Described) => Symbolic): Symbolic {
    const samples = samplesOf(s);
    if (!samples.every(isFlat)) unsupported(`${operator} on a set whose elements hold sets, functions or sequences`);
    const layouts = layoutsAmong(samples);
    const common = [...layouts, integer(0)].find((a) => layouts.every((b) => coerced(b, a) !== undefined));
    const element = mapLeaves(common ?? scalar(variable('Any')), ({ sort }) => variable(sort));
    const leaves = leavesOf(element);
    const isIn = has(s, element);
    const isExact = and(
      forall(leaves, simplify(implies(may(isIn), must(isIn)))),
      every(s, (v) => or(...flatCases(v).flatMap(([guard, flat]) => (coerced(flat, element) ? [guard] : [])))),
    );
    return only(isExact, () => {
      const member = simplify(must(isIn));
      const { set, args } = this.#name(element, member, isFiniteSet(s));
      const measure: Described['measure'] = (name, sort, ...more) => measureOf(set, name, sort, [...args, ...more]);
      return use({ set, element, isNotEmpty: exists(leaves, member), measure });
    });
  }

  #name(element: Flat, formula: Expr, isBounded: boolean): { set: NamedSet; args: Expr[] } {
    const [leaves, layout] = [leavesOf(element), layoutOf(element)];
    // A quorum that is an action's parameter shares its functions with the quorums that quantifiers bind.
    const arrays = nodesOf([formula]).filter(({ kind, sort }) => kind === 'symbol' && arrayParts(sort) !== undefined);
    const args = [...[...formula.free].filter((v) => !leaves.includes(v)), ...arrays];
    const parameters = args.map(({ sort }) => variable(sort));
    const member = substitute(formula, args, parameters);
    const key = [layout, isBounded, ...args.map(({ sort }) => sort), print(member, [...leaves, ...parameters])].join();
    const name = `set${this.#byText.size}`;
    const set = this.#byText.get(key) ?? { name, layout, leaves, parameters, member, isFinite: isBounded };
    this.#byText.set(key, set);
    this.#byName.set(set.name, set);
    return { set, args };
  }
}
