/**
 * Converts values to the Informal Trace Format (ITF) of Apalache and Quint (Apalache's ADR-015). Integers become
 * `#bigint`, maps and tuples are tagged, bytes become hexadecimal strings, and null and undefined become `None`.
 */
import { kindOf } from '../../protocol/values/kind.js';

/** An absent optional value in ITF. */
export const itfNone = { tag: 'None', value: { '#tup': [] } };

/** A present optional value in ITF. */
export const itfSome = (value: unknown): unknown => ({ tag: 'Some', value });

/** Converts a protocol value to the Informal Trace Format (ITF) of Apalache and Quint. */
export const toItf = (value: unknown): unknown => {
  const v = kindOf(value);
  switch (v.kind) {
    case 'primitive':
      return primitive(v.value);
    case 'bytes':
      return Buffer.from(v.value).toString('hex');
    case 'array':
      return v.value.map(toItf);
    case 'map':
      return { '#map': Array.from(v.value, ([key, item]) => [toItf(key), toItf(item)]) };
    case 'object':
      // A field that starts with # would be taken for one of the format's own tags.
      return Object.fromEntries(
        Object.entries(v.value).map(([key, item]) => [key.startsWith('#') ? `_${key}` : key, toItf(item)]),
      );
  }
};

const primitive = (value: unknown): unknown => {
  if (value === undefined || value === null) return itfNone;
  if (typeof value === 'bigint' || Number.isInteger(value)) return { '#bigint': String(value) };
  // ITF supports only integers.
  return typeof value === 'number' ? String(value) : value;
};
