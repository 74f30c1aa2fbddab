/** Values in the Informal Trace Format (ITF), for other tools. */
import { asFunction, isString } from './expect.js';
import { entriesOf } from './functions.js';
import { Atom, itemsOf, SetValue, type Value } from './value.js';

/** `value` as ITF's JSON. Sequences are arrays, and model values are strings. */
export const itfOf = (value: Value): unknown => {
  if (typeof value === 'number') return { '#bigint': String(value) };
  if (typeof value === 'boolean') return value;
  if (value instanceof Atom) return value.text;
  if (value instanceof SetValue) return { '#set': itemsOf(value).map(itfOf) };
  const f = asFunction(value);
  if (f.isSequence) return f.values.map(itfOf);
  const entries = entriesOf(f);
  if (entries.every(([key]) => isString(key) && !key.text.startsWith('#')))
    return Object.fromEntries(entries.map(([key, item]) => [(key as Atom).text, itfOf(item)]));
  return { '#map': entries.map((entry) => entry.map(itfOf)) };
};
