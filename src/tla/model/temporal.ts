/** Takes temporal formulas apart: definitions are expanded, and quantifiers become conjunctions and disjunctions. */
import type { FairnessCondition, Formula } from '../../checks/explorer/temporal/formula.js';
import { EvaluationError } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import { argOf, formOf, type Pattern, type Term, type TermOf, valueTerm } from '../modules/terms.js';
import { TlaError } from '../syntax/source.js';
import { asBoolean, asTuple, elementsOf } from '../values/expect.js';
import { type Value, ValueError } from '../values/value.js';
import type { Spec } from './spec.js';

/** `convert` applied to the value of a constant term. */
export const constantAs = <T>(spec: Spec, term: Term, convert: (value: Value) => T): T => {
  try {
    return convert(spec.compiler.constant(term));
  } catch (error) {
    throw error instanceof ValueError ? new EvaluationError(term.span, error.message) : error;
  }
};

const instancesOf = (spec: Spec, term: TermOf<'binder'>): Term[] =>
  term.patterns.reduce(
    (bodies: Term[], { locals, isTuple }: Pattern, i) => {
      const rows = constantAs(spec, argOf(term, i), (set) =>
        elementsOf(set).map((item) => (isTuple ? asTuple(item, locals.length) : [item])),
      );
      return bodies.flatMap((body) =>
        rows.map((row) =>
          substituted(
            body,
            locals,
            row.map((value) => valueTerm(value, term.span)),
          ),
        ),
      );
    },
    [argOf(term, -1)],
  );

/** IF or CASE as a formula of `and`, `or` and `not`. A constant condition selects its arm now. */
const withoutArms = (spec: Spec, term: Term): Term => {
  const [condition, yes, ...rest] = term.args;
  if (condition === undefined || yes === undefined) return condition ?? valueTerm(false, term.span);
  const no = (): Term => withoutArms(spec, { ...term, args: rest });
  if (spec.analysis.of(condition).level === levels.constant) return constantAs(spec, condition, asBoolean) ? yes : no();
  const both = (a: Term, b: Term): Term => formOf('and', [a, b], term.span);
  return formOf('or', [both(condition, yes), both(formOf('not', [condition], term.span), no())], term.span);
};

/** Recursive definitions of temporal formulas are expanded at most this deep. */
const depthMax = 200;

/** An equivalent term whose outermost operator is a Boolean or temporal one, unless the term is not temporal. */
const exposed = (spec: Spec, term: Term, depth = 0): Term => {
  const { span, args } = term;
  if (spec.analysis.of(term).level < levels.temporal) return term;
  if (depth > depthMax)
    throw new TlaError(span, 'the recursion in this temporal formula is too deep; check that it reaches a base case');
  const again = (inner: Term): Term => exposed(spec, inner, depth + 1);
  if (term.kind === 'let') return again(argOf(term, 0));
  if (term.kind === 'if' || term.kind === 'case') return again(withoutArms(spec, term));
  if (term.kind === 'binder' && (term.form === 'forall' || term.form === 'exists'))
    return formOf(term.form === 'forall' ? 'and' : 'or', instancesOf(spec, term), span);
  if (term.kind === 'implies' && spec.analysis.of(argOf(term, 0)).level === levels.constant)
    return again(withoutArms(spec, formOf('if', [...args, valueTerm(true, span)], span)));
  if (term.kind !== 'call') return term;
  const { body, parameters, name } = term.operator;
  if (body !== undefined) return again(args.length === 0 ? body : substituted(body, parameters, args));
  return name === '<=>'
    ? formOf('and', [formOf('implies', args, span), formOf('implies', args.toReversed(), span)], span)
    : term;
};

/** The conjuncts of a spec or property, in order. */
export const conjunctsOf = (spec: Spec, term: Term): Term[] => {
  const inner = exposed(spec, term);
  if (inner.kind !== 'and' || spec.analysis.of(term).level < levels.temporal) return [inner];
  return inner.args.flatMap((arg) => conjunctsOf(spec, arg));
};

/**
 * Compiles the atoms of temporal formulas. `onError` sees each error before the model checker turns it into a sentence.
 */
export class Formulas {
  readonly #spec: Spec;
  readonly #onError: (error: unknown) => void;

  constructor(spec: Spec, onError: (error: unknown) => void) {
    this.#spec = spec;
    this.#onError = onError;
  }

  /** `WF_v(A)` or `SF_v(A)`. */
  fairness(term: Term): FairnessCondition<State> {
    const enabled = { kind: 'state', holds: this.#predicate(argOf(term, 0)) } as const;
    return {
      isStrong: term.kind === 'strongFair',
      enabled,
      taken: { kind: 'step', holds: this.#predicate(argOf(term, 1)), requires: enabled },
    };
  }

  of(whole: Term): Formula<State> {
    const term = exposed(this.#spec, whole);
    const { level } = this.#spec.analysis.of(term);
    if (level < levels.temporal)
      return { kind: level === levels.action ? 'step' : 'state', holds: this.#predicate(term) };
    const not = (operand: Formula<State>): Formula<State> => ({ kind: 'not', operand });
    const always = (operand: Formula<State>): Formula<State> => ({ kind: 'always', operand });
    const eventually = (operand: Formula<State>): Formula<State> => ({ kind: 'eventually', operand });
    switch (term.kind) {
      case 'and':
      case 'or':
        return { kind: term.kind, operands: term.args.map((arg) => this.of(arg)) };
      case 'not':
      case 'always':
      case 'eventually':
        return { kind: term.kind, operand: this.of(argOf(term, 0)) };
      case 'implies':
        return { kind: 'or', operands: [not(this.of(argOf(term, 0))), this.of(argOf(term, 1))] };
      case 'weakFair':
      case 'strongFair': {
        const { isStrong, enabled, taken } = this.fairness(term);
        const excused = isStrong ? eventually(always(not(enabled))) : always(eventually(not(enabled)));
        return { kind: 'or', operands: [excused, always(eventually(taken))] };
      }
      default:
        throw new TlaError(
          term.span,
          term.kind === 'unsupported'
            ? term.sentence
            : 'found a temporal formula inside an expression; expected it only under Boolean operators and quantifiers',
        );
    }
  }

  #predicate(term: Term): (state: State, next?: State) => boolean {
    const holds = this.#spec.compiler.predicate(term);
    return (state, next) => {
      try {
        return holds(state, next);
      } catch (error) {
        this.#onError(error);
        throw error;
      }
    };
  }
}
