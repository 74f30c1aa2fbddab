/** Arbitrary arguments from their schemas, and the condition under which a value fits a schema. */
import { fromPlain } from '../../protocol/values/plain.js';
import type { RequestDefinition } from '../../services/definition.js';
import type { Shape } from '../../services/shape.js';
import { E } from '../../spec/prelude.js';
import { transform } from '../interpreter/arrays.js';
import { lift } from '../interpreter/lift.js';
import { same } from '../interpreter/operators.js';
import { here, read, refuse } from '../interpreter/paths.js';
import { holdsForAll, lengthOf } from '../interpreter/rows.js';
import { isText, lengthOfBytes } from '../interpreter/strings.js';
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';
import type { Slot } from '../state/slots.js';

type Member =
  | Exclude<Shape, { readonly kind: 'union' | 'optional' | 'literal' }>
  | { readonly kind: 'absent' | 'boolean' }
  | { readonly kind: 'constant'; readonly value: unknown };

const membersOf = (shape: Shape): readonly Member[] => {
  if (shape.kind === 'union') return shape.members.flatMap(membersOf);
  if (shape.kind === 'optional')
    return [...membersOf(shape.present), ...('fallback' in shape ? [] : [{ kind: 'absent' as const }])];
  if (shape.kind !== 'literal') return [shape];
  const { values } = shape;
  const isBoolean = values.length === 2 && values.includes(true) && values.includes(false);
  // A literal is checked with `===`, so a client can send either zero for the other.
  const constants = values.flatMap((value) => (value === 0 ? [0, -0] : [value]));
  return isBoolean ? [{ kind: 'boolean' }] : constants.map((value) => ({ kind: 'constant', value }));
};

const fitsReally = (member: Member, real: unknown): boolean => {
  switch (member.kind) {
    case 'absent':
      return real === undefined;
    case 'constant':
      return real === member.value;
    case 'int':
      return Number.isSafeInteger(real) && (real as number) >= member.min && (real as number) <= member.max;
    case 'bigint':
      return typeof real === 'bigint' && real >= BigInt(member.min) && real <= BigInt(member.max);
    case 'text':
      return typeof real === 'string' && real.length <= member.lengthMax;
    case 'bytes':
      return real instanceof Uint8Array;
    case 'list':
      return Array.isArray(real) && real.every((item) => membersOf(member.item).some((one) => fitsReally(one, item)));
    case 'struct':
      return (
        real instanceof Object &&
        Object.keys(real).every((name) => Object.hasOwn(member.fields, name)) &&
        Object.entries(member.fields).every(([name, field]) =>
          membersOf(field).some((one) => fitsReally(one, Reflect.get(real, name))),
        )
      );
    default:
      return typeof real === { boolean: 'boolean', float: 'number', endPoint: 'string' }[member.kind];
  }
};

/** Whether a string is an address with a port. */
const endPointTest = T.declare('Bool', { value: () => true });

/** In the search for a trace, a list has at most so many items. */
const searchedItemsMax = 3;

const anyMember = (member: Member, slot: Slot, keys: readonly T.Term[]): V.Value => {
  switch (member.kind) {
    case 'absent':
      return undefined;
    case 'constant':
      return lift(member.value);
    case 'boolean':
    case 'float':
      return slot.scalar(member.kind, keys, {});
    case 'int':
      return slot.scalar('number', keys, { range: T.rangeOf(member.min, member.max), input: {} });
    case 'bigint':
      return slot.scalar('bigint', keys, { range: T.rangeOf(BigInt(member.min), BigInt(member.max)), input: {} });
    case 'text':
      return slot.scalar('string', keys, { fact: (text) => isText(text, member.lengthMax), input: member });
    case 'endPoint':
      return slot.scalar('string', keys, { fact: (text) => T.app(endPointTest, [text]) });
    case 'bytes':
      return slot.scalar('bytes', keys, { fact: (bytes) => T.le(lengthOfBytes(bytes), T.int(member.lengthMax)) });
    case 'list': {
      const range = T.rangeOf(0, Math.min(member.lengthMax, Number(T.rowsMax) - 1));
      if (!here.isSearching)
        return slot.list(keys, (item, at) => anyArgument(member.item, item, at), { range, input: {} });
      const lengths = Array.from({ length: Math.min(searchedItemsMax, member.lengthMax) + 1 }, (_, i) => i);
      const items = lengths.slice(
        0,
        slot.fork(lengths, keys, () => true),
      );
      return V.fixed(V.array(items.map((i) => anyArgument(member.item, slot.field(String(i)), keys))));
    }
    case 'struct':
      return anyFields(member.fields, slot, keys);
  }
};

const anyFields = (shapes: Readonly<Record<string, Shape>>, slot: Slot, keys: readonly T.Term[]): V.Value => {
  const fields = Object.entries(shapes).map(
    ([name, field]) => [name, anyArgument(field, slot.field(name), keys)] as const,
  );
  return V.fixed(new V.Obj(fields.filter(([, value]) => value !== undefined)));
};

const anyArgument = (shape: Shape, slot: Slot, keys: readonly T.Term[]): V.Value => {
  const members = membersOf(shape);
  const index = slot.fork(members, keys, fitsReally);
  return anyMember(members[index] as Member, slot.child(String(index)), keys);
};

/** Arbitrary arguments of `request`, with their defaults. */
export const anyArguments = ({ args }: RequestDefinition, slot: Slot): V.Value =>
  anyFields(Object.fromEntries([...args].map(([name, { shape }]) => [name, shape])), slot, []);

/** The name of an arbitrary client's credential, or `null`. A timer has none. */
export const anyCaller = ({ isInternal }: RequestDefinition, slot: Slot): V.Held =>
  isInternal
    ? null
    : new V.Lazy(() =>
        slot.fork([true, false], [], (isNamed, real) => isNamed === (real !== null)) === 0
          ? slot.scalar('string', [], {})
          : null,
      );

const fitsMember = (member: Member, value: V.Value): T.Term => {
  const type = value instanceof V.Sym ? value.type : V.typeOf(value);
  switch (member.kind) {
    case 'absent':
      return T.bool(value === undefined);
    case 'constant':
      return V.typeOf(value) === typeof member.value ? same(value, lift(member.value)) : T.FALSE;
    case 'boolean':
      return T.bool(type === 'boolean');
    case 'int':
      return V.isInteger(value)
        ? T.and(V.isNotMinusZero(value), isBetween(member.min, V.termOf(value), member.max))
        : T.FALSE;
    case 'bigint':
      return type === 'bigint' ? T.between(BigInt(member.min), V.termOf(value), BigInt(member.max)) : T.FALSE;
    case 'float':
      // `termOf` demands that a whole number was not rounded.
      if (V.isInteger(value)) V.termOf(value);
      return T.bool(V.isInteger(value) || V.typeOf(value) === 'fraction' || Number.isFinite(value));
    case 'text':
      return type === 'string' ? isText(V.termOf(value), member.lengthMax) : T.FALSE;
    case 'endPoint':
      return type === 'string' ? T.app(endPointTest, [V.termOf(value)]) : T.FALSE;
    case 'bytes':
      return type === 'bytes' ? T.le(lengthOfBytes((value as V.Sym).unchecked), T.int(member.lengthMax)) : T.FALSE;
    case 'list':
      if (!V.isArray(value)) return T.FALSE;
      return T.and(
        T.le(lengthOf(read(value).parts), T.int(member.lengthMax)),
        holdsForAll(value, (item) => fits(member.item, item)),
      );
    case 'struct':
      if (
        !(value instanceof V.Obj) ||
        read(value)
          .fields.keys()
          .some((name) => !Object.hasOwn(member.fields, name))
      )
        return T.FALSE;
      return T.and(
        ...Object.entries(member.fields).map(([name, field]) => fits(field, V.force(value.fields.get(name)))),
      );
  }
};

/** `termOf` has demanded the bounds of a safe integer already. */
const isBetween = (min: number, term: T.Term, max: number): T.Term =>
  T.and(min <= -V.safeMax ? T.TRUE : T.le(T.int(min), term), max >= V.safeMax ? T.TRUE : T.le(term, T.int(max)));

/** Implies that `value` fits `shape`. */
export const fits = (shape: Shape, value: V.Value): T.Term =>
  T.or(...membersOf(shape).map((member) => fitsMember(member, value)));

/** Whether a value's kind does not show which member of the shape it belongs to. */
export const isAmbiguous = (shape: Shape): boolean =>
  ['struct', 'list'].some((wanted) => membersOf(shape).filter(({ kind }) => kind === wanted).length > 1);

const defaultOf = (fallback: unknown): V.Value => lift(E.getOrElseW(refuse)(fromPlain(fallback)));

/** A copy with the defaults of `shape`, and without optional fields that are `undefined`. Ambiguous parts stay. */
export const normalized = (shape: Shape, value: V.Value): V.Value => {
  if (value === undefined && 'fallback' in shape) return normalized(shape.present, defaultOf(shape.fallback));
  // A float loses the sign of its zero, and a literal keeps it.
  if (Object.is(value, -0)) return V.number(T.ZERO, T.TRUE);
  const kind = V.isArray(value) ? 'list' : 'struct';
  const member = isAmbiguous(shape) ? undefined : membersOf(shape).find((one) => one.kind === kind);
  if (member?.kind === 'list' && V.isArray(value))
    return V.fixed(transform(read(value), (item) => normalized(member.item, V.force(item)), 'map'));
  if (member?.kind !== 'struct' || !(value instanceof V.Obj)) return value;
  const fields = new Map(read(value).fields);
  for (const [name, field] of Object.entries(member.fields)) {
    const copy = normalized(field, V.force(fields.get(name)));
    if (copy === undefined) fields.delete(name);
    else fields.set(name, copy);
  }
  return V.fixed(new V.Obj(fields));
};

/** What `trimResult` gives for the result of a kept request, if this result fits one of `shapes`. */
export const trimmed = (shapes: readonly Shape[], value: V.Value): V.Value => {
  const members = shapes.flatMap(membersOf);
  if (V.isArray(value)) {
    const items = members.flatMap((member) => (member.kind === 'list' ? [member.item] : []));
    return V.fixed(transform(value, (item) => trimmed(items, V.force(item)), 'map'));
  }
  if (!(value instanceof V.Obj)) return value;
  const fields = [...value.fields].flatMap(([name, field]) => {
    const own = members.flatMap((one) =>
      one.kind === 'struct' && Object.hasOwn(one.fields, name) ? [one.fields[name] as Shape] : [],
    );
    if (own.length === 0) return [];
    const kept = trimmed(own, V.force(field));
    // A node picks the member with the longest JSON, in which such a field does not count.
    if (kept === undefined && members.filter(({ kind }) => kind === 'struct').length > 1)
      refuse(`a kept request returns a union of structs with "${name}: undefined": leave the field out`);
    return [[name, kept] as const];
  });
  return V.fixed(new V.Obj(fields));
};

/** An upper bound on the size of a value's JSON. A character may be escaped as six. */
export const jsonBytesMax = (shape: Shape): number => {
  const overhead = 64;
  if (shape.kind === 'text' || shape.kind === 'bytes') return overhead + 6 * shape.lengthMax;
  if (shape.kind === 'bigint') return overhead + Math.max(shape.min.length, shape.max.length);
  if (shape.kind === 'list') return overhead + shape.lengthMax * jsonBytesMax(shape.item);
  if (shape.kind === 'optional') return jsonBytesMax(shape.present);
  if (shape.kind === 'union') return Math.max(...shape.members.map(jsonBytesMax));
  if (shape.kind === 'literal') return overhead + 3 * JSON.stringify(shape.values).length;
  if (shape.kind !== 'struct') return shape.kind === 'endPoint' ? 512 : overhead;
  return Object.entries(shape.fields).reduce(
    (sum, [name, field]) => sum + 6 * name.length + jsonBytesMax(field),
    overhead,
  );
};
