/**
 * Finds the claims that are true for a trivial reason. With "CS" for "cs", mutual exclusion follows from the types, and
 * a lock without any exclusion would be proved in silence.
 */
import { argOf, type Term, type Variable, variableDeclaredBy } from '../modules/terms.js';
import { placeOf } from '../syntax/source.js';
import { isString } from '../values/expect.js';
import { itemsOf, SetValue, type Value } from '../values/value.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from './claim.js';
import type { Context } from './counterexample/search.js';
import { builtinOf, type Closure, closed, headOf, partOf, partsOf, unfold } from './encoding/closure.js';
import { ifSupported } from './encoding/constants.js';
import { bodyOf, type Encoder, type Frame, frameOf } from './encoding/encoder.js';
import { type Path, pathsOf } from './encoding/paths.js';
import { and, type Expr, FALSE, not, or } from './logic/expr.js';
import { hypothesesOf, isPossible } from './obligations.js';
import { equal } from './symbolic/operations.js';
import { rowsOf } from './symbolic/sets.js';
import { parameterSymbols } from './symbolic/supply.js';
import { check } from './witness.js';

/** The share of the solver's effort for one question. A misspelling is refuted at once. */
const budget = 0.03;

/** The search for comparisons unfolds every call, so it ends after this many terms. */
const visitsMax = 50_000;

/** The variable to which the term gives a type, as in `x \in S` or `x \subseteq S` with a constant `S`. */
const typedBy = (claim: Claim, term: Term): Variable | undefined => {
  if (!['\\in', '\\subseteq'].includes(builtinOf(term) ?? '') || !claim.isConstant(argOf(term, 1))) return undefined;
  const head = headOf(closed(argOf(term, 0))).term;
  return head.kind === 'call' ? variableDeclaredBy(head.operator) : undefined;
};

/** The first conjunct of the invariant that gives each variable a type. A further one is a lemma. */
const typesOf = (claim: Claim): Term[] => {
  const types = new Map<Variable, Term>();
  for (const term of termsOf(claim.invariant)) {
    const variable = typedBy(claim, term);
    if (variable !== undefined && !types.has(variable)) types.set(variable, term);
  }
  return [...types.values()];
};

/** The literals and field names in the terms. */
const literalsIn = (terms: readonly Term[]): Set<Value> =>
  new Set(
    [...termsBehind(terms)].flatMap((term) => {
      if (term.kind !== 'value') return [];
      return term.value instanceof SetValue ? itemsOf(term.value) : [term.value];
    }),
  );

const textOf = ({ span }: Term): string => span.source.text.slice(span.start, span.end).replace(/\s+/g, ' ');

/** The places where one literal is compared. A definition may be called several times. */
interface Comparisons {
  readonly sentence: string;
  /** For each place, what its quantifiers say, and that the comparison holds. */
  readonly cases: { readonly context: Expr; readonly holds: Expr }[];
}

/** Collects the comparisons with a suspect literal, in a state of which only the types are known. */
class ComparisonSearch {
  readonly found = new Map<string, Comparisons>();
  readonly #encoder: Encoder;
  readonly #frame: Frame;
  readonly #types: Expr;
  #isSuspect: (literal: Value) => boolean = () => false;
  #visits = 0;

  constructor(encoder: Encoder, { state, guards }: Path) {
    this.#encoder = encoder;
    this.#frame = frameOf(state);
    this.#types = and(...guards);
  }

  add(conjuncts: readonly Conjunct[], isSuspect: (literal: Value) => boolean): void {
    this.#isSuspect = isSuspect;
    for (const term of termsOf(conjuncts))
      if (literalsIn([term]).values().some(isSuspect)) this.#visit(closed(term), this.#types);
  }

  #visit(closure: Closure, context: Expr): void {
    const { term, scope } = closure;
    if (++this.#visits > visitsMax || term.kind === 'prime') return;
    const inner = ifSupported(() => unfold(closure));
    if (inner !== undefined) {
      this.#visit(inner, context);
      return;
    }
    if (term.kind !== 'binder') {
      ifSupported(() => this.#compare(closure, context));
      for (const part of partsOf(closure)) this.#visit(part, context);
      return;
    }
    for (const domain of partsOf(closure).slice(0, -1)) this.#visit(domain, context);
    if (['lambda', 'except', 'recursiveFunction'].includes(term.form)) return;
    const supply = parameterSymbols(this.#encoder.freshName('element'));
    const rows = ifSupported(() => rowsOf(this.#encoder.domainsOf(term, scope, this.#frame), supply));
    for (const [guard, row] of rows ?? []) {
      const body = ifSupported(() => bodyOf(term, scope, row));
      if (body !== undefined) this.#visit(body, and(context, guard));
    }
  }

  /** The suspect literal that the term is, or that its record or tuple contains. */
  #literalIn(closure: Closure): Term | undefined {
    const head = headOf(closure);
    if (head.term.kind === 'value') return this.#isSuspect(head.term.value) ? head.term : undefined;
    if (head.term.kind !== 'record' && head.term.kind !== 'tuple') return undefined;
    return partsOf(head)
      .map((part) => this.#literalIn(part))
      .find((literal) => literal !== undefined);
  }

  #compare(closure: Closure, context: Expr): void {
    const operator = builtinOf(closure.term) ?? '';
    if (!['=', '#', '\\in', '\\notin'].includes(operator)) return;
    const left = partOf(closure, 0);
    const right = partOf(closure, 1);
    if (operator === '=' || operator === '#') {
      this.#equate(left, right, context);
      this.#equate(right, left, context);
    } else if (headOf(right).term.kind === 'set')
      for (const element of partsOf(headOf(right))) this.#equate(left, element, context);
    else {
      const literal = this.#literalIn(left);
      if (literal === undefined) return;
      const holds = this.#encoder.formula(closure, this.#frame);
      const sentence = `${textOf(left.term)} is never in ${textOf(right.term)}`;
      this.#note(literal, sentence, context, operator === '\\in' ? holds : not(holds));
    }
  }

  #equate(subject: Closure, expected: Closure, context: Expr): void {
    const literal = this.#literalIn(expected);
    // A definition may compare its parameter with each of the literals that it is called with.
    if (literal === undefined || headOf(subject).term.kind === 'value') return;
    const holds = equal(this.#encoder.value(subject, this.#frame), this.#encoder.value(expected, this.#frame));
    this.#note(literal, `${textOf(subject.term)} never equals ${textOf(headOf(expected).term)}`, context, holds);
  }

  #note({ span }: Term, sentence: string, context: Expr, holds: Expr): void {
    if (span.source.isBuiltIn) return;
    this.found.getOrInsert(placeOf(span), { sentence, cases: [] }).cases.push({ context, holds });
  }
}

const isImpossible = async (context: Context, label: string, formula: Expr): Promise<boolean> => {
  const hypotheses = hypothesesOf([formula]);
  return hypotheses.includes(FALSE) || (await check(context, label, budget, ...hypotheses)) === 'unsat';
};

const comparisonWarnings = async (context: Context, types: readonly Term[], typed: Path): Promise<string[]> => {
  const { claim, encoder } = context.problem;
  const search = new ComparisonSearch(encoder, typed);
  search.add(claim.safety, (literal) => isString(literal) || typeof literal === 'number');
  // Lemmas and actions have many comparisons, so only the strings that no type has are worth a query.
  const known = literalsIn(types);
  search.add([...claim.invariant, ...claim.spec.next], (literal) => isString(literal) && !known.has(literal));
  const warnings: string[] = [];
  for (const [place, { sentence, cases }] of search.found) {
    const somewhere = or(...cases.map((one) => and(one.context, one.holds)));
    if (!(await isImpossible(context, 'comparison', somewhere))) continue;
    // Under a quantifier over an empty set, every comparison is impossible.
    if (await isImpossible(context, 'domain of a comparison', or(...cases.map((one) => one.context)))) continue;
    warnings.push(`${place}: by the types in the invariant, ${sentence}; check the spelling and the types`);
  }
  return warnings;
};

const propertyWarnings = async (context: Context, typed: Path): Promise<string[]> => {
  const { claim, encoder } = context.problem;
  const warnings: string[] = [];
  for (const { name, term } of claim.safety) {
    // A property may state a type, or a fact about the constants, on purpose.
    if (typedBy(claim, term) !== undefined || claim.variablesIn(term).length === 0) continue;
    const holds = ifSupported(() => encoder.formula(closed(term), frameOf(typed.state)));
    if (holds !== undefined && (await isImpossible(context, `${name} by types`, and(...typed.guards, not(holds)))))
      warnings.push(
        `${placeOf(term.span)}: ${name} follows from the types in the invariant alone, so it says nothing more about the actions; check that it states what you mean`,
      );
  }
  return warnings;
};

/** Warnings about a property that the types imply, and about comparisons that they make impossible. */
export const typeWarnings = async (context: Context): Promise<string[]> => {
  const { claim, encoder } = context.problem;
  const types = typesOf(claim);
  if (types.length === 0) return [];
  const request = { encoder, variables: claim.modules.variables, name: 'the types', conjuncts: types };
  const [typed, other] =
    ifSupported(() => pathsOf({ ...request, allowsUnassigned: () => true }).filter(isPossible)) ?? [];
  if (typed === undefined || other !== undefined) return [];
  return [...(await propertyWarnings(context, typed)), ...(await comparisonWarnings(context, types, typed))];
};
