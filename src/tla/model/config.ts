/** Parses TLC's configuration files. */

import { Cursor } from '../syntax/cursor.js';
import { parseOperatorName } from '../syntax/definitions.js';
import { tokenize } from '../syntax/lexer.js';
import { infixOperators } from '../syntax/operators.js';
import { isStackOverflow, placeOf, type Source, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import type { Atoms } from '../values/atoms.js';
import { isSame } from '../values/compare.js';
import { setOf } from '../values/sets.js';
import type { Value } from '../values/value.js';

/** `name = value` or `name <- definition`. With `[module]`, the name is one of that module. */
export interface Override {
  readonly name: Name;
  readonly module: Name | undefined;
  /** In `name(1, 2) = value`, the arguments for which the operator has this value. */
  readonly args?: readonly Value[] | undefined;
  readonly replacement: { readonly value: Value } | { readonly definition: Name };
}

const singleSections = ['SPECIFICATION', 'INIT', 'NEXT', 'SYMMETRY', 'VIEW', 'ALIAS'] as const;
const listSections = ['INVARIANT', 'PROPERTY', 'CONSTRAINT', 'ACTION_CONSTRAINT', 'POSTCONDITION'] as const;

type Section = (typeof singleSections)[number] | (typeof listSections)[number];

export interface Config {
  readonly overrides: readonly Override[];
  /** The definitions that each section names. */
  readonly sections: Readonly<Record<Section, readonly Name[]>>;
  readonly checksDeadlock: boolean;
}

const plurals: ReadonlyMap<string, string> = new Map([
  ['CONSTANTS', 'CONSTANT'],
  ['INVARIANTS', 'INVARIANT'],
  ['PROPERTIES', 'PROPERTY'],
  ['CONSTRAINTS', 'CONSTRAINT'],
  ['ACTION_CONSTRAINTS', 'ACTION_CONSTRAINT'],
  ['POSTCONDITIONS', 'POSTCONDITION'],
]);

const keywords: readonly string[] = ['CONSTANT', ...singleSections, ...listSections, 'CHECK_DEADLOCK'];

const keywordAt = (cursor: Cursor): string | undefined => {
  const { kind, text } = cursor.peek();
  const word = plurals.get(text) ?? text;
  return kind !== 'string' && keywords.includes(word) ? word : undefined;
};

const parseLiteral = (cursor: Cursor, atoms: Atoms): Value => {
  if (cursor.accept('{')) {
    const items = cursor.is('}') ? [] : cursor.list(() => parseValue(cursor, atoms));
    cursor.expect('}', '"," or "}"');
    return setOf(items);
  }
  const sign = cursor.accept('-') ? -1 : 1;
  const { kind, text } = cursor.peek();
  const isInteger = kind === 'number' && Number.isSafeInteger(Number(text));
  if (!isInteger && (sign < 0 || (kind !== 'string' && kind !== 'name') || keywordAt(cursor) !== undefined))
    throw cursor.unexpected('an integer, a string, a model value or a set. For other values, write Name <- Definition');
  cursor.next();
  if (isInteger) return sign * Number(text) + 0;
  if (kind === 'string') return atoms.literal(text);
  return text === 'TRUE' || text === 'FALSE' ? text === 'TRUE' : atoms.modelValue(text);
};

const parseValue = (cursor: Cursor, atoms: Atoms): Value => {
  const value = parseLiteral(cursor, atoms);
  refuseExpression(cursor);
  return value;
};

/** An operator after a value starts the next override only if `<-` or `=` follows it. */
const refuseExpression = (cursor: Cursor): void => {
  const token = cursor.peek();
  const isOperator = token.kind === 'symbol' && (infixOperators.has(token.text) || token.text === '(');
  if (isOperator && token.text !== '=' && !cursor.is('<-', 1) && !cursor.is('=', 1))
    throw new TlaError(
      token,
      `found "${token.text}", but a configuration cannot hold expressions; list the value, as in {1, 2, 3}, or define it in the spec and write Name <- Definition`,
    );
};

const parseOverride = (cursor: Cursor, atoms: Atoms): Override => {
  const name = parseOperatorName(cursor);
  const args = cursor.accept('(') ? cursor.list(() => parseValue(cursor, atoms)) : undefined;
  if (args !== undefined) cursor.expect(')');
  if (args !== undefined && !cursor.is('=')) throw cursor.unexpected('"=" and a value');
  const isValue = cursor.accept('=');
  if (!isValue) cursor.expect('<-', `"=" or "<-" after ${name.text}`);
  const module = cursor.accept('[') ? cursor.name('the name of a module') : undefined;
  if (module !== undefined) cursor.expect(']');
  if (isValue || cursor.peek().kind !== 'name' || cursor.is('TRUE') || cursor.is('FALSE'))
    return { name, module, args, replacement: { value: parseValue(cursor, atoms) } };
  const definition = cursor.name();
  refuseExpression(cursor);
  return { name, module, replacement: { definition } };
};

/** Whether two lines give the same constant, or the same row of an operator's table, different meanings. */
const contradicts = (a: Override, b: Override): boolean => {
  if (a.name.text !== b.name.text || a.module?.text !== b.module?.text) return false;
  if (a.args === undefined ? b.args !== undefined : b.args === undefined) return true;
  if (a.args?.some((arg, i) => !isSame(arg, b.args?.[i] ?? arg)) === true) return false;
  if ('value' in a.replacement) return !('value' in b.replacement && isSame(a.replacement.value, b.replacement.value));
  return !('definition' in b.replacement && a.replacement.definition.text === b.replacement.definition.text);
};

const addOverride = (overrides: Override[], added: Override): void => {
  const earlier = overrides.find((override) => contradicts(override, added));
  if (earlier !== undefined)
    throw new TlaError(
      added.name.span,
      `${added.name.text} already has another value, at ${placeOf(earlier.name.span)}; remove one of the two`,
    );
  overrides.push(added);
};

const parseSections = (cursor: Cursor, atoms: Atoms): Config => {
  const overrides: Override[] = [];
  const sections = Object.fromEntries(
    [...singleSections, ...listSections].map((section) => [section, [] as Name[]]),
  ) as Record<Section, Name[]>;
  let checksDeadlock = true;
  const hasMore = (): boolean => cursor.peek().kind !== 'end' && keywordAt(cursor) === undefined;
  while (cursor.peek().kind !== 'end') {
    const keyword = keywordAt(cursor);
    if (keyword === undefined) throw cursor.unexpected(`one of ${keywords.join(', ')}`);
    const token = cursor.next();
    if (keyword === 'CONSTANT') while (hasMore()) addOverride(overrides, parseOverride(cursor, atoms));
    else if (keyword === 'CHECK_DEADLOCK') {
      checksDeadlock = cursor.accept('TRUE');
      if (!checksDeadlock) cursor.expect('FALSE', 'TRUE or FALSE');
    } else {
      const names = sections[keyword as Section];
      const isSingle = singleSections.some((section) => section === keyword);
      if (isSingle && names.length > 0) throw new TlaError(token, `found a second ${keyword}; expected only one`);
      if (isSingle && !hasMore()) throw cursor.unexpected('the name of a definition');
      while (hasMore() && !(isSingle && names.length > 0)) names.push(cursor.name('the name of a definition'));
    }
  }
  return { overrides, sections, checksDeadlock };
};

/** Throws a `TlaError`. Model values are ordered as they appear, so parse the configuration before the modules. */
export const parseConfig = (source: Source, atoms: Atoms): Config => {
  const cursor = new Cursor(tokenize({ source, start: 0, end: source.text.length }).tokens);
  try {
    return parseSections(cursor, atoms);
  } catch (error) {
    throw isStackOverflow(error) ? new TlaError(cursor.lookAhead(), 'these sets are nested too deeply') : error;
  }
};
