/** The types of `S` as JSON Schema 2020-12, for the values of json-values.ts. */
import type { Shape } from '../services/shape.js';
import { decimalRangePattern } from './decimal-range.js';
import { valueInReply } from './json-values.js';

export type JsonSchema = Readonly<Record<string, unknown>>;

/** With its padding, and without stray bits in its last digit. */
const base64Pattern = '^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$';

const bytesSchema = (lengthMax: number): JsonSchema => {
  const maxLength = 4 * Math.ceil(lengthMax / 3);
  const padding = '='.repeat((3 - (lengthMax % 3)) % 3);
  return {
    type: 'string',
    contentEncoding: 'base64',
    pattern: base64Pattern,
    maxLength,
    // biome-ignore lint/suspicious/noThenProperty: a keyword of JSON Schema
    ...(padding !== '' && { if: { minLength: maxLength }, then: { pattern: `${padding}$` } }),
  };
};

const typeNameOf = (value: unknown): string => (value === null ? 'null' : typeof value);

const literalSchema = (values: readonly unknown[]): JsonSchema => {
  const distinct = [...new Set(values)];
  const types = [...new Set(distinct.map(typeNameOf))];
  if (types.length > 1) return { enum: distinct };
  const isWhole = types[0] === 'null' || (types[0] === 'boolean' && distinct.length === 2);
  return { type: types[0], ...(!isWhole && { enum: distinct }) };
};

/** An object with these fields and no others. In `output`, a field with a default is always present. */
export const objectSchema = (fields: Readonly<Record<string, Shape>>, side: Side): JsonSchema => {
  const entries = Object.entries(fields);
  const isRequired = (field: Shape): boolean => field.kind !== 'optional' || (side === 'output' && 'fallback' in field);
  const required = entries.flatMap(([name, field]) => (isRequired(field) ? name : []));
  return {
    type: 'object',
    properties: Object.fromEntries(entries.map(([name, field]) => [name, jsonSchemaOf(field, side)])),
    ...(required.length > 0 && { required }),
    additionalProperties: false,
  };
};

/** Whether a client sends the value, or gets it. */
export type Side = 'input' | 'output';

export const jsonSchemaOf = (shape: Shape, side: Side): JsonSchema => {
  switch (shape.kind) {
    case 'literal':
      return literalSchema(shape.values);
    case 'int':
      return { type: 'integer', minimum: shape.min, maximum: shape.max };
    case 'bigint': {
      const pattern = decimalRangePattern(BigInt(shape.min), BigInt(shape.max));
      return { type: 'string', pattern, description: `A whole number from ${shape.min} to ${shape.max}` };
    }
    case 'float':
      return { type: 'number' };
    case 'text':
      return { type: 'string', maxLength: shape.lengthMax };
    case 'bytes':
      return bytesSchema(shape.lengthMax);
    case 'endPoint':
      return {
        type: 'string',
        pattern: '^.+:[1-9][0-9]{0,4}$',
        description: 'An address and a port, in canonical form',
      };
    case 'list':
      return { type: 'array', items: jsonSchemaOf(shape.item, side), maxItems: shape.lengthMax };
    case 'struct':
      return objectSchema(shape.fields, side);
    case 'union':
      return { anyOf: shape.members.map((member) => jsonSchemaOf(member, side)) };
    case 'optional': {
      const present = jsonSchemaOf(shape.present, side);
      if (!('fallback' in shape) || side === 'output') return present;
      // Generators take a field with the keyword "default" for one that the caller must pass.
      return { ...present, description: `Default: ${JSON.stringify(valueInReply(JSON.stringify(shape.fallback)))}` };
    }
  }
};
