/** A value in the deployment section, with the line that error messages name. */
import { nearest } from '../../../operations/config/nearest.js';
import type { Path, Spelling, YamlDocument } from '../../../platform/text/yaml.js';
import { Cursor } from '../../syntax/cursor.js';
import { ExpressionParser } from '../../syntax/expressions.js';
import { tokenize } from '../../syntax/lexer.js';
import { Source, TlaError } from '../../syntax/source.js';
import type { Expression } from '../../syntax/tree.js';

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The end of a sentence about a name that is not among `known`. */
export const expectedAmong = (name: string, known: readonly string[]): string => {
  const near = nearest(name, known);
  if (near !== undefined) return `did you mean "${near}"?`;
  return known.length === 0 ? 'remove it' : `expected one of ${known.join(', ')}`;
};

/** A mistake in a value of the cluster configuration. */
export class EntryError extends TlaError {
  /** `file:line`. */
  readonly place: string;

  constructor(entry: Entry, sentence: string) {
    super(undefined, entry.about(sentence));
    this.place = entry.place;
  }
}

/** Each method throws a `TlaError` if the value is of another kind. */
export class Entry {
  /** `undefined` if the file does not have it. */
  readonly value: unknown;
  readonly file: string;
  readonly #document: YamlDocument;
  readonly #path: Path;

  constructor(file: string, document: YamlDocument, path: Path = [], value: unknown = document.value) {
    this.file = file;
    this.#document = document;
    this.#path = path;
    this.value = value ?? undefined;
  }

  get isGiven(): boolean {
    return this.value !== undefined;
  }

  get isMap(): boolean {
    return isMap(this.value);
  }

  /** `file:line`. */
  get place(): string {
    return `${this.file}:${this.#document.lineOf(this.#path)}`;
  }

  /** How the value was typed, if it is a scalar. */
  get spelling(): Spelling | undefined {
    return this.#document.spellingOf(this.#path);
  }

  /** `sentence`, preceded by the value's place and keys. */
  about(sentence: string): string {
    return `${this.place}: ${this.#path.join('.')}: ${sentence}`;
  }

  refuse(sentence: string): never {
    throw new EntryError(this, sentence);
  }

  at(key: string): Entry {
    const value = isMap(this.value) && Object.hasOwn(this.value, key) ? this.value[key] : null;
    return new Entry(this.file, this.#document, [...this.#path, key], value);
  }

  /** The entries of a map, which may be absent. With `known`, it may have no other keys. */
  entries(known?: readonly string[]): (readonly [string, Entry])[] {
    if (this.isGiven && !this.isMap) this.#mismatch('a map');
    return Object.keys(this.value ?? {}).map((key) => {
      if (known !== undefined && !known.includes(key)) this.at(key).refuse(`unknown key; ${expectedAmong(key, known)}`);
      return [key, this.at(key)];
    });
  }

  /** The items of a list, which may be absent. */
  items(): Entry[] {
    const { value = [] } = this;
    if (!Array.isArray(value)) return this.#mismatch('a list');
    return value.map((item: unknown, i) => new Entry(this.file, this.#document, [...this.#path, i], item ?? null));
  }

  text(): string {
    return typeof this.value === 'string' ? this.value : this.#mismatch('text');
  }

  /** One of `values`. The first is the default. */
  choice<const T extends string>(values: readonly T[]): T {
    const text = this.isGiven ? this.text() : (values[0] as T);
    return values.find((value) => value === text) ?? this.refuse(`found "${text}"; ${expectedAmong(text, values)}`);
  }

  /** The value as TLA+ text. */
  source(): string {
    const { value } = this;
    if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
    if (typeof value === 'string' || typeof value === 'number') return String(value);
    return this.#mismatch('a TLA+ expression. Put it in single quotes if it starts with a bracket or a brace');
  }

  /** Parses the value, or another `text` in its place. */
  expression(text: string = this.source()): Expression {
    // The empty lines make positions in the expression name its line in the file.
    const source = new Source(this.file, '\n'.repeat(this.#document.lineOf(this.#path) - 1) + text);
    const cursor = new Cursor(tokenize({ source, start: 0, end: source.text.length }).tokens);
    const expression = new ExpressionParser(cursor).expression();
    if (cursor.peek().kind !== 'end') throw cursor.unexpected('the end of the expression');
    return expression;
  }

  #mismatch(expected: string): never {
    const { value } = this;
    const found =
      value === undefined
        ? 'nothing'
        : Array.isArray(value)
          ? 'a list'
          : isMap(value)
            ? 'a map'
            : JSON.stringify(value);
    return this.refuse(`found ${found}; expected ${expected}`);
  }
}
