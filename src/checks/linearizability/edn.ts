/** Values in extensible data notation (https://github.com/edn-format/edn), and their meaning in a history. */
import { Decimal } from '../../platform/text/decimal.js';
import type { Value } from './value.js';

/** One form. `line` is that of its first character, counted from 1. Tags and metadata are dropped. */
export type Edn = { readonly line: number } & (
  | { readonly tag: 'nil' }
  | { readonly tag: 'boolean'; readonly value: boolean }
  /** `value` is canonical text for a large number or an `M` decimal that a double cannot hold. Others are doubles. */
  | { readonly tag: 'number'; readonly value: number | string }
  | { readonly tag: 'string'; readonly value: string }
  /** A keyword without its colon, or a symbol. A character is a symbol whose name starts with a backslash. */
  | { readonly tag: 'keyword' | 'symbol'; readonly name: string }
  | { readonly tag: 'vector' | 'list' | 'set'; readonly items: readonly Edn[] }
  | { readonly tag: 'map'; readonly entries: readonly (readonly [Edn, Edn])[] }
);

/**
 * A number as a value of the models. Integers keep all their digits. Fractions are doubles, because programs print the
 * same double with different numbers of digits.
 */
export const numberValue = (number: number | Decimal): number | string => {
  if (typeof number === 'number') return number;
  const rounded = Number(String(number));
  return !number.isInteger && Math.abs(rounded) <= Number.MAX_SAFE_INTEGER ? rounded : String(number);
};

/** A form as text, equal for equal values; a list and a vector of the same items are equal too. */
export const ednText = (form: Edn): string => {
  switch (form.tag) {
    case 'nil':
      return 'nil';
    case 'boolean':
    case 'number':
      return String(form.value);
    case 'string':
      return JSON.stringify(form.value);
    case 'keyword':
      return `:${form.name}`;
    case 'symbol':
      return form.name;
    case 'vector':
    case 'list':
      return `[${form.items.map(ednText).join(' ')}]`;
    case 'set':
      return `#{${form.items.map(ednText).sort().join(' ')}}`;
    default:
      return `{${form.entries
        .map(([k, v]) => `${ednText(k)} ${ednText(v)}`)
        .sort()
        .join(', ')}}`;
  }
};

/** A form as a value of the models; a compound one is held as its text. */
export const plainOf = (form: Edn): Value => {
  switch (form.tag) {
    case 'nil':
      return null;
    case 'boolean':
    case 'string':
    case 'number':
      return form.value;
    default:
      return ednText(form);
  }
};

/** The form that a parsed JSON value stands for. */
export const ednOfJson = (value: unknown, line: number): Edn => {
  if (value === null) return { tag: 'nil', line };
  if (typeof value === 'boolean') return { tag: 'boolean', line, value };
  if (typeof value === 'number' || value instanceof Decimal) return { tag: 'number', line, value: numberValue(value) };
  if (typeof value === 'string') return { tag: 'string', line, value };
  const inner = (item: unknown): Edn => ednOfJson(item, line);
  if (Array.isArray(value)) return { tag: 'vector', line, items: value.map(inner) };
  return { tag: 'map', line, entries: Object.entries(value as object).map(([key, item]) => [inner(key), inner(item)]) };
};
