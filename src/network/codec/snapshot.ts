/**
 * A schema is a function, and one that is not written with `S` may give each interpreter another answer. A service
 * therefore runs each of its schemas once, and derives its guard, defaults, codec and proof from that one answer.
 */
import { assertRequired, assertSchema, type Fields, interpreted, S } from './fields.js';
import type { IronSchemable, Schema } from './schema.js';

/** What a word returns to the schema that is being recorded. It is opaque, so that the schema cannot change it. */
type Token = object;

type Tokens = Readonly<Record<string, Token>>;

type Entries = readonly (readonly [name: string, token: Token])[];

/**
 * Rebuilds `described` from the constructors of `S`, with the same wire form. Throws a `TypeError`, which names `place`
 * where it can, if `described` is no schema or if `S` rejects one of its parts.
 */
export const snapshotOf = (place: string, described: Schema<unknown>): Schema<unknown> => {
  assertSchema(place, described);
  const schemas = new Map<Token, Schema<unknown>>();
  const structs = new Map<Token, Entries>();
  const tokenOf = (schema: Schema<unknown>): Token => {
    const token = {};
    schemas.set(token, schema);
    return token;
  };
  const part = (token: Token): Schema<unknown> => {
    assertSchema(`a part of ${place}`, schemas.get(token));
    return schemas.get(token) as Schema<unknown>;
  };
  const parts = (entries: Entries): Readonly<Record<string, Schema<unknown>>> =>
    Object.fromEntries(entries.map(([name, token]) => [name, part(token)]));
  const recorder: Required<Record<Exclude<keyof IronSchemable<never>, 'URI'>, unknown>> & { readonly URI: string } = {
    URI: 'IronSnapshot',
    boolean: tokenOf(S.boolean),
    nat: tokenOf(S.nat),
    float: tokenOf(S.float),
    endPoint: tokenOf(S.endPoint),
    literal: (...values: [string]) => tokenOf(S.literal(...values)),
    int: (min: number, max: number) => tokenOf(S.int(min, max)),
    bigint: (min: bigint, max: bigint) => tokenOf(S.bigint(min, max)),
    text: (lengthMax: number) => tokenOf(S.text(lengthMax)),
    bytes: (lengthMax: number) => tokenOf(S.bytes(lengthMax)),
    nullable: (value: Token) => tokenOf(S.nullable(part(value))),
    list: (item: Token, lengthMax: number) => tokenOf(S.list(part(item), lengthMax)),
    omittable: (present: Token) => tokenOf(S.optional(part(present))),
    defaulted: (present: Token, fallback: unknown) => tokenOf(S.optional(part(present), fallback)),
    firstOf: (members: readonly Token[]) => tokenOf(S.union(...(members.map(part) as [Schema<unknown>]))),
    struct: (fields: Tokens) => {
      const entries = Object.entries(fields);
      const token = tokenOf(S.struct(parts(entries)));
      structs.set(token, entries);
      return token;
    },
    sum: (tag: string) => (given: Tokens) => {
      const members = parts(Object.entries(given));
      for (const [name, member] of Object.entries(members)) assertRequired(`the member "${name}" in ${place}`, member);
      return tokenOf((words) => words.sum(tag)(interpreted(words, members)));
    },
    extended: (base: Token, longer: Token, field: string) => {
      if (!addsOnly(field, structs.get(base), structs.get(longer)))
        throw new TypeError(`${place} must extend a struct by the new field "${field}" alone: use withOptional`);
      // A value without the field would pass for the longer form.
      if (field in Object.prototype)
        throw new TypeError(`"${field}" in ${place} cannot be optional, because every object inherits it: rename it`);
      const names = (structs.get(base) as Entries).map(([name]) => name);
      return tokenOf(extendedStruct(names, parts(structs.get(longer) as Entries), field));
    },
  };
  return part((described as unknown as (words: object) => Token)(recorder));
};

/**
 * The struct of `fields`, whose shorter form has only `names`. Both forms share what is made of a field, as in
 * `withOptional`. Otherwise `addsOnly` would reject the second snapshot, which a version takes of a kept request.
 */
const extendedStruct =
  (names: readonly string[], fields: Fields, field: string): Schema<unknown> =>
  (words) => {
    const all = interpreted(words, fields);
    const short = words.struct(Object.fromEntries(names.map((name) => [name, all[name]])) as never);
    return words.extended?.(short, words.struct(all), field) ?? short;
  };

/** The guard accepts either form, but the defaults come from the form that `field` selects. Both must agree. */
const addsOnly = (field: string, base: Entries | undefined, longer: Entries | undefined): boolean => {
  if (base === undefined || longer?.length !== base.length + 1) return false;
  const tokens = new Map(longer);
  return tokens.has(field) && base.every(([name, token]) => name !== field && tokens.get(name) === token);
};
