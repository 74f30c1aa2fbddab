/** Checks a candidate counterexample with the model checker's evaluator, which shares no code with the encoder. */
import { Compiler } from '../../compiler/compiler.js';
import { Analysis } from '../../modules/facts.js';
import { type Operator, valueTerm } from '../../modules/terms.js';
import { newRuntime } from '../../runtime/runtime.js';
import { TlaError } from '../../syntax/source.js';
import { range } from '../../values/ranges.js';
import type { Value } from '../../values/value.js';
import type { Claim, Conjunct } from '../claim.js';
import type { Obligation } from '../obligations.js';
import type { Scene } from './scene.js';

/** A truth value, or the reason why the evaluator has none. */
export type Evaluated = boolean | TlaError;

/** A counterexample has true hypotheses and a false goal. */
export interface Evaluation {
  readonly hypotheses: readonly Evaluated[];
  readonly goal: Evaluated;
}

const define = (operator: Operator, value: Value): void => {
  operator.body = valueTerm(value, operator.span);
  operator.native = undefined;
};

/** Evaluates an obligation in a scene. It changes the claim's definitions. `integersMax` makes Nat and Int finite. */
export const evaluate = (claim: Claim, obligation: Obligation, scene: Scene, integersMax?: number): Evaluation => {
  for (const [index, term] of claim.terms.entries()) {
    if (term.kind !== 'call') continue;
    const { operator } = term;
    const isConstant = claim.constants.includes(operator);
    const value = isConstant ? scene.constants.get(operator.name) : scene.outsiders.get(index);
    if (value !== undefined) define(operator, value);
    else if (isConstant) {
      const error = new TlaError(term.span, `the evaluator has no definition of the constant ${operator.name}`);
      return { hypotheses: [error], goal: error };
    } else if (integersMax !== undefined && operator.native !== undefined && ['Nat', 'Int'].includes(operator.name))
      define(operator, range(operator.name === 'Nat' ? 0 : -2, integersMax));
  }
  const { atoms, variables, substitutedVariables } = claim.modules;
  const layout = { slotCount: variables.length + substitutedVariables.length, levelSlot: undefined, readsFiles: false };
  const [before, after] = [scene.before && [...scene.before.values()], [...scene.after.values()]];
  const holds = ({ term }: Conjunct, state: Value[], next?: Value[]): Evaluated => {
    const compiler = new Compiler(new Analysis(), newRuntime(atoms, { isLenient: true }), variables, layout);
    try {
      return compiler.predicate(term)(state, next);
    } catch (error) {
      if (error instanceof TlaError) return error;
      throw error;
    }
  };
  const { assumptions, invariant, spec } = claim;
  const goal = obligation.conjunctIn(claim);
  if (before === undefined) {
    const given = obligation.kind === 'safety' ? invariant : spec.init;
    return { hypotheses: [...assumptions, ...given].map((part) => holds(part, after)), goal: holds(goal, after) };
  }
  return {
    hypotheses: [...assumptions, ...invariant, ...spec.next].map((part) => holds(part, before, after)),
    goal: obligation.kind === 'refinement' ? holds(goal, before, after) : holds(goal, after),
  };
};
