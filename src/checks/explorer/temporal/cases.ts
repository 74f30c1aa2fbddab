/**
 * Takes fairness out of a formula. An automaton for n fairness conditions has 2^n states or more, whereas the search
 * for cycles checks each condition directly.
 */
import { atomsOf, type Formula, isTemporal } from './formula.js';

/** If `enabled`, a formula about one state, holds infinitely often, then so does `taken`, a formula about one step. */
export interface Recurrence<S> {
  readonly enabled: Formula<S> | undefined;
  readonly taken: Formula<S>;
}

/**
 * The conjunction of all these formulas. `recurrences` and `stable` do not depend on any finite prefix of a behavior.
 */
export interface Case<S> {
  /** An absent `enabled` is always true. */
  readonly recurrences: readonly Recurrence<S>[];
  /** Formulas about one step that hold from some point on. */
  readonly stable: readonly Formula<S>[];
  readonly rest: readonly Formula<S>[];
}

/** Each case costs a search, so a conjunct that would make more cases is left to the automaton. */
const casesMax = 64;

const duals = { and: 'or', or: 'and', always: 'eventually', eventually: 'always' } as const;

/** An equivalent formula in which no temporal formula is negated, and no operator is nested directly in itself. */
const normalized = <S>(formula: Formula<S>, isNegated: boolean): Formula<S> => {
  if ('holds' in formula || !isTemporal(formula)) return isNegated ? { kind: 'not', operand: formula } : formula;
  if ('operands' in formula) {
    const kind = isNegated ? duals[formula.kind] : formula.kind;
    const operands = formula.operands.flatMap((operand) => partsOf(normalized(operand, isNegated), kind));
    return operands.length === 1 ? (operands[0] as Formula<S>) : { kind, operands };
  }
  if (formula.kind === 'not') return normalized(formula.operand, !isNegated);
  const kind = isNegated ? duals[formula.kind] : formula.kind;
  const operand = normalized(formula.operand, isNegated);
  return operand.kind === kind ? operand : { kind, operand };
};

const partsOf = <S>(formula: Formula<S>, kind: 'and' | 'or'): readonly Formula<S>[] =>
  'operands' in formula && formula.kind === kind ? formula.operands : [formula];

/** Returns P if `formula` is exactly the given operators applied to P, and P has no temporal operator. */
const under = <S>(formula: Formula<S>, ...[kind, ...inner]: ('always' | 'eventually')[]): Formula<S> | undefined => {
  if (kind === undefined) return isTemporal(formula) ? undefined : formula;
  return 'operand' in formula && formula.kind === kind ? under(formula.operand, ...inner) : undefined;
};

/** Recognizes `<>[]P \/ []<>A \/ []<>B` and `[](<>[]P \/ <>A \/ <>B)`, with at most one P. */
const recurrenceOf = <S>(formula: Formula<S>): Recurrence<S> | undefined => {
  const isAlways = formula.kind === 'always';
  const operands: Formula<S>[] = [];
  let enabled: Formula<S> | undefined;
  for (const part of partsOf(isAlways ? formula.operand : formula, 'or')) {
    const recurring = under(part, 'always', 'eventually') ?? (isAlways ? under(part, 'eventually') : undefined);
    const stable = under(part, 'eventually', 'always');
    if (recurring !== undefined) operands.push(recurring);
    else if (stable !== undefined && enabled === undefined && atomsOf(stable).every(({ kind }) => kind === 'state'))
      enabled = { kind: 'not', operand: stable };
    else return undefined;
  }
  return { enabled, taken: { kind: 'or', operands } };
};

const only = <S>(parts: Partial<Case<S>>): Case<S>[] => [{ recurrences: [], stable: [], rest: [], ...parts }];

const conjoined = <S>(cases: Case<S>[], formula: Formula<S>): Case<S>[] => {
  const own = split(formula);
  const others =
    cases.length > 1 && own.length > 1 && cases.length * own.length > casesMax ? only({ rest: [formula] }) : own;
  return cases.flatMap((a) =>
    others.map((b) => ({
      recurrences: [...a.recurrences, ...b.recurrences],
      stable: [...a.stable, ...b.stable],
      rest: [...a.rest, ...b.rest],
    })),
  );
};

const split = <S>(formula: Formula<S>): Case<S>[] => {
  const whole = only({ rest: [formula] });
  if ('holds' in formula || !isTemporal(formula)) return whole;
  const stable = under(formula, 'eventually', 'always');
  if (stable !== undefined) return only({ stable: [stable] });
  const recurrence = recurrenceOf(formula);
  if (recurrence !== undefined) return only({ recurrences: [recurrence] });
  if ('operands' in formula)
    return formula.kind === 'and'
      ? formula.operands.reduce(conjoined<S>, only<S>({}))
      : formula.operands.flatMap(split);
  const { kind, operand } = formula;
  if (kind === 'always' && operand.kind === 'and')
    return operand.operands.map((part) => normalized({ kind, operand: part }, false)).reduce(conjoined<S>, only<S>({}));
  const inner = split(operand);
  // `eventually` distributes over a disjunction, but `always` does not.
  if (kind === 'always' && inner.length > 1) return whole;
  return inner.map((one) => {
    const [first, second] = one.rest;
    if (first === undefined) return one;
    return { ...one, rest: [{ kind, operand: second === undefined ? first : { kind: 'and', operands: one.rest } }] };
  });
};

/** Cases whose disjunction is `formula`. */
export const casesOf = <S>(formula: Formula<S>): Case<S>[] => split(normalized(formula, false));
