/** Decides whether some constants and states satisfy the assumptions together with further formulas. */
import { sizes, smallModel } from './counterexample/model.js';
import type { Context } from './counterexample/search.js';
import type { Size } from './counterexample/universe.js';
import { axiomsFor, nodesBehind } from './encoding/axioms.js';
import type { Expr } from './logic/expr.js';
import { scriptOf } from './logic/smt.js';
import type { Answer } from './solver/solver.js';

/** One query. The axioms about sizes are incomplete, so `sat` does not show that an example exists. */
export const check = (
  { problem, solver }: Context,
  label: string,
  budget: number,
  ...more: Expr[]
): Promise<Answer> => {
  const formulas = [...problem.facts, ...more];
  const axioms = axiomsFor(formulas, problem.encoder.named, true);
  return solver.check(scriptOf([...formulas, ...axioms]), { label, budget, matches: true });
};

const atomsMax = 1024;

/** Universes for assumptions that ask for large numbers or sets, such as `Cardinality(Nodes) >= 7`. */
const largerSizes = (nodes: readonly Expr[]): Size[] => {
  const written = nodes.flatMap(({ value }) => (typeof value === 'number' && value > 8 ? [value + 1] : []));
  const counts = [5, 7, 9, 16, ...written.filter((n) => n <= atomsMax).slice(0, 3)];
  return counts.map((atoms) => ({ atoms, top: atoms, isWide: true }));
};

/** Like `check`, but `sat` means that an example was found. */
export const findExample = async (context: Context, label: string, ...more: Expr[]): Promise<Answer> => {
  const { problem, solver } = context;
  const { named } = problem.encoder;
  const formulas = [...problem.facts, ...more];
  const nodes = nodesBehind(formulas, named);
  const counts = nodes.some((e) => named.meaningOf(e)?.[1] === 'size');
  const isDecided = (answer: Answer): boolean => answer === 'unsat' || (answer === 'sat' && !counts);
  const quick = await check(context, label, 0.1, ...more);
  if (isDecided(quick)) return quick;
  for (const size of [...sizes, ...largerSizes(nodes)])
    if ((await smallModel(solver, named, formulas, size)) !== undefined) return 'sat';
  const thorough = await check(context, label, 1, ...more);
  return isDecided(thorough) ? thorough : 'unknown';
};
