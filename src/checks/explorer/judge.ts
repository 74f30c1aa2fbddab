/** Checks a model's properties on states and steps, and counts coverage. Also used to recheck a checkpoint's states. */

import { showValue } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { ModelFault, thrownWords } from './fault.js';
import { type ActionValue, checkOfVerdict, type Property, type StateModel, type Verdict } from './model.js';
import { shownState } from './shown.js';
import { emptyTotals, type Totals } from './totals.js';
import { running } from './watch.js';

/**
 * A violation in the state `id`, or in a step from it. A merged state has no ID of its own, so its violation belongs to
 * the step that led to it, or to `noParent` if it is an initial state.
 */
export interface FoundAt {
  readonly id: number;
  readonly inStep: boolean;
  /** The name of the property; the violation may name a rule of its own. */
  readonly property: string;
  readonly violation: Violation;
}

type Of<S, A, K extends Property<S, A>['kind']> = Extract<Property<S, A>, { kind: K }>;

/** A property with its label for error messages, precomputed to avoid building a string per state. */
type Called<P> = P & { readonly what: string };

const called = <P extends { readonly name: string }>(p: P): Called<P> => ({ ...p, what: `the property "${p.name}"` });

const pick = <S, A, K extends Property<S, A>['kind']>(
  properties: readonly Property<S, A>[],
  kind: K,
): readonly Of<S, A, K>[] => properties.filter((p): p is Of<S, A, K> => p.kind === kind);

/** The maximum length of a printed state in an error message. */
const stateMax = 200;

const shownField = (name: string, value: unknown): unknown => {
  if (name === 'picture' && Array.isArray(value)) return value.map(String);
  return typeof value === 'object' ? showValue(value) : value;
};

/** Formats the objects in the evidence, so that it can be printed and sent between threads. */
const shownEvidence = ({ evidence }: Violation): Violation['evidence'] =>
  Object.fromEntries(Object.entries(evidence).map(([name, value]) => [name, shownField(name, value)]));

const guarded = <S, A extends ActionValue, T>(
  model: StateModel<S, A>,
  what: string,
  state: S,
  judge: (state: S) => T,
): T => {
  try {
    running.question = what;
    running.judged = state;
    const answer = judge(state);
    running.question = undefined;
    if (typeof answer === 'object' && answer instanceof Promise) throw new Error('it returned a promise; remove async');
    return answer;
  } catch (error) {
    const where = shownState(model, state, stateMax);
    throw new ModelFault('threw', `${what} threw ${thrownWords(error)} in the state ${where}`);
  }
};

/** Whether `state` is within the model's bounds. Throws a `ModelFault`. */
export const isWithin = <S, A extends ActionValue>(model: StateModel<S, A>, state: S): boolean =>
  model.within === undefined || guarded(model, 'the bounds', state, model.within);

/** Throws `ModelFault` if a predicate throws. */
export class Judge<S, A extends ActionValue> {
  readonly totals: Totals = emptyTotals();
  /** The first violation of each property. */
  readonly found: FoundAt[] = [];
  /** Whether the model has step properties. */
  readonly looksAtSteps: boolean;
  /** Whether `merged` has anything to check. */
  readonly looksAtMerged: boolean;
  readonly #model: StateModel<S, A>;
  readonly #always: readonly Called<Of<S, A, 'always'>>[];
  readonly #finerThanKey: readonly Called<Of<S, A, 'always'>>[];
  readonly #steps: readonly Of<S, A, 'alwaysStep'>[];
  readonly #sometimes: readonly Called<Of<S, A, 'sometimes'>>[];
  readonly #noDeadlock: Of<S, A, 'noDeadlock'> | undefined;

  constructor(model: StateModel<S, A>, symmetry = false) {
    this.#model = model;
    this.#always = pick(model.properties, 'always').map(called);
    const mergesStates = symmetry || model.key !== undefined;
    this.#finerThanKey = this.#always.filter(
      ({ name }) => mergesStates && (model.finerThanKey?.includes(name) ?? true),
    );
    this.looksAtMerged = this.#finerThanKey.length > 0;
    this.#steps = pick(model.properties, 'alwaysStep');
    this.#sometimes = pick(model.properties, 'sometimes').map(called);
    this.#noDeadlock = pick(model.properties, 'noDeadlock')[0];
    this.looksAtSteps = this.#steps.length > 0;
    for (const { name } of this.#sometimes) this.totals.reached.set(name, 0);
  }

  /**
   * Checks a new state. Returns `false` if it is beyond the bounds; it is then checked only with `checksBeyondBounds`.
   */
  enter(id: number, state: S): boolean {
    if (!isWithin(this.#model, state)) {
      this.totals.cut++;
      if (this.#model.checksBeyondBounds === true) this.#checkInvariants(id, state);
      return false;
    }
    this.totals.distinct++;
    this.#checkInvariants(id, state);
    for (const { name, what, holds } of this.#sometimes) {
      if (guarded(this.#model, what, state, holds)) {
        const before = this.totals.reached.get(name) ?? 0;
        if (before === 0) this.totals.witnesses.set(name, id);
        this.totals.reached.set(name, before + 1);
      }
    }
    if (this.#model.stateClass !== undefined) {
      const kind = guarded(this.#model, 'the class', state, this.#model.stateClass);
      this.totals.classes.set(kind, (this.totals.classes.get(kind) ?? 0) + 1);
    }
    return true;
  }

  /** Judges a step from `before`, the state `id`. */
  step(id: number, before: S, action: A, after: S): void {
    if (this.#model.checksBeyondBounds !== true && !isWithin(this.#model, after)) return;
    for (const { name, holds } of this.#steps) {
      const verdict = guarded(this.#model, `the step property "${name}"`, after, () => holds(before, action, after));
      if (verdict !== true) this.#judged(id, true, 'STEP_INVARIANT', name, verdict);
    }
  }

  /** Judges a successor of the state `id` that has the key of an earlier state, but may differ from that state. */
  merged(id: number, state: S): void {
    if (this.#model.checksBeyondBounds !== true && !isWithin(this.#model, state)) return;
    this.#checkInvariants(id, state, this.#finerThanKey, true);
  }

  /** Judges the state `id`, which no step changes. */
  end(id: number, state: S): void {
    this.totals.ends++;
    if (this.#noDeadlock === undefined) return;
    const { name, mayEnd } = this.#noDeadlock;
    if (!guarded(this.#model, `the property "${name}"`, state, mayEnd))
      this.#judged(id, false, 'DEADLOCK', name, false);
  }

  #checkInvariants(id: number, state: S, properties = this.#always, inStep = false): void {
    for (const property of properties) {
      const verdict = guarded(this.#model, property.what, state, property.holds);
      if (verdict !== true) this.#judged(id, inStep, 'INVARIANT', property.name, verdict);
    }
  }

  #judged(id: number, inStep: boolean, code: string, name: string, verdict: Verdict): void {
    const check = checkOfVerdict(code, name, verdict);
    if (E.isRight(check) || this.found.some(({ property }) => property === name)) return;
    const violation = { ...check.left, evidence: shownEvidence(check.left) };
    this.found.push({ id, inStep, property: name, violation });
  }
}
