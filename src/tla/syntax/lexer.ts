/** Splits TLA+ text into tokens. Configuration files and PlusCal algorithms use the same tokens. */
import { objectWords, reserve } from '../heap.js';
import { keywords, spellings } from './operators.js';
import { columnAfter, positionOf, type Source, type Span } from './source.js';

export interface Token extends Span {
  /**
   * A `symbol` is punctuation, an operator or a TLA+ keyword. A `step` numbers a proof step. An `error` is text that is
   * no token; the parser reports it only if it gets that far.
   */
  readonly kind: 'name' | 'number' | 'string' | 'symbol' | 'step' | 'error' | 'end';
  /** The standard spelling of a symbol, the contents of a string, a number in decimal, or an error's sentence. */
  readonly text: string;
  readonly column: number;
}

export interface LexerOptions {
  /** Reads `$word` as one name, as Modular PlusCal's mapping macros need. */
  readonly hasDollarNames?: boolean;
}

export interface Lexed {
  /** The last token has the kind `end`. */
  readonly tokens: readonly Token[];
  readonly comments: readonly Span[];
}

type Match = readonly [kind: Token['kind'], text: string, length: number];

const symbolLengthMax = Math.max(...[...spellings.keys()].map((text) => text.length));
const numberSets: Readonly<Record<string, string>> = { ℕ: 'Nat', ℤ: 'Int', ℝ: 'Real' };
const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', f: '\f', '"': '"', '\\': '\\' };
const radixes: Readonly<Record<string, number>> = { b: 2, o: 8, h: 16 };

const patterns = {
  word: /\d+\.\d+|[WS]F_|\w+/y,
  dollarName: /\$[A-Za-z]\w*/y,
  radixNumber: /\\(?:[bB][01]+|[oO][0-7]+|[hH][\da-fA-F]+)/y,
  string: /"(?:[^"\\\n]|\\.)*"/y,
  rule: /-{4,}|={4,}/y,
  step: /<(?:\d+|[*+])>(?!>)\w*\.*/y,
};

const matchAt = (pattern: RegExp, text: string, at: number): string | undefined => {
  pattern.lastIndex = at;
  return pattern.exec(text)?.[0];
};

const wordOf = (word: string): Match => {
  if (/^[\d.]+$/.test(word)) return ['number', word, word.length];
  const isSymbol = keywords.has(word) || word === '_' || word === 'WF_' || word === 'SF_';
  return [isSymbol ? 'symbol' : 'name', word, word.length];
};

const stringAt = (text: string, at: number): Match => {
  const quoted = matchAt(patterns.string, text, at);
  if (quoted === undefined) return ['error', 'this string does not end on its line; expected a closing "', 1];
  return ['string', quoted.slice(1, -1).replace(/\\(.)/g, (all, char: string) => escapes[char] ?? all), quoted.length];
};

const tokenAt = (text: string, at: number, { hasDollarNames = false }: LexerOptions): Match => {
  const char = text.charAt(at);
  const word =
    matchAt(patterns.word, text, at) ?? (hasDollarNames ? matchAt(patterns.dollarName, text, at) : undefined);
  if (word !== undefined) return wordOf(word);
  if (char === '"') return stringAt(text, at);
  const rule = matchAt(patterns.rule, text, at);
  if (rule !== undefined) return ['symbol', rule.slice(0, 4), rule.length];
  const step = matchAt(patterns.step, text, at);
  if (step !== undefined) return ['step', step, step.length];
  const digits = matchAt(patterns.radixNumber, text, at);
  if (digits !== undefined)
    return ['number', `${Number.parseInt(digits.slice(2), radixes[digits.charAt(1).toLowerCase()])}`, digits.length];
  for (let length = Math.min(symbolLengthMax, text.length - at); length > 0; length--) {
    const symbol = spellings.get(text.slice(at, at + length));
    if (symbol !== undefined) return ['symbol', symbol, length];
  }
  const numberSet = numberSets[char];
  if (numberSet !== undefined) return ['name', numberSet, 1];
  return ['error', `found the character ${JSON.stringify(char)}, which TLA+ allows only in strings and comments`, 1];
};

/** The end of the comment that starts at `at`: `at` if none does, and -1 if it is never closed. Comments nest. */
const commentEnd = (text: string, at: number): number => {
  if (text.startsWith('\\*', at)) return text.includes('\n', at) ? text.indexOf('\n', at) : text.length;
  if (!text.startsWith('(*', at)) return at;
  const delimiter = /\(\*|\*\)/g;
  delimiter.lastIndex = at;
  let depth = 0;
  for (let found = delimiter.exec(text); found !== null; found = delimiter.exec(text)) {
    depth += found[0] === '(*' ? 1 : -1;
    if (depth === 0) return delimiter.lastIndex;
  }
  return -1;
};

/** The tokens and comments of `span`. It never throws: bad text becomes an `error` token. */
export const tokenize = (span: Span, options: LexerOptions = {}): Lexed => {
  const source: Source = span.source;
  const text = source.text.slice(0, span.end);
  const tokens: Token[] = [];
  const comments: Span[] = [];
  let at = span.start;
  let { column } = positionOf(span);
  const advanceTo = (end: number): void => {
    for (; at < end; at++) column = columnAfter(column, text.charAt(at));
  };
  while (at < text.length) {
    if (/\s/.test(text.charAt(at))) {
      advanceTo(at + 1);
      continue;
    }
    reserve(objectWords);
    const end = commentEnd(text, at);
    if (end > at) {
      comments.push({ source, start: at, end });
      advanceTo(end);
      continue;
    }
    const [kind, spelling, length]: Match =
      end < 0 ? ['error', 'this comment never ends; expected "*)"', text.length - at] : tokenAt(text, at, options);
    tokens.push({ kind, text: spelling, source, start: at, end: at + length, column });
    advanceTo(at + length);
  }
  const last = tokens.at(-1)?.end ?? span.start;
  tokens.push({ kind: 'end', text: '', source, start: last, end: last, column: 0 });
  return { tokens, comments };
};
