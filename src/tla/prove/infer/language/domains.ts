/** What a lemma may quantify over: a constant set, the messages of one kind, or the positions of a sequence. */
import { applies, boundTo, builtin, indexed, readBy, substituted } from './formula.js';
import { type Patterns, type Place, placesIn, sortsIn, testsFor } from './patterns.js';
import { keyOf } from './print.js';
import type { Bound, Formula, Sort, Type } from './tree.js';
import { isTuple, membersOf, scalarOf } from './types.js';

/** `bound \in set`. The set may depend on earlier variables. */
export interface Range {
  readonly bound: Bound;
  readonly set: Formula;
}

/** One quantifier of a lemma. It may bind several variables, as in `\A n \in Nodes : \A m \in inbox[n]`. */
export interface Quantifier {
  readonly ranges: readonly Range[];
  /** They select one kind of message. */
  readonly tests: readonly Formula[];
  /** The terms that stand for the bound values. */
  readonly terms: readonly Place[];
}

export interface Domain extends Quantifier {
  readonly id: number;
  /** The sort, if it ranges over a constant set. */
  readonly sort: Sort | undefined;
}

const termOf = (formula: Formula, type: Type): Place => ({ formula, type, holes: [], needs: [] });

/** A copy of the domain with variables of its own. */
export const quantifierOver = ({ ranges, tests, terms }: Quantifier): Quantifier => {
  const copies = new Map(ranges.map(({ bound }) => [bound, boundTo({ ...bound })]));
  const copy = (formula: Formula): Formula => substituted(formula, copies);
  return {
    ranges: ranges.map(({ bound, set }) => ({ bound: copies.get(bound)?.bound as Bound, set: copy(set) })),
    tests: tests.map(copy),
    terms: terms.map((term) => ({ ...term, formula: copy(term.formula), needs: term.needs.map(copy) })),
  };
};

/** The ranges that lead to a place, if each of its holes is a plain element of a sort. */
const rangesTo = ({ holes, needs }: Place): Range[] | undefined => {
  const ranges = holes.flatMap((bound) =>
    bound.type.kind === 'scalar' && bound.type.sort !== undefined ? [{ bound, set: bound.type.sort.set }] : [],
  );
  return needs.length === 0 && ranges.length === holes.length ? ranges : undefined;
};

/** A short tuple of model values is better served by one quantifier for each position. */
const isMessage = (type: Type): boolean =>
  type.kind === 'structure' &&
  (!isTuple(type) || type.fields.size > 4 || sortsIn(type).some(({ set }) => applies(set, 'Nat', 'Int')));

const quantifiersIn = (place: Place): Quantifier[] => {
  const { formula, type } = place;
  const outer = rangesTo(place);
  if (outer === undefined || formula.kind === 'defined') return [];
  const keys = outer.map(({ bound }) => termOf(boundTo(bound), bound.type));
  if (type.kind === 'sequence') {
    const bound: Bound = { type: type.key };
    const terms = [
      termOf(boundTo(bound), type.key),
      ...placesIn(termOf(indexed(formula, boundTo(bound)), type.value), true),
    ];
    return [{ ranges: [...outer, { bound, set: builtin('DOMAIN', formula) }], tests: [], terms: [...keys, ...terms] }];
  }
  if (type.kind !== 'set' || type.within !== undefined) return [];
  if (
    type.element.kind === 'scalar' &&
    type.element.sort !== undefined &&
    applies(type.element.sort.set, 'Nat', 'Int')
  ) {
    const bound: Bound = { type: type.element };
    return [
      { ranges: [...outer, { bound, set: formula }], tests: [], terms: [...keys, termOf(boundTo(bound), bound.type)] },
    ];
  }
  return membersOf(type.element).flatMap((variant) => {
    if (variant.kind !== 'structure' || !isMessage(variant)) return [];
    const bound: Bound = { type: variant };
    return {
      ranges: [...outer, { bound, set: formula }],
      tests: testsFor(boundTo(bound), variant, type.element),
      terms: [...keys, ...placesIn(termOf(boundTo(bound), variant), true)],
    };
  });
};

/** The sorts that are worth a quantifier. An infinite sort is, only if the state is indexed by it or has sets of it. */
const sortsOf = ({ places, all }: Patterns): Sort[] => {
  const keys = places.flatMap(({ holes, needs, type }) => [
    ...(needs.length === 0 ? holes.flatMap((hole) => sortsIn(hole.type)) : []),
    ...(type.kind === 'set' ? sortsIn(type.element) : []),
  ]);
  const others = [...places, ...all.flatMap(({ holes }) => holes)].flatMap(({ type }) => sortsIn(type));
  const sorts = [...keys, ...others.filter((sort) => !sort.isInteger)].filter(({ set }) => readBy(set).length === 0);
  return sorts.filter(
    (sort, i) => sorts.findIndex((other) => other.family === sort.family && keyOf(other.set) === keyOf(sort.set)) === i,
  );
};

export const domainsOf = (patterns: Patterns): Domain[] => {
  const ofSorts = sortsOf(patterns).map((sort) => {
    const bound: Bound = { type: scalarOf(sort) };
    return { sort, ranges: [{ bound, set: sort.set }], tests: [], terms: [termOf(boundTo(bound), bound.type)] };
  });
  const ofState = patterns.places.flatMap(quantifiersIn).map((quantifier) => ({ ...quantifier, sort: undefined }));
  return [...ofSorts, ...ofState].map((domain, id) => ({ ...domain, id }));
};
