/** Reads one YAML document, with bounded nesting and the line of every value. */
import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  parseAllDocuments,
  visit,
} from 'yaml';
import { checkDepth } from './limits.js';
import { excerpt, TextError } from './text-error.js';

/** The keys and indices that lead from the root of a document to a value. */
export type Path = readonly (string | number)[];

/** A scalar as it was typed. */
export interface Spelling {
  /** With its quotes, or with the header of its block. */
  readonly text: string;
  /** The rest of its last line, from the `#` of a comment on. */
  readonly comment: string | undefined;
}

/** A parsed document. */
export interface YamlDocument {
  readonly value: unknown;
  /** The line of the value at `path`, or of the deepest part of the path that exists. */
  lineOf(path: Path): number;
  /** `undefined` unless there is a scalar at `path`. */
  spellingOf(path: Path): Spelling | undefined;
}

/** Parsing time and memory follow the number of tokens. A line such as `name: value` has up to eight. */
const tokensMax = 200_000;

/** The library builds a document recursively, so the limits are checked first, on its iterative parser. */
const checkLimits = (text: string): void => {
  const lines = new LineCounter();
  lines.addNewLine(0);
  const parser = new Parser(lines.addNewLine);
  let tokens = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (++tokens > tokensMax)
      throw new TextError(lines.lineStarts.length, `found more than ${tokensMax} YAML tokens, which is the limit`);
    Array.from(parser.next(lexeme));
    // The stack also holds the document and the current scalar.
    checkDepth(parser.stack.length - 2, lines.lineStarts.length);
  }
};

const offsetOf = (node: unknown): number | undefined => (node as Node | null | undefined)?.range?.[0];

const offsetAt = (root: unknown, path: Path): number => {
  let at = root;
  let offset = offsetOf(at) ?? 0;
  for (const key of path) {
    if (isMap(at)) {
      const pair = at.items.find((item) => isScalar(item.key) && item.key.value === String(key));
      if (pair === undefined) break;
      offset = offsetOf(pair.key) ?? offset;
      at = pair.value;
    } else if (isSeq(at)) {
      at = at.items[Number(key)];
      offset = offsetOf(at) ?? offset;
    } else break;
  }
  return offset;
};

const spellingAt = (document: Document.Parsed, text: string, path: Path): Spelling | undefined => {
  let at: unknown = document.contents;
  for (const key of path) {
    at = isCollection(at) ? at.get(key, true) : undefined;
    if (isAlias(at)) at = at.resolve(document);
  }
  if (!isScalar(at) || !at.range) return undefined;
  const typed = text.slice(at.range[0], at.range[1]);
  return { text: typed, comment: /^[ \t]+(#.*)/.exec(text.slice(at.range[1]))?.[1] };
};

/** The likely cause of a syntax error, from the lines up to it. The library describes only the symptom. */
const causeIn = (lines: readonly string[]): string | undefined => {
  const line = lines.at(-1) ?? '';
  if (line.startsWith('```')) return 'remove the Markdown fence';
  if (line.includes('\u00a0')) return 'the line has a no-break space; replace it with a space';
  const address = /(?<!["'])\[[\da-f.]*:[\da-f:.]*(?:%\w+)?\]:\d+/i.exec(line)?.[0];
  if (address !== undefined)
    return `YAML reads "[" as the start of a list; put the IPv6 address in quotes: "${address}"`;
  if (/"[^"]*\\[^"\\]/.test(line)) return 'a backslash in double quotes starts an escape; use single quotes';
  const cut = lines.findLast((one, i) => i >= lines.length - 2 && /^[^#'"]*[[{][^\]}#'"]*\s#.*[\]}]/.test(one));
  return cut && `" #" starts a comment in ${excerpt(cut.trim())}; put the value in single quotes`;
};

const isEmpty = ({ contents }: Document.Parsed): boolean =>
  contents === null || (isScalar(contents) && contents.value === null);

const valueIn = (
  document: Document.Parsed,
  lineAt: (offset: number) => number,
  isText: (keys: readonly string[]) => boolean,
): unknown => {
  const anchors = new Set<string>();
  let firstAliasLine: number | undefined;
  visit(document, {
    Alias: (_, alias) => {
      const line = lineAt(offsetOf(alias) ?? 0);
      firstAliasLine ??= line;
      if (anchors.has(alias.source)) return;
      const advice = `define &${alias.source} on an earlier line, or quote the text`;
      throw new TextError(line, `the alias ${excerpt(`*${alias.source}`)} has no anchor; ${advice}`);
    },
    Value: (role, node, ancestors) => {
      if (node.anchor !== undefined) anchors.add(node.anchor);
      if (role === 'key' || !isScalar(node) || node.value === null || typeof node.value === 'string') return;
      if (isText(ancestors.filter(isPair).map(({ key }) => String(key)))) node.value = node.source;
    },
  });
  try {
    return document.toJS() as unknown;
  } catch (error) {
    if (!(error instanceof ReferenceError)) throw error;
    throw new TextError(firstAliasLine, 'the aliases expand to too many values; write the values out');
  }
};

/**
 * Parses `text`, which may have empty documents around its one document. `isText` gets the map keys that lead to a
 * scalar, and says whether that scalar is text as typed: then `007` stays "007". Throws a `TextError`.
 */
export const parseYaml = (text: string, isText: (keys: readonly string[]) => boolean = () => false): YamlDocument => {
  checkLimits(text);
  const lineCounter = new LineCounter();
  const lineAt = (offset: number): number => Math.max(1, lineCounter.linePos(offset).line);
  const documents = parseAllDocuments(text, { lineCounter, prettyErrors: false, stringKeys: true });
  const [error] = documents.flatMap(({ errors }) => errors);
  if (error !== undefined) {
    const line = lineAt(error.pos[0]);
    // The patterns backtrack, so they get only the start of a long line.
    const cause = causeIn(text.split('\n', line).map((one) => one.slice(0, 300)));
    throw new TextError(line, `not YAML: ${error.message.split('\n')[0]}${cause === undefined ? '' : ` (${cause})`}`);
  }
  const [document, second] = documents.filter((one) => !isEmpty(one));
  if (second !== undefined)
    throw new TextError(lineAt(second.range[0]), 'found a second YAML document; expected one. Remove the "---"');
  return {
    value: document === undefined ? null : valueIn(document, lineAt, isText),
    lineOf: (path) => lineAt(offsetAt(document?.contents, path)),
    spellingOf: (path) => document && spellingAt(document, text, path),
  };
};
