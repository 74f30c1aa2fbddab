/**
 * Schemas as plain values, for the fields of messages and requests. Each constructor copies what it is given, because
 * interpreters read a schema at different times, and a later change would make them disagree.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { normalizerOf, plainCopy } from './conversion.js';
import { bigintLengthMax, guardOf, type IronSchemable, type Schema, type TypeOf } from './schema.js';

/** Schemas by field name. */
export type Fields = Readonly<Record<string, Schema<unknown>>>;

// `Optional` and `Accepting` are type aliases instead of interfaces. They are not exported, and TypeScript can inline
// only an alias when it emits the declarations of a user's module.
/** The mark of `S.optional`. */
type Optional<HasDefault extends boolean> = {
  readonly hasDefault: HasDefault;
};

/** The names of the optional fields of `F`. */
type OptionalIn<F, HasDefault extends boolean> = {
  [K in keyof F]: F[K] extends Optional<HasDefault> ? K : never;
}[keyof F];

/** The object that `F` describes, if it has no optional field. */
export type ValuesOf<F> = { readonly [K in keyof F]: TypeOf<F[K]> };

type WithOptional<T, Names> = [Names] extends [never]
  ? Merged<T>
  : Merged<Omit<T, Names & keyof T> & { readonly [K in Names & keyof T]?: T[K] | undefined }>;

/** The object that `F` describes. */
export type ObjectOf<F> = WithOptional<ValuesOf<F>, OptionalIn<F, false>>;

/** A schema whose callers may omit fields that have defaults. */
type Accepting<Input> = {
  /** Never present. It carries the type. */
  readonly input: Input;
};

/** `TypeOf` before the defaults are filled in. */
export type InputOf<T> = T extends Accepting<infer Input> ? Input : TypeOf<T>;

/** `ObjectOf` before the defaults are filled in. */
export type InputsOf<F> = WithOptional<{ readonly [K in keyof F]: InputOf<F[K]> }, OptionalIn<F, boolean>>;

/**
 * Fields without `S.optional`. They have overloads of their own, because generic code cannot see through the
 * conditional types above.
 */
type PlainFields = Readonly<Record<string, Schema<unknown> & { readonly hasDefault?: never; readonly input?: never }>>;

/** Merges an intersection, so that editors and type errors show one object. */
export type Merged<T> = { readonly [K in keyof T]: T[K] } & {};

/**
 * A `Schema` whose type is inferred at once. TypeScript defers inference for a generic call that returns a plain
 * function type, and `& object` prevents that. Otherwise a schema that is written inside `service` or `handlers` would
 * be inferred too late to type the functions beside it.
 */
type Inline<A> = Schema<A> & object;

type Literal = string | number | boolean | null;

/**
 * Throws a `TypeError` unless `given` is a schema. Users' modules load without a type check, so a mistake such as
 * `S.text` instead of `S.text(64)` must be caught at run time.
 */
export const assertSchema = (place: string, given: unknown): void => {
  const builders: readonly unknown[] = [
    S.text,
    S.int,
    S.bigint,
    S.bytes,
    S.literal,
    S.nullable,
    S.list,
    S.struct,
    S.optional,
    S.union,
  ];
  if (typeof given !== 'function' || builders.includes(given))
    throw new TypeError(`${place} is not a schema: use one such as S.nat, S.text(64) or S.struct({ ... })`);
};

/** `assertSchema` for a value that cannot be omitted. */
export const assertRequired = (place: string, given: unknown): void => {
  assertSchema(place, given);
  if ('hasDefault' in (given as object))
    throw new TypeError(`${place} cannot be S.optional, which is for arguments and fields: use S.nullable`);
};

const assertRange = (example: string, min: number, max: number): void => {
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min > max)
    throw new TypeError(`a schema has a missing or invalid bound: write it like ${example}`);
};

/** What `words` makes of each field. */
export const interpreted = <W>(words: IronSchemable<W>, fields: Fields): never =>
  Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field(words)])) as never;

const missingWord = (name: string): never => {
  throw new TypeError(`this interpreter of schemas lacks the word "${name}": add it`);
};

function nullable<A, Input>(value: Schema<A> & Accepting<Input>): Inline<A | null> & Accepting<Input | null>;
function nullable<A>(value: Schema<A>): Inline<A | null>;
function nullable<A>(value: Schema<A>): Schema<A | null> {
  assertRequired('the argument of S.nullable', value);
  return (words) => words.nullable(value(words));
}

function list<A, Input>(
  item: Schema<A> & Accepting<Input>,
  lengthMax: number,
): Inline<readonly A[]> & Accepting<readonly Input[]>;
function list<A>(item: Schema<A>, lengthMax: number): Inline<readonly A[]>;
function list<A>(item: Schema<A>, lengthMax: number): Schema<readonly A[]> {
  assertRequired('the first argument of S.list', item);
  assertRange('S.list(S.nat, 100)', 0, lengthMax);
  return (words) => words.list(item(words), lengthMax);
}

function struct<F extends PlainFields>(fields: F): Inline<Merged<ValuesOf<F>>>;
function struct<F extends Fields>(fields: F): Inline<ObjectOf<F>> & Accepting<InputsOf<F>>;
function struct(given: Fields): Schema<unknown> {
  if (typeof given !== 'object' || given === null)
    throw new TypeError('S.struct needs an object of fields: write it like S.struct({ id: S.nat })');
  const fields = { ...given };
  for (const [name, field] of Object.entries(fields)) assertSchema(`the field "${name}"`, field);
  return (words) => words.struct(interpreted(words, fields));
}

/** `given` as plain data. Its fields keep their order, which the stored signatures of a service include. */
const defaultOf = (value: Schema<unknown>, given: unknown): unknown => {
  const { is } = guardOf(value);
  const fitting = (fallback: unknown): unknown => {
    if (is(fallback)) return fallback;
    throw new TypeError('the default of S.optional does not fit its type: write it like S.optional(S.nat, 0)');
  };
  // The copy of a Map would pass for an empty struct, and a getter may give the copy another value than the guard.
  return fitting(plainCopy(fitting(normalizerOf(value)(given))));
};

function optional<T extends Schema<unknown>>(
  value: T,
): Inline<TypeOf<T> | undefined> & Optional<false> & Accepting<InputOf<T>>;
function optional<T extends Schema<unknown>>(
  value: T,
  fallback: NoInfer<InputOf<T>>,
): Inline<TypeOf<T>> & Optional<true> & Accepting<InputOf<T>>;
function optional(value: Schema<unknown>, given?: unknown): Schema<unknown> {
  assertRequired('the first argument of S.optional', value);
  const hasDefault = given !== undefined;
  const fallback = hasDefault ? defaultOf(value, given) : undefined;
  const field: Schema<unknown> = hasDefault
    ? (words) => words.defaulted?.(value(words), plainCopy(fallback)) ?? value(words)
    : (words) => (words.omittable ?? missingWord('omittable'))(value(words));
  return Object.assign(field, { hasDefault });
}

const union = <Members extends readonly [Schema<unknown>, ...Schema<unknown>[]]>(
  ...members: Members
): Inline<TypeOf<Members[number]>> & Accepting<InputOf<Members[number]>> => {
  if (members.length === 0) throw new TypeError('S.union has no members: write it like S.union(S.nat, S.text(64))');
  for (const [i, member] of members.entries()) assertRequired(`argument ${i + 1} of S.union`, member);
  const guards = members.map((member) => guardOf(member));
  const indexOf = (value: unknown, from: number = 0): number =>
    guards.findIndex((guard, i) => i >= from && guard.is(value));
  const described: Schema<unknown> = (words) =>
    (words.firstOf ?? missingWord('firstOf'))(
      members.map((member) => member(words)),
      indexOf,
    );
  return described as never;
};

/** NaN is not among them, because no value equals it. */
const isLiteral = (value: unknown): boolean =>
  value === null || (['string', 'number', 'boolean'].includes(typeof value) && !Number.isNaN(value));

const assertLiterals = (values: readonly unknown[]): void => {
  if (values.length === 0) throw new TypeError("S.literal has no values: write it like S.literal('on', 'off')");
  const i = values.findIndex((value) => !isLiteral(value));
  if (i < 0) return;
  const advice =
    values[i] === undefined
      ? 'it is undefined, so check its name, or use S.optional for a field that may be omitted'
      : 'use S.struct or S.list for an object, and S.bigint for a bigint';
  throw new TypeError(
    `value ${i + 1} of S.literal must be a string, a number other than NaN, a Boolean or null: ${advice}`,
  );
};

/** The types of fields, for `service` and `messagesOf`. Every type has a bound, and each is a `Schema`. */
export const S = {
  boolean: ((words) => words.boolean) as Schema<boolean>,
  /** A whole number from 0. */
  nat: ((words) => words.nat) as Schema<number>,
  /** A finite number. */
  float: ((words) => words.float ?? missingWord('float')) as Schema<number>,
  /** The address of a node or a client. */
  endPoint: ((words) => words.endPoint) as Schema<EndPoint>,
  /** A whole number from `min` to `max`. */
  int: (min: number, max: number): Schema<number> => {
    assertRange('S.int(1, 100)', min, max);
    return (words) => words.int(min, max);
  },
  /** A bigint from `min` to `max`. In JSON and on the command line, it is a string of decimal digits. */
  bigint: (min: bigint, max: bigint): Schema<bigint> => {
    const isBound = (bound: unknown): boolean => typeof bound === 'bigint' && String(bound).length <= bigintLengthMax;
    if (!isBound(min) || !isBound(max) || min > max)
      throw new TypeError(
        `S.bigint needs two bigints of at most ${bigintLengthMax} digits: write it like S.bigint(0n, 2n ** 63n - 1n)`,
      );
    return (words) => (words.bigint ?? missingWord('bigint'))(min, max);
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
  literal: <const A extends readonly [Literal, ...Literal[]]>(...values: A): Inline<A[number]> => {
    assertLiterals(values);
    return (words) => words.literal(...values);
  },
  nullable,
  list,
  /** An object with these fields and no others. */
  struct,
  /** An argument or a field that may be omitted. If a request omits it, it gets the default, if one is given. */
  optional,
  /** A value of any of these types. Members are numbered by position on the wire, so add new ones at the end. */
  union,
} as const;
Object.freeze(S);

/**
 * The schema of a set of messages, from the fields of each: `messagesOf({ ping: { epoch: S.nat } })` describes
 * `{ tag: 'ping', epoch: 1 }`. Messages are numbered by position on the wire, so add new ones at the end.
 */
export function messagesOf<T extends Readonly<Record<string, PlainFields>>>(
  table: T,
): Inline<{ [Tag in keyof T & string]: Merged<{ tag: Tag } & ValuesOf<T[Tag]>> }[keyof T & string]>;
export function messagesOf<T extends Readonly<Record<string, Fields>>>(
  table: T,
): Inline<{ [Tag in keyof T & string]: Merged<{ tag: Tag } & ObjectOf<T[Tag]>> }[keyof T & string]>;
export function messagesOf(table: Readonly<Record<string, Fields>>): Schema<unknown> {
  const members = Object.entries(table).map(([tag, fields]) => {
    if (typeof fields !== 'object' || fields === null)
      throw new TypeError(`the message "${tag}" needs an object of fields, such as { epoch: S.nat }`);
    if ('tag' in fields) throw new TypeError(`the message "${tag}" has a field "tag", which is reserved: rename it`);
    return [tag, S.struct({ tag: S.literal(tag), ...fields })] as const;
  });
  return (words) => words.sum('tag')(interpreted(words, Object.fromEntries(members)));
}
