/** The types that decide which terms a lemma may compare. They guide the search, and no proof depends on them. */
import { builtin, readBy } from './formula.js';
import { keyOf } from './print.js';
import { type Formula, type Scalar, Sort, type Structure, type Type } from './tree.js';

export const scalarOf = (sort: Sort | undefined, values: readonly Formula[] = []): Scalar => ({
  kind: 'scalar',
  sort,
  values,
});

export const unknownType = (): Type => ({ kind: 'unknown' });

export const setOfType = (element: Type): Type => ({ kind: 'set', element });

export const membersOf = (type: Type): readonly Type[] => (type.kind === 'union' ? type.members : [type]);

/** The type of the elements of a set of this type. */
export const elementOf = (type: Type): Type =>
  (type.kind === 'set' ? type.element : type.kind === 'scalar' ? type.sort?.members : undefined) ?? unknownType();

export const isBoolean = (type: Type): boolean =>
  type.kind === 'scalar' &&
  type.sort === undefined &&
  type.values.length > 0 &&
  type.values.every(({ name }) => name === 'TRUE' || name === 'FALSE');

export const isTuple = ({ fields }: Structure): boolean => fields.has('1');

export const isNumeral = (value: Formula): boolean => /^-?\d+$/.test(keyOf(value));

export const includesValue = ({ values }: Scalar, value: Formula): boolean =>
  values.some((other) => keyOf(other) === keyOf(value));

/** The value of a field that tells a kind of message from the others. */
export const tagOf = (type: Type | undefined): Formula | undefined =>
  type?.kind === 'scalar' && type.sort === undefined && type.values.length === 1 && type.values[0]?.name.startsWith('"')
    ? type.values[0]
    : undefined;

/** Whether two structures have the same fields, and no tag tells them apart. */
const isSameVariant = (a: Structure, b: Structure): boolean =>
  a.fields.size === b.fields.size &&
  [...a.fields].every(([field, type]) => {
    const [mine, theirs] = [type, b.fields.get(field)].map((one) => tagOf(one)?.name);
    return b.fields.has(field) && (mine === undefined || theirs === undefined || mine === theirs);
  });

/** Whether values of the two types may be equal. */
export const overlaps = (a: Type, b: Type): boolean => {
  if (a.kind === 'union' || b.kind === 'union')
    return membersOf(a).some((x) => membersOf(b).some((y) => overlaps(x, y)));
  if (a.kind === 'set' || b.kind === 'set') return overlaps(elementOf(a), elementOf(b));
  if (a.kind === 'scalar' && b.kind === 'scalar')
    return a.sort === undefined && b.sort === undefined
      ? a.values.some((value) => includesValue(b, value))
      : a.sort?.family === b.sort?.family;
  if (a.kind === 'structure' && b.kind === 'structure')
    return isSameVariant(a, b) && [...a.fields].every(([field, type]) => overlaps(type, b.fields.get(field) as Type));
  return 'key' in a && 'key' in b && overlaps(a.key, b.key) && overlaps(a.value, b.value);
};

/** Notes that the module compares values of the two types. */
export const relate = (a: Type, b: Type): void => {
  if (a.kind === 'unknown' || b.kind === 'unknown') {
    const [open, other] = a.kind === 'unknown' ? [a, b] : [b, a];
    const isInformative = other.kind !== 'unknown' && (other.kind !== 'scalar' || other.sort !== undefined);
    if (open.kind === 'unknown' && isInformative) open.guess ??= other;
  } else if (a.kind === 'union' || b.kind === 'union') {
    for (const x of membersOf(a)) for (const y of membersOf(b)) relate(x, y);
  } else if (a.kind === 'set' || b.kind === 'set') relate(elementOf(a), elementOf(b));
  else if (a.kind === 'scalar' && b.kind === 'scalar') {
    if (b.sort !== undefined) a.sort?.relate(b.sort);
  } else if (a.kind === 'structure' && b.kind === 'structure') {
    if (isSameVariant(a, b)) for (const [field, type] of a.fields) relate(type, b.fields.get(field) as Type);
  } else if ('key' in a && 'key' in b) {
    relate(a.key, b.key);
    relate(a.value, b.value);
  } else if (a.kind === 'sequence' && b.kind === 'structure')
    for (const type of b.fields.values()) relate(a.value, type);
  else if (a.kind === 'structure' && b.kind === 'sequence') relate(b, a);
};

const unitedSort = (a: Sort | undefined, b: Sort | undefined): Sort | undefined => {
  if (a === undefined || b === undefined || a.isInteger || keyOf(a.set) === keyOf(b.set)) return a ?? b;
  const set = builtin('\\cup', a.set, b.set);
  if (readBy(set).length > 0) return a;
  const sort = new Sort(set, false);
  a.relate(sort);
  return sort;
};

/** The type of the values of both types. It relates nothing. */
export const united = (a: Type, b: Type): Type => {
  if (a.kind === 'unknown' || b.kind === 'unknown') return a.kind === 'unknown' ? b : a;
  if (a.kind === 'scalar' && b.kind === 'scalar')
    return scalarOf(unitedSort(a.sort, b.sort), [...a.values, ...b.values.filter((value) => !includesValue(a, value))]);
  if (a.kind === 'set' && b.kind === 'set') return setOfType(united(a.element, b.element));
  const isKnown = (x: Type): boolean =>
    membersOf(a).some((y) => (x.kind === 'structure' && y.kind === 'structure' ? isSameVariant(x, y) : overlaps(x, y)));
  const members = [...membersOf(a), ...membersOf(b).filter((member) => !isKnown(member))];
  return members.length === 1 ? a : { kind: 'union', members };
};
