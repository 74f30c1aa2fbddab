/** A schema as data, from which a service derives its generated arguments and its error messages. */
import { bigintParserOf, normalizerOf } from '../network/codec/conversion.js';
import { guardOf, type Schema } from '../network/codec/schema.js';
import { toPlain } from '../protocol/values/plain.js';
import { natMax } from '../spec/nat.js';
import type { Shape } from './shape-type.js';

export type { Shape };

const literal = (...values: readonly unknown[]): Shape => ({ kind: 'literal', values });

const words = {
  literal,
  boolean: literal(true, false),
  nat: { kind: 'int', min: 0, max: natMax },
  endPoint: { kind: 'endPoint' },
  int: (min: number, max: number): Shape => ({ kind: 'int', min, max }),
  bigint: (min: bigint, max: bigint): Shape => ({ kind: 'bigint', min: String(min), max: String(max) }),
  text: (lengthMax: number): Shape => ({ kind: 'text', lengthMax }),
  bytes: (lengthMax: number): Shape => ({ kind: 'bytes', lengthMax }),
  list: (item: Shape, lengthMax: number): Shape => ({ kind: 'list', item, lengthMax }),
  struct: (fields: Record<string, Shape>): Shape => ({ kind: 'struct', fields }),
  nullable: (value: Shape): Shape => ({ kind: 'union', members: [value, literal(null)] }),
  float: { kind: 'float' },
  omittable: (present: Shape): Shape => ({ kind: 'optional', present }),
  defaulted: (present: Shape, fallback: unknown): Shape => ({ kind: 'optional', present, fallback: toPlain(fallback) }),
  extended: (base: Shape, longer: Shape): Shape => ({ kind: 'union', members: [base, longer] }),
  firstOf: (members: readonly Shape[]): Shape => ({ kind: 'union', members }),
};

/** The type of an argument or a result. */
export interface FieldType {
  readonly shape: Shape;
  readonly fits: (value: unknown) => boolean;
  /** Fills in the defaults, which `fits` requires. */
  readonly normalize: (value: unknown) => unknown;
  /** Turns decimal strings into bigints where the type has those. Absent if it has none. */
  readonly parseBigints?: (value: unknown) => unknown;
  /** Set if a member of a sum allows a tag other than its name. `fits` rejects such a tag, although `shape` has it. */
  readonly hasForeignTag?: boolean;
}

const hasBigint = (shape: Shape): boolean => {
  if (shape.kind === 'optional') return hasBigint(shape.present);
  if (shape.kind === 'list') return hasBigint(shape.item);
  if (shape.kind === 'union') return shape.members.some(hasBigint);
  return shape.kind === 'struct' ? Object.values(shape.fields).some(hasBigint) : shape.kind === 'bigint';
};

const isTaggedAs = (member: Shape, tag: string, name: string): boolean =>
  alternativesOf(member).every((one) => {
    const field = one.kind === 'struct' ? one.fields[tag] : undefined;
    return field?.kind === 'literal' && field.values.every((value) => value === name);
  });

export const typeOf = (schema: Schema<unknown>): FieldType => {
  let hasForeignTag = false;
  const sum =
    (tag: string) =>
    (members: Record<string, Shape>): Shape => {
      hasForeignTag ||= Object.entries(members).some(([name, member]) => !isTaggedAs(member, tag, name));
      return { kind: 'union', members: Object.values(members) };
    };
  const shape = (schema as unknown as (given: object) => Shape)({ ...words, sum });
  return {
    shape,
    fits: guardOf(schema).is,
    normalize: normalizerOf(schema),
    ...(hasBigint(shape) && { parseBigints: bigintParserOf(schema) }),
    ...(hasForeignTag ? { hasForeignTag } : {}),
  };
};

/** The members of a union, or the shape itself. */
export const alternativesOf = (shape: Shape): readonly Shape[] =>
  shape.kind === 'union' ? shape.members.flatMap(alternativesOf) : [shape];

/** The shape and all shapes inside it. */
export const shapesIn = (shape: Shape): readonly Shape[] => {
  if (shape.kind === 'optional' || shape.kind === 'list')
    return [shape, ...shapesIn(shape.kind === 'list' ? shape.item : shape.present)];
  const parts = shape.kind === 'union' ? shape.members : shape.kind === 'struct' ? Object.values(shape.fields) : [];
  return [shape, ...parts.flatMap(shapesIn)];
};

const allowsText = (shape: Shape | undefined): boolean => {
  if (shape?.kind === 'optional') return allowsText(shape.present);
  if (shape?.kind === 'union') return shape.members.some(allowsText);
  if (shape?.kind === 'literal') return shape.values.some((value) => typeof value === 'string');
  return shape?.kind === 'text' || shape?.kind === 'endPoint';
};

/** Whether the shape allows an object whose only field is `error`, or one that has the fields of a coded refusal. */
export const allowsRefusal = (shape: Shape): boolean =>
  alternativesOf(shape).some((one) => {
    if (one.kind !== 'struct' || !('error' in one.fields)) return false;
    const isCoded = allowsText(one.fields.error) && allowsText(one.fields.code);
    const names = isCoded ? ['error', 'code', 'details'] : ['error'];
    return Object.entries(one.fields).every(([name, { kind }]) => names.includes(name) || kind === 'optional');
  });

/** Completes the phrase "must be". */
export const describe = (shape: Shape): string => {
  switch (shape.kind) {
    case 'literal':
      return shape.values.map((value) => JSON.stringify(value)).join(' or ');
    case 'int':
      return `a whole number from ${shape.min} to ${shape.max}`;
    case 'bigint':
      return `a bigint from ${shape.min} to ${shape.max} (in JSON, a string of digits)`;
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
