/** Protocol values as short text, for the evidence of a violation. */

import type { MapValue } from '../../protocol/maps/map-value.js';
import { compareKeys } from '../../protocol/maps/persistent-map/hash.js';
import { kindIfAny, type PlainObject, type Primitive } from '../../protocol/values/kind.js';

/** The default length limit, in characters. */
const budgetDefault = 600;

/** Longer texts and byte strings are cut before they are escaped, not after. */
const textMaxDefault = 200;

/** Maps up to this size are shown sorted by key, and larger ones in iteration order. */
const sortedSizeMax = 1_000;

/**
 * Formats `value` as printable ASCII, truncated with `...` after `budget` characters. Equal values give the same text,
 * except that a very large map is shown in its iteration order. Anything that is not a protocol value is shown as its
 * type name. A string or a byte string is cut after `textMax`.
 */
export const showValue = (value: unknown, budget: number = budgetDefault, textMax: number = textMaxDefault): string => {
  const page = new Page(budget, textMax);
  write(value, page);
  return page.text;
};

/** Text that stops growing at its budget. */
class Page {
  #text = '';
  #left: number;
  readonly textMax: number;

  constructor(budget: number, textMax: number) {
    this.textMax = textMax;
    this.#left = budget;
  }

  get text(): string {
    return this.full ? `${this.#text}...` : this.#text;
  }

  get full(): boolean {
    return this.#left < 0;
  }

  add(text: string): void {
    this.#text += text.slice(0, Math.max(this.#left, 0));
    this.#left -= text.length;
  }
}

const write = (value: unknown, page: Page): void => {
  const v = kindIfAny(value);
  if (v === undefined) {
    page.add(`<${typeof value === 'object' ? (value?.constructor?.name ?? 'object') : typeof value}>`);
    return;
  }
  switch (v.kind) {
    case 'primitive':
      page.add(showPrimitive(v.value, page.textMax));
      return;
    case 'bytes':
      page.add(showBytes(v.value, page.textMax));
      return;
    case 'array':
      page.add('[');
      writeItems(v.value, page, (item) => write(item, page));
      page.add(']');
      return;
    case 'object':
      page.add('{');
      writeItems(tagFirst(v.value), page, (key) => {
        page.add(`${isName.test(key) ? key : showText(key, page.textMax)}: `);
        write(v.value[key], page);
      });
      page.add('}');
      return;
    case 'map':
      page.add(`map(${v.value.size}) {`);
      writeItems(inOrder(v.value), page, (key) => {
        page.add(`${typeof key === 'string' ? showText(key, page.textMax) : key} -> `);
        write(v.value.get(key), page);
      });
      page.add('}');
      return;
  }
};

const writeItems = <A>(items: Iterable<A>, page: Page, writeItem: (item: A) => void): void => {
  let first = true;
  for (const item of items) {
    if (page.full) return;
    if (!first) page.add(', ');
    first = false;
    writeItem(item);
  }
};

const isName = /^[A-Za-z_]\w*$/;

/** An object's keys in a canonical order: `tag` first, and the rest sorted. */
const tagFirst = (o: PlainObject): readonly string[] => {
  const keys = Object.keys(o).sort();
  return 'tag' in o ? ['tag', ...keys.filter((key) => key !== 'tag')] : keys;
};

const inOrder = (map: MapValue<string | number, unknown>): Iterable<string | number> =>
  map.size <= sortedSizeMax ? [...map.keys()].sort(compareKeys) : map.keys();

/** Quotes `text`, truncates it at `textMax`, and escapes everything but printable ASCII. */
const showText = (text: string, textMax: number): string => {
  const quoted = JSON.stringify(text.slice(0, textMax)).replace(
    /[^ -~]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return text.length > textMax ? `${quoted}... (${text.length} characters)` : quoted;
};

const showPrimitive = (value: Primitive, textMax: number): string => {
  if (typeof value === 'string') return showText(value, textMax);
  if (typeof value === 'bigint') return `${value}n`;
  return String(value);
};

const printable = /^[ -~]*$/;

/** Shows bytes as text if they are printable ASCII, and otherwise in hexadecimal. */
const showBytes = (bytes: Uint8Array, textMax: number): string => {
  const head = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, textMax));
  const text = head.toString('latin1');
  const shown = printable.test(text) ? `bytes ${JSON.stringify(text)}` : `0x${head.toString('hex')}`;
  return bytes.length > textMax ? `${shown}... (${bytes.length} bytes)` : shown;
};
