/**
 * Decides whether a constant that is used as an integer or a Boolean may be assumed to be one. If the module allows for
 * another value, the constant's shape is opened, and the proof must cover values of every kind.
 */
import type { Operator, Term } from '../../modules/terms.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from '../claim.js';
import { nodesBehind } from '../encoding/axioms.js';
import { builtinOf, closed } from '../encoding/closure.js';
import type { Shape } from '../encoding/constants.js';
import { type Problem, problemOf } from '../obligations.js';
import { isBox } from '../symbolic/flat.js';
import { isDemanded, isObserved, type Role } from './uses.js';

/** Whether values of unknown structure are compared both with integers and with values of another kind. */
const mixesKinds = ({ facts, initial, actions, obligations, encoder }: Problem): boolean => {
  const guards = [initial, ...actions.values()].flat().flatMap((situation) => [...situation.held, ...situation.guards]);
  const goals = obligations.flatMap((obligation) => obligation.goals.map(({ formula }) => formula));
  const nodes = nodesBehind([...facts, ...guards, ...goals], encoder.named);
  const kinds = new Set(nodes.filter((e) => isBox(e) || e.op === 'isString').map(({ op }) => op));
  return kinds.size > 1 && nodes.some((e) => isBox(e) && e.args.some(({ sort }) => sort === 'Int'));
};

const allowsOthers = (problem: Problem, constant: Operator, shape: Shape): boolean => {
  const { assumptions, invariant, spec, liveness, terms } = problem.claim;
  // A use of a constant operator says nothing about its results for other arguments.
  const isDemandedBy = (conjuncts: readonly Conjunct[], role: Role): boolean =>
    constant.parameters.length === 0 && conjuncts.some(({ term }) => isDemanded(closed(term), role, constant, shape));
  const hasCases = (assumption: Term): boolean =>
    [...termsBehind([assumption])].some(
      (term) =>
        ['or', 'if', 'case'].includes(term.kind) ||
        (term.kind === 'implies' && shape.depth === 0) ||
        (term.kind === 'value' && typeof term.value !== 'number'),
    );
  if (isDemandedBy(assumptions, 'fact')) return false;
  if (isObserved(termsOf(assumptions).filter(hasCases), constant, shape)) return true;
  if (isDemandedBy([...invariant, ...spec.init], 'fact') || isDemandedBy(spec.next, 'action')) return false;
  const temporal = liveness === undefined ? [] : [liveness, ...termsOf([...spec.fairness, ...spec.others])];
  const all = [...termsBehind([...terms, ...temporal])];
  if (!isObserved(all, constant, shape)) return false;
  // A value that no arithmetic reaches behaves like an unused negative integer, which the proof covers. Only the set
  // Int and literals of other kinds can tell the two apart. No Boolean is unused.
  return shape.sort === 'Bool' || all.some((term) => builtinOf(term) === 'Int') || mixesKinds(problem);
};

/** Encodes a claim with no inferred kind that excludes a case. Throws a `Refusal`. */
export const generalProblemOf = (claim: Claim, shapes = new Map<Operator, Shape>()): Problem => {
  const problem = problemOf(claim, shapes);
  const narrow = [...shapes].filter(
    ([constant, shape]) => shape.sort !== 'Any' && !shape.isOpen && allowsOthers(problem, constant, shape),
  );
  for (const [constant, shape] of narrow) shapes.set(constant, { ...shape, isOpen: true });
  return narrow.length === 0 ? problem : generalProblemOf(claim, shapes);
};

const assumptionFor = ({ name, parameters }: Operator, { depth, sort }: Shape): string => {
  const all = sort === 'Int' ? 'Int' : 'BOOLEAN';
  const relation = depth === 0 ? `\\in ${all}` : `\\subseteq ${'SUBSET '.repeat(depth - 1)}${all}`;
  const args = parameters.map((_, i) => `arg${i + 1}`).join(', ');
  return args === '' ? `${name} ${relation}` : `\\A ${args} : ${name}(${args}) ${relation}`;
};

/** For each constant with an open shape, the assumption that a failed proof may lack. */
export const missingAssumptions = (shapes: Problem['shapes']): string[] =>
  [...shapes]
    .filter(([, { isOpen }]) => isOpen)
    .map(
      ([constant, shape]) =>
        `${constant.name} is used in ${shape.sort === 'Int' ? 'arithmetic' : 'a condition'}, but may hold values of other kinds. To exclude them, add ASSUME ${assumptionFor(constant, shape)}`,
    );
