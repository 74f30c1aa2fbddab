/** Turns a parsed JSON request into protobuf. Like etcd, it ignores unknown fields and nulls. */
import { type EtcdError, errors } from '../api/errors.js';
import type { Field, Message, Shape } from '../api/protobuf.js';
import { txnMessagesMax } from '../api/validate.js';
import { integerMark, invalid } from './scanner.js';

const mustBe = (name: string, expected: string): EtcdError => invalid(`ironkeel: "${name}" must be ${expected}`);

/** Returns a decimal, which the codecs write without rounding. */
const integerOf = (value: unknown, name: string, type: 'int64' | 'uint64'): string => {
  const decimal =
    typeof value === 'string' || Number.isSafeInteger(value) ? String(value).replace(integerMark, '') : '';
  const n = /^-?\d{1,20}$/.test(decimal) ? BigInt(decimal) : undefined;
  if (n === undefined || n !== (type === 'int64' ? BigInt.asIntN(64, n) : BigInt.asUintN(64, n)))
    throw mustBe(name, `a decimal integer in the range of ${type}`);
  return String(n);
};

/**
 * Like etcd, it takes the standard or the URL-safe alphabet, with or without padding. Node's decoder skips what it does
 * not understand, so a client that forgot to encode a key would write another.
 */
const bytesOf = (value: unknown, name: string): Buffer => {
  if (typeof value !== 'string') throw mustBe(name, 'a string in base64');
  const text = value.replace(/[\r\n]+/g, '');
  const digits = text.length % 4 === 0 ? text.replace(/==?$/, '') : text;
  const stray = digits.search(/[-_]/.test(digits) ? /[^\w-]/ : /[^A-Za-z0-9+/]/);
  const at = stray < 0 && digits.length % 4 === 1 ? digits.length - 1 : stray;
  if (at >= 0) throw invalid(`illegal base64 data at input byte ${at}`);
  return Buffer.from(text, 'base64');
};

const camelCase = (name: string): string => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

interface Count {
  messages: number;
}

const fieldsOf = (value: unknown, name: string, fields: readonly Field[], count: Count): object => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw mustBe(name, 'an object');
  if (++count.messages > txnMessagesMax) throw errors.tooManyOperations;
  const given = value as Readonly<Record<string, unknown>>;
  const result: Record<string, unknown> = {};
  for (const { name: ownName, protoName, kind } of fields) {
    const part = given[camelCase(protoName)] ?? given[protoName] ?? null;
    if (part !== null) result[ownName] = converted(part, protoName, kind.shape, count);
  }
  return result;
};

const converted = (value: unknown, name: string, shape: Shape, count: Count): unknown => {
  switch (shape.type) {
    case 'int64':
    case 'uint64':
      return integerOf(value, name, shape.type);
    case 'bool':
      if (typeof value !== 'boolean') throw mustBe(name, 'true or false');
      return value;
    case 'text':
      if (typeof value !== 'string') throw mustBe(name, 'a string');
      return value;
    case 'bytes':
      return bytesOf(value, name);
    case 'key':
      return bytesOf(value, name).toString('latin1');
    case 'enum':
      if (typeof value === 'number' && (value | 0) === value) return value;
      if (typeof value === 'string' && shape.names.includes(value)) return shape.names.indexOf(value);
      throw mustBe(name, `one of ${shape.names.join(', ')}`);
    case 'list':
      if (!Array.isArray(value)) throw mustBe(name, 'an array');
      return value.map((item) => converted(item, name, shape.item, count));
    case 'message':
      return fieldsOf(value, name, shape.fields(), count);
  }
};

/** Encodes `value` as a message of this type. Throws an `EtcdError`. */
export const protobufOf = (type: Message<object>, value: unknown): Uint8Array =>
  type.encode(fieldsOf(value, 'request', type.fields, { messages: 0 }));
