/**
 * Keeps the ends of statements where tsc has them. sucrase only erases types, so two statements without a semicolon
 * could become one, and a `return` could end before its value.
 */
import type { Edit, Token } from './tokens.js';

/** A line that starts with one of these continues the expression before it. */
const callOrIndex = /^[([`]/;
const operator = /^[-+*/<]/;

const declarations = ['type', 'interface', 'declare', 'abstract', 'export'];
const modifiers = ['public', 'protected', 'private', 'readonly', 'override'];

/** JavaScript allows no line break after these. */
const restricted = ['return', 'throw', 'yield', 'async'];

const semicolonAt = (offset: number): readonly Edit[] => [[offset, offset, ';']];

/** The edits for `erased`, which is all that stands between two tokens that stay. */
const editsAround = (source: string, before: Token, erased: readonly Token[], after: Token): readonly Edit[] => {
  const [first, last] = [erased[0] as Token, erased.at(-1) as Token];
  const between = source.slice(before.end, after.start);
  if (!between.includes('\n') || before.kind === ';' || before.kind === '{') return [];
  if (first.text === '<' && restricted.includes(before.text)) {
    if (source.slice(before.end, first.start).includes('\n')) return [];
    // Only a parenthesis can move up without a change to the lines that follow.
    const start = after.kind === '(' ? `(${between.replace(/[^\n]/g, '')}` : after.text;
    return [[first.start, after.end, ` ${start}`]];
  }
  const hasEnded = last.kind === ';' || declarations.includes(first.text);
  const isCast = ['as', 'satisfies'].includes(first.text) && source.slice(last.end, after.start).includes('\n');
  if (callOrIndex.test(after.text) ? hasEnded || isCast : hasEnded && operator.test(after.text))
    return semicolonAt(after.start);
  return [];
};

/** Without its modifier, a member such as `private [key]` would continue the field before it. */
const startsMember = (source: string, tokens: readonly Token[], at: number): boolean => {
  const [before, token] = [tokens[at - 1], tokens[at] as Token];
  if (before === undefined || token.isType || !modifiers.includes(token.kind)) return false;
  if (tokens[token.parent]?.kind !== '{' || before.kind === ';' || before.kind === '{') return false;
  const isAfterMethod =
    before.kind === '}' && tokens.findLast(({ isType }, i) => i < before.parent && !isType)?.kind === ')';
  if (isAfterMethod) return false;
  let name = at;
  while (modifiers.includes(tokens[name]?.kind ?? '')) name++;
  return /^[[*]/.test(tokens[name]?.text ?? '') && source.slice(before.end, token.start).includes('\n');
};

/** There is an edit only where the erasure could change the meaning. */
export const lineBreakEdits = (source: string, tokens: readonly Token[]): readonly Edit[] => {
  const edits: Edit[] = [];
  let kept = -1;
  for (const [at, token] of tokens.entries()) {
    if (token.isType) continue;
    const before = tokens[kept];
    if (before !== undefined && at > kept + 1)
      edits.push(...editsAround(source, before, tokens.slice(kept + 1, at), token));
    if (startsMember(source, tokens, at)) edits.push(...semicolonAt(token.start));
    kept = at;
  }
  return edits;
};
