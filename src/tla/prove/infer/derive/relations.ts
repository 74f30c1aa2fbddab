/**
 * Sees the state as relations, so that a lemma does not depend on how the module stores a fact. A vote is a row of a
 * node, a ballot and a value, whether it is a record, a tuple, a tagged packet, or an entry of a node's set or map.
 */
import { type Quantifier, quantifierOver, type Range } from '../language/domains.js';
import {
  allOf,
  applies,
  binder,
  boundTo,
  builtin,
  capitalized,
  indexed,
  keyOfField,
  literal,
  substituted,
} from '../language/formula.js';
import { type Place, testsFor } from '../language/patterns.js';
import { keyOf } from '../language/print.js';
import type { Bound, Formula, Type } from '../language/tree.js';
import { isTuple, membersOf, scalarOf, tagOf } from '../language/types.js';

/** Its `terms` are its columns. */
export interface Relation extends Quantifier {
  /** What a lemma's name calls it. */
  readonly topic: string;
  /** The columns that are keys of functions, such as the node that holds the row. */
  readonly keys: readonly Place[];
  /** The type of the element, if the last range is over a set in the state. */
  readonly element?: Type | undefined;
  /** The relation whose rows hold its rows, if it is a part of a packet. */
  readonly parent?: Relation | undefined;
}

export const columnOf = (formula: Formula, type: Type): Place => ({ formula, type, holes: [], needs: [] });

const fieldsOf = (place: Place): Place[] =>
  place.type.kind === 'structure'
    ? [...place.type.fields].flatMap(([field, type]) =>
        tagOf(type) === undefined ? fieldsOf(columnOf(indexed(place.formula, keyOfField(field)), type)) : [],
      )
    : [place];

/** The tag of a packet, as a word. */
const kindOf = (type: Type): string =>
  type.kind === 'structure'
    ? capitalized([...type.fields.values()].map((field) => tagOf(field)?.name ?? '').join(''))
    : '';

/** The relation that ends in `place`, and the relations within it. */
const relationsAt = (outer: Relation, place: Place): Relation[] => {
  const parts = fieldsOf(place);
  const columns = parts.filter(({ type }) => type.kind === 'scalar' || type.kind === 'sequence');
  const own = { ...outer, terms: [...outer.terms, ...columns] };
  const parent = own.element === undefined ? own.parent : own;
  const inner = parts.flatMap((part) => relationsIn({ ...own, element: undefined, parent }, part));
  return [...(columns.length > 0 || (own.element !== undefined && own.terms.length > 0) ? [own] : []), ...inner];
};

const relationsIn = (outer: Relation, { formula, type }: Place): Relation[] => {
  if (type.kind === 'union')
    return type.members.flatMap((member) =>
      member.kind === 'structure'
        ? relationsAt(
            { ...outer, tests: [...outer.tests, ...testsFor(formula, member, type)] },
            columnOf(formula, member),
          )
        : [],
    );
  if (type.kind === 'set')
    return membersOf(type.element).flatMap((element) => {
      const bound: Bound = { type: element };
      const tests = element.kind === 'structure' ? testsFor(boundTo(bound), element, type.element) : [];
      const kind = tests.length > 0 ? kindOf(element) : '';
      const topic = /^[A-Z]/.test(kind) ? kind : outer.topic + kind;
      const ranges = [...outer.ranges, { bound, set: formula }];
      return relationsAt(
        { ...outer, topic, element, ranges, tests: [...outer.tests, ...tests] },
        columnOf(boundTo(bound), element),
      );
    });
  if (type.kind !== 'function' || type.key.kind !== 'scalar' || type.key.sort === undefined) return [];
  const bound: Bound = { type: scalarOf(type.key.sort) };
  const key = columnOf(boundTo(bound), bound.type);
  const ranges = [...outer.ranges, { bound, set: type.key.sort.set }];
  const rows = { ...outer, ranges, keys: [...outer.keys, key], terms: [...outer.terms, key] };
  return relationsAt(rows, columnOf(indexed(formula, key.formula), type.value));
};

export const relationsOf = (variables: ReadonlyMap<string, Type>): Relation[] =>
  [...variables].flatMap(([name, type]) =>
    relationsAt(
      { topic: capitalized(name), ranges: [], tests: [], terms: [], keys: [] },
      columnOf({ kind: 'variable', name, args: [] }, type),
    ),
  );

/** Values for some columns of a relation. */
export type Match = ReadonlyMap<Place, Formula>;

/** The rows of a relation that have given values. */
export interface Selection {
  readonly ranges: readonly Range[];
  readonly tests: readonly Formula[];
  /** The term for a column of the relation. */
  readonly at: (column: Place) => Formula;
}

/** The element that has these values in its fields, if they are all given. */
const elementFrom = (
  place: Place,
  values: ReadonlyMap<string, Formula>,
  bounds: readonly Bound[],
): Formula | undefined => {
  const { formula, type } = place;
  if (type.kind !== 'structure') return tagOf(type) ?? values.get(keyOf(formula, bounds));
  const parts = [...type.fields]
    .map(([field, inner]) => elementFrom(columnOf(indexed(formula, keyOfField(field)), inner), values, bounds))
    .filter((part) => part !== undefined);
  if (parts.length < type.fields.size) return undefined;
  return isTuple(type) ? builtin('<<>>', ...parts) : { ...builtin('|->', ...parts), fields: [...type.fields.keys()] };
};

/** It has no quantifier for a key or an element that the match determines, which spares the solver a witness. */
export const selectionOf = (relation: Relation, match: Match): Selection => {
  const { ranges, tests, terms } = quantifierOver(relation);
  const bounds = ranges.map(({ bound }) => bound);
  const copyOf = (column: Place): Formula => terms[relation.terms.indexOf(column)]?.formula as Formula;
  const fixed = new Map<Bound, Formula>();
  for (const [column, value] of match)
    if (relation.keys.includes(column)) fixed.set(copyOf(column).bound as Bound, value);
  const last = ranges.at(-1);
  const values = new Map(Array.from(match, ([column, value]) => [keyOf(copyOf(column), bounds), value]));
  const element =
    last && relation.element && elementFrom(columnOf(boundTo(last.bound), relation.element), values, bounds);
  const root = (formula: Formula): Bound | undefined =>
    applies(formula, '[]') ? root(formula.args[0] as Formula) : formula.bound;
  const isOpen = (formula: Formula): boolean => element === undefined || root(formula) !== last?.bound;
  const facts = [
    ...tests.filter((test) => isOpen(test.args[0] as Formula)),
    ...[...match]
      .filter(([column]) => !relation.keys.includes(column) && isOpen(copyOf(column)))
      .map(([column, value]) => builtin('=', copyOf(column), value)),
    ...(element && last ? [builtin('\\in', element, last.set)] : []),
  ];
  return {
    ranges: ranges
      .filter((range) => !fixed.has(range.bound) && (element === undefined || range !== last))
      .map(({ bound, set }) => ({ bound, set: substituted(set, fixed) })),
    tests: facts.map((fact) => substituted(fact, fixed)),
    at: (column) => match.get(column) ?? substituted(copyOf(column), fixed),
  };
};

const quantified = (name: string, ranges: readonly Range[], body: Formula): Formula =>
  ranges.reduceRight((inner, { bound, set }) => binder(name, bound, set, inner), body);

/** Some selected row satisfies the facts. */
export const someRow = ({ ranges, tests }: Selection, ...facts: Formula[]): Formula =>
  quantified('\\E', ranges, tests.length + facts.length === 0 ? literal('TRUE') : allOf([...tests, ...facts]));

/** Each selected row that satisfies the premises satisfies the conclusion. */
export const everyRow = (
  { ranges, tests }: Omit<Selection, 'at'>,
  premises: readonly Formula[],
  conclusion: Formula,
): Formula =>
  quantified(
    '\\A',
    ranges,
    tests.length + premises.length === 0 ? conclusion : builtin('=>', allOf([...tests, ...premises]), conclusion),
  );
