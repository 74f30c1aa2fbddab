/** The built-in operators that the prover supports. */
import { and, arithmetic, type Expr, FALSE, ite, le, lt, not, num, plus, same, symbol, TRUE } from '../logic/expr.js';
import { unsupported } from '../refusal.js';
import {
  acrossKinds,
  apply,
  domainOf,
  equal,
  every,
  generated,
  has,
  integers,
  interval,
  isFunction,
  listed,
  some,
  subset,
  withSequence,
} from '../symbolic/operations.js';
import { filter, image, innerForms, powerSet, sequenceSet, union } from '../symbolic/sets.js';
import {
  choice,
  integer,
  isOfSort,
  mapping,
  mapSet,
  only,
  type Sequence,
  type Symbolic,
  scalar,
  sequence,
  stored,
  truth,
  withInteger,
} from '../symbolic/value.js';
import type { NamedSets } from './named-sets.js';

type Builtin = (...args: Symbolic[]) => Symbolic;
type Builtins = Readonly<Record<string, Builtin>>;

const onIntegers =
  (f: (a: Expr, b: Expr) => Symbolic): Builtin =>
  (a, b) =>
    withInteger(a, (x) => withInteger(b, (y) => f(x, y)));

const onSequences =
  (f: (s: Sequence, t: Sequence) => Symbolic): Builtin =>
  (a, b) =>
    withSequence(a, (s) => withSequence(b, (t) => f(s, t)));

/** For `b > 0`. Solvers are weak at a variable divisor, so the cases that occur in a ring are written out. */
const modulo = (a: Expr, b: Expr): Expr => {
  const general = arithmetic('mod', a, b);
  if (b.kind === 'literal') return general;
  return ite(and(le(num(0), a), lt(a, b)), a, ite(same(a, b), num(0), ite(same(a, num(-1)), plus(b, -1), general)));
};

const power = (base: Expr, { value }: Expr): Symbolic => {
  if (typeof value !== 'number' || value < 0 || value > 64)
    return unsupported('this exponent', 'use a number from 0 to 64');
  const result = new Array<Expr>(value).fill(base).reduce((a, b) => arithmetic('*', a, b), num(1));
  return only(value > 0 ? TRUE : not(same(base, num(0))), () => scalar(result));
};

/** The sort `Str` has only the module's literals, so an arbitrary string is an `Any`. */
const strings = (): Symbolic => {
  const isString = (e: Expr): Expr => symbol('isString', 'Bool', [e]);
  return generated(
    (supply) => [[isString(supply.get('Any')), scalar(supply.get('Any'))]],
    (x) => {
      if (isOfSort(x, 'Str')) return TRUE;
      return isOfSort(x, 'Any') || isFunction(x) ? undefined : acrossKinds(x, false);
    },
  );
};

const core: Builtins = {
  BOOLEAN: () => listed([scalar(FALSE), scalar(TRUE)]),
  STRING: strings,
  '=': (a, b) => scalar(equal(a, b)),
  '#': (a, b) => scalar(not(equal(a, b))),
  '<=>': (a, b) => scalar(same(truth(a), truth(b))),
  '\\in': (x, s) => scalar(has(s, x)),
  '\\notin': (x, s) => scalar(not(has(s, x))),
  '\\subseteq': (a, b) => scalar(subset(a, b)),
  '\\cup': (a, b) => mapSet(a, (s) => mapSet(b, (t) => union(s, t))),
  '\\cap': (a, b) => mapSet(a, (s) => filter(s, (x) => has(b, x))),
  '\\': (a, b) => mapSet(a, (s) => filter(s, (x) => not(has(b, x)))),
  SUBSET: (s) => mapSet(s, powerSet),
  UNION: (sets) =>
    generated(
      (supply) => innerForms(sets, supply),
      (x) => some(sets, (s) => has(s, x)),
    ),
  DOMAIN: domainOf,
};

const numbers: Builtins = {
  Nat: () => integers((n) => le(num(0), n)),
  Int: () => integers(() => TRUE),
  '+': onIntegers((a, b) => scalar(arithmetic('+', a, b))),
  '-': onIntegers((a, b) => scalar(arithmetic('-', a, b))),
  '*': onIntegers((a, b) => scalar(arithmetic('*', a, b))),
  '^': onIntegers(power),
  '-.': (a) => withInteger(a, (n) => scalar(arithmetic('-', num(0), n))),
  '\\div': onIntegers((a, b) => only(lt(num(0), b), () => scalar(arithmetic('div', a, b)))),
  '%': onIntegers((a, b) => only(lt(num(0), b), () => scalar(modulo(a, b)))),
  '<': onIntegers((a, b) => scalar(lt(a, b))),
  '>': onIntegers((a, b) => scalar(lt(b, a))),
  '<=': onIntegers((a, b) => scalar(le(a, b))),
  '>=': onIntegers((a, b) => scalar(le(b, a))),
  '..': onIntegers(interval),
};

const functions: Builtins = {
  Seq: sequenceSet,
  Len: (v) => withSequence(v, (s) => scalar(s.length)),
  Append: (v, x) =>
    withSequence(v, (s) => sequence(plus(s.length, 1), (i) => choice(le(i, s.length), s.at(i), stored(x)))),
  Head: (v) => apply(v, integer(1)),
  Tail: (v) =>
    withSequence(v, (s) => only(le(num(1), s.length), () => sequence(plus(s.length, -1), (i) => s.at(plus(i, 1))))),
  '\\o': onSequences((s, t) =>
    sequence(arithmetic('+', s.length, t.length), (i) =>
      choice(le(i, s.length), s.at(i), t.at(arithmetic('-', i, s.length))),
    ),
  ),
  SubSeq: (v, from, to) =>
    onIntegers((m, n) =>
      withSequence(v, (s) =>
        sequence(ite(le(m, n), arithmetic('-', n, plus(m, -1)), num(0)), (i) =>
          apply(s, scalar(arithmetic('+', i, plus(m, -1)))),
        ),
      ),
    )(from, to),
  Range: (f) => image([domainOf(f)], ([key]) => apply(f, key as Symbolic)),
  ':>': (key, v) => mapping(listed([key]), () => stored(v)),
  '@@': (f, g) =>
    mapping(union(domainOf(f), domainOf(g)), (key) => choice(has(domainOf(f), key), apply(f, key), apply(g, key))),
};

/** The operators whose arguments are all values, by name. */
export const builtinsOf = (named: NamedSets): ReadonlyMap<string, Builtin> => {
  const extreme = (order: string): Builtin => {
    const isAhead = numbers[order] as Builtin;
    return (s) => named.choose(filter(s, (x) => every(s, (y) => truth(isAhead(x, y)))));
  };
  const others: Builtins = {
    Cardinality: (s) => named.cardinality(s),
    IsFiniteSet: (s) => named.isFinite(s),
    Max: extreme('>='),
    Min: extreme('<='),
    Assert: (condition) => only(truth(condition), () => scalar(TRUE)),
    Print: (_, result) => result,
    PrintT: () => scalar(TRUE),
    TLCEval: (v) => v,
  };
  return new Map(Object.entries({ ...core, ...numbers, ...functions, ...others }));
};
