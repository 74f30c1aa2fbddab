/**
 * Message schemas. The codec, guard, equality and generator all derive from one schema, so they cannot disagree. It
 * builds on io-ts's `Schemable`, with bounded types in place of unbounded strings, numbers and records.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import { natMax } from '../../spec/nat.js';
import {
  Eq,
  EqSchema,
  Guard,
  type HKT,
  type Kind,
  type Schemable,
  type Schemable1,
  type URIS,
} from '../../spec/prelude.js';
import { endPointText, packEndPoint } from './packed-endpoint.js';

/**
 * The building blocks of a schema. `literal`, `boolean`, `nullable`, `sum` and `struct` come from io-ts. A struct is
 * plain, read-only object, and rejects fields that it does not declare.
 */
export interface IronSchemable<S> extends Pick<Schemable<S>, 'URI' | 'literal' | 'boolean' | 'nullable' | 'sum'> {
  readonly struct: <A>(fields: { [K in keyof A]: HKT<S, A[K]> }) => HKT<S, { readonly [K in keyof A]: A[K] }>;
  /** A whole number from `min` to `max`, both safe integers; never -0. */
  readonly int: (min: number, max: number) => HKT<S, number>;
  /** A whole number from 0 to `natMax`. */
  readonly nat: HKT<S, number>;
  /** At most `lengthMax` bytes. */
  readonly bytes: (lengthMax: number) => HKT<S, Uint8Array>;
  /** Well-formed Unicode of at most `lengthMax` UTF-16 units. */
  readonly text: (lengthMax: number) => HKT<S, string>;
  readonly endPoint: HKT<S, EndPoint>;
  /** At most `lengthMax` items. */
  readonly list: <A>(item: HKT<S, A>, lengthMax: number) => HKT<S, readonly A[]>;
  /** Use it through `withOptional`. */
  readonly extended?: <A>(base: HKT<S, A>, longer: HKT<S, A>, field: string) => HKT<S, A>;
  /** Use this building block and the following ones through `S.float`, `S.bigint`, `S.optional` and `S.union`. */
  readonly float?: HKT<S, number>;
  readonly bigint?: (min: bigint, max: bigint) => HKT<S, bigint>;
  readonly omittable?: <A>(present: HKT<S, A>) => HKT<S, A | undefined>;
  readonly defaulted?: <A>(present: HKT<S, A>, fallback: A) => HKT<S, A>;
  readonly firstOf?: <A>(members: readonly HKT<S, A>[], indexOf: (value: unknown) => number) => HKT<S, A>;
}

/** An interpreter of schemas: an implementation of each building block, or "word". */
export interface IronSchemable1<S extends URIS>
  extends Pick<Schemable1<S>, 'URI' | 'literal' | 'boolean' | 'nullable' | 'sum'> {
  readonly struct: <A>(fields: { [K in keyof A]: Kind<S, A[K]> }) => Kind<S, { readonly [K in keyof A]: A[K] }>;
  readonly int: (min: number, max: number) => Kind<S, number>;
  readonly nat: Kind<S, number>;
  readonly bytes: (lengthMax: number) => Kind<S, Uint8Array>;
  readonly text: (lengthMax: number) => Kind<S, string>;
  readonly endPoint: Kind<S, EndPoint>;
  readonly list: <A>(item: Kind<S, A>, lengthMax: number) => Kind<S, readonly A[]>;
  /**
   * A member of a sum with two forms: `longer` for values that have `field`, and `base` for the others. An interpreter
   * that omits this function sees only `base`.
   */
  readonly extended?: <A>(base: Kind<S, A>, longer: Kind<S, A>, field: string) => Kind<S, A>;
  /** A finite number. -0 equals 0. */
  readonly float?: Kind<S, number>;
  /** A bigint from `min` to `max`. */
  readonly bigint?: (min: bigint, max: bigint) => Kind<S, bigint>;
  /** A field of a struct that may be missing or `undefined`. */
  readonly omittable?: <A>(present: Kind<S, A>) => Kind<S, A | undefined>;
  /** A field with the default `fallback`. An interpreter that omits this function sees only `present`. */
  readonly defaulted?: <A>(present: Kind<S, A>, fallback: A) => Kind<S, A>;
  /** A union. `indexOf` returns the first member, from the index `from` on, that allows a value, or -1. */
  readonly firstOf?: <A>(
    members: readonly Kind<S, A>[],
    indexOf: (value: unknown, from?: number) => number,
  ) => Kind<S, A>;
}

/** The shape of a value of type `A`, to be read by any interpreter. */
export type Schema<A> = <S>(S: IronSchemable<S>) => HKT<S, A>;

/** The type that a schema describes. */
export type TypeOf<S> = S extends Schema<infer A> ? A : never;

/**
 * Defines a message type. Its codec, validator, equality and test generator are derived from the result. For example:
 * `schema((S) => S.sum('tag')({ ping: S.struct({ tag: S.literal('ping'), epoch: S.nat }) }))`.
 */
export const schema = <A>(make: Schema<A>): Schema<A> => make;

/**
 * A member of a sum with an optional last field. A value without the field has the bytes of `S.struct(fields)`, so a
 * released message can gain one. Builds that do not know the field reject a value that has it.
 */
export const withOptional = <S, A, Name extends string, B>(
  S: IronSchemable<S>,
  fields: { [K in keyof A]: HKT<S, A[K]> },
  name: Name,
  optional: HKT<S, B>,
): HKT<S, Readonly<A> & { readonly [K in Name]?: B }> => {
  type Both = HKT<S, Readonly<A> & { readonly [K in Name]?: B }>;
  const base = S.struct<A>(fields) as Both;
  return S.extended?.(base, S.struct<A>({ ...fields, [name]: optional }) as Both, name) ?? base;
};

/** Interprets a schema with the implementations in `words`. */
export const interpret =
  <S extends URIS>(words: IronSchemable1<S>) =>
  <A>(described: Schema<A>): Kind<S, A> =>
    // `HKT<S, A>` means `Kind<S, A>` here, but TypeScript cannot express that. io-ts uses the same cast.
    (described as unknown as (words: IronSchemable1<S>) => Kind<S, A>)(words);

/** Whether `value` is an integer from `min` to `max`. Rejects -0, which would be encoded like 0. */
export const isInt = (value: unknown, min: number, max: number): value is number =>
  Number.isSafeInteger(value) && (value as number) >= min && (value as number) <= max && !Object.is(value, -0);

export const isBigint = (value: unknown, min: bigint, max: bigint): value is bigint =>
  typeof value === 'bigint' && value >= min && value <= max;

/** The bigint from `min` to `max` whose `String` is `text`, if there is one. */
export const bigintIn = (text: unknown, min: bigint, max: bigint): bigint | undefined => {
  // Parsing takes more than linear time, so the length comes first.
  if (typeof text !== 'string' || text.length > bigintLengthMax || !/^(0|-?[1-9]\d*)$/.test(text)) return undefined;
  const value = BigInt(text);
  return isBigint(value, min, max) ? value : undefined;
};

/** The most characters of a bigint in decimal. That is enough for 256 bits. */
export const bigintLengthMax = 100;

const loneSurrogate = /\p{Surrogate}/u;

/** Whether `value` is a string of at most `lengthMax` UTF-16 units. Rejects lone surrogates, which UTF-8 would lose. */
export const isText = (value: unknown, lengthMax: number): value is string =>
  typeof value === 'string' && value.length <= lengthMax && !loneSurrogate.test(value);

/** Whether `value` has exactly `count` enumerable keys. If all declared keys are present, this rules out extra ones. */
const hasKeyCount = (value: object, count: number): boolean => {
  let seen = 0;
  for (const _ in value) seen++;
  return seen === count;
};

const guardWords: IronSchemable1<Guard.URI> = {
  URI: Guard.URI,
  literal: Guard.literal,
  boolean: Guard.boolean,
  nullable: Guard.nullable,
  float: { is: (u): u is number => Number.isFinite(u) },
  bigint: (min, max) => ({ is: (u): u is bigint => isBigint(u, min, max) }),
  omittable: <A>(present: Guard.Guard<unknown, A>) => ({
    is: (u: unknown): u is A | undefined => u === undefined || present.is(u),
  }),
  firstOf: <A>(_: unknown, indexOf: (value: unknown) => number) => ({ is: (u: unknown): u is A => indexOf(u) >= 0 }),
  extended: (base, longer) => Guard.union(base, longer),
  sum:
    <T extends string>(tag: T) =>
    <A>(members: { [K in keyof A]: Guard.Guard<unknown, A[K] & Record<T, K>> }) => {
      const known = new Map<unknown, Guard.Guard<unknown, unknown>>(Object.entries(members));
      return {
        is: (u: unknown): u is A[keyof A] =>
          typeof u === 'object' && u !== null && known.get((u as Record<string, unknown>)[tag])?.is(u) === true,
      };
    },
  struct: <A>(fields: { [K in keyof A]: Guard.Guard<unknown, A[K]> }) => {
    const guards = Object.entries<Guard.Guard<unknown, unknown>>(fields);
    const optional = guards.filter(([, guard]) => guard.is(undefined)).map(([key]) => key);
    type Struct = { readonly [K in keyof A]: A[K] };
    const is = (u: unknown): u is Struct => {
      if (typeof u !== 'object' || u === null) return false;
      // A client can send a map or bytes, whose getters and private fields could pass for those of a struct.
      const prototype: unknown = Object.getPrototypeOf(u);
      if (prototype !== Object.prototype && prototype !== null) return false;
      let keyCount = guards.length;
      for (const key of optional) if (!(key in u)) keyCount--;
      return hasKeyCount(u, keyCount) && guards.every(([key, guard]) => guard.is((u as Record<string, unknown>)[key]));
    };
    // An inherited field, such as `__proto__`, would let an undeclared one take its place in the count.
    const inherited = Object.keys(fields).filter((key) => key in Object.prototype);
    const isOwn = (u: object): boolean => inherited.every((key) => Object.hasOwn(u, key) || !(key in u));
    return { is: inherited.length === 0 ? is : (u: unknown): u is Struct => is(u) && isOwn(u) };
  },
  int: (min, max) => ({ is: (u): u is number => isInt(u, min, max) }),
  nat: { is: (u): u is number => isInt(u, 0, natMax) },
  bytes: (lengthMax) => ({ is: (u): u is Uint8Array => u instanceof Uint8Array && u.length <= lengthMax }),
  text: (lengthMax) => ({ is: (u): u is string => isText(u, lengthMax) }),
  endPoint: { is: (u): u is EndPoint => (packEndPoint(u) ?? endPointText(u)) !== undefined },
  list: <A>(item: Guard.Guard<unknown, A>, lengthMax: number) => ({
    is: (u: unknown): u is readonly A[] => {
      if (!Array.isArray(u) || u.length > lengthMax) return false;
      // `every` would skip the holes of a sparse array.
      for (let i = 0; i < u.length; i++) if (!item.is(u[i])) return false;
      return true;
    },
  }),
};

const sameBytes = (a: Uint8Array, b: Uint8Array): boolean => a.length === b.length && Buffer.compare(a, b) === 0;

const eqWords: IronSchemable1<EqSchema.URI> = {
  ...EqSchema.Schemable,
  extended: (base, longer, field) =>
    Eq.fromEquals((a, b) => {
      const isLonger = field in (a as object);
      return isLonger === field in (b as object) && (isLonger ? longer : base).equals(a, b);
    }),
  float: Eq.eqStrict,
  bigint: () => Eq.eqStrict,
  omittable: (present) => Eq.fromEquals((a, b) => a !== undefined && b !== undefined && present.equals(a, b)),
  firstOf: (members, indexOf) =>
    Eq.fromEquals((a, b) => indexOf(a) === indexOf(b) && members[indexOf(a)]?.equals(a, b) === true),
  int: () => Eq.eqStrict,
  nat: Eq.eqStrict,
  bytes: () => Eq.fromEquals(sameBytes),
  text: () => Eq.eqStrict,
  endPoint: Eq.eqStrict,
  list: (item) => Eq.fromEquals((a, b) => a.length === b.length && a.every((x, i) => item.equals(x, b[i] as typeof x))),
};

/** The guard: accepts exactly the values that the schema describes. */
export const guardOf = interpret(guardWords);

/** Equality by value. */
export const eqOf = interpret(eqWords);
