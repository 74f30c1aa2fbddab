/**
 * A small finite universe, in which quantifiers and named sets can be expanded. It cuts off the integers, so its models
 * are only candidates for a counterexample. No proof depends on this directory.
 */
import type { Measure, NamedSet, NamedSets } from '../encoding/named-sets.js';
import {
  allTexts,
  and,
  arithmetic,
  arrayParts,
  conjuncts,
  type Expr,
  FALSE,
  ite,
  le,
  literal,
  num,
  operand,
  or,
  rebuilt,
  type Sort,
  same,
  symbol,
  TRUE,
} from '../logic/expr.js';
import { TooLarge } from '../refusal.js';
import { isBox } from '../symbolic/flat.js';
import { isMembership } from '../symbolic/supply.js';

/** The size of a universe. */
export interface Size {
  /** The number of model values. */
  readonly atoms: number;
  /** The largest integer in a state, unless the universe is wide. */
  readonly top: number;
  /** Whether integers may be large, and a constant of unknown structure may be a string or a number. */
  readonly isWide?: boolean;
}

/** Values for bound variables. */
export type Assignment = ReadonlyMap<Expr, Expr>;

const rowsMax = 5000;
const workMax = 300_000;

const rowsOf = (lists: readonly (readonly Expr[])[]): Expr[][] =>
  lists.reduce<Expr[][]>(
    (rows, list) => {
      if (rows.length * list.length > rowsMax) throw new TooLarge();
      return rows.flatMap((row) => list.map((e) => [...row, e]));
    },
    [[]],
  );

const firstOf = (options: readonly (readonly [Expr, Expr])[], otherwise: Expr): Expr =>
  options.reduceRight((rest, [condition, value]) => ite(condition, value, rest), otherwise);

/** The elements of each sort. */
export class Universe {
  readonly size: Size;
  /** The string, number or Boolean that an element of `Any` stands for. The other elements are model values. */
  readonly unboxed = new Map<Expr, Expr>();
  /** Stands for every boxed value that is no element. */
  readonly outside = literal('outside', 'Any', 'outside');
  readonly #elements = new Map<Sort, readonly Expr[]>();
  readonly #arrays = new Map<Expr, readonly Expr[]>();

  /** `nodes` are those of the formulas that will be expanded. */
  constructor(size: Size, nodes: readonly Expr[]) {
    this.size = size;
    const written = size.isWide ? nodes.flatMap(({ value }) => (typeof value === 'number' ? [value] : [])) : [];
    const numbers = [
      ...Array.from({ length: size.top + 5 }, (_, i) => i - 2),
      ...written.flatMap((n) => [n - 1, n, n + 1]),
    ];
    this.#elements.set('Int', [...new Set(numbers)].sort((a, b) => a - b).map(num));
    this.#elements.set('Bool', [FALSE, TRUE]).set('Str', allTexts());
    for (const [content] of size.isWide ? nodes.filter(isBox).map(({ args }) => args) : [])
      if (content !== undefined && content.sort !== 'Any')
        for (const e of content.kind === 'literal' ? [content] : this.elementsOf(content.sort))
          this.unboxed.set(literal(`boxed${e.id}`, 'Any', `boxed${e.id}`), e);
    this.#elements.set('Any', [...this.#numbered('Any', size.atoms), ...this.unboxed.keys()]);
  }

  /** What a quantifier over the sort ranges over. Throws `TooLarge`. */
  elementsOf(sort: Sort): readonly Expr[] {
    const elements = this.#elements.get(sort) ?? this.#list(sort);
    this.#elements.set(sort, elements);
    return elements;
  }

  /** Whether a state may hold this value. */
  admits(e: Expr): Expr {
    if (e.sort === 'Any') return same(same(e, this.outside), FALSE);
    if (e.sort !== 'Int') return TRUE;
    const [low, high] = this.size.isWide ? [-(2 ** 50), 2 ** 50] : [-1, this.size.top];
    return and(le(num(low), e), le(e, num(high)));
  }

  /** Whether a set may hold this value. */
  lists(e: Expr): Expr {
    if (e.sort !== 'Int' || !this.size.isWide) return this.admits(e);
    return or(...this.elementsOf('Int').map((n) => same(e, n)));
  }

  /** The element of `Any` for the argument of a box. */
  box(content: Expr | undefined): Expr {
    const options = [...this.unboxed].filter(([, { sort }]) => sort === content?.sort);
    return firstOf(
      options.map(([element, e]) => [same(content as Expr, e), element]),
      this.outside,
    );
  }

  /** An entry of an array that is one of the elements; `undefined` for an array that is a symbol. */
  entryOf(array: Expr, index: Expr): Expr | undefined {
    if (array.op === 'ite') {
      const [yes, no] = [1, 2].map((i) => this.entryOf(operand(array, i), index));
      return yes && no && ite(operand(array, 0), yes, no);
    }
    const entries = this.#arrays.get(array);
    if (entries === undefined) return undefined;
    const options = this.#indexesOf(index.sort).map((e, i) => [same(index, e), entries[i] as Expr] as const);
    return firstOf(options, this.elementsOf((entries[0] as Expr).sort)[0] as Expr);
  }

  #indexesOf(sort: Sort): readonly Expr[] {
    return this.elementsOf(sort).filter((e) => this.admits(e) === TRUE);
  }

  #numbered(sort: Sort, length: number): Expr[] {
    return Array.from({ length }, (_, i) => literal(`${sort}_${i + 1}`, sort, `${i + 1}`));
  }

  #list(sort: Sort): Expr[] {
    const parts = arrayParts(sort);
    if (parts === undefined) return this.#numbered(sort, Math.min(this.size.atoms, 3));
    const rows = rowsOf(this.#indexesOf(parts[0]).map(() => this.#indexesOf(parts[1])));
    const arrays = this.#numbered(sort, rows.length);
    for (const [i, array] of arrays.entries()) this.#arrays.set(array, rows[i] as Expr[]);
    return arrays;
  }
}

/** Removes the quantifiers from expressions. If `interpret` gives literals, it evaluates them. Throws `TooLarge`. */
export class Expander {
  readonly #universe: Universe;
  readonly #named: NamedSets;
  readonly #interpret: (application: Expr) => Expr;
  readonly #done = new Map<string, Expr>();
  #workLeft: number;

  /** `share` scales the limit on work. */
  constructor(universe: Universe, named: NamedSets, interpret: (application: Expr) => Expr, share = 1) {
    this.#workLeft = share * workMax;
    this.#universe = universe;
    this.#named = named;
    this.#interpret = interpret;
  }

  /** `e` without quantifiers or variables. */
  expand(e: Expr, assignment: Assignment = new Map()): Expr {
    if (e.kind === 'literal') return e;
    if (e.kind === 'variable') return assignment.get(e) as Expr;
    let key = `${e.id}`;
    for (const v of e.free) key += `,${assignment.get(v)?.id}`;
    const result = this.#done.get(key) ?? this.#compute(e, assignment);
    this.#done.set(key, result);
    return result;
  }

  /** Whether some values of `variables` satisfy all `parts`. It calls `found` with each assignment that may do so. */
  search(
    variables: readonly Expr[],
    parts: readonly Expr[],
    assignment: Assignment,
    found?: (a: Assignment) => void,
  ): Expr {
    if (--this.#workLeft < 0) throw new TooLarge();
    const later = parts.filter(({ free }) => variables.some((v) => free.has(v)));
    const now = this.#junction(
      FALSE,
      parts.filter((part) => !later.includes(part)),
      assignment,
    );
    const [v, ...rest] = variables;
    if (now === FALSE) return now;
    if (v === undefined) {
      found?.(assignment);
      return now;
    }
    const elements = this.#universe.elementsOf(v.sort);
    return and(now, or(...elements.map((e) => this.search(rest, later, new Map(assignment).set(v, e), found))));
  }

  #junction(decisive: Expr, parts: readonly Expr[], assignment: Assignment): Expr {
    const results: Expr[] = [];
    for (const part of parts) if (results.at(-1) !== decisive) results.push(this.expand(part, assignment));
    return decisive === FALSE ? and(...results) : or(...results);
  }

  #compute(e: Expr, assignment: Assignment): Expr {
    if (--this.#workLeft < 0) throw new TooLarge();
    if (e.op === 'exists') return this.search(e.bound, conjuncts(operand(e, 0)), assignment);
    if (e.op === 'and' || e.op === 'or') return this.#junction(e.op === 'or' ? TRUE : FALSE, e.args, assignment);
    const args = e.args.map((arg) => this.expand(arg, assignment));
    if (e.op === 'select') {
      const [array, index] = args as [Expr, Expr];
      return this.#universe.entryOf(array, index) ?? this.#apply(symbol(array.op, e.sort, [index]));
    }
    if (e.kind !== 'symbol' || arrayParts(e.sort) !== undefined) return rebuilt(e, args);
    if (isBox(e)) return this.#universe.box(args[0]);
    const meaning = this.#named.meaningOf(e);
    return meaning === undefined ? this.#apply(rebuilt(e, args)) : this.#measure(...meaning, args, e.sort);
  }

  #apply(application: Expr): Expr {
    if (!isMembership(application.op)) return this.#interpret(application);
    const fits = and(...application.args.map((arg) => this.#universe.lists(arg)));
    return fits === FALSE ? FALSE : and(fits, this.#interpret(application));
  }

  /** Like the model checker, CHOOSE takes the least element. */
  #measure({ leaves, parameters, member }: NamedSet, measure: Measure, args: readonly Expr[], sort: Sort): Expr {
    if (measure === 'finite') return TRUE;
    const options: [Expr, Expr][] = [];
    let count = num(0);
    for (const row of rowsOf(leaves.map((leaf) => this.#universe.elementsOf(leaf.sort)))) {
      const values = [...row, ...args];
      const isIn = this.expand(member, new Map([...leaves, ...parameters].map((v, i) => [v, values[i] as Expr])));
      count = arithmetic('+', count, ite(isIn, num(1), num(0)));
      if (measure === 'nth') options.push([and(isIn, same(count, args.at(-1) as Expr)), row[0] as Expr]);
      else if (measure !== 'size') options.push([isIn, row[Number(measure.slice('choice'.length))] as Expr]);
    }
    return measure === 'size' ? count : firstOf(options, this.#universe.elementsOf(sort)[0] as Expr);
  }
}
