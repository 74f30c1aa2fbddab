/** Parses a module. Text before its first line and after its last line is ignored. */
import { Cursor } from './cursor.js';
import { parseDefinition, parseInstance, parseParameter } from './definitions.js';
import { ExpressionParser } from './expressions.js';
import type { Grammar } from './grammar.js';
import { tokenize } from './lexer.js';
import { skipFacts, skipHypotheses, skipProof } from './proofs.js';
import { isStackOverflow, type Source, type Span, TlaError } from './source.js';
import type { Module, Name, Unit, UnitBody } from './tree.js';

const acceptAny = (cursor: Cursor, words: readonly string[]): boolean => words.some((word) => cursor.accept(word));

const parseFactName = (cursor: Cursor): Name | undefined => {
  if (!cursor.is('==', 1)) return undefined;
  const name = cursor.name();
  cursor.next();
  return name;
};

const parseTheorem = (grammar: Grammar): UnitBody | undefined => {
  const { cursor } = grammar;
  const name = parseFactName(cursor);
  const hasHypotheses = cursor.is('ASSUME');
  if (hasHypotheses) skipHypotheses(cursor);
  const body = grammar.expression();
  skipProof(cursor);
  return hasHypotheses ? undefined : { kind: 'theorem', name, body };
};

const parseUnit = (grammar: Grammar, comments: readonly Span[]): UnitBody | undefined => {
  const { cursor } = grammar;
  if (cursor.is('----') && cursor.is('MODULE', 1)) return { kind: 'module', module: parseModuleAt(grammar, comments) };
  if (cursor.accept('----')) return undefined;
  if (acceptAny(cursor, ['CONSTANT', 'CONSTANTS']))
    return { kind: 'constants', constants: cursor.list(() => parseParameter(cursor)) };
  if (acceptAny(cursor, ['VARIABLE', 'VARIABLES']))
    return { kind: 'variables', names: cursor.list(() => cursor.name()) };
  const isAxiom = cursor.is('AXIOM');
  if (acceptAny(cursor, ['ASSUME', 'ASSUMPTION', 'AXIOM']))
    return { kind: 'assume', isAxiom, name: parseFactName(cursor), body: grammar.expression() };
  if (acceptAny(cursor, ['THEOREM', 'LEMMA', 'PROPOSITION', 'COROLLARY'])) return parseTheorem(grammar);
  if (acceptAny(cursor, ['USE', 'HIDE'])) {
    skipFacts(cursor);
    return undefined;
  }
  const isLocal = cursor.accept('LOCAL');
  if (cursor.accept('INSTANCE')) return { kind: 'instance', instance: parseInstance(grammar), isLocal };
  if (cursor.peek().kind !== 'name' && !cursor.is('RECURSIVE') && !cursor.is('-.'))
    throw cursor.unexpected('a definition, a declaration, or the line of "====" that ends the module');
  return { kind: 'definition', definition: parseDefinition(grammar), isLocal };
};

const parseModuleAt = (grammar: Grammar, comments: readonly Span[]): Module => {
  const { cursor } = grammar;
  const { position } = cursor;
  const { start } = cursor.expect('----');
  cursor.expect('MODULE');
  const name = cursor.name('the name of the module');
  cursor.expect('----');
  const extended = cursor.accept('EXTENDS') ? cursor.list(() => cursor.name('the name of a module')) : [];
  const units: Unit[] = [];
  while (!cursor.is('====')) {
    const first = cursor.peek();
    const unit = parseUnit(grammar, comments);
    if (unit !== undefined) units.push({ ...unit, span: cursor.spanFrom(first) });
  }
  const end = cursor.next();
  const tokens = cursor.tokensFrom(position);
  const namesAfter = (keyword: string): string[] =>
    tokens.filter((token, i) => token.kind === 'name' && tokens[i - 1]?.text === keyword).map(({ text }) => text);
  const nested = namesAfter('MODULE');
  return {
    name,
    extends: extended,
    units,
    identifiers: tokens.filter(({ kind }) => kind === 'name'),
    instantiated: namesAfter('INSTANCE').filter((text) => !nested.includes(text)),
    comments: comments.filter((span) => span.start > start && span.end < end.end),
    end,
  };
};

const headerAfter = (source: Source, from: number): number => {
  const header = /(?<!-)-{4,}\s*MODULE\b/g;
  header.lastIndex = from;
  return header.exec(source.text)?.index ?? -1;
};

const parseFrom = (source: Source, start: number): { module: Module; end: number } => {
  const { tokens, comments } = tokenize({ source, start, end: source.text.length });
  const cursor = new Cursor(tokens);
  try {
    return { module: parseModuleAt(new ExpressionParser(cursor), comments), end: cursor.lookAhead(-1).end };
  } catch (error) {
    if (!isStackOverflow(error)) throw error;
    throw new TlaError(cursor.lookAhead(), 'this expression is nested too deeply; split it into definitions');
  }
};

/** Parses the first module of a file. Throws a `TlaError`. */
export const parseModule = (source: Source): Module => {
  const start = headerAfter(source, 0);
  if (start < 0)
    throw new TlaError({ source, start: 0, end: 0 }, 'found no module; expected a line "---- MODULE Name ----"');
  return parseFrom(source, start).module;
};

/** Parses the module `name` if it is among those that follow each other in one file. Throws a `TlaError`. */
export const parseModuleNamed = (source: Source, name: string): Module | undefined => {
  if (!new RegExp(`----\\s*MODULE\\s+${name}\\b`).test(source.text)) return undefined;
  for (let start = headerAfter(source, 0); start >= 0;) {
    const { module, end } = parseFrom(source, start);
    if (module.name.text === name) return module;
    start = headerAfter(source, end);
  }
  return undefined;
};
