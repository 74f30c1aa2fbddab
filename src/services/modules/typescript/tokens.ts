/** The tokens of a TypeScript module, as sucrase parses them, with their nesting. */
import { createRequire } from 'node:module';

interface ParsedToken {
  readonly type: number;
  readonly start: number;
  readonly end: number;
  readonly isType: boolean;
}

export interface Token {
  /** A keyword or a punctuator as it is written, or a word such as `name`, `string` or `template`. */
  readonly kind: string;
  readonly text: string;
  readonly start: number;
  readonly end: number;
  /** Whether sucrase erases it. */
  readonly isType: boolean;
  /** The index of the innermost open bracket, or -1 at the top level. For a closing bracket, that is its partner. */
  readonly parent: number;
}

/** Replaces the text from `start` to `end`. */
export type Edit = readonly [start: number, end: number, text: string];

const opening = /^(\(|\[|\$?\{)$/;
const closing = /^[)\]}]$/;

/** Throws if `source` does not parse. */
export const typeScriptTokens = (source: string): readonly Token[] => {
  const require = createRequire(import.meta.url);
  const parsed: readonly ParsedToken[] = require('sucrase/dist/parser').parse(source, false, true, false).tokens;
  const kindOf: (type: number) => string = require('sucrase/dist/parser/tokenizer/types').formatTokenType;
  const open: number[] = [];
  return parsed.map(({ type, start, end, isType }, i) => {
    const kind = kindOf(type);
    const parent = (closing.test(kind) ? open.pop() : open.at(-1)) ?? -1;
    if (opening.test(kind)) open.push(i);
    return { kind, text: source.slice(start, end), start, end, isType, parent };
  });
};

/** The index of the bracket that closes the one at `open`. */
export const closerOf = (tokens: readonly Token[], open: number): number => {
  let at = open + 1;
  while (at < tokens.length && !(tokens[at]?.parent === open && closing.test(tokens[at]?.kind ?? ''))) at++;
  return at;
};

/** Applies edits that do not overlap. Those at one position keep their order. */
export const edited = (source: string, edits: readonly Edit[]): string => {
  const parts: string[] = [];
  let copied = 0;
  for (const [start, end, text] of edits.toSorted(([a], [b]) => a - b)) {
    parts.push(source.slice(copied, start), text);
    copied = end;
  }
  return parts.join('') + source.slice(copied);
};
