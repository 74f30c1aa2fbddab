/** Values in TLA+ syntax. */
import { keyAt } from './hash.js';
import {
  Atom,
  type FunctionValue,
  itemsOf,
  LazyFunction,
  reserveValue,
  SetValue,
  tableOf,
  type Value,
} from './value.js';

const escapes: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t', '\r': '\\r', '\f': '\\f' };

const quoted = (text: string): string => `"${text.replace(/["\\\n\t\r\f]/g, (char) => escapes[char] ?? `\\${char}`)}"`;

/** Whether `key` can be written as the field of a record. */
export const isFieldName = (key: Value): key is Atom =>
  key instanceof Atom && !key.isModelValue && /^\d*[A-Za-z_]\w*$/.test(key.text);

/** Joins the texts of `items`, but stops once the result is longer than `lengthMax`. */
const listed = (
  items: readonly Value[],
  separator: string,
  lengthMax: number,
  label?: (i: number) => string,
): string => {
  const parts: string[] = [];
  let length = 0;
  for (let i = 0; i < items.length && length <= lengthMax + separator.length; i++) {
    const text = (label?.(i) ?? '') + shown(items[i] as Value, lengthMax - length - 1);
    reserveValue(text.length >>> 2);
    parts.push(text);
    length += text.length + separator.length;
  }
  return parts.join(separator);
};

const showFunction = (f: FunctionValue, lengthMax: number): string => {
  if (f.isSequence) return `<<${listed(f.values, ', ', lengthMax)}>>`;
  const keys = itemsOf(f.domain);
  if (keys.every(isFieldName)) return `[${listed(f.values, ', ', lengthMax, (i) => `${keys[i]?.text} |-> `)}]`;
  return `(${listed(f.values, ' @@ ', lengthMax, (i) => `${shown(keyAt(f, i), lengthMax)} :> `)})`;
};

/** Only the first `lengthMax` characters of the result are right. */
const shown = (value: Value, lengthMax: number): string => {
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (value instanceof Atom) return value.isModelValue ? value.text : quoted(value.text);
  if (value instanceof SetValue) return value.rule?.show() ?? `{${listed(itemsOf(value), ', ', lengthMax)}}`;
  if (!(value instanceof LazyFunction)) return showFunction(value, lengthMax);
  return value.table === undefined
    ? `[x \\in ${shown(value.domain, lengthMax)} |-> ...]`
    : showFunction(tableOf(value), lengthMax);
};

const clipped = (value: Value, lengthMax: number): string => {
  const text = shown(value, lengthMax);
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}...` : text;
};

/** `value` as a TLA+ expression. It enumerates nothing. */
export const show = (value: Value): string => shown(value, Number.POSITIVE_INFINITY);

const briefLengthMax = 200;

/** The start of `show(value)`, for an error message. */
export const brief = (value: Value): string => clipped(value, briefLengthMax);
