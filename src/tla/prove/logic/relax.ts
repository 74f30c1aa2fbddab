/**
 * Relaxes a query towards the decidable fragment that Ivy uses. Terms that never meet get different sorts, integers
 * that are only compared become a total order, and arrays become uninterpreted. Every model of the formulas yields a
 * model of the relaxed script, so `unsat` carries over and `sat` does not.
 */
import { allTexts, type Expr, isArithmetic, nodesOf, operand, type Sort } from './expr.js';
import { application, checkSize, enumeration } from './smt.js';

/** An expression, or the position of a function's argument or result. */
export type Position = Expr | string;

const plainName = (sort: Sort): string => sort.replace(/[() ]/g, '_');
const isSplit = (sort: Sort): boolean => sort === 'Any' || sort === 'Int';

const functionOf = (e: Expr): string | undefined => {
  if (e.op === 'select') return `select${plainName(operand(e, 0).sort)}`;
  return e.kind === 'symbol' ? e.op : undefined;
};

const positionIn = (e: Expr, index: number): Position =>
  functionOf(e) === undefined ? e : `${functionOf(e)} ${index}`;

/** Disjoint sets of positions. */
export class Groups {
  readonly #parents = new Map<Position, Position>();

  /** The representative of a position's group. */
  readonly root = (position: Position): Position => {
    let top = position;
    for (let parent = this.#parents.get(top); parent !== undefined; parent = this.#parents.get(top)) top = parent;
    if (top !== position) this.#parents.set(position, top);
    return top;
  };

  join(a: Position, b: Position): void {
    if (this.root(a) !== this.root(b)) this.#parents.set(this.root(b), this.root(a));
  }
}

/** Groups the terms that may be compared with each other. The result gives the representative of a group. */
export const groupsOf = (nodes: readonly Expr[]): ((position: Position) => Position) => {
  const groups = new Groups();
  const join = (position: Position, e: Expr): void => {
    if (isSplit(e.sort) && e.kind !== 'literal') groups.join(position, e);
  };
  for (const e of nodes) {
    join(positionIn(e, -1), e);
    for (const [i, arg] of e.args.entries()) join(positionIn(e, i), arg);
  }
  return groups.root;
};

interface NewSort {
  readonly name: string;
  readonly numbers: Set<number>;
  isOrdered: boolean;
}

const theoryOf = ({ name, numbers, isOrdered }: NewSort): string[] => {
  const points = [...numbers].sort((a, b) => a - b);
  const lines = [`(declare-sort ${name} 0)`, ...points.map((n) => `(declare-const ${name}_${n} ${name})`)];
  if (points.length > 1) lines.push(`(assert (distinct ${points.map((n) => `${name}_${n}`).join(' ')}))`);
  if (!isOrdered) return lines;
  const le = `le${name}`;
  const always = (variables: string, body: string): string =>
    `(assert (forall (${[...variables].map((v) => `(${v} ${name})`).join(' ')}) ${body}))`;
  lines.push(
    `(declare-fun ${le} (${name} ${name}) Bool)`,
    always('xy', `(and (or (${le} x y) (${le} y x)) (=> (and (${le} x y) (${le} y x)) (= x y)))`),
    always('xyz', `(=> (and (${le} x y) (${le} y z)) (${le} x z))`),
  );
  for (const [i, n] of points.slice(1).entries()) {
    lines.push(`(assert (${le} ${name}_${points[i]} ${name}_${n}))`);
    if (points[i] === n - 1) lines.push(always('x', `(or (${le} x ${name}_${n - 1}) (${le} ${name}_${n} x))`));
  }
  return lines;
};

/** The relaxed script for these formulas. */
export const relaxedScriptOf = (formulas: readonly Expr[]): string => {
  formulas.forEach(checkSize);
  const nodes = nodesOf(formulas);
  const root = groupsOf(nodes);
  const computed = new Set(nodes.filter(({ op }) => isArithmetic(op)).map(root));
  const sorts = new Map<Position, NewSort>();
  const newSort = (position: Position, sort: Sort): NewSort | undefined => {
    if (sort === 'Bool' || sort === 'Str' || (sort === 'Int' && computed.has(root(position)))) return undefined;
    const key = isSplit(sort) ? root(position) : sort;
    if (!sorts.has(key)) sorts.set(key, { name: `S${sorts.size}`, numbers: new Set(), isOrdered: false });
    return sorts.get(key);
  };
  const sortOf = (position: Position, { sort }: Expr): string => newSort(position, sort)?.name ?? sort;
  const write = (e: Expr, position: Position): string => {
    if (typeof e.value === 'number') {
      const sort = newSort(position, 'Int');
      sort?.numbers.add(e.value);
      return sort === undefined ? e.op : `${sort.name}_${e.value}`;
    }
    const args = e.args.map((arg, i) => write(arg, positionIn(e, i)));
    if (e.op === 'exists') return `(exists (${e.bound.map((v) => `(${v.op} ${sortOf(v, v)})`).join(' ')}) ${args[0]})`;
    const order = e.op === '<=' ? newSort(e, 'Int') : undefined;
    if (order === undefined) return application(functionOf(e) ?? e.op, args);
    order.isOrdered = true;
    return application(`le${order.name}`, args);
  };
  const assertions = formulas.map((f) => `(assert ${write(f, f)})`);
  const functions = nodes
    .filter((e) => functionOf(e) !== undefined)
    .map((e) => {
      const parameters = e.args.map((arg, i) => sortOf(positionIn(e, i), arg));
      return `(declare-fun ${functionOf(e)} (${parameters.join(' ')}) ${sortOf(e, e)})`;
    });
  const theories = [...sorts.values()].flatMap(theoryOf);
  return [enumeration('Str', allTexts()), ...theories, ...new Set(functions), ...assertions].join('\n');
};
