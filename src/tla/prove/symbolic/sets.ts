/** The set constructors of TLA+, and the choice of an arbitrary element. */
import { and, type Expr, FALSE, forall, implies, ite, le, must, not, num, or, TRUE, UNKNOWN } from '../logic/expr.js';
import { unsupported } from '../refusal.js';
import {
  coerced,
  combinations,
  type Flat,
  flatCases,
  isFlat,
  layoutOf,
  layoutsAmong,
  leavesOf,
  overlap,
} from './flat.js';
import {
  acrossKinds,
  apply,
  domainOf,
  equal,
  every,
  formsOf,
  generated,
  has,
  isFunction,
  type Predicate,
  subset,
  withSequence,
} from './operations.js';
import { binder, type Supply, symbols } from './supply.js';
import {
  cases,
  choice,
  type Guarded,
  isOfSort,
  itemAt,
  keyAt,
  mapping,
  oneOf,
  type Scalar,
  type Symbolic,
  type SymbolicSet,
  scalar,
  sequence,
  shapeOf,
  struct,
  truth,
  under,
  unspecified,
  usedAs,
} from './value.js';

/** Whether the value is a set that is finite by construction. */
export const isFiniteSet = (s: Symbolic): boolean => s.kind === 'set' && s.isFinite === true;

/** Values that show which structures the elements of `s` have. They must not appear in a formula. */
export const samplesOf = (s: Symbolic): Symbolic[] => formsOf(s, symbols('sample')).map(([, v]) => v);

/** Like `formsOf`, with one form for all scalars of a sort. */
const compactForms = (s: Symbolic, supply: Supply): Guarded[] => {
  let forms = formsOf(s, supply);
  for (const sort of ['Any', 'Str', 'Int', 'Bool']) {
    const alike = forms.flatMap(([, v]) => (isOfSort(v, sort) ? [v] : []));
    if (alike.length < 2) continue;
    const v = oneOf(alike, supply.sub('c').get(sort));
    const part = generated((inner) => formsOf(s, inner).filter(([, w]) => isOfSort(w, sort)));
    const others = forms.filter(([, w]) => !isOfSort(w, sort));
    forms = [[has(others.length === 0 ? s : part, v), v], ...others];
  }
  return forms;
};

/** An arbitrary element of `s`, and the condition under which it is one. */
export const pick = (s: Symbolic, supply: Supply): Guarded => {
  const forms = compactForms(s, supply);
  const isRecord = ([, v]: Guarded): boolean => v.kind === 'struct' && isFlat(v);
  const records = generated((inner) => formsOf(s, inner).filter(isRecord));
  // An element that is both an `Any` and a record is represented as the record, whose fields can be read.
  const [first, ...rest] = forms.map(
    ([g, v]): Guarded => [isOfSort(v, 'Any') && forms.some(isRecord) ? and(g, not(must(has(records, v)))) : g, v],
  );
  return rest.reduce(([g, v], [h, w], i) => {
    const isTaken = supply.sub(`is${i}`).get('Bool');
    return [ite(isTaken, h, g), choice(isTaken, w, v)];
  }, first ?? [FALSE, unspecified()]);
};

/** The forms of one element from each set. */
export const rowsOf = (sets: readonly Symbolic[], supply: Supply): Guarded<Symbolic[]>[] =>
  combinations(sets.map((s, i) => compactForms(s, supply.sub(i))));

/** `{x \in s : p(x)}`. */
export const filter = (s: Symbolic, p: Predicate): SymbolicSet => ({
  kind: 'set',
  has: (x) => {
    const isIn = has(s, x);
    return isIn === FALSE ? FALSE : and(isIn, p(x));
  },
  forms: (supply) => formsOf(s, supply).map(([guard, v]) => [and(guard, p(v)), v]),
  isFinite: isFiniteSet(s),
  base: s.kind === 'set' ? (s.base ?? s) : undefined,
});

/** `a \cup b`. */
export const union = (a: Symbolic, b: Symbolic): SymbolicSet => ({
  kind: 'set',
  has: (x) => or(has(a, x), has(b, x)),
  forms: (supply) => [...formsOf(a, supply.sub('l')), ...formsOf(b, supply.sub('r'))],
  isFinite: isFiniteSet(a) && isFiniteSet(b),
  base: a.kind === 'set' ? a.base : undefined,
});

/** `{f(x, y) : x \in S, y \in T}`. */
export const image = (sets: readonly Symbolic[], f: (row: Symbolic[]) => Symbolic): SymbolicSet => ({
  ...generated((supply) => rowsOf(sets, supply).map(([guard, row]) => [guard, f(row)])),
  isFinite: sets.every(isFiniteSet),
});

/** The forms of `UNION sets`. */
export const innerForms = (sets: Symbolic, supply: Supply): Guarded[] =>
  formsOf(sets, supply.sub('o')).flatMap(([guard, s], i) => under(guard, formsOf(s, supply.sub(`u${i}`))));

/** `S \X T`, or `[a : S, b : T]` if there are `fields`. */
export const product = (sets: readonly Symbolic[], fields?: readonly string[]): SymbolicSet => {
  const like = struct(sets, fields);
  const all = image(sets, (row) => struct(row, fields));
  return {
    ...all,
    factors: sets,
    has: (x) => {
      if (x.kind === 'struct')
        return shapeOf(x) === shapeOf(like) ? and(...sets.map((s, i) => has(s, itemAt(x, i)))) : FALSE;
      if (isFunction(x))
        return and(equal(domainOf(x), domainOf(like)), ...sets.map((s, i) => has(s, apply(x, keyAt(like, i)))));
      return isOfSort(x, 'Any') && samplesOf(all).every(isFlat) ? all.has(x) : acrossKinds(x, false);
    },
  };
};

/** An arbitrary table whose keys are flat elements of a set. It has separate unknowns for each layout of key. */
interface Table {
  /** Whether every choice of the unknowns describes a real table. */
  readonly isReal: Expr;
  /** The entry for a key, built from its unknowns. It is unspecified for a key that cannot be looked up. */
  at(key: Symbolic, entry: (supply: Supply) => Symbolic): Symbolic;
}

const tableOver = (samples: readonly Symbolic[], supply: Supply): Table => {
  const layouts = layoutsAmong(samples);
  // If one key had two entries, a quantifier could make them differ, and would find a witness that does not exist.
  // Symbols are safe: there, the extra freedom only weakens a hypothesis.
  const isAmbiguous = layouts.some((a, i) => layouts.slice(0, i).some((b) => overlap(a, b)));
  const normalized = (key: Flat): Flat | undefined => {
    if (layouts.some((layout) => layoutOf(layout) === layoutOf(key))) return key;
    return layouts.map((layout) => coerced(key, layout)).find((v) => v !== undefined);
  };
  return {
    isReal: supply.isBound && isAmbiguous ? UNKNOWN : TRUE,
    at: (key, entry) =>
      cases(
        flatCases(key).map(([guard, flat]) => {
          const v = normalized(flat);
          return [guard, v === undefined ? unspecified() : entry(supply.sub(layoutOf(v), leavesOf(v)))];
        }),
      ),
  };
};

const isMarked = (table: Table, key: Symbolic): Expr => truth(table.at(key, (entry) => scalar(entry.membership())));

/** An arbitrary subset of a set of flat values is a relation. */
const flatSubset = (s: Symbolic, table: Table): SymbolicSet => {
  const relation = filter(s, (x) => isMarked(table, x));
  const search = generated(relation.forms);
  return {
    ...relation,
    has: (x) => (isMarked(table, x) === UNKNOWN && has(s, x) !== FALSE ? search : relation).has(x),
  };
};

/** In an arbitrary subset, the elements that hold sets or functions are numbered by a new sort, like quorums in Ivy. */
const indexedSubset = (s: Symbolic, table: Table, supply: Supply): Guarded => {
  const nestedForms = (inner: Supply): Guarded[] => formsOf(s, inner).filter(([, v]) => !isFlat(v));
  const { length } = nestedForms(symbols('sample'));
  const entriesOf = (indexes: Supply): { isUsed: Expr; form: Guarded }[] =>
    Array.from({ length }, (_, i) => {
      const entry = supply.sub(`e${i}`, [indexes.sub(`i${i}`).get(`X${supply.path}.${i}`)]);
      const forms = nestedForms(entry);
      if (forms.length !== length) unsupported('subsets of this set');
      return { isUsed: entry.sub('used').get('Bool'), form: forms[i] as Guarded };
    });
  const hasFlat = samplesOf(s).some(isFlat);
  const flatForms = (inner: Supply): Guarded[] =>
    formsOf(s, inner).flatMap(([guard, v]): Guarded[] => (isFlat(v) ? [[and(guard, isMarked(table, v)), v]] : []));
  const set = generated((inner) => [
    ...(hasFlat ? flatForms(inner.sub('flat')) : []),
    ...entriesOf(inner).map(({ isUsed, form }): Guarded => [isUsed, form[1]]),
  ]);
  const all = binder();
  return [and(...entriesOf(all).map(({ isUsed, form }) => forall(all.variables(), implies(isUsed, form[0])))), set];
};

/** `SUBSET s`. */
export const powerSet = (s: Symbolic): SymbolicSet => {
  let samples: Symbolic[] | undefined;
  return {
    kind: 'set',
    has: (x) => (x.kind === 'set' ? subset(x, s) : acrossKinds(x, false)),
    forms: (supply) => {
      samples ??= samplesOf(s);
      const table = tableOver(samples, supply);
      if (samples.every(isFlat)) return [[table.isReal, flatSubset(s, table)]];
      if (supply.isBound) unsupported('a quantifier over sets whose elements hold sets, functions or sequences');
      return [indexedSubset(s, table, supply)];
    },
    isFinite: isFiniteSet(s),
    isOfSets: true,
  };
};

/** `[domain -> range]`. */
export const functionSet = (domain: Symbolic, range: Symbolic): SymbolicSet => ({
  kind: 'set',
  has: (x) => {
    if (!isFunction(x)) return acrossKinds(x, true);
    const values = every(domain, (key) => has(range, apply(x, key)));
    return and(equal(domainOf(x), usedAs(domain, 'set')), values);
  },
  forms: (supply) => {
    const samples = samplesOf(domain);
    if (!samples.every(isFlat)) unsupported('a set of functions whose arguments hold sets, functions or sequences');
    const table = tableOver(samples, supply);
    const isInRange = every(domain, (key) => truth(table.at(key, (entry) => scalar(pick(range, entry)[0]))));
    return [[and(table.isReal, isInRange), mapping(domain, (key) => table.at(key, (entry) => pick(range, entry)[1]))]];
  },
  isFinite: isFiniteSet(domain) && isFiniteSet(range),
});

/** `Seq(s)`. */
export const sequenceSet = (s: Symbolic): SymbolicSet => {
  const atEachIndex = (q: Symbolic, p: (index: Expr) => Expr): Expr => every(domainOf(q), (i) => p((i as Scalar).expr));
  return {
    kind: 'set',
    has: (x) => {
      if (x.kind === 'struct') return x.fields === undefined ? and(...x.items.map((item) => has(s, item))) : FALSE;
      if (!isFunction(x)) return acrossKinds(x, true);
      return truth(withSequence(x, (q) => scalar(atEachIndex(q, (i) => has(s, q.at(i))))));
    },
    forms: (supply) => {
      const entry = (i: Expr): Guarded => pick(s, supply.sub('at', [i]));
      const q = sequence(supply.sub('len').get('Int'), (i) => entry(i)[1]);
      const isInRange = atEachIndex(q, (i) => entry(i)[0]);
      return [[and(le(num(0), q.length), isInRange), q]];
    },
  };
};
