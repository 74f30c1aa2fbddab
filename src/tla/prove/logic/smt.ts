/** Writes formulas as SMT-LIB. */
import { TooLarge } from '../refusal.js';
import { allTexts, arrayParts, type Expr, nodesOf, operand, type Sort } from './expr.js';

const sizeMax = 2_000_000;

/** Throws `TooLarge` if the expression cannot be written out. */
export const checkSize = (e: Expr): void => {
  if (e.size > sizeMax) throw new TooLarge();
};

/** `(op args...)`, or `op` alone. */
export const application = (op: string, args: readonly string[]): string =>
  args.length === 0 ? op : `(${op} ${args.join(' ')})`;

const write = (e: Expr, scope: readonly Expr[]): string => {
  if (e.kind === 'variable') {
    if (!scope.includes(e)) throw new Error('a bound variable is used outside its quantifier');
    return `x${scope.lastIndexOf(e)}`;
  }
  if (e.op === 'exists') {
    const declared = e.bound.map(({ sort }, i) => `(x${scope.length + i} ${sort})`);
    return `(exists (${declared.join(' ')}) ${write(operand(e, 0), [...scope, ...e.bound])})`;
  }
  const args = e.args.map((arg) => write(arg, scope));
  return application(e.op, args);
};

const printed = new WeakMap<Expr, string>();

/** Variables are named by position, starting with `free`, so formulas that differ only in variables print alike. */
export const print = (e: Expr, free: readonly Expr[] = []): string => {
  checkSize(e);
  if (free.length > 0) return write(e, free);
  const result = printed.get(e) ?? write(e, []);
  printed.set(e, result);
  return result;
};

/** Declares a sort that consists of these literals. */
export const enumeration = (sort: Sort, elements: readonly Expr[]): string =>
  `(declare-datatypes ((${sort} 0)) ((${elements.map(({ op }) => `(${op})`).join(' ')})))`;

const baseSorts = (sort: Sort): Sort[] => arrayParts(sort)?.flatMap(baseSorts) ?? [sort];

const declarations = (nodes: readonly Expr[], declareSort: (sort: Sort) => string): string[] => {
  const sorts = [...new Set(nodes.map(({ sort }) => sort))].flatMap(baseSorts);
  const symbols = nodes.filter(({ kind }) => kind === 'symbol');
  const lines = [
    ...sorts
      .filter((sort) => sort !== 'Bool' && sort !== 'Int')
      .map((sort) => (sort === 'Str' ? enumeration(sort, allTexts()) : declareSort(sort))),
    ...symbols.map(({ op, args, sort }) => `(declare-fun ${op} (${args.map((arg) => arg.sort).join(' ')}) ${sort})`),
  ];
  return [...new Set(lines)];
};

/** A script that asserts the formulas. */
export const scriptOf = (formulas: readonly Expr[]): string =>
  [
    ...declarations(nodesOf(formulas), (sort) => `(declare-sort ${sort} 0)`),
    ...formulas.map((f) => `(assert ${print(f)})`),
  ].join('\n');

/** A script for formulas without quantifiers, over finite sorts. It writes each large subexpression once. */
export const groundScriptOf = (formulas: readonly Expr[], elementsOf: (sort: Sort) => readonly Expr[]): string => {
  const nodes = nodesOf(formulas).sort((a, b) => a.id - b.id);
  const uses = new Map<Expr, number>();
  for (const { args } of nodes) for (const arg of args) uses.set(arg, (uses.get(arg) ?? 0) + 1);
  const isNamed = (e: Expr): boolean => e.size > 12 && (uses.get(e) ?? 0) > 1;
  const reference = (e: Expr): string => (isNamed(e) ? `t${e.id}` : definition(e));
  const definition = (e: Expr): string => application(e.op, e.args.map(reference));
  return [
    ...declarations(nodes, (sort) => enumeration(sort, elementsOf(sort))),
    ...nodes.filter(isNamed).map((e) => `(declare-const t${e.id} ${e.sort})(assert (= t${e.id} ${definition(e)}))`),
    ...formulas.map((f) => `(assert ${reference(f)})`),
  ].join('\n');
};
