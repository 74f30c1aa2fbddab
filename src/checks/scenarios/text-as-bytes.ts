/** A scenario prints byte strings as text, so its messages may also give them as text. */
import { type IronSchemable1, interpret } from '../../network/codec/schema.js';

type Convert = (value: unknown) => unknown;

declare module 'fp-ts/HKT.js' {
  interface URItoKind<A> {
    readonly IronTextAsBytes: Convert;
  }
}

const unchanged: Convert = (value) => value;

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

const converterIn = (table: object, name: unknown): Convert =>
  Object.entries(table as Readonly<Record<string, Convert>>).find(([key]) => key === String(name))?.[1] ?? unchanged;

const converters: IronSchemable1<'IronTextAsBytes'> = {
  URI: 'IronTextAsBytes',
  literal: () => unchanged,
  boolean: unchanged,
  int: () => unchanged,
  nat: unchanged,
  text: () => unchanged,
  endPoint: unchanged,
  nullable: (or) => or,
  bytes: () => (value) => (typeof value === 'string' ? new TextEncoder().encode(value) : value),
  list: (item) => (value) => (Array.isArray(value) ? value.map(item) : value),
  sum: (tag) => (members) => (value) => (isRecord(value) ? converterIn(members, value[tag])(value) : value),
  struct: (fields) => (value) =>
    isRecord(value)
      ? Object.fromEntries(Object.entries(value).map(([name, field]) => [name, converterIn(fields, name)(field)]))
      : value,
};

/**
 * Encodes text as UTF-8 wherever the schema expects bytes. Anything that does not fit is left for the codec to refuse.
 */
export const textAsBytes = interpret(converters);
