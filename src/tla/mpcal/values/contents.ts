/** Reads the contents of values, whatever their representation, and shows them in TLA+ syntax. */
import {
  type Data,
  type Entry,
  isLargeFunction,
  isLargeSet,
  isLongSequence,
  isModelValue,
  isRecord,
  isSequence,
  isSet,
  isShortSequence,
  isSmallFunction,
  isSmallSet,
  OperandError,
} from './data.js';
import { itemsBetween } from './pages.js';

/** Throws the error for a value of the wrong kind. */
export const mismatch = (value: Data, expected: string): never => {
  throw new OperandError(`found ${brief(value)}; expected ${expected}`, value);
};

/** The elements of a sequence. */
export const itemsOf = (sequence: Data): readonly Data[] => {
  if (isShortSequence(sequence)) return sequence;
  return isLongSequence(sequence) ? itemsBetween(sequence, 0, sequence.$length) : mismatch(sequence, 'a sequence');
};

/** The elements of a set, in an order that depends only on the set. For a small set it is ascending. */
export const elementsOf = (set: Data): readonly Data[] => {
  if (isSmallSet(set)) return set.$set;
  return isLargeSet(set) ? [...set.$members.values()] : mismatch(set, 'a set');
};

/** The entries of a function, in an order that depends only on its domain. For a small one it is ascending. */
export const entriesOf = (f: Data): readonly Entry[] => {
  if (isRecord(f)) return Object.entries(f);
  if (isSequence(f)) return itemsOf(f).map((item, i) => [i + 1, item]);
  if (isSmallFunction(f)) return f.$keys.map((key, i) => [key, f.$values[i] as Data]);
  return isLargeFunction(f) ? [...f.$entries.values()] : mismatch(f, 'a function');
};

/** `value` as a TLA+ expression. */
export const show = (value: Data): string => {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (typeof value !== 'object') return JSON.stringify(value);
  if (isModelValue(value)) return value.$model;
  if (isSet(value)) return `{${elementsOf(value).map(show).join(', ')}}`;
  if (isSequence(value)) return `<<${itemsOf(value).map(show).join(', ')}>>`;
  const entries = entriesOf(value);
  if (isRecord(value)) return `[${entries.map(([field, item]) => `${field} |-> ${show(item)}`).join(', ')}]`;
  return `(${entries.map(([key, item]) => `${show(key)} :> ${show(item)}`).join(' @@ ')})`;
};

const briefLengthMax = 200;

/** The start of `show(value)`, for an error message. */
export const brief = (value: Data): string => {
  const text = show(value);
  return text.length > briefLengthMax ? `${text.slice(0, briefLengthMax)}...` : text;
};

export const asBoolean = (value: Data): boolean =>
  typeof value === 'boolean' ? value : mismatch(value, 'TRUE or FALSE');

export const asInteger = (value: Data): number => (typeof value === 'number' ? value : mismatch(value, 'an integer'));
