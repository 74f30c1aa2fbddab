/** Membership, quantification, equality and function application, which are defined in terms of each other. */
import {
  and,
  type Expr,
  existingText,
  exists,
  FALSE,
  ite,
  le,
  not,
  num,
  or,
  same,
  TRUE,
  UNKNOWN,
} from '../logic/expr.js';
import { unsupported } from '../refusal.js';
import { boxed, flatCases, isFlat } from './flat.js';
import { binder, type Supply } from './supply.js';
import {
  cases,
  casesOf,
  choice,
  type Definite,
  type Guarded,
  integer,
  isOfSort,
  itemAt,
  keyAt,
  map,
  mapping,
  only,
  type Scalar,
  type Sequence,
  type Symbolic,
  type SymbolicSet,
  scalar,
  sequence,
  shapeOf,
  test,
  under,
  unspecified,
  usedAs,
} from './value.js';

/** A test on values. */
export type Predicate = (value: Symbolic) => Expr;

const testSet = (s: Symbolic, f: (set: SymbolicSet) => Expr): Expr =>
  test(usedAs(s, 'set'), (set) => (set.kind === 'set' ? f(set) : UNKNOWN));

/** `x \in s`. */
export const has = (s: Symbolic, x: Symbolic): Expr =>
  testSet(s, (set) => test(set.isOfSets === true ? usedAs(x, 'set') : x, set.has));

/** The forms of the elements of `s`. Where `s` is not known to be a set, it may have any elements. */
export const formsOf = (s: Symbolic, supply: Supply): Guarded[] => {
  const [guard, set] = casesOf(usedAs(s, 'set')).find(([, v]) => v.kind === 'set') ?? [FALSE];
  const forms = set?.kind === 'set' ? under(guard, set.forms(supply)) : [];
  forms.push([and(not(guard), UNKNOWN), unspecified()]);
  return forms.filter(([g]) => g !== FALSE);
};

/** `\E x \in s : p(x)`. */
export const some = (s: Symbolic, p: Predicate): Expr =>
  testSet(s, (set) => {
    const supply = binder();
    const bodies = formsOf(set, supply).map(([guard, v]) => and(guard, p(v)));
    return or(...bodies.map((body) => exists(supply.variables(), body)));
  });

/** `\A x \in s : p(x)`. */
export const every = (s: Symbolic, p: Predicate): Expr => not(some(s, (v) => not(p(v))));

/** `a \subseteq b`. */
export const subset = (a: Symbolic, b: Symbolic): Expr => (a === b ? TRUE : every(a, (x) => has(b, x)));

/** The set with these forms. `quickTest` may decide membership without a quantifier. */
export const generated = (forms: SymbolicSet['forms'], quickTest?: (x: Definite) => Expr | undefined): SymbolicSet => {
  const set: SymbolicSet = { kind: 'set', forms, has: (x) => quickTest?.(x) ?? some(set, (v) => equal(v, x)) };
  return set;
};

/** `{a, b, ...}`. */
export const listed = (items: readonly Symbolic[]): SymbolicSet => ({
  ...generated(() => items.map((v) => [TRUE, v])),
  listed: items,
  isFinite: true,
});

/** The integers that satisfy `p`. */
export const integers = (p: (n: Expr) => Expr): SymbolicSet =>
  generated(
    (supply) => [[p(supply.get('Int')), scalar(supply.get('Int'))]],
    (x) => (isOfSort(x, 'Int') ? p(x.expr) : undefined),
  );

/** Quantifiers over intervals with at most this many elements are expanded. */
const expandedMax = 4;

/** `low..high`. */
export const interval = (low: Expr, high: Expr): SymbolicSet => {
  const set = integers((n) => and(le(low, n), le(n, high)));
  const length = Number(high.value) - Number(low.value) + 1;
  const each = (): Guarded[] => Array.from({ length }, (_, i) => [TRUE, integer(Number(low.value) + i)]);
  return { ...set, forms: length <= expandedMax ? each : set.forms, interval: [low, high], isFinite: true };
};

/** Applies an operator that is specified only for sequences. */
export const withSequence = (v: Symbolic, f: (s: Sequence) => Symbolic): Symbolic =>
  map(usedAs(v, 'function'), (x) => {
    if (x.kind === 'sequence') return f(x);
    if (x.kind === 'struct' && x.fields === undefined)
      return f(sequence(num(x.items.length), (i) => cases(x.items.map((item, j) => [same(i, num(j + 1)), item]))));
    if (x.kind !== 'function') return unspecified();
    return map(x.domain, (domain) => {
      if (domain.kind !== 'set' || domain.interval?.[0] !== num(1))
        return unsupported('this function as a sequence', 'write its domain as 1..n');
      const [, high] = domain.interval;
      return f(sequence(ite(le(num(0), high), high, num(0)), (i) => x.at(scalar(i))));
    });
  });

/** `DOMAIN v`. */
export const domainOf = (v: Symbolic): Symbolic =>
  map(usedAs(v, 'function'), (f) => {
    if (f.kind === 'function') return f.domain;
    if (f.kind === 'sequence') return interval(num(1), f.length);
    if (f.kind !== 'struct') return unspecified();
    return f.fields === undefined ? interval(num(1), num(f.items.length)) : listed(f.items.map((_, i) => keyAt(f, i)));
  });

/** `v[key]`. */
export const apply = (v: Symbolic, key: Symbolic): Symbolic =>
  map(usedAs(v, 'function'), (f) =>
    map(key, (x) => {
      if (f.kind === 'function') return only(has(f.domain, x), () => f.at(x));
      if (f.kind === 'scalar' || f.kind === 'set') return unspecified();
      if (f.kind === 'struct' && f.fields !== undefined) {
        if (!isOfSort(x, 'Str') && !isOfSort(x, 'Any')) return unspecified();
        return cases(f.items.map((item, i) => [equal(x, keyAt(f, i)), item]));
      }
      usedAs(key, 'Int');
      return isOfSort(x, 'Int') ? withSequence(f, (s) => only(has(domainOf(s), x), () => s.at(x.expr))) : unspecified();
    }),
  );

/** `[v EXCEPT ![key] = update(@)]`. */
export const except = (v: Symbolic, key: Symbolic, update: (old: Symbolic) => Symbolic): Symbolic =>
  map(usedAs(v, 'function'), (f) =>
    map(key, (x) => {
      const at = (k: Symbolic, old: Symbolic): Symbolic => {
        const isHit = equal(k, x);
        return isHit === FALSE ? old : choice(isHit, update(old), old);
      };
      if (f.kind === 'struct') return { ...f, items: f.items.map((old, i) => at(keyAt(f, i), old)) };
      if (f.kind === 'sequence') return sequence(f.length, (i) => at(scalar(i), f.at(i)));
      return f.kind === 'function' ? mapping(f.domain, (k) => at(k, f.at(k))) : unspecified();
    }),
  );

/** Whether the value is a function, which includes records and sequences. */
export const isFunction = ({ kind }: Definite): boolean => kind !== 'scalar' && kind !== 'set';

/**
 * Whether `x` equals a value of another kind. Kinds are assumed to be disjoint, except that the empty string is the
 * empty sequence. An inferred kind decides nothing, because the comparison suggests that the inference is wrong.
 */
export const acrossKinds = (x: Definite, isOtherFunction: boolean): Expr => {
  if (isOfSort(x, 'Any') || ('isInferred' in x && x.isInferred === true)) return UNKNOWN;
  const empty = existingText('');
  return isOtherFunction && empty !== undefined && isOfSort(x, 'Str') ? and(same(x.expr, empty), UNKNOWN) : FALSE;
};

/** Only flat values can be boxed. Another value is known to differ only through a fact such as `Nil \notin S`. */
const equalToAny = ({ expr, exclusions = [] }: Scalar, v: Definite): Expr => {
  const differences = isFlat(v) ? [] : exclusions.map(({ constant, set }) => and(same(expr, constant), has(set(), v)));
  const otherwise = and(not(or(...differences)), UNKNOWN);
  const outsiders = exclusions.filter(({ sort }) => sort !== undefined && isOfSort(v, sort));
  const isEqual = flatCases(v).reduceRight((rest, [guard, x]) => ite(guard, same(expr, boxed(x)), rest), otherwise);
  return outsiders.reduce((f, { constant }) => and(not(same(expr, constant)), f), isEqual);
};

const lengthOf = (v: Definite): Expr | undefined => {
  if (v.kind === 'sequence') return v.length;
  return v.kind === 'struct' && v.fields === undefined ? num(v.items.length) : undefined;
};

const equalFunctions = (a: Definite, b: Definite): Expr => {
  if (a.kind === 'struct' && b.kind === 'struct')
    return shapeOf(a) === shapeOf(b) ? and(...a.items.map((item, i) => equal(item, itemAt(b, i)))) : FALSE;
  if (b.kind === 'struct') return equalFunctions(b, a);
  const [m, n] = [lengthOf(a), lengthOf(b)];
  const domains = m !== undefined && n !== undefined ? same(m, n) : equal(domainOf(a), domainOf(b));
  if (domains === FALSE) return FALSE;
  const values = every(domainOf(a), (key) => equal(apply(a, key), apply(b, key)));
  return and(domains, values);
};

const equalDefinite = (a: Definite, b: Definite): Expr => {
  if (a === b) return TRUE;
  if (a.kind === 'scalar' && isOfSort(b, a.expr.sort)) return same(a.expr, b.expr);
  if (isOfSort(a, 'Any')) return equalToAny(a, b);
  if (isOfSort(b, 'Any')) return equalDefinite(b, a);
  if (a.kind === 'set' && b.kind === 'set') return and(subset(a, b), subset(b, a));
  if (isFunction(a) && isFunction(b)) return equalFunctions(a, b);
  return or(acrossKinds(a, isFunction(b)), acrossKinds(b, isFunction(a)));
};

/** `v = w`. */
export const equal = (v: Symbolic, w: Symbolic): Expr =>
  v === w ? TRUE : test(v, (a) => test(w, (b) => equalDefinite(a, b)));
