/** The invariants and properties of the configuration, as the model checker's properties. */
import type { Property, Verdict } from '../../checks/explorer/model.js';
import type { TemporalSpec } from '../../checks/explorer/temporal/formula.js';
import { type Check, violated } from '../../spec/check.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { argOf, type Term } from '../modules/terms.js';
import { placeOf, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { type Behavior, isAlwaysStep } from './behavior.js';
import { asEvaluationError, type Failures, violationOf } from './failures.js';
import { isFinerThanKey, type Merging } from './merging.js';
import { type Spec, termNamed } from './spec.js';
import { conjunctsOf, Formulas } from './temporal.js';

export interface PropertyContext {
  readonly spec: Spec;
  readonly failures: Failures;
  readonly merging: Merging;
  readonly isInitial: (state: State) => boolean;
  /** Only properties whose names contain this text are checked. */
  readonly filter: string;
  /** Whether to skip the conjuncts that need a search for cycles. */
  readonly safetyOnly: boolean;
  readonly onTemporalError: (error: unknown) => void;
}

export class Properties {
  readonly safety: Property<State, number>[] = [];
  readonly temporal: TemporalSpec<State>;
  /** The properties of which `safetyOnly` leaves out a part, or all. */
  readonly skipped: string[] = [];
  /** The entries of `safety` that VIEW or SYMMETRY could hide a violation of. */
  readonly finerThanKey: string[] = [];
  readonly #context: PropertyContext;

  /** Throws a `TlaError`. */
  constructor(context: PropertyContext, { liveness }: Behavior) {
    this.#context = context;
    const { spec, filter, failures } = context;
    const { INVARIANT, PROPERTY } = spec.config.sections;
    const selected = (names: readonly Name[]): Name[] => names.filter(({ text }) => text.includes(filter));
    if (filter !== '' && selected([...INVARIANT, ...PROPERTY]).length === 0)
      throw new TlaError(undefined, `no invariant or property of ${spec.name} has "${filter}" in its name`);
    const hasNotFailed = (state: State): Verdict => {
      const error = failures.of(state);
      return error === undefined || violationOf(error);
    };
    this.safety.push({ kind: 'always', name: 'every expression has a value', holds: hasNotFailed });
    for (const name of selected(INVARIANT)) this.#addInvariant(name, termNamed(spec, name, levels.state));
    const formulas = new Formulas(spec, context.onTemporalError);
    const properties = selected(PROPERTY).flatMap((name) => {
      const rest = conjunctsOf(spec, termNamed(spec, name, levels.temporal)).filter(
        (term) => !this.#addSafety(name, term),
      );
      if (rest.length > 0 && context.safetyOnly) this.skipped.push(name.text);
      if (rest.length === 0 || context.safetyOnly) return [];
      const formula = { kind: 'and', operands: rest.map((term) => formulas.of(term)) } as const;
      return [{ name: name.text, formula }];
    });
    // The first entry of `safety` is not one of the user's.
    if (filter !== '' && this.skipped.length > 0 && this.safety.length === 1)
      throw new TlaError(
        undefined,
        `--safety-only skips ${this.skipped.join(', ')}, so --property selects nothing; remove one of the two`,
      );
    const conditions = properties.length === 0 ? [] : liveness;
    const isFairness = ({ kind }: Term): boolean => kind === 'weakFair' || kind === 'strongFair';
    this.temporal = {
      properties,
      fairness: conditions.filter(isFairness).map((term) => formulas.fairness(term)),
      assumptions: conditions.filter((term) => !isFairness(term)).map((term) => formulas.of(term)),
    };
  }

  /** Adds a conjunct of a property if no search for cycles is needed to check it. */
  #addSafety(name: Name, term: Term): boolean {
    const { spec, isInitial } = this.#context;
    const { level } = spec.analysis.of(term);
    const evidence = { at: placeOf(term.span) };
    if (level === levels.action)
      throw new TlaError(
        name.span,
        `${name.text} is an action; expected a temporal formula such as [][${name.text}]_vars`,
      );
    if (level <= levels.state) {
      const check = this.#check(term, violated('INITIAL_PREDICATE', name.text, evidence));
      this.#addAlways(name, term, (state) => !isInitial(state) || check(state));
    } else if (isAlwaysStep(term)) {
      const check = this.#check(argOf(term, 0), violated('STEP_INVARIANT', name.text, evidence));
      this.safety.push({
        kind: 'alwaysStep',
        name: this.#uniqueName(name),
        holds: (before, _, after) => check(before, after),
      });
    } else if (term.kind === 'always' && spec.analysis.of(argOf(term, 0)).level <= levels.state)
      this.#addInvariant(name, argOf(term, 0));
    else return false;
    return true;
  }

  #addInvariant(name: Name, term: Term): void {
    const check = this.#check(term, violated('INVARIANT', name.text, { at: placeOf(term.span) }));
    this.#addAlways(name, term, (state) => check(state));
  }

  #addAlways(written: Name, term: Term, holds: (state: State) => Verdict): void {
    const name = this.#uniqueName(written);
    this.safety.push({ kind: 'always', name, holds });
    if (isFinerThanKey(term, this.#context.merging)) this.finerThanKey.push(name);
  }

  #uniqueName({ text }: Name): string {
    return this.safety.some(({ name }) => name === text) ? `${text} (${this.safety.length})` : text;
  }

  #check(term: Term, violation: Check): (state: State, next?: State) => Verdict {
    const { spec, failures } = this.#context;
    const holds = spec.compiler.predicate(term);
    return (state, next) => {
      try {
        return failures.of(next ?? state) !== undefined || holds(state, next) || violation;
      } catch (error) {
        return violationOf(asEvaluationError(error));
      }
    };
  }
}
