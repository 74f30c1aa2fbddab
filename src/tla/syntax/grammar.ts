/** What the parts of the parser share: the cursor, the way back to expressions, and bound variables. */
import type { Cursor } from './cursor.js';
import type { Bound, Expression } from './tree.js';

export interface Grammar {
  readonly cursor: Cursor;
  /** Parses the longest expression at the cursor. Throws a `TlaError`. */
  expression(): Expression;
  /** Parses an expression, or a bare operator symbol such as the `<` of `SortSeq(s, <)`. */
  argument(): Expression;
  /** Parses the subscript of `[A]_v` or `WF_v(A)`. */
  subscript(): Expression;
}

/** Parses `x, y \in S` or `<<x, y>> \in S`. The domain may be missing unless `needsDomain`. */
export const parseBound = (grammar: Grammar, needsDomain: boolean): Bound => {
  const { cursor } = grammar;
  const isTuple = cursor.accept('<<');
  const names = cursor.list(() => cursor.name('the name of a bound variable'));
  if (isTuple) cursor.expect('>>');
  if (!needsDomain && !cursor.is('\\in')) return { names, isTuple, domain: undefined };
  cursor.expect('\\in');
  return { names, isTuple, domain: grammar.expression() };
};

export const parseBounds = (grammar: Grammar, needsDomain: boolean): Bound[] =>
  grammar.cursor.list(() => parseBound(grammar, needsDomain));

const opening = new Set(['(', '[', '{', '<<']);
const closing = new Set([')', ']', ']_', '}', '>>', '>>_']);

/** The distance from the cursor to the token after the bracket that closes the one at `distance`. */
export const afterBrackets = (cursor: Cursor, distance: number): number => {
  for (let at = distance, depth = 0; ; at++) {
    const { kind, text } = cursor.lookAhead(at);
    if (kind === 'end') return at;
    if (kind === 'symbol') depth += Number(opening.has(text)) - Number(closing.has(text));
    if (depth <= 0) return at + 1;
  }
};
