/** A streaming JSON parser. Unlike `JSON.parse`, it reports lines, bounds nesting and can keep every digit. */
import { decodeChunks } from './decode.js';
import { fileChunks } from './file.js';
import { withinHeap } from './heap.js';
import { checkDepth, fileKinds } from './limits.js';
import { Scanner } from './scanner.js';
import { excerpt, TextError } from './text-error.js';

/** `\s` includes the BOM, which appears in the middle of concatenated files. */
const blanks = /\s*/y;
const word = /[\w.+-]*/y;
const stringPart = /[^"\\\n]*/y;
const number = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

const literals: ReadonlyMap<string, boolean | null> = new Map([
  ['true', true],
  ['false', false],
  ['null', null],
]);

/** Reads JSON values from a scanner. Every method throws a `TextError` on invalid input. */
export class JsonReader {
  readonly #scanner: Scanner;
  readonly #numberOf: (text: string) => unknown;
  #depth = 0;

  /** `numberOf` converts the text of each number. */
  constructor(scanner: Scanner, numberOf: (text: string) => unknown = Number) {
    this.#scanner = scanner;
    this.#numberOf = numberOf;
  }

  /** The first character of the next token; the empty string at the end. */
  peek(): string {
    const char = this.#scanner.peek();
    if (char > ' ' && char < '\x7f') return char;
    this.#scanner.take(blanks);
    return this.#scanner.peek();
  }

  /** The line of the next token. */
  get line(): number {
    this.peek();
    return this.#scanner.line;
  }

  /** Reads one value. */
  value(): unknown {
    const char = this.peek();
    if (char === '"') return this.#string();
    if (char === '{') return this.object(() => this.value());
    if (char !== '[') return this.#word();
    const items: unknown[] = [];
    this.list(() => items.push(this.value()));
    return items;
  }

  /** Reads the list that starts here. `readItem` must consume one value. */
  list(readItem: () => void): void {
    this.#collection(']', readItem);
  }

  /** Reads the object that starts here. `readField` must consume the value of the field, and its result is kept. */
  object(readField: (name: string, earlier: Readonly<Record<string, unknown>>) => unknown): Record<string, unknown> {
    const fields: Record<string, unknown> = {};
    this.#collection('}', () => {
      if (this.peek() !== '"') throw this.#scanner.unexpected('a field name in double quotes');
      const name = this.#string();
      if (Object.hasOwn(fields, name))
        throw new TextError(this.#scanner.line, `found the field ${excerpt(name)} twice in one object; remove one`);
      if (!this.#accept(':')) throw this.#scanner.unexpected('":"');
      const value = readField(name, fields);
      // An assignment to `__proto__` would replace the prototype instead of adding a field.
      if (name === '__proto__') Object.defineProperty(fields, name, { value, enumerable: true });
      else fields[name] = value;
    });
    return fields;
  }

  /** Checks that nothing follows. */
  end(): void {
    if (this.peek() !== '') throw this.#scanner.unexpected('the end of the file');
  }

  #accept(char: string): boolean {
    return this.peek() === char && this.#scanner.accept(char);
  }

  #collection(close: string, readItem: () => void): void {
    checkDepth(++this.#depth, this.line);
    this.#scanner.next();
    if (!this.#accept(close)) {
      do readItem();
      while (this.#accept(','));
      if (!this.#accept(close)) throw this.#scanner.unexpected(`"," or "${close}"`);
    }
    this.#depth--;
  }

  #string(): string {
    const scanner = this.#scanner;
    scanner.next();
    let raw = scanner.take(stringPart);
    while (scanner.accept('\\')) raw += `\\${scanner.next()}${scanner.take(stringPart)}`;
    if (!scanner.accept('"')) throw scanner.unexpected('the closing quote of a string');
    try {
      // This also copies the string: a slice would keep its whole chunk alive.
      return JSON.parse(`"${raw}"`) as string;
    } catch {
      throw new TextError(scanner.line, `the string ${excerpt(raw)} has an invalid escape or a control character`);
    }
  }

  #word(): unknown {
    const text = this.#scanner.take(word);
    if (number.test(text)) return this.#numberOf(text);
    if (literals.has(text)) return literals.get(text);
    if (text === '' || this.#scanner.peek() === '') throw this.#scanner.unexpected('a JSON value');
    throw new TextError(this.#scanner.line, `found ${excerpt(text)}; expected a JSON value`);
  }
}

/** Reads a file that holds one JSON value, such as a trace or a counterexample. Throws a `TextError`. */
export const readJsonFile = (path: string): unknown => {
  const chunks = decodeChunks(withinHeap(fileChunks(path, fileKinds.json)));
  try {
    const reader = new JsonReader(new Scanner(chunks));
    const value = reader.value();
    reader.end();
    return value;
  } finally {
    chunks.return(undefined);
  }
};
