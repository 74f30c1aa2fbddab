/** Parses the expressions that start with `{`, `[` or `<<`. */
import { type Grammar, parseBounds } from './grammar.js';
import { type Span, TlaError } from './source.js';
import type { Bound, Expression, ExpressionBody, Field, Name, Update } from './tree.js';

const nameOf = (expression: Expression): Name | undefined =>
  expression.kind === 'apply' && expression.args.length === 0 && /^\w+$/.test(expression.name)
    ? { text: expression.name, span: expression.span }
    : undefined;

/** `x \in S` or `<<x, y>> \in S` as a bound, if the expression has that form. */
const asBound = (expression: Expression): Bound | undefined => {
  if (expression.kind !== 'apply' || expression.name !== '\\in') return undefined;
  const [left, domain] = expression.args as [Expression, Expression];
  const names = (left.kind === 'tuple' ? left.items : [left]).map(nameOf);
  if (!names.every((name) => name !== undefined)) return undefined;
  return { names, isTuple: left.kind === 'tuple', domain };
};

const parseBraces = (grammar: Grammar): ExpressionBody => {
  const { cursor } = grammar;
  if (cursor.accept('}')) return { kind: 'set', items: [] };
  const items = cursor.list(() => grammar.expression());
  const [first] = items as [Expression];
  if (items.length > 1 || !cursor.accept(':')) {
    cursor.expect('}', '"," or "}"');
    return { kind: 'set', items };
  }
  const bound = asBound(first);
  const body: ExpressionBody =
    bound === undefined
      ? { kind: 'binder', form: 'map', bounds: parseBounds(grammar, true), body: first }
      : { kind: 'binder', form: 'filter', bounds: [bound], body: grammar.expression() };
  cursor.expect('}');
  return body;
};

const parseAngles = (grammar: Grammar): ExpressionBody => {
  const { cursor } = grammar;
  const items = cursor.is('>>') ? [] : cursor.list(() => grammar.expression());
  if (items.length === 1 && cursor.accept('>>_'))
    return { kind: 'subscripted', form: 'angle', action: items[0] as Expression, subscript: grammar.subscript() };
  cursor.expect('>>', '"," or ">>"');
  return { kind: 'tuple', items };
};

/** Parses `[a]`, `[a, b]` or `.field` as one index; `undefined` if none of them follows. */
export const parseIndex = (grammar: Grammar): Expression | undefined => {
  const { cursor } = grammar;
  const first: Span = cursor.peek();
  if (cursor.accept('.')) {
    const { text, span } = cursor.name('the name of a field');
    return { kind: 'string', value: text, span };
  }
  if (!cursor.accept('[')) return undefined;
  return cursor.rightOf(0, () => {
    const items = cursor.list(() => grammar.expression());
    cursor.expect(']', '"," or "]"');
    return items.length === 1 ? (items[0] as Expression) : { kind: 'tuple', items, span: cursor.spanFrom(first) };
  });
};

const parseUpdate = (grammar: Grammar): Update => {
  const { cursor } = grammar;
  cursor.expect('!');
  const path: Expression[] = [];
  for (let index = parseIndex(grammar); index !== undefined; index = parseIndex(grammar)) path.push(index);
  if (path.length === 0) throw cursor.unexpected('"[" or "."');
  cursor.expect('=');
  return { path, value: grammar.expression() };
};

const parseFields = (grammar: Grammar, separator: string): Field[] => {
  const seen = new Set<string>();
  return grammar.cursor.list(() => {
    const name = grammar.cursor.name('the name of a field');
    if (seen.has(name.text)) throw new TlaError(name.span, `the field ${name.text} appears twice; remove one`);
    seen.add(name.text);
    grammar.cursor.expect(separator);
    return { name, value: grammar.expression() };
  });
};

const parseSquareContents = (grammar: Grammar): ExpressionBody => {
  const { cursor } = grammar;
  if (cursor.is('|->', 1)) return { kind: 'record', fields: parseFields(grammar, '|->') };
  if (cursor.is(':', 1)) return { kind: 'recordSet', fields: parseFields(grammar, ':') };
  const start = cursor.position;
  const first = grammar.expression();
  if (cursor.is(']_')) {
    cursor.next();
    return { kind: 'subscripted', form: 'square', action: first, subscript: grammar.subscript() };
  }
  if (cursor.accept('EXCEPT'))
    return { kind: 'except', target: first, updates: cursor.list(() => parseUpdate(grammar)) };
  if (cursor.accept('->')) return { kind: 'functionSet', domain: first, range: grammar.expression() };
  if (!cursor.is(',') && !cursor.is('|->')) throw cursor.unexpected('"|->", "->", "EXCEPT" or "]_"');
  const bound = asBound(first);
  if (bound === undefined) cursor.position = start;
  const bounds = bound === undefined ? [] : [bound];
  if (bound === undefined || cursor.accept(',')) bounds.push(...parseBounds(grammar, true));
  cursor.expect('|->');
  return { kind: 'binder', form: 'function', bounds, body: grammar.expression() };
};

const parseSquare = (grammar: Grammar): ExpressionBody => {
  const body = parseSquareContents(grammar);
  if (body.kind !== 'subscripted') grammar.cursor.expect(']');
  return body;
};

/** The parser for what follows each opening bracket, up to and including the closing one. */
export const bracketParsers: ReadonlyMap<string, (grammar: Grammar) => ExpressionBody> = new Map([
  ['{', parseBraces],
  ['<<', parseAngles],
  ['[', parseSquare],
]);
