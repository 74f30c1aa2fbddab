/**
 * Narrows a next-state action to one of its named actions with given arguments. The result implies the original, and
 * can be evaluated even if the original says `\E n \in Nat`.
 */
import { operatorNamed } from '../model/overrides.js';
import type { Spec } from '../model/spec.js';
import { levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import {
  argOf,
  callOf,
  formOf,
  type Local,
  localTerm,
  type Operator,
  type Term,
  type TermOf,
  valueTerm,
} from '../modules/terms.js';

/** One way in which a term reaches the action. `known` has the witness of each local that is passed to the action. */
interface Branch {
  readonly term: Term;
  readonly known: ReadonlyMap<Local, Term>;
}

/** An action whose free locals are `witnesses`, one for each argument. */
export interface WitnessedAction {
  readonly term: Term;
  readonly witnesses: readonly Local[];
}

class Narrowing {
  readonly witnesses: readonly Local[];
  readonly #spec: Spec;
  readonly #action: Operator;

  constructor(spec: Spec, action: Operator) {
    this.#spec = spec;
    this.#action = action;
    this.witnesses = action.parameters.map((parameter) => ({ ...parameter }));
  }

  /** Descends only through forms that a stronger part makes stronger. */
  branchesOf(term: Term): readonly Branch[] {
    const { kind, args, span } = term;
    if (term.kind === 'call') return this.#ofCall(term);
    if (term.kind === 'binder') return term.form === 'exists' ? this.#ofExists(term) : [];
    if (kind === 'or') return args.flatMap((arg) => this.branchesOf(arg));
    if (kind === 'and' || kind === 'let') return args.flatMap((_, i) => this.#within(term, i, args));
    if (kind !== 'if' && kind !== 'case') return [];
    const isArm = (i: number): boolean => i % 2 === 1 || i === args.length - 1;
    const guards = args.map((arg, i) => (isArm(i) ? valueTerm(false, span) : arg));
    return args.flatMap((_, i) => (isArm(i) ? this.#within(term, i, guards) : []));
  }

  #within(whole: Term, index: number, others: readonly Term[]): readonly Branch[] {
    return this.branchesOf(argOf(whole, index)).map(({ term, known }) => ({
      term: { ...whole, args: others.with(index, term) },
      known,
    }));
  }

  #ofCall(call: TermOf<'call'>): readonly Branch[] {
    const { operator, args, span } = call;
    const { analysis } = this.#spec;
    if (operator !== this.#action) {
      const { body, parameters } = operator;
      if (body === undefined || analysis.of(call).level < levels.action || analysis.isRecursive(operator)) return [];
      return this.branchesOf(substituted(body, parameters, args));
    }
    const known = new Map<Local, Term>();
    const equations = args.map((arg, i) => {
      const witness = localTerm(this.witnesses[i] as Local, arg.span);
      if (arg.kind === 'local') known.set(arg.local, witness);
      return this.#infix(witness, '=', arg);
    });
    return [{ term: formOf('and', [...equations, call], span), known }];
  }

  /** `\E x \in S : A(x)` becomes `w \in S /\ A(w)`. A local without a witness stays quantified. */
  #ofExists(exists: TermOf<'binder'>): readonly Branch[] {
    return this.branchesOf(argOf(exists, -1)).map(({ term, known }) => ({
      known,
      term: exists.patterns.reduceRight((body: Term, pattern, i): Term => {
        const domain = argOf(exists, i);
        const values = pattern.locals.flatMap((local) => known.get(local) ?? []);
        if (values.length < pattern.locals.length) return { ...exists, patterns: [pattern], args: [domain, body] };
        const element = pattern.isTuple ? formOf('tuple', values, domain.span) : (values[0] as Term);
        const conjuncts = [this.#infix(element, '\\in', domain), substituted(body, pattern.locals, values)];
        return formOf('and', conjuncts, exists.span);
      }, term),
    }));
  }

  #infix(left: Term, text: string, right: Term): Term {
    const { span } = right;
    return callOf(operatorNamed(this.#spec.modules, { text, span }), [left, right], span);
  }
}

/** The part of `next` that takes `action`; `undefined` if it has no such part. */
export const witnessedAction = (spec: Spec, next: Term, action: Operator): WitnessedAction | undefined => {
  const narrowing = new Narrowing(spec, action);
  const terms = narrowing.branchesOf(next).map(({ term }) => term);
  return terms.length === 0 ? undefined : { term: formOf('or', terms, next.span), witnesses: narrowing.witnesses };
};
