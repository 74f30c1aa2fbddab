/** What the names of a TLA+ expression stand for while it is lowered. */
import type { Local, Operator, Term } from '../../modules/terms.js';
import type { Expr, Slot } from './tree.js';

export type Meaning =
  | { readonly kind: 'value'; readonly value: Expr }
  /** An operator, or a delayed value. `lazyParameters` says which of an operator's arguments are delayed. */
  | { readonly kind: 'function'; readonly slot: Slot; readonly lazyParameters?: readonly boolean[] }
  /** A recursive function within its own definition. `table` builds all of it. */
  | { readonly kind: 'recursion'; readonly slot: Slot; readonly table: () => Expr }
  /** Using the name is an error with this sentence. */
  | { readonly kind: 'refused'; readonly sentence: string };

export type Environment = ReadonlyMap<Local | Operator, Meaning>;

export const extended = (outer: Environment, added: readonly (readonly [Local | Operator, Meaning])[]): Environment =>
  new Map([...outer, ...added]);

export const withValues = (outer: Environment, locals: readonly Local[], values: readonly Expr[]): Environment =>
  extended(
    outer,
    locals.map((local, i) => [local, { kind: 'value', value: values[i] as Expr }]),
  );

/** The parts of the lowering call each other through it. */
export interface Lowerer {
  value(term: Term, names: Environment): Expr;
  /** For a term that must be TRUE or FALSE. */
  test(term: Term, names: Environment): Expr;
  /** The definition that `term` calls, with the arguments in it; `undefined` if it has none or must stay a call. */
  unfolded(term: Term): Term | undefined;
}

/** The arguments of `term` if it calls the built-in operator `name`. */
export const nativeArguments = (term: Term, name: string): readonly Term[] | undefined =>
  term.kind === 'call' && term.operator.native !== undefined && term.operator.name === name ? term.args : undefined;
