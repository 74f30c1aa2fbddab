/**
 * First-order expressions, shared by structure, so that `===` compares them. Formulas have a third truth value,
 * `UNKNOWN`, for a test on a value that TLA+ leaves unspecified. `must` and `may` remove it.
 */
import { TooLarge } from '../refusal.js';

/** `Bool`, `Int`, `Str` (the module's string literals), `Any` (all TLA+ values), an index sort or an array sort. */
export type Sort = string;

/** A node of a formula. */
export interface Expr {
  readonly id: number;
  readonly kind: 'literal' | 'variable' | 'symbol' | 'operation';
  /** Its name in SMT-LIB. */
  readonly op: string;
  readonly sort: Sort;
  readonly args: readonly Expr[];
  /** The variables that it binds, if it is `exists`. */
  readonly bound: readonly Expr[];
  readonly free: ReadonlySet<Expr>;
  /** Whether it contains `UNKNOWN`. */
  readonly isVague: boolean;
  /** The number of nodes when it is written out. */
  readonly size: number;
  readonly value: boolean | number | string | undefined;
}

const nodesMax = 1_500_000;
const closed: ReadonlySet<Expr> = new Set();
let table = new Map<string, Expr>();
const strings = new Map<string, Expr>();

const freeIn = (args: readonly Expr[], bound: readonly Expr[]): ReadonlySet<Expr> => {
  let free = closed;
  for (const arg of args) if (arg.free.size > 0) free = free.size > 0 ? new Set([...free, ...arg.free]) : arg.free;
  return bound.length === 0 ? free : new Set([...free].filter((v) => !bound.includes(v)));
};

const node = (
  kind: Expr['kind'],
  op: string,
  sort: Sort,
  { args = [], bound = [], value }: Partial<Pick<Expr, 'args' | 'bound' | 'value'>> = {},
): Expr => {
  const key = `${op}:${sort}:${args.map(({ id }) => id)}:${bound.map(({ id }) => id)}`;
  const known = table.get(key);
  if (known !== undefined) return known;
  if (table.size > nodesMax) throw new TooLarge();
  const isVague = op === '?' || args.some((arg) => arg.isVague);
  // `must` and `may` are bounds only if UNKNOWN occurs under monotone connectives and negation.
  if (isVague && !['?', 'and', 'or', 'not', 'exists'].includes(op) && (op !== 'ite' || args[0]?.isVague))
    throw new Error(`an unknown truth value is an argument of ${op}`);
  const size = args.reduce((sum, arg) => sum + arg.size, 1);
  const made = { id: table.size, kind, op, sort, args, bound, free: freeIn(args, bound), isVague, size, value };
  if (kind === 'variable') made.free = new Set([made]);
  table.set(key, made);
  return made;
};

const operation = (op: string, sort: Sort, ...args: Expr[]): Expr => node('operation', op, sort, { args });

/** A value that differs from all other literals of its sort. */
export const literal = (op: string, sort: Sort, value: Expr['value']): Expr => node('literal', op, sort, { value });

/** An integer literal. */
export const num = (n: number): Expr => literal(n < 0 ? `(- ${-n})` : `${n}`, 'Int', n + 0);

/** The formula that always holds. */
export const TRUE = literal('true', 'Bool', true);
/** The formula that never holds. */
export const FALSE = literal('false', 'Bool', false);
/** A truth value about which nothing is known. Two occurrences are unrelated. */
export const UNKNOWN = operation('?', 'Bool');

const permanent = new Map(table);

/** Forgets all other expressions, so that the queries of a proof do not depend on earlier proofs. */
export const resetExpressions = (): void => {
  table = new Map(permanent);
  strings.clear();
};

/** The part of a name or string that is safe in an SMT-LIB symbol. It is a hint for readers, and is not unique. */
export const hintOf = (name: string): string => name.replace(/\W/g, '').slice(0, 24);

/** A string literal. The solver knows it by a number. */
export const text = (value: string): Expr => {
  const made = strings.get(value) ?? literal(`s${strings.size}_${hintOf(value)}`, 'Str', value);
  strings.set(value, made);
  return made;
};

/** The literal for a string, if it has been made. */
export const existingText = (value: string): Expr | undefined => strings.get(value);

/** The elements of the sort `Str`, which is never empty. */
export const allTexts = (): Expr[] => (strings.size === 0 ? [text('a')] : [...strings.values()]);

/** A new variable for a quantifier to bind. */
export const variable = (sort: Sort): Expr => node('variable', `v${table.size}`, sort);

/** An application of an uninterpreted function. `name` must be a valid SMT-LIB symbol. */
export const symbol = (name: string, sort: Sort, args: readonly Expr[] = []): Expr =>
  node('symbol', name, sort, { args });

/** The argument at `index`, which the operation guarantees. */
export const operand = (e: Expr, index: number): Expr => e.args[index] as Expr;

/** The sort of all functions from `index`, which is no array sort, to `element`. */
export const arraySort = (index: Sort, element: Sort): Sort => `(Array ${index} ${element})`;

/** The two arguments of `arraySort`, or `undefined` for another sort. */
export const arrayParts = (sort: Sort): readonly [index: Sort, element: Sort] | undefined =>
  /^\(Array (\S+) (.+)\)$/.exec(sort)?.slice(1) as [Sort, Sort] | undefined;

/** An element of an array. */
export const select = (array: Expr, index: Expr): Expr =>
  operation('select', arrayParts(array.sort)?.[1] as Sort, array, index);

/** Negation. */
export const not = (a: Expr): Expr => {
  if (a.kind === 'literal') return a === TRUE ? FALSE : TRUE;
  if (a === UNKNOWN) return a;
  return a.op === 'not' ? operand(a, 0) : operation('not', 'Bool', a);
};

const junction = (op: string, unit: Expr, list: readonly Expr[]): Expr => {
  const zero = not(unit);
  const items = new Set<Expr>();
  for (const a of list) for (const item of a.op === op ? a.args : [a]) if (item !== unit) items.add(item);
  for (const a of items) if (a === zero || (a.op === 'not' && !a.isVague && items.has(operand(a, 0)))) return zero;
  const args = [...items];
  return args.length > 1 ? node('operation', op, 'Bool', { args }) : (args[0] ?? unit);
};

/** Conjunction. */
export const and = (...list: Expr[]): Expr => junction('and', TRUE, list);

/** Disjunction. */
export const or = (...list: Expr[]): Expr => junction('or', FALSE, list);

/** Implication. */
export const implies = (a: Expr, b: Expr): Expr => or(not(a), b);

/** If-then-else. The condition must not be vague. */
export const ite = (condition: Expr, a: Expr, b: Expr): Expr => {
  if (condition === TRUE || a === b) return a;
  if (condition === FALSE) return b;
  if (a === TRUE) return or(condition, b);
  if (a === FALSE) return and(not(condition), b);
  if (b === TRUE) return or(not(condition), a);
  if (b === FALSE) return and(condition, a);
  return operation('ite', a.sort, condition, a, b);
};

/** Equality of two expressions of one sort. */
export const same = (a: Expr, b: Expr): Expr => {
  if (a.isVague || b.isVague) return and(implies(a, b), implies(b, a));
  if (a === b) return TRUE;
  if (a.kind === 'literal') return b.kind === 'literal' ? FALSE : same(b, a);
  if (b === TRUE) return a;
  if (b === FALSE) return not(a);
  if (b.kind === 'literal' && a.op === 'ite') return ite(operand(a, 0), same(operand(a, 1), b), same(operand(a, 2), b));
  return operation('=', 'Bool', a, b);
};

const remainder = (a: bigint, b: bigint): bigint => ((a % b) + b) % b;

const folds = {
  '+': (a: bigint, b: bigint) => a + b,
  '-': (a: bigint, b: bigint) => a - b,
  '*': (a: bigint, b: bigint) => a * b,
  div: (a: bigint, b: bigint) => (b > 0 ? (a - remainder(a, b)) / b : undefined),
  mod: (a: bigint, b: bigint) => (b > 0 ? remainder(a, b) : undefined),
};

/** Whether `op` is an operation of `arithmetic`. */
export const isArithmetic = (op: string): op is keyof typeof folds => Object.hasOwn(folds, op);

/** An operation on integers. It is computed at once only if JavaScript can represent the result. */
export const arithmetic = (op: keyof typeof folds, a: Expr, b: Expr): Expr => {
  if (typeof a.value === 'number' && typeof b.value === 'number') {
    const result = Number(folds[op](BigInt(a.value), BigInt(b.value)));
    if (Number.isSafeInteger(result)) return num(result);
  }
  return b.value === 0 && (op === '+' || op === '-') ? a : operation(op, 'Int', a, b);
};

/** `e + n`. */
export const plus = (e: Expr, n: number): Expr => arithmetic('+', e, num(n));

/** `a <= b`. */
export const le = (a: Expr, b: Expr): Expr => {
  if (typeof a.value === 'number' && typeof b.value === 'number') return a.value <= b.value ? TRUE : FALSE;
  // Without the offset, the solver's instantiation of quantifiers is more likely to end.
  if (b.op === '-' && operand(b, 1).value === 1) return not(le(operand(b, 0), a));
  if (a.op === '+' && operand(a, 1).value === 1) return not(le(b, operand(a, 0)));
  return a === b ? TRUE : operation('<=', 'Bool', a, b);
};

/** `a < b`. */
export const lt = (a: Expr, b: Expr): Expr => not(le(b, a));

/** Formulas whose conjunction is `f`. */
export const conjuncts = (f: Expr): Expr[] => {
  if (f.op === 'and') return f.args.flatMap(conjuncts);
  return f.op === 'not' && operand(f, 0).op === 'or' ? operand(f, 0).args.map(not).flatMap(conjuncts) : [f];
};

/** Formulas whose disjunction is `f`. */
export const disjuncts = (f: Expr): Expr[] => conjuncts(not(f)).map(not);

/** The body of a quantifier, with new variables. */
const opened = (quantifier: Expr): { readonly copies: Expr[]; readonly body: Expr } => {
  const copies = quantifier.bound.map(({ sort }) => variable(sort));
  return { copies, body: substitute(operand(quantifier, 0), quantifier.bound, copies) };
};

/** An equation that follows from `left = right`, without a positive factor on the left. */
const isolated = (left: Expr, right: Expr): readonly [Expr, Expr] => {
  const at = left.op === '*' ? left.args.findIndex(({ value }) => Number(value) > 0) : -1;
  return at < 0 ? [left, right] : [operand(left, 1 - at), arithmetic('div', right, operand(left, at))];
};

/** Existential quantification, exactly as given. `exists` would merge it with a quantifier in its body. */
export const quantified = (bound: readonly Expr[], body: Expr): Expr =>
  node('operation', 'exists', 'Bool', { args: [body], bound });

/** Existential quantification. It eliminates Boolean variables, and variables that an equation determines. */
export const exists = (variables: readonly Expr[], body: Expr): Expr => {
  if (!variables.some((v) => body.free.has(v))) return body;
  const parts = conjuncts(body);
  if (and(...parts) === FALSE) return FALSE;
  const bound = variables.filter((v) => body.free.has(v));
  for (const { op, args } of parts)
    if (op === '=')
      for (const [left, right] of [args, args.toReversed()] as [Expr, Expr][]) {
        const [v, value] = isolated(left, right);
        if (bound.includes(v) && !value.free.has(v)) return exists(bound, substitute(body, [v], [value]));
      }
  const inside = parts.filter((part) => bound.some((v) => part.free.has(v)));
  const nested = inside.find(({ op }) => op === 'exists');
  if (nested !== undefined) {
    const inner = opened(nested);
    return exists([...bound, ...inner.copies], and(...parts.map((part) => (part === nested ? inner.body : part))));
  }
  const flag = bound.find(({ sort }) => sort === 'Bool');
  if (flag !== undefined) return or(...[TRUE, FALSE].map((value) => exists(bound, substitute(body, [flag], [value]))));
  const outside = parts.filter((part) => !inside.includes(part));
  return and(...outside, quantified(bound, and(...inside)));
};

/** Universal quantification. */
export const forall = (variables: readonly Expr[], body: Expr): Expr => not(exists(variables, not(body)));

const builders: Readonly<Record<string, (...args: Expr[]) => Expr>> = {
  and,
  or,
  not,
  ite,
  select,
  '=': same,
  '<=': le,
};

/** `e` with other arguments. */
export const rebuilt = (e: Expr, args: readonly Expr[]): Expr => {
  if (args.every((arg, i) => arg === e.args[i])) return e;
  if (e.kind === 'symbol') return symbol(e.op, e.sort, args);
  const [a, b] = args as [Expr, Expr];
  if (e.op === 'exists') return exists(e.bound, a);
  return isArithmetic(e.op) ? arithmetic(e.op, a, b) : (builders[e.op] as typeof and)(...args);
};

/** Replaces variables or constants by `values`, all at once and without capture. */
export const substitute = (root: Expr, replaced: readonly Expr[], values: readonly Expr[]): Expr => {
  const done = new Map(replaced.map((v, i) => [v, values[i] as Expr]));
  const clashes = (v: Expr): boolean => replaced.includes(v) || values.some(({ free }) => free.has(v));
  const visit = (e: Expr): Expr => {
    if (replaced.every((v) => v.kind === 'variable' && !e.free.has(v))) return e;
    let result = done.get(e);
    if (result !== undefined) return result;
    const inner = e.bound.some(clashes) ? opened(e) : undefined;
    result = inner === undefined ? rebuilt(e, e.args.map(visit)) : exists(inner.copies, visit(inner.body));
    done.set(e, result);
    return result;
  };
  return visit(root);
};

const lowerBounds = new WeakMap<Expr, Expr>([[UNKNOWN, FALSE]]);
const upperBounds = new WeakMap<Expr, Expr>([[UNKNOWN, TRUE]]);

const boundOf = (f: Expr, isLower: boolean): Expr => {
  if (!f.isVague) return f;
  const known = isLower ? lowerBounds : upperBounds;
  const inner = (arg: Expr): Expr => boundOf(arg, isLower !== (f.op === 'not'));
  const result = known.get(f) ?? rebuilt(f, f.args.map(inner));
  known.set(f, result);
  return result;
};

/** A formula that implies `f`, whatever the unspecified values are. Goals use it. */
export const must = (f: Expr): Expr => boundOf(f, true);

/** A formula that `f` implies, whatever the unspecified values are. Hypotheses use it. */
export const may = (f: Expr): Expr => boundOf(f, false);

/** All nodes of these expressions, each once. */
export const nodesOf = (roots: readonly Expr[]): Expr[] => {
  const seen = new Set(roots);
  for (const e of seen) for (const arg of e.args) seen.add(arg);
  return [...seen];
};
