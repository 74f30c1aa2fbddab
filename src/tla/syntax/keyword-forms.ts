/** Parses the expressions that start with a keyword or a quantifier, and extend as far to the right as possible. */
import { parseDefinition, parseParameter } from './definitions.js';
import { type Grammar, parseBound, parseBounds } from './grammar.js';
import type { CaseArm, ExpressionBody } from './tree.js';

type FormParser = (grammar: Grammar) => ExpressionBody;

const parseIf: FormParser = (grammar) => {
  const condition = grammar.expression();
  grammar.cursor.expect('THEN');
  const yes = grammar.expression();
  grammar.cursor.expect('ELSE');
  return { kind: 'if', condition, yes, no: grammar.expression() };
};

const parseCase: FormParser = (grammar) => {
  const { cursor } = grammar;
  const arms: CaseArm[] = [];
  do {
    if (arms.length > 0 && cursor.accept('OTHER')) {
      cursor.expect('->');
      return { kind: 'case', arms, other: grammar.expression() };
    }
    const guard = grammar.expression();
    cursor.expect('->');
    arms.push({ guard, value: grammar.expression() });
  } while (cursor.accept('[]'));
  return { kind: 'case', arms, other: undefined };
};

const parseLet: FormParser = (grammar) => {
  const { cursor } = grammar;
  const definitions = [parseDefinition(grammar)];
  while (cursor.peek().kind === 'name' || cursor.is('RECURSIVE') || cursor.is('-.'))
    definitions.push(parseDefinition(grammar));
  cursor.expect('IN', 'another definition or "IN"');
  return { kind: 'let', definitions, body: grammar.expression() };
};

const parseLambda: FormParser = (grammar) => {
  const parameters = grammar.cursor.list(() => parseParameter(grammar.cursor));
  grammar.cursor.expect(':');
  return { kind: 'lambda', parameters, body: grammar.expression() };
};

const quantifier =
  (form: '\\A' | '\\E' | '\\AA' | '\\EE' | 'CHOOSE'): FormParser =>
  (grammar) => {
    const bounds = form === 'CHOOSE' ? [parseBound(grammar, false)] : parseBounds(grammar, false);
    grammar.cursor.expect(':');
    return { kind: 'binder', form, bounds, body: grammar.expression() };
  };

const fairness =
  (form: 'WF' | 'SF'): FormParser =>
  (grammar) => {
    const { cursor } = grammar;
    const subscript = grammar.subscript();
    cursor.expect('(');
    return cursor.rightOf(0, () => {
      const action = grammar.expression();
      cursor.expect(')');
      return { kind: 'subscripted', form, action, subscript };
    });
  };

/** The parser for what follows each keyword. */
export const keywordParsers: ReadonlyMap<string, FormParser> = new Map([
  ['IF', parseIf],
  ['CASE', parseCase],
  ['LET', parseLet],
  ['LAMBDA', parseLambda],
  ['WF_', fairness('WF')],
  ['SF_', fairness('SF')],
  ...(['\\A', '\\E', '\\AA', '\\EE', 'CHOOSE'] as const).map((form) => [form, quantifier(form)] as const),
]);
