/** A cursor over text that arrives in chunks. It counts lines, and holds only the text that has not been consumed. */
import { excerpt, TextError } from './text-error.js';

/** The input of the streaming parsers. */
export class Scanner {
  readonly #chunks: Iterator<string>;
  #text = '';
  #at = 0;
  #line: number;

  /** `firstLine` is the number of the line on which the text starts. */
  constructor(chunks: Iterable<string>, firstLine = 1) {
    this.#chunks = chunks[Symbol.iterator]();
    this.#line = firstLine;
  }

  /** The line of the next character. */
  get line(): number {
    return this.#line;
  }

  /** The next character, without consuming it; the empty string at the end. */
  peek(): string {
    if (this.#at === this.#text.length) this.#fill(1);
    return this.#text.charAt(this.#at);
  }

  /** Up to `length` characters, without consuming them. */
  lookAhead(length: number): string {
    this.#fill(length);
    return this.#text.slice(this.#at, this.#at + length);
  }

  /** Consumes one character; the empty string at the end. */
  next(): string {
    const char = this.peek();
    if (char === '\n') this.#line++;
    this.#at += char.length;
    return char;
  }

  /** Consumes the next character if it is `char`. */
  accept(char: string): boolean {
    return this.peek() === char && this.next() !== '';
  }

  /** Consumes a run of characters. `run` is a sticky pattern of the form `/[...]*\/y`. */
  take(run: RegExp): string {
    let taken = '';
    do {
      run.lastIndex = this.#at;
      run.test(this.#text);
      const part = this.#text.slice(this.#at, run.lastIndex);
      for (let at = part.indexOf('\n'); at >= 0; at = part.indexOf('\n', at + 1)) this.#line++;
      this.#at += part.length;
      taken += part;
    } while (this.#at === this.#text.length && this.peek() !== '');
    return taken;
  }

  /** The error for input that is not what was `expected` here. */
  unexpected(expected: string): TextError {
    const found = this.lookAhead(20).split('\n')[0] as string;
    if (this.peek() === '')
      return new TextError(this.#line, `found the end of the file; expected ${expected}. The file may be truncated`);
    return new TextError(this.#line, `found ${found === '' ? 'a line break' : excerpt(found)}; expected ${expected}`);
  }

  #fill(length: number): void {
    while (this.#text.length - this.#at < length) {
      const chunk = this.#chunks.next();
      if (chunk.done === true) return;
      this.#text = this.#text.slice(this.#at) + chunk.value;
      this.#at = 0;
    }
  }
}
