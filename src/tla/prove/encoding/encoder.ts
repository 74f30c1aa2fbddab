/** Evaluates linked terms symbolically. It infers no types: a variable has whatever value its state gives it. */
import { argOf, type Operator, type Term, type TermOf, type Variable } from '../../modules/terms.js';
import { elementsOf } from '../../values/expect.js';
import type { Atom, Value } from '../../values/value.js';
import { and, type Expr, FALSE, hintOf, implies, not, num, or, TRUE, text, UNKNOWN } from '../logic/expr.js';
import { Refusal, TooLarge, unsupported } from '../refusal.js';
import { apply, domainOf, equal, every, except, interval, listed, some, withSequence } from '../symbolic/operations.js';
import { filter, functionSet, image, product } from '../symbolic/sets.js';
import {
  choice,
  integer,
  isOfSort,
  mapping,
  mapSet,
  only,
  type Symbolic,
  scalar,
  stored,
  struct,
  truth,
  unspecified,
} from '../symbolic/value.js';
import {
  type Bindings,
  bind,
  builtinOf,
  type Closure,
  closed,
  invoked,
  lookUp,
  partOf,
  partsOf,
  unfold,
} from './closure.js';
import { Constants, everything, type Shape } from './constants.js';
import { NamedSets } from './named-sets.js';
import { builtinsOf } from './operators.js';

/** The values of the variables that have one. */
export type SymbolicState = ReadonlyMap<Variable, Symbolic>;

/** A state, or a step if it has `next`, with the values of the definitions that have been evaluated in it. */
export interface Frame {
  readonly state: SymbolicState;
  readonly next: Frame | undefined;
  readonly cache: WeakMap<object, Symbolic>;
}

/** The frame of a state or a step. */
export const frameOf = (state: SymbolicState, next?: SymbolicState): Frame => ({
  state,
  next: next && frameOf(next),
  cache: new WeakMap(),
});

/** A variable was read before it had a value. */
export class Unassigned extends Refusal {
  readonly variable: Variable;

  constructor(variable: Variable) {
    super(`the variable ${variable.name} has no value here; give it one first, with = or \\in`);
    this.variable = variable;
  }
}

const literalOf = (value: Value): Symbolic => {
  if (typeof value === 'boolean') return scalar(value ? TRUE : FALSE);
  return typeof value === 'number' ? integer(value) : scalar(text((value as Atom).text));
};

const fieldsOf = (term: Term): string[] =>
  elementsOf((argOf(term, 0) as TermOf<'value'>).value).map((field) => (field as Atom).text);

const componentsOf = (tuple: Symbolic, length: number): Symbolic[] =>
  Array.from({ length }, (_, i) => apply(tuple, integer(i + 1)));

/** The body of a binder, with one value for each of its patterns. */
export const bodyOf = (term: TermOf<'binder'>, outer: Bindings, row: readonly Symbolic[]): Closure => ({
  term: argOf(term, -1),
  scope: term.patterns.slice(0, row.length).reduce((scope, { locals, isTuple }, i) => {
    const v = row[i] as Symbolic;
    return bind(scope, locals, isTuple ? componentsOf(v, locals.length) : [v]);
  }, outer),
});

const evaluationsMax = 20_000_000;

/** Turns terms into symbolic values. Its methods throw a `Refusal` or a `Restart`. */
export class Encoder {
  readonly named = new NamedSets();
  readonly constants: Constants;
  readonly #builtins = builtinsOf(this.named);
  readonly #constantFrame = frameOf(new Map());
  readonly #isConstant: (term: Term) => boolean;
  #names = 0;
  #evaluations = 0;

  /** `isConstant` says whether a closed term mentions no variable. */
  constructor(assumptions: readonly Term[], shapes: Map<Operator, Shape>, isConstant: (term: Term) => boolean) {
    this.constants = new Constants(assumptions, shapes, (closure) => this.value(closure, this.#constantFrame));
    this.#isConstant = isConstant;
  }

  /** A new name for a supply of symbols. */
  freshName(name: string): string {
    return `${hintOf(name)}~${this.#names++}`;
  }

  /** The truth value of a term. */
  formula(closure: Closure, frame: Frame): Expr {
    return this.at(closure.term, () => truth(this.#evaluate(closure, frame)));
  }

  /** The value of a term. */
  value(closure: Closure, frame: Frame): Symbolic {
    return this.at(closure.term, () => this.#evaluate(closure, frame));
  }

  /** Runs `work`. A refusal that has no place yet gets that of `term`. */
  at<T>({ span }: Term, work: () => T): T {
    try {
      if (++this.#evaluations > evaluationsMax) throw new TooLarge();
      return work();
    } catch (error) {
      if (error instanceof Refusal && !span.source.isBuiltIn) error.span ??= span;
      throw error;
    }
  }

  /** The domains of a binder. It is unknown whether `<<x, y>> \in S` covers the elements of S that are no pairs. */
  domainsOf(term: TermOf<'binder'>, scope: Bindings, frame: Frame): Symbolic[] {
    return term.args.slice(0, -1).map((arg, i) => {
      const [domain, pattern] = [this.value({ term: arg, scope }, frame), term.patterns[i]];
      if (pattern?.isTuple !== true) return domain;
      const indexes = interval(num(1), num(pattern.locals.length));
      return filter(domain, (v) => or(equal(domainOf(v), indexes), UNKNOWN));
    });
  }

  #evaluate(closure: Closure, frame: Frame): Symbolic {
    const { term } = closure;
    const inner = unfold(closure);
    if (inner === undefined) return this.#primitive(closure, frame);
    if (term.args.length > 0) return this.value(inner, frame);
    const isClosed = inner.scope === undefined;
    const key = isClosed ? inner.term : inner;
    const home = isClosed && this.#isConstant(inner.term) ? this.#constantFrame : frame;
    const value = home.cache.get(key) ?? this.value(inner, home);
    home.cache.set(key, value);
    return value;
  }

  #primitive(closure: Closure, frame: Frame): Symbolic {
    const { term, scope } = closure;
    const value = (index: number, at = frame): Symbolic => this.value(partOf(closure, index), at);
    const values = (from = 0): Symbolic[] => term.args.slice(from).map((_, i) => value(from + i));
    switch (term.kind) {
      case 'value':
        return literalOf(term.value);
      case 'local':
        return lookUp(scope, term.local) as Symbolic;
      case 'call':
        return this.#call(term.operator, partsOf(closure), frame);
      case 'if':
      case 'case':
        return this.#arms(partsOf(closure), frame);
      case 'set':
        return listed(values().map(stored));
      case 'tuple':
        return struct(values().map(stored));
      case 'product':
        return product(values());
      case 'record':
        return struct(values(1).map(stored), fieldsOf(term));
      case 'recordSet':
        return product(values(1), fieldsOf(term));
      case 'functionSet':
        return functionSet(value(0), value(1));
      case 'index': {
        const target = value(0);
        if (isOfSort(target, 'Str') && argOf(term, 0).kind === 'value') unsupported('the characters of a string');
        return apply(target, value(1));
      }
      case 'prime':
        return value(0, frame.next ?? unsupported('a prime in a state predicate'));
      case 'binder':
        return this.#binder(term, scope, frame, this.domainsOf(term, scope, frame));
      case 'unsupported':
        if (term.unbounded === undefined) throw new Refusal(term.sentence);
        return this.#unbounded(term.unbounded, scope, frame);
      default:
        return scalar(this.#connective(closure, frame));
    }
  }

  #connective(closure: Closure, frame: Frame): Expr {
    const holds = (index: number): Expr => this.formula(partOf(closure, index), frame);
    const isUnchanged = (index: number): Expr => {
      const next = frame.next ?? unsupported('an action in a state predicate');
      return equal(this.value(partOf(closure, index), next), this.value(partOf(closure, index), frame));
    };
    const { kind, args } = closure.term;
    switch (kind) {
      case 'and':
        return args.reduce((all, _, i) => (all === FALSE ? all : and(all, holds(i))), TRUE);
      case 'or':
        return args.reduce((any, _, i) => (any === TRUE ? any : or(any, holds(i))), FALSE);
      case 'not':
        return not(holds(0));
      case 'implies': {
        const premise = holds(0);
        return premise === FALSE ? TRUE : implies(premise, holds(1));
      }
      case 'unchanged':
        return isUnchanged(0);
      case 'square': {
        const stutters = isUnchanged(1);
        return stutters === TRUE ? TRUE : or(stutters, holds(0));
      }
      case 'angle':
        return and(holds(0), not(isUnchanged(1)));
      default:
        return unsupported('a temporal operator here', 'state a liveness claim with --liveness');
    }
  }

  /** Guards and values in turn, then the default. TLA+ does not order CASE arms, so an overlap is unspecified. */
  #arms(parts: readonly Closure[], frame: Frame): Symbolic {
    const guards = parts.filter((_, i) => i % 2 === 0 && i + 1 < parts.length).map((g) => this.formula(g, frame));
    const from = (arm: number): Symbolic => {
      const guard = guards[arm];
      const part = parts[guard === undefined ? 2 * arm : 2 * arm + 1];
      if (part === undefined) return unspecified();
      if (guard === undefined) return this.value(part, frame);
      if (guard === FALSE) return from(arm + 1);
      const isAlone = not(or(...guards.slice(arm + 1)));
      const value = isAlone === TRUE ? this.value(part, frame) : only(isAlone, () => this.value(part, frame));
      return guard === TRUE ? value : choice(guard, value, from(arm + 1));
    };
    return from(0);
  }

  #call(operator: Operator, args: readonly Closure[], frame: Frame): Symbolic {
    const { declares, name } = operator;
    const values = (): Symbolic[] => args.map((arg) => this.value(arg, frame));
    if (declares === 'constant')
      return args.length === 0 ? this.constants.valueOf(operator) : this.constants.applied(operator, values());
    if (declares !== undefined) {
      const value = frame.state.get(declares);
      if (value === undefined) throw new Unassigned(declares);
      return value;
    }
    if (name !== 'SelectSeq') return (this.#builtins.get(name) ?? unsupported(`the operator ${name}`))(...values());
    const [items, keeps] = args as [Closure, Closure];
    return withSequence(this.value(items, frame), (s) =>
      this.named.select(s, (item) => this.formula(invoked(keeps, [item]), frame)),
    );
  }

  #unbounded(term: TermOf<'binder'>, scope: Bindings, frame: Frame): Symbolic {
    const refuse = (): never => unsupported('this quantifier or CHOOSE without a domain', 'write x \\in S');
    if (term.patterns.some(({ isTuple }) => isTuple)) refuse();
    if (term.form !== 'choose') {
      const domains = term.patterns.map(() => everything('Any', { onUse: refuse }));
      return this.#binder(term, scope, frame, domains);
    }
    const body = argOf(term, 0);
    const [left] = body.args;
    if (builtinOf(body) !== '\\notin' || left?.kind !== 'local' || left.local !== term.patterns[0]?.locals[0]) refuse();
    if (!this.#isConstant(argOf(body, 1))) refuse();
    return this.constants.outsiderOf(term, this.value(closed(argOf(body, 1)), this.#constantFrame));
  }

  #binder(term: TermOf<'binder'>, scope: Bindings, frame: Frame, domains: readonly Symbolic[]): Symbolic {
    const body = (...row: Symbolic[]): Symbolic => stored(this.value(bodyOf(term, scope, row), frame));
    const holds = (...row: Symbolic[]): Expr => this.formula(bodyOf(term, scope, row), frame);
    const quantified = (quantifier: typeof some, row: readonly Symbolic[]): Expr => {
      const domain = domains[row.length];
      return domain === undefined ? holds(...row) : quantifier(domain, (v) => quantified(quantifier, [...row, v]));
    };
    const updated = (f: Symbolic, [key, ...path]: readonly Symbolic[]): Symbolic =>
      key === undefined ? body(f) : except(f, key, (old) => updated(old, path));
    const [first, ...rest] = domains as [Symbolic, ...Symbolic[]];
    switch (term.form) {
      case 'forall':
        return scalar(quantified(every, []));
      case 'exists':
        return scalar(quantified(some, []));
      case 'filter':
        return mapSet(first, (set) => filter(set, holds));
      case 'map':
        return image(domains, (row) => body(...row));
      case 'function':
      case 'recursiveFunction':
        if (rest.length === 0) return mapping(first, body);
        return mapping(product(domains), (key) => body(...componentsOf(key, domains.length)));
      case 'except':
        return updated(first, rest);
      case 'choose':
        return mapSet(first, (set) => this.named.choose(filter(set, holds)));
      default:
        return unsupported('a LAMBDA here');
    }
  }
}
