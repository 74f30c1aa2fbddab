/** Parses definitions, declarations of operators, and INSTANCE. */
import type { Cursor } from './cursor.js';
import { afterBrackets, type Grammar, parseBounds } from './grammar.js';
import type { Token } from './lexer.js';
import { infixOperators, postfixOperators } from './operators.js';
import type { Definition, Instance, Name, Parameter } from './tree.js';

const isInfix = ({ kind, text }: Token): boolean => kind === 'symbol' && infixOperators.has(text);
const isPostfix = ({ kind, text }: Token): boolean => kind === 'symbol' && postfixOperators.has(text);

const symbolName = (cursor: Cursor): Name => {
  const token = cursor.next();
  return { text: token.text, span: token };
};

/** Parses a name or an operator symbol, as on the left of `<-`. */
export const parseOperatorName = (cursor: Cursor): Name =>
  isInfix(cursor.peek()) || isPostfix(cursor.peek()) || cursor.is('-.') ? symbolName(cursor) : cursor.name();

/** Parses `x`, `F(_, _)`, `_ + _`, `_ ^+` or `-. _`. */
export const parseParameter = (cursor: Cursor): Parameter => {
  if (cursor.accept('_')) {
    if (isPostfix(cursor.peek())) return { name: symbolName(cursor), arity: 1 };
    if (!isInfix(cursor.peek())) throw cursor.unexpected('an infix or postfix operator');
    const name = symbolName(cursor);
    cursor.expect('_');
    return { name, arity: 2 };
  }
  if (cursor.is('-.')) {
    const name = symbolName(cursor);
    cursor.expect('_');
    return { name, arity: 1 };
  }
  const name = cursor.name();
  if (!cursor.accept('(')) return { name, arity: 0 };
  const { length: arity } = cursor.list(() => cursor.expect('_'));
  cursor.expect(')');
  return { name, arity };
};

/** Parses what follows the keyword INSTANCE. */
export const parseInstance = (grammar: Grammar): Instance => {
  const { cursor } = grammar;
  const module = cursor.name('the name of a module');
  if (!cursor.accept('WITH')) return { module, substitutions: [] };
  const substitutions = cursor.list(() => {
    const name = parseOperatorName(cursor);
    cursor.expect('<-');
    return { name, value: grammar.argument() };
  });
  return { module, substitutions };
};

/** Whether the left side of a definition, with its `==`, starts at the cursor. */
export const startsDefinition = (cursor: Cursor): boolean => {
  const [first, second] = [cursor.lookAhead(), cursor.lookAhead(1)];
  if (first.kind !== 'name') return first.text === '-.' && cursor.is('==', 2);
  if (cursor.is('(', 1) || cursor.is('[', 1)) return cursor.is('==', afterBrackets(cursor, 1));
  return cursor.is('==', isInfix(second) ? 3 : isPostfix(second) ? 2 : 1);
};

const parseHead = (cursor: Cursor): { name: Name; parameters: Parameter[] } => {
  const operand = (): Parameter => ({ name: cursor.name(), arity: 0 });
  if (cursor.is('-.')) return { name: symbolName(cursor), parameters: [operand()] };
  const name = cursor.name('a definition');
  const left = { name, arity: 0 };
  if (isPostfix(cursor.peek())) return { name: symbolName(cursor), parameters: [left] };
  if (isInfix(cursor.peek()) && cursor.is('==', 2)) return { name: symbolName(cursor), parameters: [left, operand()] };
  if (!cursor.accept('(')) return { name, parameters: [] };
  const parameters = cursor.list(() => parseParameter(cursor));
  cursor.expect(')', '"," or ")"');
  return { name, parameters };
};

/** Parses one definition or RECURSIVE declaration. */
export const parseDefinition = (grammar: Grammar): Definition => {
  const { cursor } = grammar;
  if (cursor.accept('RECURSIVE')) return { kind: 'recursive', operators: cursor.list(() => parseParameter(cursor)) };
  const { name, parameters } = parseHead(cursor);
  if (parameters.length === 0 && cursor.accept('[')) {
    const bounds = parseBounds(grammar, true);
    cursor.expect(']');
    cursor.expect('==');
    return { kind: 'function', name, bounds, body: grammar.expression() };
  }
  cursor.expect('==', `"==" in the definition of ${name.text}`);
  if (cursor.accept('INSTANCE')) return { kind: 'namedInstance', name, parameters, instance: parseInstance(grammar) };
  return { kind: 'operator', name, parameters, body: grammar.expression() };
};
