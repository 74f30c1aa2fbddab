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
import { isTuple, membersOf, overlaps, scalarOf, tagOf } from '../language/types.js';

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

const columnOf = (formula: Formula, type: Type): Place => ({ formula, type, holes: [], needs: [] });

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
const relationsAt = (outer: Relation, place: Place, stored: readonly Type[]): Relation[] => {
  const parts = fieldsOf(place);
  const columns = parts.filter(({ type }) => type.kind === 'scalar' || type.kind === 'sequence');
  const own = { ...outer, terms: [...outer.terms, ...columns] };
  const parent = own.element === undefined ? own.parent : own;
  const inner = parts.flatMap((part) => relationsIn({ ...own, element: undefined, parent }, part, stored));
  return [...(columns.length > 0 || (own.element !== undefined && own.terms.length > 0) ? [own] : []), ...inner];
};

/** The strings of a field that may name the kind of a packet. */
const stringsIn = (type: Type): readonly Formula[] =>
  type.kind === 'scalar' && type.sort === undefined && type.values.every(({ name }) => name.startsWith('"'))
    ? type.values
    : [];

/** The types of the scalars that a variable holds outside the records of a set. */
const storedIn = (type: Type): Type[] => {
  if (type.kind === 'structure') return [...type.fields.values()].flatMap(storedIn);
  if (type.kind === 'union') return type.members.flatMap(storedIn);
  if (type.kind === 'set') return membersOf(type.element).filter(({ kind }) => kind === 'scalar');
  return 'value' in type ? storedIn(type.value) : [type];
};

/** A kind of element of a set, and the tests that tell it from the others. */
interface Kind {
  readonly bound: Bound;
  readonly tests: readonly Formula[];
}

/**
 * A record without a fixed tag has one kind for each string of a field, as in `[kind : {"ask", "vote"}, term : Nat]`.
 * Strings that the module also stores elsewhere, such as "commit" and "abort", are data and stay a column.
 */
const kindsOf = (member: Type, union: Type, stored: readonly Type[]): Kind[] => {
  const whole: Bound = { type: member };
  if (member.kind !== 'structure') return [{ bound: whole, tests: [] }];
  const fields = [...member.fields];
  const [field, type] =
    fields.find(([, one]) => stringsIn(one).length > 1 && !stored.some((other) => overlaps(one, other))) ?? [];
  if (field === undefined || type === undefined || fields.some(([, one]) => tagOf(one) !== undefined))
    return [{ bound: whole, tests: testsFor(boundTo(whole), member, union) }];
  const isInAll = membersOf(union).every((one) => one.kind === 'structure' && one.fields.has(field));
  return stringsIn(type).map((tag) => {
    const bound: Bound = { type: { ...member, fields: new Map(fields).set(field, scalarOf(undefined, [tag])) } };
    const hasTag = builtin('=', indexed(boundTo(bound), keyOfField(field)), tag);
    return { bound, tests: [...(isInAll ? [] : testsFor(boundTo(bound), member, union)), hasTag] };
  });
};

const relationsIn = (outer: Relation, { formula, type }: Place, stored: readonly Type[]): Relation[] => {
  if (type.kind === 'union')
    return type.members.flatMap((member) =>
      member.kind === 'structure'
        ? relationsAt(
            { ...outer, tests: [...outer.tests, ...testsFor(formula, member, type)] },
            columnOf(formula, member),
            stored,
          )
        : [],
    );
  if (type.kind === 'set')
    return membersOf(type.element)
      .flatMap((member) => kindsOf(member, type.element, stored))
      .flatMap(({ bound, tests }) => {
        const element = bound.type;
        const kind = tests.length > 0 ? kindOf(element) : '';
        const topic = /^[A-Z]/.test(kind) ? kind : outer.topic + kind;
        const ranges = [...outer.ranges, { bound, set: formula }];
        return relationsAt(
          { ...outer, topic, element, ranges, tests: [...outer.tests, ...tests] },
          columnOf(boundTo(bound), element),
          stored,
        );
      });
  if (type.kind !== 'function' || type.key.kind !== 'scalar' || type.key.sort === undefined) return [];
  const bound: Bound = { type: scalarOf(type.key.sort) };
  const key = columnOf(boundTo(bound), bound.type);
  const ranges = [...outer.ranges, { bound, set: type.key.sort.set }];
  const rows = { ...outer, ranges, keys: [...outer.keys, key], terms: [...outer.terms, key] };
  return relationsAt(rows, columnOf(indexed(formula, key.formula), type.value), stored);
};

export const relationsOf = (variables: ReadonlyMap<string, Type>): Relation[] => {
  const stored = [...variables.values()].flatMap(storedIn);
  return [...variables].flatMap(([name, type]) =>
    relationsAt(
      { topic: capitalized(name), ranges: [], tests: [], terms: [], keys: [] },
      columnOf({ kind: 'variable', name, args: [] }, type),
      stored,
    ),
  );
};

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
