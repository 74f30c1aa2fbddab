/**
 * The solver gets no quantifiers. Each quantifier and each sum is an unknown, which this file constrains with true
 * instances of axioms at the keys that the query mentions. So `unsat` is a proof, and `sat` proves nothing.
 */
import * as T from './terms.js';

const constants = new Map<string, T.Unknown>();

const constant = (name: string): T.Term => T.app(constants.getOrInsertComputed(name, () => T.declare('Int')));

/** Frees the constants of earlier proofs. */
export const forgetConstants = (): void => constants.clear();

/**
 * Replaces the quantifiers that a goal must prove by constants. Conjuncts share constants, because a refutation needs
 * only one conjunct. It needs every disjunct, so those get different constants.
 */
const opened = (goal: T.Term, position: string): T.Term => {
  if (!goal.isQuantified) return goal;
  if (goal.op === 'and') return T.and(...goal.args.map((part) => opened(part, position)));
  if (goal.op === 'or') {
    let count = 0;
    const isOpened = (part: T.Term): boolean => part.isQuantified && part.op !== 'not';
    return T.or(...goal.args.map((part) => (isOpened(part) ? opened(part, `${position}|${count++}`) : part)));
  }
  if (goal.op !== 'all') return goal;
  const key = constant(`goal ${T.tableOf(goal).id} ${position.replace(/(\|0)+$/, '')}`);
  return T.implies(T.memberAt(goal, key), opened(T.bodyAt(goal, key), `${position}.`));
};

/** A formula that is unsatisfiable only if `goal` holds for all values of its free variables. */
export const refutationOf = (goal: T.Term): T.Term => {
  let closed = goal;
  for (let level = 0; closed.free !== 0; level++) closed = T.substitute(closed, level, constant(`variable ${level}`));
  return T.not(opened(closed, ''));
};

/** The signs with which a formula occurs, as bits. */
const signs = { positive: 1, negative: 2, both: 3 } as const;

/** These limits only lose proofs. */
const factsMax = 6000;
const rowsInSumMax = 6;
const comparedSumsMax = 40;

const weight = (sum: T.Binder, key: T.Term): T.Term => T.ite(T.memberAt(sum, key), T.bodyAt(sum, key), T.ZERO);
const refutedAt = (binder: T.Binder, key: T.Term): T.Term =>
  T.and(T.memberAt(binder, key), T.not(T.bodyAt(binder, key)));

/** A product of two unknowns, or a division by one. The solver is slow on them, so it gets only linear facts. */
export const isNonlinear = (term: T.Term): boolean =>
  term.op === 'mul' || (term.op === 'div' && T.arg(term, 1).op !== 'int');

const factorBounds = [0n, 1n, 1000n, 1_000_000n, -1_000_000n];

const arithmeticFacts = (term: T.Term): readonly T.Term[] => {
  const [a, b] = term.args as readonly [T.Term, T.Term];
  if (term.op === 'div') return [T.implies(T.lt(T.ZERO, b), T.inSpan(T.mul(b, term), a, T.add(T.mul(b, term), b)))];
  const factsOf = (x: T.Term, y: T.Term): readonly T.Term[] => {
    const own = [x.range.min, x.range.max]
      .filter((bound) => bound !== undefined)
      .filter((bound) => bound * bound < 2n ** 80n);
    // The sign of (x - bound) * y follows from those of its factors.
    const signs = [...new Set(own.length === 2 ? [0n, ...own] : factorBounds)].map(T.int).flatMap((bound) => {
      const [left, whole] = [T.sub(x, bound), T.sub(term, T.mul(bound, y))];
      const isNatural = (value: T.Term, sign: number): T.Term => T.le(T.ZERO, T.mul(T.int(sign), value));
      return [1, -1].flatMap((p) =>
        [1, -1].map((q) => T.implies(T.and(isNatural(left, p), isNatural(y, q)), isNatural(whole, p * q))),
      );
    });
    if (x.op !== 'lin') return signs;
    const parts = x.factors.map((factor, i) => T.mul(T.int(factor), T.mul(T.arg(x, i), y)));
    return [...signs, T.eq(term, T.add(T.mul(T.int(x.constant), y), ...parts))];
  };
  return [...factsOf(a, b), ...factsOf(b, a)];
};

/** The instances of axioms that some formulas need. */
export class Instances {
  readonly facts: T.Term[] = [];
  /** The terms whose range the solver cannot derive. */
  readonly bounded: T.Term[] = [];
  readonly #signs = new Map<T.Term, number>();
  readonly #keys = new Map<T.Unknown, Set<T.Term>>();
  readonly #done = new Set<string>();
  readonly #universals: T.Binder[] = [];
  readonly #sums: T.Binder[] = [];
  /** The keys that only axioms about sums mention. */
  readonly #helpers = new Set<T.Term>();
  readonly #literals = new Set<T.Term>([T.text('')]);
  readonly #textFunctions = new Set<T.Unknown>();

  constructor(formulas: readonly T.Term[], rounds: number) {
    for (const formula of formulas) this.#visit(formula, signs.positive);
    for (let round = 0; round < rounds; round++) {
      this.#boundSums(round === 0);
      this.#instantiate();
    }
    this.#boundSums(rounds === 0);
    this.#compareSums();
    // A function's value for a literal may be a new literal.
    this.#evaluateLiterals();
    this.#evaluateLiterals();
  }

  /** The keys of `table` that the formulas mention. */
  keysOf(table: T.Unknown): readonly T.Term[] {
    if (!table.isInterval) return [...(this.#keys.get(table) ?? [])];
    return [...new Set([...this.#keys].flatMap(([other, keys]) => (other.length ? [...keys] : [])))];
  }

  #isNew(name: string): boolean {
    return this.#done.size < this.#done.add(name).size;
  }

  #assert(formula: T.Term): void {
    if (formula === T.TRUE) return;
    this.facts.push(formula);
    this.#visit(formula, signs.positive);
  }

  /** An axiom about `atom` does not count as an occurrence of `atom` with the other sign. */
  #assertAbout(atom: T.Term, formula: T.Term): void {
    const before = this.#signs.get(atom) ?? 0;
    this.#signs.set(atom, signs.both);
    this.#assert(formula);
    this.#signs.set(atom, before);
  }

  #visit(term: T.Term, sign: number): void {
    const before = this.#signs.get(term) ?? 0;
    const added = (term.sort === 'Int' || term.op === 'app' ? signs.both : sign) & ~before;
    if (added === 0) return;
    this.#signs.set(term, before | added);
    if (['app', 'sum', 'peak', 'mul'].includes(term.op)) this.bounded.push(term);
    if (T.isBinder(term)) this.#visitBinder(term, added);
    else if (term.op === 'pick') this.#visitPick(term, term.isFirst);
    else if (term.op === 'not') this.#visit(T.arg(term, 0), added === signs.both ? added : signs.both - added);
    else {
      if (term.op === 'text') this.#literals.add(term);
      if (term.op === 'app') this.#visitApplication(term);
      if (isNonlinear(term)) for (const fact of arithmeticFacts(term)) this.#assert(fact);
      for (const part of term.args) this.#visit(part, term.op === 'and' || term.op === 'or' ? added : signs.both);
    }
  }

  #visitApplication(term: T.Application): void {
    const { tables, text, fact } = term.fn;
    for (const [i, key] of term.args.entries()) {
      const table = tables?.[i];
      if (table !== undefined) this.#keys.getOrInsertComputed(table, () => new Set()).add(key);
    }
    if (text?.takes.length === 1 && text.takes[0] === 'string') this.#textFunctions.add(term.fn);
    if (fact !== undefined) this.#assert(fact(term));
  }

  #visitBinder(binder: T.Binder, sign: number): void {
    if (binder.op === 'sum') {
      this.#sums.push(binder);
      return;
    }
    const witness = constant(`witness ${binder.id}`);
    if (binder.op === 'peak') {
      this.#assert(T.all(binder.level, T.arg(binder, 0), T.le(T.arg(binder, 1), binder)));
      this.#assert(T.or(T.eq(binder, T.ZERO), T.eq(binder, weight(binder, witness))));
      return;
    }
    if (sign & signs.positive) this.#universals.push(binder);
    if (sign & signs.negative) this.#assertAbout(binder, T.or(binder, refutedAt(binder, witness)));
  }

  #visitPick(key: T.Term, isFirst: boolean): void {
    const binder = T.arg(key, 0);
    if (binder.op !== 'all') return;
    const earlier = T.implies(T.lt(T.variable(binder.level), key), T.arg(binder, 1));
    const isLowest = isFirst ? T.all(binder.level, T.arg(binder, 0), earlier) : T.TRUE;
    this.#assert(T.or(binder, T.and(refutedAt(binder, key), isLowest)));
  }

  #instantiate(): void {
    const keys = new Map([...this.#keys.keys()].map((table) => [table, this.keysOf(table)]));
    // An instance may add a nested quantifier, which this loop then reaches too.
    for (const binder of this.#universals) {
      if (this.facts.length >= factsMax) return;
      const table = T.tableOf(binder);
      for (const key of keys.getOrInsertComputed(table, () => this.keysOf(table)))
        if (this.#isNew(`${binder.id} ${key.id}`))
          this.#assertAbout(binder, T.implies(binder, T.not(refutedAt(binder, key))));
    }
  }

  #helper(name: string): T.Term {
    const key = constant(name);
    this.#helpers.add(key);
    return key;
  }

  #boundSums(isFirstRound: boolean): void {
    for (const sum of [...this.#sums]) {
      if (!this.#isNew(`sum ${sum.id}`)) continue;
      const keys = this.keysOf(T.tableOf(sum))
        .filter((key) => !this.#helpers.has(key))
        .slice(0, rowsInSumMax);
      const isRepeated = (key: T.Term, i: number): T.Term => T.or(...keys.slice(0, i).map((other) => T.eq(key, other)));
      const some = T.add(...keys.map((key, i) => T.ite(isRepeated(key, i), T.ZERO, weight(sum, key))));
      // Without a negative row, a sum is at least that of some distinct rows.
      const hasNegative = T.lt(weight(sum, this.#helper(`low ${sum.id}`)), T.ZERO);
      this.#assert(T.or(hasNegative, T.and(T.le(T.ZERO, sum), T.le(some, sum))));
      // A positive sum has a positive row.
      if (isFirstRound)
        this.#assert(T.or(T.le(sum, T.ZERO), T.lt(T.ZERO, weight(sum, this.#helper(`high ${sum.id}`)))));
      // A count is at most the number of rows.
      const member = T.arg(sum, 0);
      if (T.isWithin(T.arg(sum, 1), 0, 1)) this.#assert(T.le(sum, T.lengthIn(member) ?? sum));
    }
  }

  /** Two sums differ only if they differ at some key. */
  #compareSums(): void {
    const sums = this.#sums.slice(0, comparedSumsMax);
    for (const [i, a] of sums.entries())
      for (const b of sums.slice(0, i)) {
        if (T.tableOf(a) !== T.tableOf(b)) continue;
        const key = this.#helper(`between ${a.id} ${b.id}`);
        this.#assert(T.implies(T.lt(a, b), T.lt(weight(a, key), weight(b, key))));
        this.#assert(T.implies(T.lt(b, a), T.lt(weight(b, key), weight(a, key))));
      }
  }

  #evaluateLiterals(): void {
    for (const fn of [...this.#textFunctions])
      for (const literal of [...this.#literals])
        if (this.#isNew(`text ${fn.id} ${literal.id}`)) this.#assert(valueForLiterals(fn, [literal]));
  }
}

/** Says that the string function `fn` has its real value for the literals `args`. */
export const valueForLiterals = (fn: T.Unknown, args: readonly T.Term[]): T.Term => {
  const result = fn.text?.real(args.map((literal) => (literal.op === 'text' ? literal.value : undefined)));
  const call = T.app(fn, args);
  if (typeof result === 'boolean') return T.iff(call, T.bool(result));
  return T.eq(call, typeof result === 'string' ? T.text(result) : T.int(result as number));
};
