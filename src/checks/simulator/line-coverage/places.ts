/** Finds the stretches of a module that never ran, and sets aside those that are defensive or have a stated reason. */
import { createRequire } from 'node:module';
import type { SourceLine, Sources } from './source-map.js';

/** A stretch of code that never ran. */
export interface Place {
  readonly line: number;
  readonly endLine: number;
  /** The start of the source text, without types and comments. */
  readonly text: string;
  readonly kind: 'unreached' | 'defensive' | 'explained';
  /** The text of its `Not simulated:` comment. */
  readonly reason?: string;
}

/** One file's coverage. A line counts as executed if its first word did, and no `unreached` place starts in it. */
export interface SourceCoverage {
  readonly lines: Map<number, boolean>;
  readonly places: Place[];
}

interface Span {
  readonly start: number;
  readonly end: number;
}

interface Token extends Span, SourceLine {
  readonly text: string;
  readonly reason: string | undefined;
}

type Parser = { parse(code: string, jsx: false, typescript: false, flow: false): { readonly tokens: readonly Span[] } };

const textMax = 100;

/** The stated reason for each line. A comment covers the next statement, or with "in this file" all of them. */
const reasonsOf = (lines: readonly string[]): readonly (string | undefined)[] => {
  const reasons = lines.map((): string | undefined => undefined);
  for (const [at, line] of lines.entries()) {
    const [, wholeFile, reason] = /^\s*(?:\/\/|\*) Not simulated( in this file)?: (.*\S)/i.exec(line) ?? [];
    if (reason === undefined) continue;
    const first = lines.findIndex((next, i) => i > at && !/^\s*(\/[/*]|\*|$)/.test(next));
    const depth = lines[first]?.search(/\S/) ?? 0;
    const isInside = new RegExp(`^(\\s*$|\\s{${depth}}[\\s)}\\]])`);
    const end = lines.findIndex((next, i) => i > first && !isInside.test(next));
    if (wholeFile !== undefined) reasons.fill(reason);
    else if (first >= 0) reasons.fill(reason, first, end < 0 ? lines.length : end);
  }
  return reasons;
};

const tokensOf = (code: string, sources: Sources): readonly Token[] => {
  const { parse } = createRequire(import.meta.url)('sucrase/dist/parser') as Parser;
  const lines = code.split('\n');
  const reasons = reasonsOf(lines);
  let [row, rowStart] = [0, 0];
  return parse(code, false, false, false).tokens.flatMap(({ start, end }) => {
    while (start > rowStart + (lines[row] as string).length) rowStart += (lines[row++] as string).length + 1;
    const source = start === end ? undefined : sources.at(row, start - rowStart);
    const isImport = /^(import [^;]*|export [{*][^;]*);\s*$/.test(lines[row] as string);
    return source && !isImport ? [{ ...source, start, end, text: code.slice(start, end), reason: reasons[row] }] : [];
  });
};

const isWord = ({ text }: Token): boolean => /[\w'"`[]/.test(text) && text !== 'else';

const nestingOf = (text: string): number => Number(/^([([{]|\$\{)$/.test(text)) - Number(/^[)\]}]$/.test(text));

/**
 * Whether each token ran. After an early return, V8 marks the skipped statements only up to their first conditional
 * expression. A skipped statement cannot resume in the middle, so the rest of its block is marked here.
 */
const executedTokens = (tokens: readonly Token[], ran: Uint8Array): readonly boolean[] => {
  let depth = 0;
  let skipped: { readonly depth: number; isCut: boolean } | undefined;
  return tokens.map(({ start, text }, i) => {
    const beginsStatement = /^[;}]$/.test(tokens[i - 1]?.text ?? '');
    const beginsBranch = /^(case|default|else|catch|finally|function|async)$/.test(text);
    depth += nestingOf(text);
    if (skipped && (depth < skipped.depth || (depth === skipped.depth && beginsBranch))) skipped = undefined;
    if (ran[start] === 0) {
      if (beginsStatement && /^\w/.test(text) && !beginsBranch) skipped ??= { depth, isCut: false };
      return false;
    }
    if (skipped?.isCut === false && beginsStatement && depth - nestingOf(text) === skipped.depth) skipped = undefined;
    if (skipped) skipped.isCut = true;
    return skipped === undefined;
  });
};

const failure =
  /^(else |default : |catch (\( \w+ \) )?|[?:] |\?\? )?(\{ )?(throw|(return )?(unreachable|E \. left)) [^;]*[; }]*$/;
const fallback = /^\?\? (- )?(\d+|null|false|Infinity|''|\[ \]|\{ \})[ ;,)]*$/;
const refusal = /^(\{ )?(return|[?:]) undefined[ ;}]*$/;

/**
 * Whether unreached code only reports a failure or supplies a fallback value. In a protocol, returning `undefined` also
 * counts: it refuses a step that a correct host never attempts.
 */
const isDefensive = (tokens: readonly Token[], isProtocol: boolean): boolean => {
  const shape = tokens.map(({ text }) => (text === ';' ? text : text.replaceAll(';', ''))).join(' ');
  return failure.test(shape) || fallback.test(shape) || (isProtocol && refusal.test(shape));
};

const placeOf = (stretch: readonly Token[], isProtocol: boolean): Place => {
  const tokens = stretch.slice(stretch.findIndex(({ text }) => text !== '}' && text !== ';'));
  const words = tokens.filter(isWord);
  const [{ line, reason }, last] = [words[0], words.at(-1)] as [Token, Token];
  const whole = tokens.map(({ text, start }, i) => (start > (tokens[i - 1]?.end ?? start) ? ` ${text}` : text));
  const text = whole.join('').replace(/\s+/g, ' ');
  return {
    line,
    endLine: Math.max(line, last.line),
    text: text.length > textMax ? `${text.slice(0, textMax - 3)}...` : text,
    kind: isDefensive(tokens, isProtocol) ? 'defensive' : reason === undefined ? 'unreached' : 'explained',
    ...(reason !== undefined && { reason }),
  };
};

/** The coverage of each source file of a module. `ran` has one byte per character of `code`. */
export const coverageOfModule = (
  code: string,
  ran: Uint8Array,
  sources: Sources,
  isProtocol: (path: string) => boolean,
): ReadonlyMap<string, SourceCoverage> => {
  const files = new Map<string, SourceCoverage>();
  let stretch: Token[] = [];
  const endStretch = (): void => {
    const path = stretch.find(isWord)?.path;
    if (path !== undefined) files.get(path)?.places.push(placeOf(stretch, isProtocol(path)));
    stretch = [];
  };
  const tokens = tokensOf(code, sources);
  const executed = executedTokens(tokens, ran);
  for (const [i, token] of tokens.entries()) {
    const file: SourceCoverage = files.get(token.path) ?? { lines: new Map(), places: [] };
    files.set(token.path, file);
    const hasRun = executed[i] === true;
    if (isWord(token) && !file.lines.has(token.line)) file.lines.set(token.line, hasRun);
    if (hasRun || token.path !== stretch[0]?.path || token.reason !== stretch[0].reason) endStretch();
    if (!hasRun) stretch.push(token);
  }
  endStretch();
  for (const { lines, places } of files.values())
    for (const { kind, line } of places) if (kind === 'unreached') lines.set(line, false);
  return files;
};
