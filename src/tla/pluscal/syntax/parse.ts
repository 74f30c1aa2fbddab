/** Parses an algorithm and its declarations. Declarations may come in any order. */
import { Cursor } from '../../syntax/cursor.js';
import { parseDefinition, startsDefinition } from '../../syntax/definitions.js';
import { ExpressionParser } from '../../syntax/expressions.js';
import { tokenize } from '../../syntax/lexer.js';
import { type Span, TlaError } from '../../syntax/source.js';
import type { Definition, Name } from '../../syntax/tree.js';
import { StatementParser } from './statements.js';
import type {
  Algorithm,
  ArchetypeInstance,
  Block,
  Declaration,
  Macro,
  MappingClause,
  MappingMacro,
  PlainProcess,
  Routine,
  RoutineParameter,
} from './tree.js';

/** The words that can follow a list of variables. */
const unitWords = ['begin', 'define', 'macro', 'procedure', 'process', 'fair', 'variable', 'variables', 'end'];
const modularWords = ['mapping', 'archetype'];

const parseVariables = (parser: StatementParser): Declaration[] => {
  const { cursor } = parser;
  if (!cursor.accept('variables') && !cursor.accept('variable')) return [];
  const words = parser.isModular ? [...unitWords, ...modularWords] : unitWords;
  const isAtName = (): boolean => cursor.peek().kind === 'name' && !words.includes(cursor.peek().text);
  const declarations: Declaration[] = [];
  do {
    if (!isAtName()) throw cursor.unexpected('the name of a variable');
    const name = cursor.name();
    declarations.push({ name, initial: cursor.is('=') || cursor.is('\\in') ? parser.selection() : undefined });
    if (isAtName()) throw cursor.unexpected('"," or ";"');
  } while ((cursor.accept(',') || cursor.accept(';')) && isAtName());
  return declarations;
};

const parseDefinitions = (parser: StatementParser): Definition[] => {
  const { cursor } = parser;
  if (parser.hasBraces) cursor.expect('{');
  const definitions: Definition[] = [];
  while (startsDefinition(cursor) || cursor.is('RECURSIVE')) {
    definitions.push(parseDefinition(parser.grammar));
    cursor.accept(';');
  }
  if (parser.hasBraces) cursor.expect('}', 'a definition or "}"');
  else parser.end('define');
  return definitions;
};

const parseMacro = (parser: StatementParser): Macro => ({
  name: parser.cursor.name('the name of the macro'),
  parameters: parser.parenthesized(() => parser.cursor.name('the name of a parameter')),
  body: parser.body('macro'),
});

const parseMappingMacro = (parser: StatementParser): MappingMacro => {
  const { cursor } = parser;
  const part = (word: string): Block => {
    cursor.expect(word);
    const block = parser.body(word);
    cursor.accept(';');
    return block;
  };
  cursor.expect('macro');
  const name = cursor.name('the name of the mapping macro');
  cursor.expect('{');
  const macro = { name, read: part('read'), write: part('write') };
  cursor.expect('}');
  return macro;
};

const parseRoutine = (parser: StatementParser, keyword: 'procedure' | 'archetype'): Routine => {
  const { cursor } = parser;
  const parameter = (): RoutineParameter => {
    const isRef = parser.acceptRef();
    const name = cursor.name('the name of a parameter');
    const hasInitial = keyword === 'procedure' && !isRef && cursor.is('=');
    return {
      name,
      isRef,
      indexCount: isRef ? parser.indexCount() : 0,
      initial: hasInitial ? parser.selection() : undefined,
    };
  };
  const name = cursor.name(`the name of the ${keyword}`);
  const parameters = parser.parenthesized(parameter);
  return { name, parameters, variables: parseVariables(parser), body: parser.body(keyword) };
};

const parseMappingClauses = (parser: StatementParser): MappingClause[] => {
  const { cursor } = parser;
  const clauses: MappingClause[] = [];
  while (cursor.is('mapping') && !cursor.is('macro', 1)) {
    const first = cursor.next();
    const isPosition = cursor.accept('@');
    if (isPosition && cursor.peek().kind !== 'number') throw cursor.unexpected('the position of an argument');
    const target = isPosition ? Number(cursor.next().text) : cursor.name('a variable, or a position such as @1').text;
    const indexCount = parser.indexCount();
    cursor.expect('via');
    clauses.push({
      target,
      indexCount,
      macro: cursor.name('the name of a mapping macro'),
      span: cursor.spanFrom(first),
    });
  }
  return clauses;
};

const parseProcess = (parser: StatementParser): PlainProcess | ArchetypeInstance => {
  const { cursor } = parser;
  const isFair = cursor.accept('fair');
  const fairness = !isFair ? 'unfair' : cursor.accept('+') ? 'strong' : 'weak';
  cursor.expect('process');
  const hasParentheses = cursor.accept('(');
  if (parser.hasBraces && !hasParentheses) throw cursor.unexpected('"("');
  const head = { name: cursor.name('the name of the process'), fairness, ids: parser.selection() } as const;
  if (hasParentheses) cursor.expect(')');
  if (!parser.isModular || !cursor.accept('=='))
    return { ...head, parameters: [], variables: parseVariables(parser), body: parser.body('process') };
  cursor.expect('instance');
  return {
    ...head,
    archetype: cursor.name('the name of an archetype'),
    args: parser.args(),
    mappings: parseMappingClauses(parser),
  };
};

/** An algorithm whose lists are still being filled. */
type Draft = { readonly [K in keyof Algorithm]: Algorithm[K] extends readonly (infer T)[] ? T[] : Algorithm[K] };

/** Adds the declaration at the cursor to `draft`. Returns false if there is none. */
const parseUnit = (parser: StatementParser, draft: Draft): boolean => {
  const { cursor, isModular } = parser;
  if (cursor.is('variables') || cursor.is('variable')) draft.variables.push(...parseVariables(parser));
  else if (cursor.accept('define')) draft.definitions.push(...parseDefinitions(parser));
  else if (cursor.accept('macro')) draft.macros.push(parseMacro(parser));
  else if (cursor.accept('procedure')) draft.procedures.push(parseRoutine(parser, 'procedure'));
  else if (isModular && cursor.accept('archetype')) draft.archetypes.push(parseRoutine(parser, 'archetype'));
  else if (isModular && cursor.accept('mapping')) draft.mappingMacros.push(parseMappingMacro(parser));
  else if (cursor.is('fair') || cursor.is('process')) {
    const process = parseProcess(parser);
    if ('archetype' in process) draft.instances.push(process);
    else draft.processes.push(process);
  } else return false;
  return true;
};

const parseEnd = (parser: StatementParser, draft: Draft, name: Name): void => {
  const { cursor, hasBraces, isModular } = parser;
  const hasProcesses = draft.processes.length + draft.instances.length > 0;
  const [open, close] = hasBraces ? ['{', '}'] : ['begin', 'end'];
  const units = `variables, define, macro, procedure, ${isModular ? 'mapping macro, archetype, ' : ''}process`;
  if (!hasProcesses && cursor.is(open)) {
    const body = parser.body('algorithm');
    draft.processes.push({ name, fairness: 'unfair', ids: undefined, parameters: [], variables: [], body });
    if (!hasBraces) return;
    cursor.accept(';');
    cursor.expect('}');
  } else if (!hasProcesses && cursor.is(close))
    throw new TlaError(
      name.span,
      `${name.text} has nothing to run; add a process${isModular ? ' or an instance' : ' or a body'}`,
    );
  else if (!cursor.is(close)) throw cursor.unexpected(`${units} or "${hasProcesses ? close : open}"`);
  else if (!hasBraces) parser.end('algorithm');
};

/** Parses the text from `--algorithm`, `--fair` or `--mpcal` on. It ignores what follows. Throws a `TlaError`. */
export const parseAlgorithm = (span: Span): Algorithm => {
  const cursor = new Cursor(tokenize(span, { hasDollarNames: true }).tokens);
  cursor.expect('--');
  const isFair = cursor.accept('fair');
  const isModular = !isFair && cursor.accept('mpcal');
  if (!isModular) cursor.expect('algorithm');
  const name = cursor.name('the name of the algorithm');
  const hasBraces = cursor.accept('{');
  if (isModular && !hasBraces) throw cursor.unexpected('"{"');
  const parser = new StatementParser(new ExpressionParser(cursor, { terminators: [':=', '||'] }), hasBraces, isModular);
  const draft: Draft = {
    name,
    isModular,
    isFair,
    variables: [],
    definitions: [],
    macros: [],
    mappingMacros: [],
    procedures: [],
    archetypes: [],
    processes: [],
    instances: [],
  };
  while (parseUnit(parser, draft)) cursor.accept(';');
  parseEnd(parser, draft, name);
  return draft;
};
