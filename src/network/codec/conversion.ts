/**
 * Rewrites values according to their schema. An invalid value passes through, and validation or encoding rejects it.
 */
import { bigintIn, type IronSchemable1, interpret } from './schema.js';

type Convert = (value: unknown) => unknown;

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronConversion: Convert;
  }
}

const unchanged: Convert = (value) => value;

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);

/**
 * Copies a value that fits a schema. The code may change the original after it has passed it on. -0 becomes 0, as it
 * does in JSON, so that a default equals the one in its type's shape.
 */
export const plainCopy = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value === 0 ? 0 : value;
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return Array.from(value, plainCopy);
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, plainCopy(field)]));
};

const struct = (fields: Readonly<Record<string, Convert>>): Convert => {
  const changing = Object.entries(fields).filter(([, convert]) => convert !== unchanged);
  if (changing.length === 0) return unchanged;
  return (value) => {
    if (!isRecord(value)) return value;
    const copy = { ...value };
    for (const [name, convert] of changing) {
      copy[name] = convert(value[name]);
      if (copy[name] === undefined) delete copy[name];
    }
    return copy;
  };
};

/** The schema interpreter behind `normalizerOf`. Other conversions override parts of it. */
export const conversionWords: IronSchemable1<'IronConversion'> = {
  URI: 'IronConversion',
  literal: () => unchanged,
  boolean: unchanged,
  int: () => unchanged,
  nat: unchanged,
  bigint: () => unchanged,
  text: () => unchanged,
  bytes: () => unchanged,
  endPoint: unchanged,
  float: (value) => (value === 0 ? 0 : value),
  nullable: (or) => or,
  omittable: (present) => (value) => (value === undefined ? value : present(value)),
  // Bytes cannot be frozen, so a request could change a shared default for all later ones.
  defaulted: (present, fallback) => (value) => present(value === undefined ? plainCopy(fallback) : value),
  list: (item) => (item === unchanged ? item : (value) => (Array.isArray(value) ? value.map(item) : value)),
  struct,
  extended: (base, longer, field) => (value) => (isRecord(value) && field in value ? longer : base)(value),
  sum: (tag) => (members) => {
    const byTag = new Map<unknown, Convert>(Object.entries(members));
    return (value) => (isRecord(value) ? (byTag.get(value[tag]) ?? unchanged)(value) : value);
  },
  // The result must fit the member that converted it, or one member's defaults would complete another's value.
  firstOf: (members, indexOf) => (value) =>
    (members[indexOf(value)] ?? members.find((convert, i) => indexOf(convert(value), i) === i) ?? unchanged)(value),
};

/** Fills in defaults, removes optional fields that are `undefined`, and turns -0 into 0. */
export const normalizerOf = interpret(conversionWords);

/** Turns the decimal strings that stand for bigints into bigints. Omitted fields stay omitted. */
export const bigintParserOf = interpret({
  ...conversionWords,
  bigint: (min, max) => (value) => bigintIn(value, min, max) ?? value,
  defaulted: (present) => present,
});
