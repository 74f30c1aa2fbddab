/**
 * Parses Redis's inline commands: words on one line. It also detects HTTP, because a web page can make a browser send a
 * request to the gateway's port.
 */
import { METHODS } from 'node:http';

/** The result of parsing a line. */
export type InlineCommand =
  | { readonly tag: 'words'; readonly words: readonly Uint8Array[] }
  | { readonly tag: 'unbalanced quotes' }
  | { readonly tag: 'http' };

const escapes: Readonly<Record<string, number>> = { n: 0x0a, r: 0x0d, t: 0x09, b: 0x08, a: 0x07 };

const isSpace = (byte: number): boolean => byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);

/** The HTTP methods. `PRI` starts the HTTP/2 preface. */
const methods: ReadonlySet<string | undefined> = new Set([...METHODS, 'PRI']);

const requestLine = /^\s*([A-Z-]+) +[^ ]+ +HTTP\/\d/;

/** Like Redis, treat these prefixes as HTTP, whatever follows. */
const httpWord = /^\s*(?:post(?:\s|$)|host:)/i;

const isHttp = (line: Buffer): boolean => {
  const text = line.toString('latin1');
  return httpWord.test(text) || methods.has(requestLine.exec(text)?.[1]);
};

/** Splits `line` into words, with the quoting of `redis-cli`. An empty line has no words. */
export const inlineCommand = (line: Buffer): InlineCommand => {
  if (isHttp(line)) return { tag: 'http' };
  const words: Uint8Array[] = [];
  let at = 0;
  for (;;) {
    while (at < line.length && isSpace(line[at] as number)) at++;
    if (at === line.length) break;
    const word = inlineWord(line, at);
    if (word === undefined) return { tag: 'unbalanced quotes' };
    words.push(word.bytes);
    at = word.end;
  }
  return { tag: 'words', words };
};

interface Word {
  readonly bytes: Uint8Array;
  readonly end: number;
}

/** Parses the word at `from`. Returns `undefined` if a quote is unclosed, or a non-space follows a closing quote. */
const inlineWord = (line: Buffer, from: number): Word | undefined => {
  const bytes: number[] = [];
  let at = from;
  let quote = 0;
  for (; at < line.length; at++) {
    const byte = line[at] as number;
    if (quote === 0) {
      if (isSpace(byte)) break;
      if (byte === 0x22 || byte === 0x27) quote = byte;
      else bytes.push(byte);
    } else if (byte === quote) {
      if (at + 1 < line.length && !isSpace(line[at + 1] as number)) return undefined;
      quote = 0;
    } else if (byte === 0x5c && at + 1 < line.length) at = pushEscaped(line, at + 1, quote, bytes);
    else bytes.push(byte);
  }
  return quote === 0 ? { bytes: Uint8Array.from(bytes), end: at } : undefined;
};

/** Decodes the escape sequence after a backslash into `bytes`. Returns the position of its last character. */
const pushEscaped = (line: Buffer, at: number, quote: number, bytes: number[]): number => {
  const escaped = String.fromCharCode(line[at] as number);
  if (quote === 0x27) {
    // Within single quotes only a single quote is escaped.
    if (escaped !== "'") bytes.push(0x5c);
    bytes.push(line[at] as number);
    return at;
  }
  const hex = line.toString('latin1', at + 1, at + 3);
  if (escaped === 'x' && /^[0-9a-fA-F]{2}$/.test(hex)) {
    bytes.push(Number.parseInt(hex, 16));
    return at + 2;
  }
  bytes.push(escapes[escaped] ?? (line[at] as number));
  return at;
};
