/** Values as plain data: compact for another thread, and in the Informal Trace Format (ITF) for other tools. */
import type { Atoms } from './atoms.js';
import { asFunction, isString } from './expect.js';
import { entriesOf, sequenceOf } from './functions.js';
import { sortedSet } from './sets.js';
import { Atom, functionFrom, itemsOf, SetValue, type Value } from './value.js';

/** An atom is its text after a letter for its kind. A list starts with a tag. */
export type Packed = boolean | number | string | readonly Packed[];

const tags = { set: 0, sequence: 1, function: 2 } as const;

export const pack = (value: Value): Packed => {
  if (typeof value !== 'object') return value;
  if (value instanceof Atom) return (value.isModelValue ? 'm' : 's') + value.text;
  if (value instanceof SetValue) return [tags.set, ...itemsOf(value).map(pack)];
  const f = asFunction(value);
  return f.isSequence ? [tags.sequence, ...f.values.map(pack)] : [tags.function, pack(f.domain), ...f.values.map(pack)];
};

/** The inverse of `pack`. `atoms` must be those of the same spec and configuration. */
export const unpack = (packed: Packed, atoms: Atoms): Value => {
  if (typeof packed === 'string')
    return packed[0] === 'm' ? atoms.modelValue(packed.slice(1)) : atoms.string(packed.slice(1));
  if (typeof packed !== 'object') return packed;
  const parts = packed.slice(1).map((part) => unpack(part, atoms));
  if (packed[0] === tags.function) return functionFrom(parts[0] as SetValue, parts.slice(1));
  return packed[0] === tags.set ? sortedSet(parts) : sequenceOf(parts);
};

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
