/** Compiles a user's TypeScript module to JavaScript with the same lines (docs/adr/0015-modules-from-outside.md). */
import { createRequire } from 'node:module';
import { enumEdits } from './enums.js';
import { lineBreakEdits } from './line-breaks.js';
import { positionAt, SourceError, syntaxErrorIn } from './source-error.js';
import { type Edit, edited, type Token, typeScriptTokens } from './tokens.js';
import { noDecorators, unsupportedIn } from './unsupported.js';

let sucrase: typeof import('sucrase') | undefined;

/** sucrase's own result, on which the stored builds of earlier releases ran. It drops namespaces. */
export const withoutTypes = (source: string): string => {
  sucrase ??= createRequire(import.meta.url)('sucrase') as typeof import('sucrase');
  return sucrase.transform(source, { transforms: ['typescript'], disableESTransforms: true }).code;
};

const isModifier = (token: Token | undefined): boolean =>
  /^(public|protected|private|readonly|override)$/.test(token?.kind ?? '') && token?.isType === false;

/** tsc declares a field for each parameter property, before all others. That decides the order of an object's keys. */
const parameterFields = (tokens: readonly Token[]): readonly Edit[] =>
  tokens.flatMap((token, at): readonly Edit[] => {
    const parameters = tokens[token.parent];
    if (parameters?.kind !== '(' || token.kind !== 'name' || !isModifier(tokens[at - 1])) return [];
    const { end } = tokens[parameters.parent] as Token;
    return [[end, end, ` ${token.text};`]];
  });

/** sucrase would drop `export import a = b.c`, unless the module itself uses `a`. */
const exportedAliases = (tokens: readonly Token[]): readonly Edit[] =>
  tokens
    .filter(({ kind }, at) => kind === 'import' && tokens[at - 1]?.kind === 'export' && tokens[at + 2]?.kind === '=')
    .map(({ start, end }): Edit => [start, end, 'const']);

/**
 * sucrase tries to parse an arrow function, and takes any error in its body to mean that it is none. It then reports
 * the start of the outermost such function, so Node's parser has the last word on the line.
 */
const located = (error: unknown, source: string, file: string): unknown => {
  if (!(error instanceof SyntaxError && 'pos' in error)) return error;
  const own = { mistake: error.message.replace(/ \(\d+:\d+\)$/, ''), position: positionAt(source, Number(error.pos)) };
  // sucrase does not parse the decorator of a parameter.
  if (source[Number(error.pos)] === '@') return new SourceError(file, noDecorators, own.position);
  const ofNode = syntaxErrorIn(source);
  const isSame = ofNode?.position.line === own.position.line && ofNode.position.column === own.position.column;
  const { mistake, position } = ofNode === undefined || isSame ? own : ofNode;
  return new SourceError(file, mistake, position);
};

/** The result behaves as that of tsc. Throws a `SourceError` for a syntax error, and for what it cannot compile. */
export const compileTypeScript = (source: string, file: string): string => {
  try {
    const tokens = typeScriptTokens(source);
    const [mistake, token] = unsupportedIn(source, tokens, withoutTypes) ?? [];
    if (mistake !== undefined) throw new SourceError(file, mistake, positionAt(source, token?.start ?? 0));
    const edits = [enumEdits(tokens), parameterFields(tokens), exportedAliases(tokens), lineBreakEdits(source, tokens)];
    return withoutTypes(edited(source, edits.flat()));
  } catch (error) {
    throw located(error, source, file);
  }
};
