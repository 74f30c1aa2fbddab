/** A schema as data, from which a service derives its generated arguments and its error messages. */
import { normalizerOf } from '../network/codec/conversion.js';
import { guardOf, type Schema } from '../network/codec/schema.js';
import { toPlain } from '../protocol/values/plain.js';
import { natMax } from '../spec/nat.js';

export type Shape =
  | { readonly kind: 'literal'; readonly values: readonly unknown[] }
  | { readonly kind: 'int'; readonly min: number; readonly max: number }
  | { readonly kind: 'text' | 'bytes'; readonly lengthMax: number }
  | { readonly kind: 'endPoint' }
  | { readonly kind: 'float' }
  /** `fallback` is the default, in its plain form. */
  | { readonly kind: 'optional'; readonly present: Shape; readonly fallback?: unknown }
  | { readonly kind: 'list'; readonly item: Shape; readonly lengthMax: number }
  | { readonly kind: 'struct'; readonly fields: Readonly<Record<string, Shape>> }
  | { readonly kind: 'union'; readonly members: readonly Shape[] };

const literal = (...values: readonly unknown[]): Shape => ({ kind: 'literal', values });

const words = {
  literal,
  boolean: literal(true, false),
  nat: { kind: 'int', min: 0, max: natMax },
  endPoint: { kind: 'endPoint' },
  int: (min: number, max: number): Shape => ({ kind: 'int', min, max }),
  text: (lengthMax: number): Shape => ({ kind: 'text', lengthMax }),
  bytes: (lengthMax: number): Shape => ({ kind: 'bytes', lengthMax }),
  list: (item: Shape, lengthMax: number): Shape => ({ kind: 'list', item, lengthMax }),
  struct: (fields: Record<string, Shape>): Shape => ({ kind: 'struct', fields }),
  nullable: (value: Shape): Shape => ({ kind: 'union', members: [value, literal(null)] }),
  float: { kind: 'float' },
  omittable: (present: Shape): Shape => ({ kind: 'optional', present }),
  defaulted: (present: Shape, fallback: unknown): Shape => ({ kind: 'optional', present, fallback: toPlain(fallback) }),
  firstOf: (members: readonly Shape[]): Shape => ({ kind: 'union', members }),
  sum:
    () =>
    (members: Record<string, Shape>): Shape => ({ kind: 'union', members: Object.values(members) }),
};

/** The type of an argument or a result. */
export interface FieldType {
  readonly shape: Shape;
  readonly fits: (value: unknown) => boolean;
  /** Fills in the defaults, which `fits` requires. */
  readonly normalize: (value: unknown) => unknown;
}

export const typeOf = (schema: Schema<unknown>): FieldType => ({
  shape: (schema as unknown as (given: typeof words) => Shape)(words),
  fits: guardOf(schema).is,
  normalize: normalizerOf(schema),
});

/** The members of a union, or the shape itself. */
export const alternativesOf = (shape: Shape): readonly Shape[] =>
  shape.kind === 'union' ? shape.members.flatMap(alternativesOf) : [shape];

/** Whether the shape allows an object whose only field is `error`. */
export const allowsRefusal = (shape: Shape): boolean =>
  alternativesOf(shape).some(
    (one) =>
      one.kind === 'struct' &&
      'error' in one.fields &&
      Object.entries(one.fields).every(([name, { kind }]) => name === 'error' || kind === 'optional'),
  );

/** Completes the phrase "must be". */
export const describe = (shape: Shape): string => {
  switch (shape.kind) {
    case 'literal':
      return shape.values.map((value) => JSON.stringify(value)).join(' or ');
    case 'int':
      return `a whole number from ${shape.min} to ${shape.max}`;
    case 'float':
      return 'a finite number';
    case 'optional':
      return `${describe(shape.present)}${'fallback' in shape ? '' : ' (optional)'}`;
    case 'text':
      return `text of at most ${shape.lengthMax} characters`;
    case 'bytes':
      return `at most ${shape.lengthMax} bytes`;
    case 'endPoint':
      return 'an address with a port';
    case 'list':
      return `a list of at most ${shape.lengthMax} items, each ${describe(shape.item)}`;
    case 'struct': {
      const fields = Object.entries(shape.fields).map(([name, field]) => `${name}: ${describe(field)}`);
      return `{ ${fields.join(', ')} }`;
    }
    case 'union':
      return shape.members.map(describe).join(', or ');
  }
};
