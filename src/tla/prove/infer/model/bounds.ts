/** Tells a failure of the module from a failure that only the cut-off sets of a small model cause. */
import type { State } from '../../../compiler/emitter.js';
import type { Operator, Term } from '../../../modules/terms.js';
import { has } from '../../../values/sets.js';
import { FunctionValue, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { type Claim, termsBehind } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';

/** The integers in a value. */
export const integersIn = (value: Value): number[] => {
  if (value instanceof SetValue)
    return value.rule?.sizeMax === Number.POSITIVE_INFINITY ? [] : itemsOf(value).flatMap(integersIn);
  if (value instanceof FunctionValue) return value.values.flatMap(integersIn);
  return typeof value === 'number' ? [value] : [];
};

/** The largest integer, or length of a sequence, in a value. */
const magnitudeOf = (value: Value): number => {
  if (typeof value === 'number') return value;
  const parts = value instanceof FunctionValue ? value.values : value instanceof SetValue ? (value.items ?? []) : [];
  let largest = value instanceof FunctionValue && value.isSequence ? parts.length : 0;
  for (const part of parts) largest = Math.max(largest, magnitudeOf(part));
  return largest;
};

/** Whether the term is `Nat` or `Int`. */
export const isInfinite = (term: Term): boolean => ['Nat', 'Int'].includes(builtinOf(term) ?? '');

/** A definition of an infinite set that a small model has replaced. */
interface Cut {
  readonly operator: Operator;
  /** There is none if it is no plain set of integers, as with `Seq <- BoundedSeq`. */
  readonly integers: SetValue | undefined;
  readonly isSigned: boolean;
}

const callsIn = (terms: Iterable<Term>): Operator[] =>
  [...terms].flatMap((term) => (term.kind === 'call' ? [term.operator] : []));

export class Bounds {
  readonly #claim: Claim;
  #cuts: readonly Cut[] = [];
  #usualMax = 0;
  readonly #originals = new Map<Operator, { readonly body: Term | undefined; readonly names: readonly string[] }>();
  readonly #uses = new Map<Term, { readonly cuts: readonly Cut[]; readonly needsWitness: boolean }>();

  /** Call it before the claim's constants get their values. */
  constructor(claim: Claim) {
    this.#claim = claim;
    for (const operator of new Set(callsIn(claim.terms))) {
      const { body } = operator;
      const used = [operator, ...callsIn(termsBehind(body ? [body] : []))].filter(({ native }) => native !== undefined);
      const names = used.map(({ name }) => name).filter((name) => ['Nat', 'Int', 'Seq', 'STRING'].includes(name));
      if (names.length > 0) this.#originals.set(operator, { body, names });
    }
  }

  /** Call it once they have values. Returns the replaced sets of integers, by name. */
  noteCuts(constantOf: (name: string) => Value | undefined): Map<string, SetValue> {
    const given = [...termsBehind(this.#claim.terms)].map((term) =>
      term.kind === 'value' ? magnitudeOf(term.value) : 0,
    );
    this.#usualMax = given.reduce((a, b) => Math.max(a, b), 3) + 1;
    this.#cuts = [...this.#originals]
      .filter(([operator, { body }]) => operator.body !== body)
      .map(([operator, { names }]) => {
        const value = operator.parameters.length === 0 ? constantOf(operator.name) : undefined;
        const isNumeric =
          value instanceof SetValue && (value.rule?.sizeMax ?? 0) < 1e6 && typeof itemsOf(value)[0] === 'number';
        return { operator, integers: isNumeric ? value : undefined, isSigned: names.includes('Int') };
      });
    return new Map(this.#cuts.flatMap(({ operator, integers }) => (integers ? [[operator.name, integers]] : [])));
  }

  /** Whether a set of integers is too small to tell a lemma from an accident. */
  get isTight(): boolean {
    return this.#cuts.some(({ integers }) => integers !== undefined && itemsOf(integers).length < 3);
  }

  /** Whether a counter has grown well past the numbers that the module and its constants mention. */
  isOutgrownBy(state: State): boolean {
    return state.some((value) => magnitudeOf(value) > this.#usualMax);
  }

  /** Whether the formula may be false in the state only because of a cut. */
  excuses(formula: Term, state: State): boolean {
    const { cuts, needsWitness } = this.#usesOf(formula);
    const numbers = cuts.length === 0 ? [] : state.flatMap(integersIn);
    const isOutside = ({ integers, isSigned }: Cut): boolean =>
      integers === undefined || numbers.some((n) => (n >= 0 || isSigned) && !has(integers, n));
    return cuts.some(isOutside) || (needsWitness && this.isReachedBy(state));
  }

  /** Whether the state holds the last number of a cut set, so that a step may look beyond it. */
  isReachedBy(state: State): boolean {
    const top = Math.max(...state.flatMap(integersIn));
    return this.#cuts.some(({ integers }) => integers !== undefined && !has(integers, Math.max(top, 0) + 1));
  }

  #usesOf(formula: Term): { readonly cuts: readonly Cut[]; readonly needsWitness: boolean } {
    let uses = this.#uses.get(formula);
    if (uses !== undefined) return uses;
    const cutsIn = (roots: readonly Term[]): Cut[] => {
      const operators = callsIn(termsBehind(roots));
      return this.#cuts.filter(({ operator }) => operators.includes(operator));
    };
    const domains = [...termsBehind([formula])].flatMap((term) =>
      term.kind === 'binder' && term.form === 'exists' ? term.args.slice(0, -1) : [],
    );
    uses = { cuts: cutsIn([formula]), needsWitness: cutsIn(domains).length > 0 };
    this.#uses.set(formula, uses);
    return uses;
  }
}
