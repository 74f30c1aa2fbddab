/** The unknowns that describe one arbitrary element of a set. */
import { arraySort, type Expr, type Sort, select, symbol, variable } from '../logic/expr.js';

/** A tree of unknowns. The same path always gives the same unknown. */
export interface Supply {
  /** Whether a quantifier binds the unknowns. Otherwise they are solver symbols, and only a hypothesis defines them. */
  readonly isBound: boolean;
  readonly path: string;
  get(sort: Sort): Expr;
  /** The unknown that says whether a set has the element that led to this path. */
  membership(): Expr;
  /** A subtree, whose unknowns are also functions of `args`. */
  sub(label: string | number, args?: readonly Expr[]): Supply;
}

type Make = (name: string, sort: Sort, args: readonly Expr[]) => Expr;

/** Whether a symbol of this name came from `membership`. */
export const isMembership = (name: string): boolean => name.endsWith('.has');

const supply = (make: Make, isBound: boolean, path: string, args: readonly Expr[]): Supply => ({
  isBound,
  path,
  get: (sort) => make(`${path}.${sort[0]}`, sort, args),
  membership: () => make(`${path}.has`, 'Bool', args),
  sub: (label, more = []) => supply(make, isBound, `${path}.${label}`, [...args, ...more]),
});

/** Solver symbols whose names start with `name`. */
export const symbols = (name: string): Supply => supply(symbol, false, `$${name}`, []);

/** Symbols for an action's parameter. A set of scalars is an array, so that it can be a quantifier's witness. */
export const parameterSymbols = (name: string): Supply => {
  const make: Make = (path, sort, args) => {
    const [element, second] = args;
    if (!isMembership(path) || element === undefined || second !== undefined) return symbol(path, sort, args);
    return select(symbol(path, arraySort(element.sort, sort)), element);
  };
  return supply(make, false, `$${name}`, []);
};

/** Variables for a quantifier. They are made on demand, so call `variables` after building the quantifier's body. */
export const binder = (): Supply & { variables(): Expr[] } => {
  const made = new Map<string, Expr>();
  const make: Make = (path, sort, args) => {
    const v = made.get(path) ?? variable(args.reduceRight((inner, arg) => arraySort(arg.sort, inner), sort));
    made.set(path, v);
    return args.reduce((array, arg) => select(array, arg), v);
  };
  return { ...supply(make, true, '', []), variables: () => [...made.values()] };
};
