/** Turns a claim into proof obligations: one for each action and conjunct, with a goal for each path of the action. */
import type { Operator, Term, Variable } from '../modules/terms.js';
import type { TlaObligation } from './api.js';
import { type Claim, type Conjunct, termsOf } from './claim.js';
import { closed } from './encoding/closure.js';
import { Restart, type Shape } from './encoding/constants.js';
import { EnabledEncoder } from './encoding/enabled.js';
import { type Encoder, frameOf, type SymbolicState } from './encoding/encoder.js';
import { type Path, pathsOf } from './encoding/paths.js';
import { domainsIn } from './liveness/formulas.js';
import { and, conjuncts, type Expr, FALSE, may, resetExpressions, text } from './logic/expr.js';
import { simplify } from './logic/rewrite.js';
import { usedAs } from './symbolic/value.js';

/** The states or steps on one path. */
export interface Situation {
  readonly path: Path;
  /** For a step, the path of the invariant on which it starts. */
  readonly start: Path | undefined;
  /** What the invariant says about the first state of a step. */
  readonly held: readonly Expr[];
  /** What the path itself says. */
  readonly guards: readonly Expr[];
}

/** The hypotheses that `By` can give a goal. */
export interface Naming {
  /** What `named` would be if the conjunct named these conjuncts of the invariant. */
  readonly named: (uses: readonly Conjunct[]) => Expr[];
  /** What one conjunct of the invariant says. */
  readonly held: (conjunct: Conjunct) => readonly Expr[];
}

/** A formula that must hold in a situation. */
export interface Goal {
  readonly situation: Situation;
  readonly formula: Expr;
  /** The same conjunct of the invariant before the step, which is the most useful hypothesis. */
  readonly own: readonly Expr[];
  /** If the conjunct names its hypotheses: those, with the variables' types and what a step says. */
  readonly named?: readonly Expr[] | undefined;
  /** Set if the conjunct may name its hypotheses. */
  readonly by?: Naming | undefined;
}

/** It is proved if all its goals are. */
export interface Obligation {
  readonly action: string;
  readonly kind: TlaObligation['kind'];
  readonly conjunct: Conjunct;
  /** Finds the same conjunct in another copy of the claim. */
  readonly conjunctIn: (claim: Claim) => Conjunct;
  readonly goals: readonly Goal[];
}

/** An encoded claim. */
export interface Problem {
  readonly claim: Claim;
  readonly encoder: Encoder;
  readonly shapes: ReadonlyMap<Operator, Shape>;
  /** The hypotheses about the constants. */
  readonly facts: readonly Expr[];
  readonly initial: readonly Situation[];
  readonly actions: ReadonlyMap<string, readonly Situation[]>;
  readonly obligations: readonly Obligation[];
}

/** The formulas as a list of hypotheses, each of which holds wherever they may. */
export const hypothesesOf = (formulas: readonly Expr[]): Expr[] => conjuncts(simplify(may(and(...formulas))));

/** Whether no guard of the path is plainly false. */
export const isPossible = ({ guards }: Path): boolean => !guards.includes(FALSE);

const situationOf = (path: Path, from?: Situation): Situation => ({
  path,
  start: from?.path,
  held: from?.guards ?? [],
  guards: hypothesesOf(path.guards),
});

const situationsOf = (claim: Claim, encoder: Encoder): Pick<Problem, 'initial' | 'actions'> & { held: Situation[] } => {
  const untyped = new Set<Variable>();
  const base = { encoder, variables: claim.modules.variables, allowsUnassigned: (v: Variable) => untyped.has(v) };
  const statesOf = (name: string, parts: readonly Conjunct[], allowsUnassigned = base.allowsUnassigned): Situation[] =>
    pathsOf({ ...base, name, conjuncts: termsOf(parts), allowsUnassigned })
      .filter(isPossible)
      .map((path) => situationOf(path));
  const held = statesOf('the invariant', claim.invariant, (variable) => untyped.add(variable).has(variable));
  const initial = statesOf('the initial predicate', claim.spec.init);
  const actions = new Map<string, Situation[]>();
  for (const from of held)
    for (const path of pathsOf({
      ...base,
      name: 'Next',
      conjuncts: termsOf(claim.spec.next),
      before: from.path.state,
    })) {
      const stutters = base.variables.every((v) => path.state.get(v) === from.path.state.get(v));
      if (path.name === 'stuttering' && (stutters || !isPossible(path))) continue;
      const situations = actions.get(path.name) ?? [];
      if (isPossible(path)) situations.push(situationOf(path, from));
      actions.set(path.name, situations);
    }
  return { held, initial, actions };
};

/** An encoder in which the constants have their values. It invalidates all earlier expressions. */
export const encoderFor = (claim: Claim, shapes: Map<Operator, Shape>): Encoder => {
  resetExpressions();
  // Comparisons of strings with sequences must know from the start whether the empty string can occur.
  if (claim.modules.atoms.texts.includes('')) text('');
  const encoder = new EnabledEncoder(termsOf(claim.assumptions), shapes, (term) => claim.isConstant(term));
  encoder.constants.assume(claim.constants);
  return encoder;
};

const encode = (claim: Claim, shapes: Map<Operator, Shape>): Problem => {
  const encoder = encoderFor(claim, shapes);
  for (const domain of domainsIn(claim)) usedAs(encoder.value(closed(domain), frameOf(new Map())), 'set');
  const { held, initial, actions } = situationsOf(claim, encoder);
  const obligations: Obligation[] = [];
  const owned = new Map<SymbolicState, Map<Term, Expr[]>>(held.map(({ path }) => [path.state, new Map()]));
  const heldIn = (state: SymbolicState, { term }: Conjunct): Expr[] => {
    const known = owned.get(state)?.get(term) ?? hypothesesOf([encoder.formula(closed(term), frameOf(state))]);
    owned.get(state)?.set(term, known);
    return known;
  };
  const goalsOf = (kind: Obligation['kind'], conjunct: Conjunct, situation: Situation): Goal[] => {
    const { term, uses } = conjunct;
    const { start, path, guards } = situation;
    const holds = (state: SymbolicState, next?: SymbolicState): Expr =>
      encoder.formula(closed(term), frameOf(state, next));
    const namedIn = ({ state, typings }: Path, more: readonly Expr[]): Pick<Goal, 'named' | 'by'> => {
      const by: Naming = {
        named: (list) => hypothesesOf([...typings, ...list.flatMap(by.held), ...more]),
        held: (used) => heldIn(state, used),
      };
      return { by, named: uses && by.named(uses) };
    };
    if (start === undefined)
      return [{ situation, formula: holds(path.state), own: [], ...(kind === 'safety' && namedIn(path, [])) }];
    // A step that changes none of its variables preserves a predicate, and satisfies `[A]_v`.
    if (claim.variablesIn(term).every((v) => start.state.get(v) === path.state.get(v))) return [];
    const own = kind === 'refinement' ? [] : heldIn(start.state, conjunct);
    const formula = kind === 'refinement' ? holds(start.state, path.state) : holds(path.state);
    return [{ situation, formula, own, ...namedIn(start, [...own, ...guards]) }];
  };
  const add = (
    action: string,
    kind: Obligation['kind'],
    situations: readonly Situation[],
    listIn: (copy: Claim) => readonly Conjunct[],
  ): void => {
    for (const [i, conjunct] of listIn(claim).entries()) {
      const goals = situations.flatMap((situation) => goalsOf(kind, conjunct, situation));
      obligations.push({ action, kind, conjunct, conjunctIn: (copy) => listIn(copy)[i] as Conjunct, goals });
    }
  };
  add('Init', 'invariant', initial, ({ invariant }) => invariant);
  add('Init', 'refinement', initial, ({ abstract }) => abstract.init);
  add('Invariant', 'safety', held, ({ safety }) => safety);
  for (const [action, situations] of actions) {
    add(action, 'invariant', situations, ({ invariant }) => invariant);
    add(action, 'refinement', situations, ({ abstract }) => abstract.next);
  }
  return { claim, encoder, shapes, facts: hypothesesOf(encoder.constants.facts), initial, actions, obligations };
};

/** Encodes a claim, which invalidates all earlier expressions. Throws a `Refusal`. */
export const problemOf = (claim: Claim, shapes = new Map<Operator, Shape>()): Problem => {
  for (;;) {
    try {
      return encode(claim, shapes);
    } catch (error) {
      if (!(error instanceof Restart)) throw error;
    }
  }
};
