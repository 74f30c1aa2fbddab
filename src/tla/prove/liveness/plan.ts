/**
 * All temporal reasoning of the prover. It turns `By(claim, steps)` into tasks about one state or one step. A proof
 * supposes a behavior that violates the claim, and collects facts about its tail until they contradict each other.
 * docs/prove-a-protocol.md states the rules.
 */
import { Analysis, levelNames, levels } from '../../modules/facts.js';
import { substituted } from '../../modules/substitute.js';
import { argOf, callOf, type Local, newOperator, type Operator, type Term, valueTerm } from '../../modules/terms.js';
import type { Span } from '../../syntax/source.js';
import { type Claim, type Conjunct, termsOf } from '../claim.js';
import { hintOf } from '../hints.js';
import { Refusal } from '../refusal.js';
import {
  form,
  head,
  type Item,
  isFair,
  itemsOf,
  quantified,
  sidesOf,
  stablePartOf,
  standard,
  written,
} from './formulas.js';
import { inclusionOf, instanceOf } from './matching.js';

/** What is known about a behavior from some moment on. The name of each fact is its text. */
export interface Tail {
  /** The quantified names that are in scope. `assumptions` gives their domains. */
  readonly constants: readonly Operator[];
  readonly assumptions: readonly Conjunct[];
  /** These hold in every state, as the invariant does. */
  readonly states: readonly Conjunct[];
  /** These hold in every step. */
  readonly steps: readonly Conjunct[];
}

/** A goal that must hold in every state of a tail or, with `action`, in every such step. */
export interface Task {
  readonly name: string;
  readonly span: Span;
  readonly tail: Tail;
  readonly goal: Term;
  /** A term has the form `<<A>>_v`. With `Next`, the goal is true of any step that leaves its variables unchanged. */
  readonly action?: Term | 'Next' | undefined;
  /** A simpler goal that implies `goal`. */
  readonly shortcut?: Term;
}

/** An outermost claim. The premise of `<>Q` and `[]<>Q` is `TRUE`. */
export interface PlannedClaim {
  readonly span: Span;
  readonly tail: Tail;
  readonly premise: Term;
  readonly outcome: Term;
  /** The same proof with the outcome `FALSE`. If that holds too, no behavior satisfies the premise. */
  readonly control: readonly Task[];
}

/** The tail about which only the invariant is known. */
export const anyTail: Tail = { constants: [], assumptions: [], states: [], steps: [] };

/** The name of a task that no finite counterexample can refute. */
export const finiteRank = 'the rank is a finite set';

const refuse = (sentence: string, { span }: Term): never => {
  throw new Refusal(sentence, span);
};

const isTrue = (term: Term): boolean => term.kind === 'value' && term.value === true;

const stepsOf = (steps: Term): Item[] => itemsOf(steps).filter(({ term }) => !isTrue(term));

/** What a step excludes from the tail's first state on. The other steps say something only about a later tail. */
const excludedBy = (step: Term): Term | undefined => {
  if (hintOf(step) === 'Stage') return argOf(step, 0);
  const sides = sidesOf(step);
  return sides && (sides.premise ?? valueTerm(true, step.span));
};

const claimedBy = (claim: Term): Pick<PlannedClaim, 'premise' | 'outcome'> => {
  const { premise = valueTerm(true, claim.span), outcome } =
    claim.kind === 'eventually'
      ? { outcome: argOf(claim, 0) }
      : (sidesOf(claim) ?? refuse('the prover does not support this claim; expected P ~> Q, []<>Q or <>Q', claim));
  return { premise, outcome };
};

const stepForms = 'Decreases, Shrinks, Stage, By(P ~> Q, steps), or one of WF, SF, ~>, []<>, <>[] and [] from the spec';

/** The tasks that prove a claim's liveness formula, given its invariant. */
export class Plan {
  readonly tasks: Task[] = [];
  readonly claims: PlannedClaim[] = [];
  /** The temporal conjuncts of the spec that the proof uses. */
  readonly cited = new Set<Item>();
  readonly #claim: Claim;
  readonly #given: readonly Item[];
  readonly #analysis = new Analysis();

  /** Throws a `Refusal` or a `TlaError`. */
  constructor(claim: Claim, liveness: Term) {
    this.#claim = claim;
    this.#given = termsOf([...claim.spec.fairness, ...claim.spec.others]).flatMap((term) => itemsOf(term));
    for (const item of itemsOf(liveness)) {
      const [tail, by] = this.#fix(anyTail, item);
      if (hintOf(by) !== 'By')
        refuse('found no proof; expected By(claim, steps), from the built-in module LivenessProofs', by);
      for (const part of itemsOf(argOf(by, 0))) this.#add(...this.#fix(tail, part), argOf(by, 1));
    }
    for (const item of this.cited) if (isFair(item.term)) this.#allow(...this.#fix(anyTail, item));
  }

  #add(tail: Tail, claim: Term, steps: Term): void {
    this.#prove(tail, claim, steps);
    const { length } = this.tasks;
    this.#prove(tail, claim, steps, valueTerm(false, claim.span));
    this.claims.push({ span: claim.span, tail, ...claimedBy(claim), control: this.tasks.splice(length) });
  }

  /** Fairness of an action that `Next` forbids can leave the spec without behaviors, and then every claim holds. */
  #allow(tail: Tail, fairness: Term): void {
    const [action, next] = [argOf(fairness, 1), termsOf(this.#claim.spec.next)];
    const conditions = next.map((term) => inclusionOf(this.#claim, argOf(action, 0), argOf(term, 0)) ?? term);
    const [goal, shortcut] = [form('and', ...next), form('and', ...conditions)];
    this.tasks.push({ name: 'Next allows the fair action', span: fairness.span, tail, goal, action, shortcut });
  }

  #require(name: string, { span }: Term, tail: Tail, goal: Term, action?: Task['action']): void {
    this.tasks.push({ name, span, tail, goal, action });
  }

  /** Level analysis does not enter unbounded quantifiers, so this looks for variables instead. */
  #domain(term: Term): Term {
    const [variable] = this.#claim.variablesIn(term);
    return variable ? refuse(`this domain depends on the variable ${variable.name}; use a constant set`, term) : term;
  }

  #ofState(term: Term): Term {
    const { level } = this.#analysis.of(term);
    return level > levels.state ? refuse(`found ${levelNames[level]}; expected a formula about one state`, term) : term;
  }

  /** Replaces the quantified names by new constants. */
  #fix(outer: Tail, { bounds, term }: Item): [Tail, Term] {
    const [constants, assumptions] = [[...outer.constants], [...outer.assumptions]];
    const [locals, values]: [Local[], Term[]] = [[], []];
    for (const { local, domain } of bounds) {
      const taken = [...this.#claim.constants, ...this.#claim.modules.variables, ...constants];
      const name = taken.some((other) => other.name === local.name) ? `${local.name}#${constants.length}` : local.name;
      const constant = newOperator(name, domain.span, { declares: 'constant' });
      const value = callOf(constant, [], domain.span);
      const set = this.#domain(substituted(domain, locals, values));
      constants.push(constant);
      assumptions.push({
        name: `${name} \\in ${written(domain)}`,
        term: standard(this.#claim, '\\in', [value, set], domain.span),
      });
      locals.push(local);
      values.push(value);
    }
    return [{ ...outer, constants, assumptions }, substituted(term, locals, values)];
  }

  #with(tail: Tail, term: Term, name = written(term)): Tail {
    return { ...tail, states: [...tail.states, { name, term: this.#ofState(term) }] };
  }

  #without(tail: Tail, { bounds, term }: Item): Tail {
    return this.#with(tail, quantified('forall', bounds, form('not', term)), written(term, bounds, true));
  }

  /** `<>Q` is about the first state. It cannot be a lemma, because `excludedBy` does not accept it. */
  #prove(outer: Tail, claim: Term, steps: Term, outcome = claimedBy(claim).outcome): void {
    const isOnce = claim.kind === 'eventually';
    const { premise } = claimedBy(claim);
    const tail = this.#without(outer, { bounds: [], term: outcome });
    if (stepsOf(steps).every(({ term }) => excludedBy(term) !== undefined)) {
      const start = isOnce ? form('and', ...termsOf(this.#claim.spec.init)) : this.#ofState(premise);
      this.#require('the stages cover the premise', claim, this.#follow(tail, steps) as Tail, form('not', start));
    } else this.#stage(tail, premise, steps, 'the premise lasts until the outcome');
  }

  #stage(outer: Tail, condition: Term, steps: Term, name = 'the stage lasts until there is progress'): void {
    const lasts = form('implies', condition, form('prime', condition));
    if (!isTrue(condition)) this.#require(name, condition, outer, lasts, 'Next');
    const tail = this.#follow(isTrue(condition) ? outer : this.#with(outer, condition), steps);
    if (tail !== undefined) this.#require('the steps cover every state', steps, tail, valueTerm(false, steps.span));
  }

  /** The tail after these steps, or `undefined` if the last of them shows that there is none. */
  #follow(start: Tail, steps: Term): Tail | undefined {
    return stepsOf(steps).reduce((tail: Tail | undefined, item) => {
      if (tail === undefined) return refuse('no step can follow WF; put each WF in a Stage of its own', item.term);
      const excluded = excludedBy(item.term);
      if (excluded !== undefined) {
        this.#exclude(...this.#fix(tail, item));
        return this.#without(tail, { ...item, term: excluded });
      }
      // Each instance holds from a moment of its own, and infinitely many moments have no last one.
      if (item.bounds.length > 0) refuse('this step cannot stand directly under \\A; put it in a Stage', item.term);
      return this.#later(tail, item.term);
    }, start);
  }

  #exclude(tail: Tail, step: Term): void {
    const sides = sidesOf(step);
    if (sides === undefined) this.#stage(tail, argOf(step, 0), argOf(step, 1));
    else {
      if (hintOf(step) === 'By') this.#prove(tail, head(argOf(step, 0)), argOf(step, 1));
      else this.#cite(tail, step);
      this.#require('the outcome is progress', step, tail, form('not', this.#ofState(sides.outcome)));
    }
  }

  #later(tail: Tail, step: Term): Tail | undefined {
    const hint = hintOf(step);
    if (hint === 'Decreases' || hint === 'Shrinks') return this.#rank(tail, step, hint === 'Shrinks');
    if (isFair(step)) return this.#fairness(tail, step);
    const fact = stablePartOf(step) ?? refuse(`this formula cannot be a step; expected ${stepForms}`, step);
    this.#cite(tail, step);
    if (fact.kind !== 'square') return this.#with(tail, fact);
    return { ...tail, steps: [...tail.steps, { name: written(fact), term: fact }] };
  }

  #rank(tail: Tail, step: Term, isSet: boolean): Tail {
    const call = (name: string, ...args: Term[]): Term => standard(this.#claim, name, args, step.span);
    const rank = this.#ofState(argOf(step, 0));
    const next = form('prime', rank);
    if (isSet) this.#require(finiteRank, step, tail, call('IsFiniteSet', rank));
    else this.#require('the rank is a natural number', step, tail, call('\\in', rank, call('Nat')));
    this.#require('the rank never grows', step, tail, call(isSet ? '\\subseteq' : '<=', next, rank), 'Next');
    return { ...tail, steps: [...tail.steps, { name: `UNCHANGED (${written(rank)})`, term: call('=', next, rank) }] };
  }

  #fairness(tail: Tail, step: Term): Tail | undefined {
    const [enabled, action] = [argOf(step, 0), argOf(step, 1)];
    this.#cite(tail, step);
    this.#require('the fair action makes progress', step, tail, valueTerm(false, step.span), action);
    const name = `~ENABLED <<${written(argOf(action, 0))}>>_${written(argOf(action, 1))}`;
    if (step.kind === 'strongFair') return this.#with(tail, form('not', enabled), name);
    this.#require('the fair action is enabled', step, tail, enabled);
    return undefined;
  }

  /** Requires that the step is a conjunct of the spec, with constants for the quantified names. */
  #cite(tail: Tail, step: Term): void {
    let varying: Term | undefined;
    const conditions = this.#given.flatMap((item) => {
      const instance = instanceOf(this.#claim, item, step);
      const argument = [...(instance?.values.values() ?? [])].find((value) => !this.#claim.isConstant(value));
      varying ??= argument;
      if (instance === undefined || argument !== undefined) return [];
      for (const { domain } of item.bounds) this.#domain(domain);
      this.cited.add(item);
      return [instance.condition];
    });
    if (conditions.length === 0) {
      if (varying)
        refuse('this argument is not a constant; name its value, as in \\A v \\in S : Stage(v = ..., steps)', varying);
      const stated = this.#given.map(({ term, bounds }) => written(term, bounds)).join('; ');
      refuse(
        `the spec does not state this condition; add it to the spec${stated && `, or use one of: ${stated}`}`,
        step,
      );
    }
    if (!conditions.some(isTrue))
      this.#require('the spec states the condition for these arguments', step, tail, form('or', ...conditions));
  }
}
