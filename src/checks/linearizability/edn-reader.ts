/**
 * A streaming parser of extensible data notation (EDN). It also reads what Clojure's printer adds to EDN: ratios,
 * hexadecimal numbers, regular expressions, namespaced maps and metadata.
 */
import { exactNumber } from '../../platform/text/decimal.js';
import { checkDepth } from '../../platform/text/limits.js';
import type { Scanner } from '../../platform/text/scanner.js';
import { excerpt, TextError } from '../../platform/text/text-error.js';
import { type Edn, numberValue } from './edn.js';

const blanks = /[\s,]*/y;
const restOfLine = /[^\n]*/y;
const token = /[^\s,()[\]{}";\\]*/y;
const stringPart = /[^"\\]*/y;
const decimal = /^[+-]?(?:0|[1-9]\d*)(?:\.\d*)?(?:[eE][+-]?\d+)?[NM]?$/;
const hexadecimal = /^([+-]?)(0[xX][\da-fA-F]+)N?$/;

const closers: Readonly<Record<string, string>> = { '[': ']', '(': ')', '{': '}' };

const escapes = new Map(Object.entries({ n: '\n', t: '\t', r: '\r', b: '\b', f: '\f', '\\': '\\', '"': '"' }));

const characterNames = new Map(
  Object.entries({ newline: '\n', return: '\r', space: ' ', tab: '\t', backspace: '\b', formfeed: '\f' }),
);

/** The character that `uXXXX` denotes. */
const unicodeIn = (text: string): string | undefined =>
  /^u[\da-fA-F]{4}$/.test(text) ? String.fromCharCode(Number.parseInt(text.slice(1), 16)) : undefined;

/** `1`, `+1`, `1.0`, `1N` and `0x1` are one value. The suffix `M` marks a decimal whose every digit counts. */
const numberIn = (text: string): number | string | undefined => {
  if (decimal.test(text)) {
    const exact = exactNumber(text.replace(/[NM]$/, ''));
    return text.endsWith('M') && typeof exact !== 'number' ? String(exact) : numberValue(exact);
  }
  const [, sign, digits] = hexadecimal.exec(text) ?? [];
  return digits === undefined ? undefined : numberValue(exactNumber(`${sign}${BigInt(digits)}`));
};

/** In `#:ns{:a 1, :_/b 2}` the keys are `:ns/a` and `:b`. */
const inNamespace = (namespace: string, key: Edn): Edn => {
  if (key.tag !== 'keyword' && key.tag !== 'symbol') return key;
  return { ...key, name: key.name.includes('/') ? key.name.replace(/^_\//, '') : `${namespace}/${key.name}` };
};

/** Reads forms from a scanner. Every method throws a `TextError` on invalid input. */
export class EdnReader {
  readonly #scanner: Scanner;
  #depth = 0;

  constructor(scanner: Scanner) {
    this.#scanner = scanner;
  }

  /** The first character of the next form, after blanks, comments and discarded forms; the empty string at the end. */
  peek(): string {
    const scanner = this.#scanner;
    for (;;) {
      scanner.take(blanks);
      const char = scanner.peek();
      if (char === ';') scanner.take(restOfLine);
      else if (char === '#' && scanner.lookAhead(2) === '#_') {
        scanner.next();
        scanner.next();
        this.#nested();
      } else return char;
    }
  }

  /** Reads one form. */
  form(): Edn {
    const char = this.peek();
    const { line } = this.#scanner;
    switch (char) {
      case '{':
        return { tag: 'map', line, entries: this.#entries() };
      case '[':
        return { tag: 'vector', line, items: this.#items() };
      case '(':
        return { tag: 'list', line, items: this.#items() };
      case '"':
        return { tag: 'string', line, value: this.#string(() => this.#escape()) };
      case '\\':
        return { tag: 'symbol', line, name: `\\${this.#character()}` };
      case '#':
        return this.#dispatch(line);
      case '^':
        this.#scanner.next();
        this.#nested();
        return this.#nested();
      default:
        return this.#atom(line);
    }
  }

  /** Reads the collection that starts here, and passes each item to `visit` without keeping it. */
  forEachItem(visit: (item: Edn) => void): void {
    const { line } = this.#scanner;
    checkDepth(++this.#depth, line);
    const open = this.#scanner.next();
    for (let char = this.peek(); char !== closers[open]; char = this.peek()) {
      if (char === '') throw new TextError(line, `the "${open}" is never closed; the file may be truncated`);
      visit(this.form());
    }
    this.#scanner.next();
    this.#depth--;
  }

  /** The form after a prefix. Prefixes count toward the depth, because a chain of them recurses. */
  #nested(): Edn {
    checkDepth(++this.#depth, this.#scanner.line);
    const form = this.form();
    this.#depth--;
    return form;
  }

  #items(): readonly Edn[] {
    const items: Edn[] = [];
    this.forEachItem((item) => items.push(item));
    return items;
  }

  #entries(): readonly (readonly [Edn, Edn])[] {
    const { line } = this.#scanner;
    const items = this.#items();
    if (items.length % 2 !== 0) throw new TextError(line, 'the map has a key without a value');
    const entries: (readonly [Edn, Edn])[] = [];
    for (let i = 0; i < items.length; i += 2) entries.push([items[i] as Edn, items[i + 1] as Edn]);
    return entries;
  }

  #dispatch(line: number): Edn {
    const scanner = this.#scanner;
    scanner.next();
    if (scanner.peek() === '{') return { tag: 'set', line, items: this.#items() };
    if (scanner.peek() === '"') return { tag: 'symbol', line, name: `#"${this.#string(() => `\\${scanner.next()}`)}"` };
    const name = scanner.take(token);
    if (name === '') throw scanner.unexpected('a tag or a set after "#"');
    // ##Inf, ##-Inf, ##NaN, and #'var.
    if (/^[#']/.test(name)) return { tag: 'symbol', line, name: `#${name}` };
    const form = this.#nested();
    if (!name.startsWith(':') || form.tag !== 'map') return form;
    return { ...form, entries: form.entries.map(([key, value]) => [inNamespace(name.slice(1), key), value]) };
  }

  #string(readEscape: () => string): string {
    const scanner = this.#scanner;
    const { line } = scanner;
    scanner.next();
    let text = scanner.take(stringPart);
    while (scanner.accept('\\')) text += readEscape() + scanner.take(stringPart);
    if (!scanner.accept('"')) throw new TextError(line, 'the string is never closed; the file may be truncated');
    return text;
  }

  #escape(): string {
    const scanner = this.#scanner;
    let code = scanner.next();
    for (let i = 0; i < 4 && code.startsWith('u'); i++) code += scanner.next();
    const char = escapes.get(code) ?? unicodeIn(code);
    if (char === undefined) throw new TextError(scanner.line, `a string has the unknown escape "\\${code}"`);
    return char;
  }

  #character(): string {
    const scanner = this.#scanner;
    scanner.next();
    const name = scanner.next() + scanner.take(token);
    const char = [...name].length === 1 ? name : (characterNames.get(name) ?? unicodeIn(name));
    if (char !== undefined) return char;
    throw new TextError(scanner.line, `found ${excerpt(`\\${name}`)}; expected a character such as \\a or \\newline`);
  }

  #atom(line: number): Edn {
    const text = this.#scanner.take(token);
    if (text === '') throw this.#scanner.unexpected('a value');
    if (text.startsWith(':')) return { tag: 'keyword', line, name: text.slice(1) };
    if (text === 'nil') return { tag: 'nil', line };
    if (text === 'true' || text === 'false') return { tag: 'boolean', line, value: text === 'true' };
    const value = numberIn(text);
    return value === undefined ? { tag: 'symbol', line, name: text } : { tag: 'number', line, value };
  }
}
