/** Patterns of keys, as KEYS, SCAN and CONFIG GET take them: `*`, `?`, `[a-c]`, `[^a]`, and `\` before a character. */
import type { Budget } from '../key-value/budget.js';
import { errorReply } from './resp-reply.js';

/** The reply once `isMatch` has exceeded its budget. */
export const costlyPattern = errorReply('ERR OVER_BUDGET: the pattern takes too long to match; use a simpler one');

/** The text with which every match of the pattern begins. */
export const literalPrefixOf = (pattern: string): string => pattern.split(/[*?[\\]/, 1)[0] as string;

/** Redis compares the ends of a range as signed bytes. */
const signed = (char: string | undefined): number => ((char?.charCodeAt(0) ?? 0) << 24) >> 24;

/**
 * The end of the class that starts at `[`, and whether it contains the character. An unclosed class ends the pattern.
 */
const classAt = (pattern: string, start: number, char: string): { readonly next: number; readonly has: boolean } => {
  let i = start + 1;
  const isNegated = pattern[i] === '^';
  if (isNegated) i++;
  let has = false;
  for (; i < pattern.length && pattern[i] !== ']'; i++) {
    if (pattern[i] === '\\' && i + 1 < pattern.length) {
      if (pattern[++i] === char) has = true;
    } else if (pattern[i + 1] === '-' && i + 2 < pattern.length) {
      const ends = [signed(pattern[i]), signed(pattern[i + 2])];
      if (Math.min(...ends) <= signed(char) && signed(char) <= Math.max(...ends)) has = true;
      i += 2;
    } else if (pattern[i] === char) has = true;
  }
  return { next: Math.min(i + 1, pattern.length), has: has !== isNegated };
};

/** Matches one character at `at`. Returns the next position in the pattern, or `undefined` on a mismatch. */
const behind = (pattern: string, at: number, char: string, budget: Budget): number | undefined => {
  const sign = pattern[at];
  if (sign === undefined) return undefined;
  if (sign === '?') return at + 1;
  if (sign === '[') {
    const { next, has } = classAt(pattern, at, char);
    budget.spend(2 * (next - at));
    return has ? next : undefined;
  }
  const isQuoted = sign === '\\' && at + 1 < pattern.length;
  if ((isQuoted ? pattern[at + 1] : sign) !== char) return undefined;
  return isQuoted ? at + 2 : at + 1;
};

/**
 * Whether the whole text matches the pattern. That can take the product of their lengths, so each character read
 * from the pattern is charged. The result means nothing once `budget` is exceeded.
 */
export const isMatch = (pattern: string, text: string, budget: Budget): boolean => {
  // In Redis, a pattern such as `**` does not match the empty key.
  if (text === '') return pattern === '' || pattern === '*';
  let at = 0;
  let star = -1;
  let resumeAt = 0;
  for (let i = 0; i < text.length;) {
    if (!budget.spend(1)) return false;
    const next = pattern[at] === '*' ? undefined : behind(pattern, at, text[i] as string, budget);
    if (next !== undefined) {
      at = next;
      i++;
    } else if (pattern[at] === '*') {
      star = at++;
      resumeAt = i;
    } else if (star >= 0) {
      // Backtrack by extending the last star. Earlier stars never need to be revisited.
      at = star + 1;
      i = ++resumeAt;
    } else return false;
  }
  while (pattern[at] === '*' && budget.spend(1)) at++;
  return at === pattern.length;
};
