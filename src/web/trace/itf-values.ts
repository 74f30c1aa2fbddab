/** Compares, shows and takes apart the values of the Informal Trace Format. */
import type { Parts, ValueReader } from './state-rows.js';

export type Fields = Readonly<Record<string, unknown>>;

/** What ITF leaves to the language that a trace comes from. */
export interface Dialect {
  /** The index of a list's first item. */
  readonly firstIndex: number;
  /** Whether a record with only this `tag` and a `value` is a variant, such as `Some(1)`. */
  readonly isVariantTag: (tag: string) => boolean;
}

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const listAt = (value: Fields, tag: string): readonly unknown[] | undefined =>
  Array.isArray(value[tag]) ? value[tag] : undefined;

const pairsOf = (value: Fields): readonly (readonly unknown[])[] | undefined =>
  listAt(value, '#map')?.map((pair) => (Array.isArray(pair) ? pair : [pair]));

/** An integer as a text that sorts by its value. */
const sortableNumber = (number: string): string => {
  if (!number.startsWith('-')) return `0${String.fromCharCode(number.length)}${number}`;
  return `-${String.fromCharCode(0xffff - number.length)}${number.replace(/\d/g, (digit) => `${9 - Number(digit)}`)}`;
};

/** `items` by their texts, in which numbers count by their values. */
const sortedBy = <A>(items: readonly A[], textOf: (item: A) => string): readonly A[] =>
  items
    .map((item) => ({ item, key: textOf(item).replace(/(?:(?<!\w)-)?\d+/g, sortableNumber) }))
    .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key))
    .map(({ item }) => item);

const numbered = (items: readonly unknown[], first: number): Parts => ({
  kind: 'list',
  entries: new Map(items.map((item, i) => [String(first + i), item])),
});

export class ItfValues implements ValueReader {
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  equal(a: unknown, b: unknown): boolean {
    return a === b || JSON.stringify(a) === JSON.stringify(b) || this.#textOf(a) === this.#textOf(b);
  }

  show(value: unknown, lengthMax: number): string {
    const text = this.#textOf(value);
    return text.length > lengthMax ? `${text.slice(0, lengthMax)}...` : text;
  }

  parts(value: unknown): Parts | undefined {
    if (Array.isArray(value)) return numbered(value, this.#dialect.firstIndex);
    if (!isFields(value)) return undefined;
    const tuple = listAt(value, '#tup');
    // Quint too counts the components of a tuple from 1.
    if (tuple !== undefined) return numbered(tuple, 1);
    const set = listAt(value, '#set')?.map((item) => [this.#textOf(item), item] as const);
    if (set !== undefined) return { kind: 'set', entries: new Map(sortedBy(set, ([text]) => text)) };
    const pairs = pairsOf(value)?.map(([key, item]) => [this.keyOf(key), item] as const);
    if (pairs !== undefined) return { kind: 'map', entries: new Map(pairs) };
    if (Object.keys(value).some((name) => name.startsWith('#'))) return undefined;
    return { kind: this.isVariant(value) ? 'list' : 'record', entries: new Map(Object.entries(value)) };
  }

  /** A value as a name. */
  keyOf(value: unknown): string {
    return typeof value === 'string' ? value : this.#textOf(value);
  }

  isVariant(value: Fields): boolean {
    const { tag } = value;
    const hasShape = typeof tag === 'string' && 'value' in value && Object.keys(value).length === 2;
    return hasShape && this.#dialect.isVariantTag(tag);
  }

  /** Sets, maps and records are sorted, so equal values have equal texts. */
  readonly #textOf = (value: unknown): string => {
    const textOf = this.#textOf;
    if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`;
    if (!isFields(value)) return JSON.stringify(value) ?? 'nothing';
    const atom = value['#bigint'] ?? value['#unserializable'];
    if (typeof atom === 'string') return atom;
    const tuple = listAt(value, '#tup');
    if (tuple !== undefined) return `(${tuple.map(textOf).join(', ')})`;
    if (this.isVariant(value)) return `${value.tag}(${textOf(value.value)})`.replace(/\(\(\)\)$/, '');
    const items =
      listAt(value, '#set')?.map(textOf) ?? pairsOf(value)?.map(([key, item]) => `${textOf(key)} -> ${textOf(item)}`);
    if (items !== undefined) return `{${sortedBy(items, String).join(', ')}}`;
    const fields = Object.entries(value).map(([name, item]) => `${name}: ${textOf(item)}`);
    return `{${fields.sort().join(', ')}}`;
  };
}
