/** Finds the TypeScript that sucrase would drop, or pass on to a Node.js that cannot run it. */
import { closerOf, type Token, typeScriptTokens } from './tokens.js';

/** What a module uses, with advice, and the token where that begins. */
export type Unsupported = readonly [mistake: string, token: Token];

export const noDecorators = 'decorators are not supported: call the function instead';

/** The index of the brace that opens the namespace whose keyword is at `at`, if there is one. */
const bodyOf = (tokens: readonly Token[], at: number): number | undefined => {
  const { text, isType } = tokens[at] as Token;
  if (!isType || !['namespace', 'module', 'global'].includes(text)) return undefined;
  if (text === 'global') return tokens[at + 1]?.kind === '{' ? at + 1 : undefined;
  let name = at + 1;
  while (tokens[name + 1]?.kind === '.') name += 2;
  return /^["'\p{ID_Start}$_]/u.test(tokens[name]?.text ?? '') && tokens[name + 1]?.kind === '{' ? name + 1 : undefined;
};

/** Whether code remains of a namespace's body, when it is compiled as a module. A nested namespace leaves none. */
const hasValues = (body: string, withoutTypes: (source: string) => string): boolean =>
  typeScriptTokens(withoutTypes(body)).some(({ kind }) => ![';', 'eof'].includes(kind));

/** Elsewhere than before a field, a name follows a variable on the same line only as one of these operators. */
const operators = ['as', 'satisfies', 'of'];

const isAccessorField = (source: string, token: Token, next: Token | undefined): boolean =>
  token.text === 'accessor' &&
  !token.isType &&
  /^(name|#)$/.test(next?.kind ?? '') &&
  !operators.includes(next?.text ?? '') &&
  !source.slice(token.end, next?.start).includes('\n');

/** The first such syntax among the `tokens` of `source`. */
export const unsupportedIn = (
  source: string,
  tokens: readonly Token[],
  withoutTypes: (source: string) => string,
): Unsupported | undefined => {
  for (let at = 0; at < tokens.length; at++) {
    const token = tokens[at] as Token;
    const next = tokens[at + 1];
    if (token.kind === '@') return [noDecorators, token];
    if (isAccessorField(source, token, next))
      return ['accessor fields are not supported: write a getter and a setter', token];
    const open = bodyOf(tokens, at);
    if (open === undefined) continue;
    const close = closerOf(tokens, open);
    // An ambient declaration describes values that exist elsewhere.
    if (tokens[at - 1]?.kind === 'declare') at = close;
    else if (hasValues(source.slice(tokens[open]?.end, tokens[close]?.start), withoutTypes))
      return [
        `the namespace ${next?.text} has values, which is not supported: move them to an object, static fields or a module`,
        token,
      ];
  }
  return undefined;
};
