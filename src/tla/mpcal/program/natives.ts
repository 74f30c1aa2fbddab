/** Which of the node's operators stands for each operator of a built-in module. */
import type { OperatorName } from '../values/operators.js';
import { type Expr, form, literal, op } from './tree.js';

const direct: ReadonlyMap<string, OperatorName> = new Map<string, OperatorName>([
  ['=', 'same'],
  ['\\cup', 'union'],
  ['\\cap', 'intersection'],
  ['\\', 'difference'],
  ['UNION', 'unionOf'],
  ['DOMAIN', 'domainOf'],
  ['+', 'add'],
  ['-', 'subtract'],
  ['*', 'multiply'],
  ['\\div', 'divide'],
  ['%', 'modulo'],
  ['<', 'less'],
  ['<=', 'atMost'],
  ['>', 'greater'],
  ['>=', 'atLeast'],
  ['..', 'range'],
  ['Cardinality', 'cardinality'],
  ['Len', 'lengthOf'],
  ['\\o', 'concat'],
  ['Append', 'append'],
  ['Head', 'head'],
  ['Tail', 'tail'],
  ['SubSeq', 'subSeq'],
  ['SelectSeq', 'selectSeq'],
  ['FoldLeft', 'foldLeft'],
  [':>', 'singleton'],
  ['@@', 'merge'],
  ['(+)', 'bagSum'],
  ['(-)', 'bagDifference'],
  ['BagCardinality', 'bagCardinality'],
  ['Max', 'maximum'],
  ['Min', 'minimum'],
]);

const argumentsOf = (expr: Expr | undefined, name: OperatorName): readonly Expr[] | undefined =>
  expr?.kind === 'operator' && expr.name === name ? expr.args : undefined;

/** The call of the built-in operator `name`. */
export const nativeCall = (name: string, args: readonly Expr[]): Expr => {
  if (name === '#') return form('not', op('same', ...args));
  if (name === '-.') return op('subtract', literal(0), ...args);
  const entry = name === '@@' ? argumentsOf(args[0], 'singleton') : undefined;
  if (entry !== undefined) return op('assign', args[1] as Expr, ...entry);
  const measured = name === 'Cardinality' ? argumentsOf(args[0], 'domainOf') : undefined;
  if (measured !== undefined) return op('sizeOf', ...measured);
  const known = direct.get(name);
  return known === undefined ? { kind: 'library', name, args } : op(known, ...args);
};

const predicates: ReadonlySet<OperatorName> = new Set<OperatorName>([
  'asBoolean',
  'atLeast',
  'atMost',
  'exists',
  'forAll',
  'greater',
  'has',
  'hasKey',
  'isBoolean',
  'isFunction',
  'isInteger',
  'isSequence',
  'isSet',
  'isString',
  'less',
  'same',
]);

/** `expr`, with a check that it is TRUE or FALSE unless its form guarantees that. */
export const checkedBoolean = (expr: Expr): Expr => {
  if (expr.kind === 'and' || expr.kind === 'or' || expr.kind === 'not') return expr;
  if (expr.kind === 'literal' && typeof expr.value === 'boolean') return expr;
  return expr.kind === 'operator' && predicates.has(expr.name) ? expr : op('asBoolean', expr);
};
