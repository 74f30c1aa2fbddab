/** Schemas as plain values, for the fields of messages and requests. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { IronSchemable, Schema, TypeOf } from './schema.js';

/** Schemas by field name. */
export type Fields = Readonly<Record<string, Schema<unknown>>>;

/** The object that `F` describes. */
export type ValuesOf<F> = { readonly [K in keyof F]: TypeOf<F[K]> };

/** Merges an intersection, so that editors and type errors show one object. */
export type Merged<T> = { readonly [K in keyof T]: T[K] } & {};

/**
 * TypeScript postpones a generic call that returns a plain function type. Written inside `service` or `handlers`, such
 * a schema would be known too late to type the functions beside it.
 */
type Inline<A> = Schema<A> & object;

type Literal = string | number | boolean | null;

/** Modules load without a type check, so `S.text` can arrive in the place of `S.text(64)`. Throws a `TypeError`. */
export const assertSchema = (place: string, given: unknown): void => {
  const builders: readonly unknown[] = [S.text, S.int, S.bytes, S.literal, S.nullable, S.list, S.struct];
  if (typeof given !== 'function' || builders.includes(given))
    throw new TypeError(`${place} is not a schema: use one such as S.nat, S.text(64) or S.struct({ ... })`);
};

const assertRange = (example: string, min: number, max: number): void => {
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min > max)
    throw new TypeError(`a schema has a missing or invalid bound: write it like ${example}`);
};

const interpreted = <W>(words: IronSchemable<W>, fields: Fields): never =>
  Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field(words)])) as never;

/** The types of fields, for `service` and `messagesOf`. Every type has a bound, and each is a `Schema`. */
export const S = {
  boolean: ((words) => words.boolean) as Schema<boolean>,
  /** A whole number from 0. */
  nat: ((words) => words.nat) as Schema<number>,
  /** The address of a node or a client. */
  endPoint: ((words) => words.endPoint) as Schema<EndPoint>,
  /** A whole number from `min` to `max`. */
  int: (min: number, max: number): Schema<number> => {
    assertRange('S.int(1, 100)', min, max);
    return (words) => words.int(min, max);
  },
  /** A string of at most `lengthMax` UTF-16 units. */
  text: (lengthMax: number): Schema<string> => {
    assertRange('S.text(64)', 0, lengthMax);
    return (words) => words.text(lengthMax);
  },
  bytes: (lengthMax: number): Schema<Uint8Array> => {
    assertRange('S.bytes(1024)', 0, lengthMax);
    return (words) => words.bytes(lengthMax);
  },
  /** One of `values`. */
  literal:
    <const A extends readonly [Literal, ...Literal[]]>(...values: A): Inline<A[number]> =>
    (words) =>
      words.literal(...values),
  nullable: <A>(value: Schema<A>): Inline<A | null> => {
    assertSchema('the argument of S.nullable', value);
    return (words) => words.nullable(value(words));
  },
  list: <A>(item: Schema<A>, lengthMax: number): Inline<readonly A[]> => {
    assertSchema('the first argument of S.list', item);
    assertRange('S.list(S.nat, 100)', 0, lengthMax);
    return (words) => words.list(item(words), lengthMax);
  },
  /** An object with exactly these fields. */
  struct: <F extends Fields>(fields: F): Inline<Merged<ValuesOf<F>>> => {
    for (const [name, field] of Object.entries(fields)) assertSchema(`the field "${name}"`, field);
    return (words) => words.struct(interpreted(words, fields)) as never;
  },
} as const;

/**
 * The schema of a set of messages, from the fields of each: `messagesOf({ ping: { epoch: S.nat } })` describes
 * `{ tag: 'ping', epoch: 1 }`. Messages are numbered by position on the wire, so add new ones at the end.
 */
export const messagesOf = <T extends Readonly<Record<string, Fields>>>(
  table: T,
): Inline<{ [Tag in keyof T & string]: Merged<{ tag: Tag } & ValuesOf<T[Tag]>> }[keyof T & string]> => {
  const members = Object.entries(table).map(([tag, fields]) => {
    if (typeof fields !== 'object' || fields === null)
      throw new TypeError(`the message "${tag}" needs an object of fields, such as { epoch: S.nat }`);
    if ('tag' in fields) throw new TypeError(`the message "${tag}" has a field "tag", which is reserved: rename it`);
    return [tag, S.struct({ tag: S.literal(tag), ...fields })] as const;
  });
  return (words) => words.sum('tag')(interpreted(words, Object.fromEntries(members))) as never;
};
