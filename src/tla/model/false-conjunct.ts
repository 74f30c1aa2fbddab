/** Narrows a violated invariant down to the conjunct that is false, and to the values that make it false. */

import type { Violation } from '../../spec/check.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import { argOf, type Local, type Term, type TermOf, valueTerm } from '../modules/terms.js';
import { spelled } from '../pluscal/syntax/rewrite.js';
import { excerptOf, placeOf, TlaError } from '../syntax/source.js';
import { asSequence } from '../values/expect.js';
import { cartesianProduct } from '../values/products.js';
import { streamOf } from '../values/sets.js';
import { brief } from '../values/show.js';
import { type Value, ValueError } from '../values/value.js';
import { asEvaluationError } from './failures.js';
import { type Spec, termNamed } from './spec.js';
import { conjunctsOf } from './temporal.js';

/** Recursive definitions are followed at most this far. */
const stepsMax = 200;

class Descent {
  readonly bindings = new Map<string, Value>();
  readonly #spec: Spec;
  readonly #states: readonly [State, State?];

  constructor(spec: Spec, states: readonly [State, State?]) {
    this.#spec = spec;
    this.#states = states;
  }

  valueOf(term: Term): Value {
    return this.#spec.compiler.value(term)(...this.#states);
  }

  /** A false part of the false `term`, if one part is to blame. */
  partOf(term: Term): Term | undefined {
    const { args, kind } = term;
    if (kind === 'and') return args.find((arg) => this.valueOf(arg) === false);
    if (kind === 'implies' || kind === 'let' || (kind === 'or' && args.length === 1)) return args.at(-1);
    if (kind === 'square') return args[0];
    if (kind === 'if' || kind === 'case')
      return args.find((_, i) => i % 2 === 1 && this.valueOf(argOf(term, i - 1))) ?? args.at(-1);
    if (term.kind === 'call') return this.#bodyOf(term);
    if (term.kind === 'binder' && term.form === 'forall') return this.#instanceOf(term, false);
    const [negated] = args;
    if (kind === 'not' && negated?.kind === 'binder' && negated.form === 'exists') this.#instanceOf(negated, true);
    return undefined;
  }

  #bodyOf({ operator, args }: TermOf<'call'>): Term | undefined {
    const { body, parameters, span, declares } = operator;
    if (body === undefined || span.source.isBuiltIn || declares !== undefined) return undefined;
    for (const [i, arg] of args.entries()) {
      const { name, arity } = parameters[i] as Local;
      if (arity === 0 && this.#spec.analysis.ofBody(operator).free.has(parameters[i] as Local))
        this.#bindArgument(name, arg);
    }
    return substituted(body, parameters, args);
  }

  #bindArgument(name: string, arg: Term): void {
    this.bindings.delete(name);
    // An action, such as an argument for ENABLED, has no value in a single state.
    if (this.#spec.analysis.of(arg).level > (this.#states[1] === undefined ? levels.state : levels.action)) return;
    try {
      this.bindings.set(name, this.valueOf(arg));
    } catch (error) {
      // An argument need not have a value unless it is used.
      asEvaluationError(error);
    }
  }

  /** The quantifier's body for the first values that give it the `wanted` result. */
  #instanceOf(term: TermOf<'binder'>, wanted: boolean): Term | undefined {
    const locals = term.patterns.flatMap((pattern) => pattern.locals);
    const body = this.#spec.compiler.value(argOf(term, -1), locals);
    for (const row of streamOf(cartesianProduct(term.args.slice(0, -1).map((domain) => this.valueOf(domain))))) {
      const values = asSequence(row).flatMap((item, i) => (term.patterns[i]?.isTuple ? asSequence(item) : [item]));
      if (body(this.#states[0], this.#states[1], values) !== wanted) continue;
      for (const [i, { name }] of locals.entries()) this.bindings.set(name, values[i] as Value);
      return substituted(
        argOf(term, -1),
        locals,
        values.map((value) => valueTerm(value, term.span)),
      );
    }
    return undefined;
  }
}

/** The part of `whole` to blame, as evidence. It is empty if that is the whole definition. */
const evidenceFor = (descent: Descent, whole: Term): Violation['evidence'] => {
  let term = whole;
  let steps = 0;
  for (let part = descent.partOf(term); part !== undefined && steps++ < stepsMax; part = descent.partOf(term))
    term = part;
  if (steps <= 1 && descent.bindings.size === 0) return {};
  const bindings = Array.from(descent.bindings, ([name, value]) => `${spelled(name)} = ${brief(value)}`).join(', ');
  return {
    conjunctAt: placeOf(term.span),
    conjunct: excerptOf(term.span).join('\n'),
    ...(bindings !== '' && { bindings }),
  };
};

/** More evidence for the violation of an invariant or a safety property at the end of `trace`. */
export const falseConjunct = (
  spec: Spec,
  { code, rule, evidence }: Violation,
  trace: readonly State[],
): Violation['evidence'] => {
  const { INVARIANT, PROPERTY } = spec.config.sections;
  const name = [...INVARIANT, ...PROPERTY].find(({ text }) => text === rule);
  if (name === undefined || !['INVARIANT', 'STEP_INVARIANT', 'INITIAL_PREDICATE'].includes(code)) return {};
  const descent = new Descent(spec, trace.slice(code === 'STEP_INVARIANT' ? -2 : -1) as [State, State?]);
  try {
    for (const conjunct of conjunctsOf(spec, termNamed(spec, name, levels.temporal))) {
      const term = conjunct.kind === 'always' ? argOf(conjunct, 0) : conjunct;
      const isNamed = [conjunct, term].some(({ span }) => placeOf(span) === evidence.at);
      if (isNamed && descent.valueOf(term) === false) return evidenceFor(descent, term);
    }
  } catch (error) {
    // A part may have no value on its own, for example if it draws at random. The violation stands without the detail.
    if (!(error instanceof TlaError || error instanceof ValueError)) throw error;
  }
  return {};
};
