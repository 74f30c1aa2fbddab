/** Formulas of linear temporal logic over states and steps, and fairness for groups of steps, as in TLA. */

export interface StateAtom<S> {
  readonly kind: 'state';
  readonly holds: (state: S) => boolean;
}

/** A predicate on steps. It is also evaluated on the stuttering step from a state to itself. */
export interface StepAtom<S> {
  readonly kind: 'step';
  readonly holds: (before: S, after: S) => boolean;
  /** An atom without which this one is known to be false, so that it need not be evaluated. */
  readonly requires?: StateAtom<S>;
}

export type Atom<S> = StateAtom<S> | StepAtom<S>;

/** A temporal formula. It must be invariant under stuttering. */
export type Formula<S> =
  | Atom<S>
  | { readonly kind: 'not' | 'always' | 'eventually'; readonly operand: Formula<S> }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly Formula<S>[] };

/**
 * A fair behavior has infinitely many `taken` steps if `enabled` holds continuously from some point on (weak fairness),
 * or if `enabled` holds infinitely often (strong fairness).
 */
export interface FairnessCondition<S> {
  readonly isStrong: boolean;
  readonly enabled: StateAtom<S>;
  readonly taken: StepAtom<S>;
}

/**
 * Each property must hold of every behavior that is fair and satisfies the assumptions. Behaviors may stutter forever.
 */
export interface TemporalSpec<S> {
  readonly fairness: readonly FairnessCondition<S>[];
  readonly assumptions: readonly Formula<S>[];
  readonly properties: readonly { readonly name: string; readonly formula: Formula<S> }[];
}

export const atomsOf = <S>(formula: Formula<S>): Atom<S>[] => {
  if (formula.kind === 'state') return [formula];
  if (formula.kind === 'step') return formula.requires === undefined ? [formula] : [formula.requires, formula];
  return 'operand' in formula ? atomsOf(formula.operand) : formula.operands.flatMap(atomsOf);
};

/** Whether the formula contains a temporal operator. */
export const isTemporal = <S>(formula: Formula<S>): boolean => {
  if ('holds' in formula) return false;
  return 'operands' in formula
    ? formula.operands.some(isTemporal)
    : formula.kind !== 'not' || isTemporal(formula.operand);
};

/** Formulas whose conjunction is `formula`. They are checked one by one, which keeps each automaton small. */
export const conjunctsOf = <S>(formula: Formula<S>): Formula<S>[] => {
  if (formula.kind === 'and') return formula.operands.flatMap(conjunctsOf);
  if (formula.kind !== 'always') return [formula];
  return conjunctsOf(formula.operand).map((operand) => ({ kind: 'always', operand }));
};
