/** A finite instance of a module, in which the model checker's evaluator takes steps and tests formulas. */
import type { Compiler, Evaluator } from '../../../compiler/compiler.js';
import type { State } from '../../../compiler/emitter.js';
import { Failures } from '../../../model/failures.js';
import { Steps } from '../../../model/steps.js';
import { argOf, formOf, type Term } from '../../../modules/terms.js';
import { TlaError } from '../../../syntax/source.js';
import { settled } from '../../../values/hash.js';
import { sizeMaxOf } from '../../../values/sets.js';
import { elementsMax, SetValue, type Value } from '../../../values/value.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from '../../claim.js';
import { Bounds, isInfinite } from './bounds.js';
import type { Shapes } from './constants.js';
import { compilerFor, ifDefined, parseValue, termOfText } from './expressions.js';
import { Narrowing } from './narrowing.js';
import { configure, type Setting } from './setting.js';
import { uncut } from './uncut.js';

/** A step of the spec. If it cannot be evaluated, it has an `error`, and `next` is its first state. */
export interface Step {
  readonly action: number;
  readonly name: string;
  readonly next: State;
  readonly error: TlaError | undefined;
}

const initialStatesMax = 5_000;

/** Throws a `TlaError` for a quantifier that the evaluator cannot enumerate. */
const checkDomains = (claim: Claim, compiler: Compiler, roots: readonly Term[]): void => {
  const domains = [...termsBehind(roots)].flatMap((term) =>
    term.kind === 'binder' && (term.form === 'exists' || term.form === 'forall') ? term.args.slice(0, -1) : [],
  );
  const unbounded = [...termsBehind(roots)].find((term) => term.kind === 'unsupported');
  if (unbounded?.kind === 'unsupported')
    throw new TlaError(unbounded.span, `inference runs the module, and ${unbounded.sentence}`);
  const partsOf = (set: Term): readonly Term[] => {
    if (claim.isConstant(set)) return [set];
    return set.kind === 'recordSet' || set.kind === 'if' ? set.args.slice(1).flatMap(partsOf) : [];
  };
  for (const domain of domains.flatMap(partsOf)) {
    const set = ifDefined(() => compiler.constant(domain));
    if (set instanceof SetValue && set.rule?.isSizeExact !== false && sizeMaxOf(set) > elementsMax)
      throw new TlaError(
        domain.span,
        'inference runs the module, and this set is too large to enumerate; use a constant set in its place, or replace it in the .cfg file with "Name <- SmallSet"',
      );
  }
};

export class World {
  readonly claim: Claim;
  /** There are none if they all lie outside the bounds. */
  readonly initial: readonly State[];
  readonly steps: Steps;
  readonly bounds: Bounds;
  /** The values of the constants, and of `Nat` if it is finite. */
  readonly constants = new Map<string, Value>();
  readonly #compiler: Compiler;
  readonly #failures = new Failures();
  readonly #goals: readonly (readonly [Conjunct, Evaluator<boolean>])[];
  readonly #constraints: readonly Evaluator<boolean>[];
  readonly #compiled = new Map<string, Evaluator | undefined>();

  /** It changes the claim's definitions. Throws a `TlaError`. */
  constructor(claim: Claim, shapes: Shapes, setting: Setting) {
    this.claim = claim;
    this.bounds = new Bounds(claim);
    // `N \in Nat` may be false once Nat is cut off.
    const assumptions = termsOf(claim.assumptions).filter((term) => ![...termsBehind([term])].some(isInfinite));
    const goals = [...claim.invariant, ...claim.safety].map((goal) =>
      setting.allowsLargeNumbers ? { ...goal, term: uncut(goal.term) } : goal,
    );
    const constraints = configure(claim, shapes, setting);
    const narrowing = new Narrowing(claim);
    const next = claim.spec.next.map(({ term }) => narrowing.narrowed(argOf(term, 0)));
    const compiler = compilerFor(claim);
    this.#compiler = compiler;
    for (const term of assumptions)
      if (ifDefined(() => compiler.constant(term)) === false)
        throw new TlaError(term.span, 'this assumption is false for the constants in the .cfg file; correct them');
    for (const { name, parameters } of claim.constants) {
      const value = parameters.length === 0 ? this.constant(name) : undefined;
      if (value !== undefined) this.constants.set(name, value);
    }
    for (const [name, set] of this.bounds.noteCuts((text) => this.constant(text))) this.constants.set(name, set);
    checkDomains(claim, compiler, [...termsOf([...goals, ...claim.spec.init]), ...next]);
    this.#goals = goals.map((goal) => [goal, compiler.predicate(goal.term)]);
    this.#constraints = constraints.map((term) => compiler.predicate(term));
    const action = next.length === 1 ? (next[0] as Term) : formOf('and', next, (next[0] as Term).span);
    this.steps = new Steps({ compiler }, action, this.#failures, () => true);
    this.initial = this.#initialStates().filter((state) => {
      const goal = this.violatedIn(state);
      return goal === undefined || !this.bounds.excuses(goal.term, state);
    });
  }

  /** The value of a constant expression, if it has one. */
  constant(text: string): Value | undefined {
    return ifDefined(() => this.#compiler.constant(termOfText(this.claim, text)));
  }

  /** Compiles an expression whose free variables are `x0_`, `x1_` and so on, unless the module lacks a name in it. */
  compile(text: string, freeCount: number): Evaluator | undefined {
    const key = `${freeCount} ${text}`;
    if (!this.#compiled.has(key)) {
      const locals = Array.from({ length: freeCount }, (_, i) => ({ name: `x${i}_`, arity: 0 }));
      const term = ifDefined(() => termOfText(this.claim, text, locals));
      this.#compiled.set(key, term && this.#compiler.value(term, locals));
    }
    return this.#compiled.get(key);
  }

  /** The state whose variables have these values in TLA+ syntax. Throws a `TlaError`. */
  stateOf(values: Readonly<Record<string, string>>): State {
    const { variables, atoms } = this.claim.modules;
    return variables.map(({ name }) => settled(parseValue(values[name] ?? '', atoms)));
  }

  /** The steps that change the state. */
  stepsFrom(state: State): Step[] {
    const found: Step[] = [];
    this.steps.successors(state, (action, next) => {
      if (next === state) return;
      const error = this.#failures.of(next);
      found.push({ action, name: this.steps.definitionOf(action).name, next: error ? state : next, error });
    });
    return found;
  }

  /** The first conjunct of the given claims that is not true in the state. They are all true in `satisfying`. */
  violatedIn(state: State, satisfying: State = []): Conjunct | undefined {
    const isKept = ({ term }: Conjunct): boolean =>
      satisfying.length > 0 && this.claim.variablesIn(term).every(({ slot }) => state[slot] === satisfying[slot]);
    return this.#goals.find(([goal, holds]) => !isKept(goal) && ifDefined(() => holds(state)) !== true)?.[0];
  }

  /** Why the evaluator has no value for a conjunct in the state, if that is so. */
  errorOf(goal: Conjunct, state: State): TlaError | undefined {
    try {
      this.#goals.find(([conjunct]) => conjunct === goal)?.[1](state);
      return undefined;
    } catch (error) {
      if (error instanceof TlaError) return error;
      throw error;
    }
  }

  satisfiesConstraints(state: State): boolean {
    return this.#constraints.every((holds) => ifDefined(() => holds(state)) === true);
  }

  #initialStates(): State[] {
    const conjuncts = termsOf(this.claim.spec.init);
    const { span } = conjuncts[0] as Term;
    const states: State[] = [];
    const generate = this.#compiler.generator(formOf('and', conjuncts, span), true, 'Init');
    generate([], (state) => states.push(state) >= initialStatesMax);
    if (states.length > 0) return states;
    throw new TlaError(
      span,
      'no state of the small model satisfies the initial predicate; correct it, or give other constants in a .cfg file',
    );
  }
}
