/** Asks the solver for a model in a small universe. */
import { nodesBehind } from '../encoding/axioms.js';
import type { NamedSets } from '../encoding/named-sets.js';
import { type Expr, FALSE, nodesOf, num, rebuilt, type Sort, TRUE } from '../logic/expr.js';
import { groundScriptOf, print } from '../logic/smt.js';
import { TooLarge } from '../refusal.js';
import type { Solver, Tree } from '../solver/solver.js';
import { Expander, type Size, Universe } from './universe.js';

/** The universes to try, smallest first. */
export const sizes: readonly Size[] = [
  { atoms: 1, top: 1 },
  { atoms: 2, top: 2 },
  { atoms: 3, top: 3 },
  { atoms: 2, top: 2, isWide: true },
  { atoms: 4, top: 4 },
  { atoms: 6, top: 12 },
];

/** An interpretation of every symbol. */
export interface Model {
  readonly universe: Universe;
  /** Expands every expression to a literal. */
  readonly evaluator: Expander;
}

const search = async (
  solver: Solver,
  named: NamedSets,
  formulas: readonly Expr[],
  size: Size,
  share = 1,
): Promise<Model | undefined> => {
  const universe = new Universe(size, nodesBehind(formulas, named));
  const expander = new Expander(universe, named, (application) => application, share);
  const ground = formulas.map((f) => expander.expand(f));
  if (ground.includes(FALSE)) return undefined;
  const applications = nodesOf(ground).filter(({ kind }) => kind === 'symbol');
  const bounded = [...ground, ...applications.map((e) => universe.admits(e))].filter((f) => f !== TRUE);
  const elementsOf = (sort: Sort): Expr[] => [
    ...universe.elementsOf(sort),
    ...(sort === 'Any' ? [universe.outside] : []),
  ];
  const answer = await solver.check(groundScriptOf(bounded, elementsOf), { label: 'small model', budget: 3 * share });
  if (answer !== 'sat') return undefined;
  const fallback = ({ sort }: Expr): Expr => (sort === 'Int' ? num(0) : (elementsOf(sort)[0] as Expr));
  const literalOf = (e: Expr, tree: Tree): Expr => {
    if (e.sort !== 'Int') return elementsOf(e.sort).find(({ op }) => op === tree) ?? fallback(e);
    const n = typeof tree === 'string' ? Number(tree) : -Number(tree[1]);
    return Number.isSafeInteger(n) ? num(n) : fallback(e);
  };
  const asked = [...new Set(applications.flatMap((e) => [e, ...e.args]))].filter(({ kind }) => kind !== 'literal');
  const trees = await solver.valuesOf(asked.map((e) => print(e)));
  const values = new Map(asked.map((e, i) => [e, literalOf(e, trees[i] as Tree)]));
  const known = (e: Expr): Expr => values.get(e) ?? e;
  const table = new Map(applications.map((e) => [rebuilt(e, e.args.map(known)), known(e)]));
  return { universe, evaluator: new Expander(universe, named, (e) => table.get(e) ?? fallback(e)) };
};

/** A model of the formulas, or `undefined` if none of this size is found within this share of the limits. */
export const smallModel: typeof search = async (...args) => {
  try {
    return await search(...args);
  } catch (error) {
    if (error instanceof TooLarge) return undefined;
    throw error;
  }
};
