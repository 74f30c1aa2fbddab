/** Values in TLA+ syntax. */
import { keyAt } from './hash.js';
import { Atom, type FunctionValue, itemsOf, LazyFunction, SetValue, tableOf, type Value } from './value.js';

const escapes: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t', '\r': '\\r', '\f': '\\f' };

const quoted = (text: string): string => `"${text.replace(/["\\\n\t\r\f]/g, (char) => escapes[char] ?? `\\${char}`)}"`;

/** Whether `key` can be written as the field of a record. */
export const isFieldName = (key: Value): key is Atom =>
  key instanceof Atom && !key.isModelValue && /^\d*[A-Za-z_]\w*$/.test(key.text);

const showFunction = (f: FunctionValue): string => {
  const values = f.values.map(show);
  if (f.isSequence) return `<<${values.join(', ')}>>`;
  const keys = itemsOf(f.domain);
  if (keys.every(isFieldName)) return `[${keys.map((key, i) => `${key.text} |-> ${values[i]}`).join(', ')}]`;
  return `(${values.map((value, i) => `${show(keyAt(f, i))} :> ${value}`).join(' @@ ')})`;
};

/** `value` as a TLA+ expression. It enumerates nothing. */
export const show = (value: Value): string => {
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (value instanceof Atom) return value.isModelValue ? value.text : quoted(value.text);
  if (value instanceof SetValue) return value.rule?.show() ?? `{${itemsOf(value).map(show).join(', ')}}`;
  if (!(value instanceof LazyFunction)) return showFunction(value);
  return value.table === undefined ? `[x \\in ${show(value.domain)} |-> ...]` : showFunction(tableOf(value));
};

const briefLengthMax = 200;

/** The start of `show(value)`, for an error message. */
export const brief = (value: Value): string => {
  const text = show(value);
  return text.length > briefLengthMax ? `${text.slice(0, briefLengthMax)}...` : text;
};
