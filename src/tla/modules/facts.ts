/** What the compiler must know about a term: its level, and how it uses locals. Computing it checks the levels. */

import { objectWords, reserve } from '../heap.js';
import { TlaError } from '../syntax/source.js';
import { dependencyOf } from './dependencies.js';
import { boundIn } from './substitute.js';
import { argOf, type Local, type Operator, type Term, type TermOf, variableDeclaredBy } from './terms.js';

export const levels = { constant: 0, state: 1, action: 2, temporal: 3 } as const;

export const levelNames = ['a constant', 'a state function', 'an action', 'a temporal formula'] as const;

export interface Facts {
  /** Locals count as constants. */
  readonly level: number;
  readonly free: ReadonlySet<Local>;
  /** The free locals that are evaluated in another state than the current one. */
  readonly primed: ReadonlySet<Local>;
  /** The free locals and LET definitions that every evaluation needs, so that they may be computed in advance. */
  readonly needed: ReadonlySet<Local | Operator>;
  readonly isImpure: boolean;
}

const nothing: ReadonlySet<never> = new Set();
const noFacts: Facts = { level: levels.constant, free: nothing, primed: nothing, needed: nothing, isImpure: false };

const both = <T>(a: ReadonlySet<T>, b: ReadonlySet<T>): ReadonlySet<T> =>
  a.size === 0 ? b : b.size === 0 ? a : new Set([...a, ...b]);

const without = <T>(set: ReadonlySet<T>, removed: readonly T[]): ReadonlySet<T> =>
  removed.some((item) => set.has(item)) ? new Set([...set].filter((item) => !removed.includes(item))) : set;

const joined = (a: Facts, b: Facts): Facts => ({
  level: Math.max(a.level, b.level),
  free: both(a.free, b.free),
  primed: both(a.primed, b.primed),
  needed: both(a.needed, b.needed),
  isImpure: a.isImpure || b.isImpure,
});

const optional = (facts: Facts): Facts => ({ ...facts, needed: nothing });

const binding = (facts: Facts, locals: readonly Local[]): Facts => ({
  ...facts,
  free: without(facts.free, locals),
  primed: without(facts.primed, locals),
  needed: without<Local | Operator>(facts.needed, locals),
});

const sizeOf = ({ level, free, primed, isImpure }: Facts): number => level + free.size + primed.size + Number(isImpure);

export class Analysis {
  readonly #facts = new Map<Term | Operator, Facts>();
  /**
   * The keys of `#facts` in the order of entry. Those that rest on a guess about a recursive operator are withdrawn.
   */
  readonly #log: (Term | Operator)[] = [];
  readonly #guesses = new Map<Operator, Facts>();
  readonly #recursive = new Set<Operator>();
  readonly #inlined = new Map<Term, Term>();

  /** Throws a `TlaError` if the term breaks a rule about levels. */
  of(term: Term): Facts {
    return this.#facts.get(term) ?? this.#record(term, this.#compute(term));
  }

  /** The facts of the operator's body, in which its parameters are free. */
  ofBody(operator: Operator): Facts {
    const known = this.#facts.get(operator);
    if (known !== undefined) return known;
    const guess = this.#guesses.get(operator);
    if (guess !== undefined) {
      this.#recursive.add(operator);
      return guess;
    }
    const least = variableDeclaredBy(operator) === undefined ? noFacts : { ...noFacts, level: levels.state };
    for (let guessed = least; ;) {
      this.#guesses.set(operator, guessed);
      const mark = this.#log.length;
      const facts = operator.body === undefined ? least : joined(optional(guessed), this.of(operator.body));
      this.#guesses.delete(operator);
      if (!this.#recursive.has(operator) || sizeOf(facts) === sizeOf(guessed)) return this.#record(operator, facts);
      for (const key of this.#log.splice(mark)) this.#facts.delete(key);
      guessed = optional(facts);
    }
  }

  /** Every cycle of definitions has at least one operator for which this is true. */
  isRecursive(operator: Operator): boolean {
    this.ofBody(operator);
    return this.#recursive.has(operator);
  }

  /** Whether the operator uses no local from around its definition. */
  isClosed(operator: Operator): boolean {
    return without(this.ofBody(operator).free, operator.parameters).size === 0;
  }

  /** Whether some argument cannot be passed as a value: TLA+ substitutes arguments, and they may end up primed. */
  needsSubstitution({ operator, args }: TermOf<'call'>): boolean {
    if (operator.body === undefined) return false;
    const { primed } = this.ofBody(operator);
    return args.some((arg, i) => {
      const { level } = this.of(arg);
      if (level >= levels.action || (level === levels.state && primed.has(operator.parameters[i] as Local)))
        return true;
      const parameters = arg.kind === 'binder' && arg.form === 'lambda' ? (arg.patterns[0]?.locals ?? []) : [];
      return parameters.some((local) => this.of(argOf(arg, 0)).primed.has(local));
    });
  }

  /** The operator's body with the call's arguments in it. */
  inlined(call: TermOf<'call'>): Term {
    const { parameters, body } = call.operator;
    const term =
      this.#inlined.get(call) ??
      (parameters.length === 0 ? (body as Term) : boundIn(body as Term, parameters, call.args));
    this.#inlined.set(call, term);
    return term;
  }

  #record(key: Term | Operator, facts: Facts): Facts {
    reserve(objectWords);
    this.#facts.set(key, facts);
    this.#log.push(key);
    return facts;
  }

  #atMost(term: Term, level: number, context: string): Facts {
    const facts = this.of(term);
    if (facts.level > level)
      throw new TlaError(
        term.span,
        `found ${levelNames[facts.level]} ${context}; expected at most ${levelNames[level]}`,
      );
    return facts;
  }

  #primed(term: Term, context: string): Facts {
    const facts = this.#atMost(term, levels.state, context);
    return {
      ...optional(facts),
      level: facts.level === levels.constant ? facts.level : levels.action,
      primed: facts.free,
    };
  }

  /** The facts of all arguments, of which the first `neededCount` are always evaluated. */
  #all(args: readonly Term[], neededCount: number): Facts {
    return args.reduce((sum, arg, i) => joined(sum, i < neededCount ? this.of(arg) : optional(this.of(arg))), noFacts);
  }

  #ofCall(call: TermOf<'call'>): Facts {
    const { operator, args } = call;
    if (operator.native !== undefined) {
      const facts = this.#all(args, args.length);
      const dependency = dependencyOf(call);
      if (dependency === 'level' || dependency === 'search')
        return joined(facts, { ...noFacts, level: levels.state, isImpure: true });
      return operator.native.isImpure ? { ...facts, isImpure: true } : facts;
    }
    for (const arg of args) this.of(arg);
    const body = this.ofBody(operator);
    const isInlined =
      this.needsSubstitution(call) && !this.isRecursive(operator) && variableDeclaredBy(operator) === undefined;
    if (isInlined) return this.of(this.inlined(call));
    let facts = binding(body, operator.parameters);
    if (args.length === 0 && operator.isNested) facts = { ...facts, needed: both(facts.needed, new Set([operator])) };
    // A module's constant definition is evaluated once, even if it prints or draws a random element. A LET's is not.
    const isRepeated = operator.isNested && facts.isImpure;
    if (args.length === 0 && facts.level === levels.constant && facts.free.size === 0 && !isRepeated) return noFacts;
    for (const [i, arg] of args.entries()) {
      const parameter = operator.parameters[i] as Local;
      if (!body.free.has(parameter)) continue;
      const own = body.needed.has(parameter) ? this.of(arg) : optional(this.of(arg));
      facts = joined(facts, body.primed.has(parameter) ? { ...own, primed: own.free } : own);
    }
    return facts;
  }

  #ofTemporal(term: Term): Facts {
    const operand = argOf(term, 0);
    const facts = this.of(operand);
    const [symbol, allowed, example] =
      term.kind === 'always' ? ['[]', 'square', '[][A]_v'] : ['<>', 'angle', '<><<A>>_v'];
    if (facts.level === levels.action && operand.kind !== allowed)
      throw new TlaError(operand.span, `found an action under ${symbol}; expected the form ${example}`);
    return { ...optional(facts), level: levels.temporal };
  }

  #ofLogic(term: Term): Facts {
    const facts = this.#all(term.args, 1);
    const action = term.args.find((arg) => this.of(arg).level === levels.action);
    if (facts.level === levels.temporal && action !== undefined)
      throw new TlaError(
        action.span,
        'found an action beside a temporal formula; expected the form [][A]_v or <><<A>>_v',
      );
    return facts;
  }

  #compute(term: Term): Facts {
    const { args } = term;
    switch (term.kind) {
      case 'local': {
        const own = new Set([term.local]);
        return joined({ ...noFacts, free: own, needed: own }, this.#all(args, 0));
      }
      case 'call':
        return this.#ofCall(term);
      case 'let': {
        for (const operator of term.operators) this.ofBody(operator);
        const facts = this.of(argOf(term, 0));
        return { ...facts, needed: without<Local | Operator>(facts.needed, term.operators) };
      }
      case 'binder': {
        const body = binding(
          optional(this.of(argOf(term, -1))),
          term.patterns.flatMap(({ locals }) => locals),
        );
        return joined(this.#all(args.slice(0, -1), 1), body);
      }
      case 'prime':
        return this.#primed(argOf(term, 0), 'under a prime');
      case 'unchanged':
        return this.#primed(argOf(term, 0), 'after UNCHANGED');
      case 'square':
      case 'angle':
        return joined(
          optional(this.#atMost(argOf(term, 0), levels.action, 'with a subscript')),
          this.#primed(argOf(term, 1), 'as a subscript'),
        );
      case 'enabled': {
        const facts = this.#atMost(argOf(term, 0), levels.action, 'after ENABLED');
        return { ...optional(facts), level: Math.min(facts.level, levels.state) };
      }
      case 'compose': {
        for (const arg of args) this.#atMost(arg, levels.action, 'beside \\cdot');
        const facts = this.#all(args, 0);
        return { ...facts, level: levels.action, primed: facts.free };
      }
      case 'always':
      case 'eventually':
        return this.#ofTemporal(term);
      case 'weakFair':
      case 'strongFair':
        return { ...this.#all(args, 0), level: levels.temporal };
      case 'unsupported':
        return term.isTemporal ? { ...noFacts, level: levels.temporal } : noFacts;
      case 'and':
      case 'or':
      case 'implies':
      case 'if':
      case 'case':
        return this.#ofLogic(term);
      default:
        return this.#all(args, args.length);
    }
  }
}
