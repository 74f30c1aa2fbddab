/** A position in a list of tokens, with the column limit that ends the items of a bulleted list. */
import { objectWords, reserve } from '../heap.js';
import type { Token } from './lexer.js';
import { type Span, spanning, TlaError } from './source.js';
import type { Name } from './tree.js';

export class Cursor {
  /** The index of the next token. A parser may save it and set it back. */
  position = 0;
  readonly #tokens: readonly Token[];
  #columnLimit = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  /** A token ahead, whatever its column. */
  lookAhead(distance = 0): Token {
    return this.#tokens[Math.min(this.position + distance, this.#tokens.length - 1)] as Token;
  }

  /** The next token. It has the kind `end` if it is not to the right of the innermost bullet. */
  peek(): Token {
    const token = this.lookAhead();
    if (token.kind === 'error') throw new TlaError(token, token.text);
    return token.column > this.#columnLimit ? token : { ...token, kind: 'end' };
  }

  next(): Token {
    reserve(objectWords);
    const token = this.lookAhead();
    if (token.kind !== 'end') this.position++;
    return token;
  }

  /** Whether the next token, or the one `distance` after it, is this symbol or word. */
  is(text: string, distance = 0): boolean {
    const token = distance === 0 ? this.peek() : this.lookAhead(distance);
    return token.text === text && (token.kind === 'symbol' || token.kind === 'name');
  }

  /** Consumes the next token if it is this symbol or word. */
  accept(text: string): boolean {
    if (!this.is(text)) return false;
    this.position++;
    return true;
  }

  expect(text: string, expected = `"${text}"`): Token {
    if (!this.is(text)) throw this.unexpected(expected);
    return this.next();
  }

  name(expected = 'a name'): Name {
    if (this.peek().kind !== 'name') throw this.unexpected(expected);
    const token = this.next();
    return { text: token.text, span: token };
  }

  /** The tokens from `position` up to the next one. */
  tokensFrom(position: number): readonly Token[] {
    return this.#tokens.slice(position, this.position);
  }

  /** One or more items, separated by commas. */
  list<T>(item: () => T): T[] {
    const items = [item()];
    while (this.accept(',')) items.push(item());
    return items;
  }

  /** The span from `first` to the last token that was consumed. */
  spanFrom(first: Span): Span {
    return spanning(first, this.#tokens[this.position - 1] ?? first);
  }

  /** Runs `parse` on the tokens to the right of `column`. Column 0 lifts the limit. */
  rightOf<T>(column: number, parse: () => T): T {
    const outer = this.#columnLimit;
    this.#columnLimit = column;
    try {
      return parse();
    } finally {
      this.#columnLimit = outer;
    }
  }

  /** The error for a next token that is not what was `expected`. */
  unexpected(expected: string): TlaError {
    const token = this.lookAhead();
    if (token.kind === 'error') return new TlaError(token, token.text);
    if (token.kind === 'end') return new TlaError(token, `found the end of the text; expected ${expected}`);
    if (token.source.text.startsWith('!=', token.start))
      return new TlaError(token, 'found "!=", which TLA+ does not have; write # or /= for "not equal"');
    const text = token.source.text.slice(token.start, Math.min(token.end, token.start + 40));
    const found = token.kind === 'string' ? `the string ${text}` : `"${text}"`;
    const where = token.column > this.#columnLimit ? '' : `, to the right of the bullet in column ${this.#columnLimit}`;
    return new TlaError(token, `found ${found}; expected ${expected}${where}`);
  }
}
