/** A finite instance of a module, in which the model checker's evaluator takes steps and tests formulas. */
import type { Compiler, Evaluator } from '../../../compiler/compiler.js';
import type { State } from '../../../compiler/emitter.js';
import { parseConfig } from '../../../model/config.js';
import { Failures } from '../../../model/failures.js';
import { applyOverrides } from '../../../model/overrides.js';
import { Steps } from '../../../model/steps.js';
import { argOf, formOf, type Operator, type Term, valueTerm } from '../../../modules/terms.js';
import { type Source, TlaError } from '../../../syntax/source.js';
import { settled } from '../../../values/hash.js';
import { range } from '../../../values/ranges.js';
import { has } from '../../../values/sets.js';
import { FunctionValue, itemsOf, SetValue, type Value } from '../../../values/value.js';
import { type Claim, type Conjunct, termsBehind, termsOf } from '../../claim.js';
import { builtinOf } from '../../encoding/closure.js';
import { ConstantChooser, type Shapes } from './constants.js';
import { compilerFor, ifDefined, parseValue, termOfText } from './expressions.js';

/** Where a world's constants come from. Those that it does not give are chosen. */
export interface Setting {
  /** The text of a `.cfg` file. Only its constants and state constraints are used. */
  readonly config?: Source | undefined;
  /** Values in TLA+ syntax. */
  readonly constants?: Readonly<Record<string, string>>;
  /** If `Nat` must be enumerated, it goes at least this far. */
  readonly integersMax?: number;
  /** Added to the size of each set that is chosen. */
  readonly growth?: number;
}

/** A step of the spec. If it cannot be evaluated, it has an `error`, and `next` is its first state. */
export interface Step {
  readonly action: number;
  readonly name: string;
  readonly next: State;
  readonly error: TlaError | undefined;
}

const initialStatesMax = 5_000;

const isInfinite = (term: Term): boolean => ['Nat', 'Int'].includes(builtinOf(term) ?? '');

/** The integers in a value. */
export const integersIn = (value: Value): number[] => {
  if (value instanceof SetValue)
    return value.rule?.sizeMax === Number.POSITIVE_INFINITY ? [] : itemsOf(value).flatMap(integersIn);
  if (value instanceof FunctionValue) return value.values.flatMap(integersIn);
  return typeof value === 'number' ? [value] : [];
};

const define = (operator: Operator, value: Value): void => {
  operator.body = valueTerm(value, operator.span);
  operator.native = undefined;
};

/** Makes `Nat` and `Int` finite if the evaluator would have to enumerate one of them. */
const cutIntegers = (claim: Claim, least: number): void => {
  const { spec, invariant, safety } = claim;
  const domains = [...termsBehind(termsOf([...invariant, ...safety]))].flatMap((term) =>
    term.kind === 'binder' ? term.args.slice(0, -1) : [],
  );
  const terms = [...termsBehind([...termsOf([...spec.init, ...spec.next]), ...domains])];
  const numbers = terms.flatMap((term) => (term.kind === 'value' ? integersIn(term.value) : []));
  const top = Math.max(least, ...numbers.filter((n) => n <= 12));
  if (!terms.some(isInfinite)) return;
  for (const term of claim.terms)
    if (term.kind === 'call' && isInfinite(term))
      define(term.operator, range(term.operator.name === 'Nat' ? 0 : -1, top));
};

/** Gives values to the constants, and returns the state constraints. */
const configure = (claim: Claim, shapes: Shapes, setting: Setting): Term[] => {
  const { modules } = claim;
  const config = setting.config && parseConfig(setting.config, modules.atoms);
  const given = new Map(Object.entries(setting.constants ?? {}));
  const unset = claim.constants.filter(
    ({ name }) => !config?.overrides.some((override) => override.name.text === name),
  );
  // `applyOverrides` refuses a constant without a value, and the missing ones are chosen only after it.
  for (const constant of unset) define(constant, 0);
  applyOverrides(modules, config?.overrides ?? []);
  for (const constant of unset) {
    const text = given.get(constant.name);
    constant.body = undefined;
    if (text !== undefined) define(constant, parseValue(text, modules.atoms));
  }
  for (const term of claim.terms)
    if (
      term.kind === 'call' &&
      term.operator.body?.kind === 'unsupported' &&
      term.operator.body.unbounded?.form === 'choose'
    )
      define(term.operator, modules.atoms.modelValue(term.operator.name));
  const { growth = 0, integersMax = 3 + growth } = setting;
  const hasInfiniteDomain = [...termsBehind(termsOf(claim.assumptions))].some(
    (term) => term.kind === 'functionSet' && [...termsBehind([argOf(term, 0)])].some(isInfinite),
  );
  if (hasInfiniteDomain) cutIntegers(claim, integersMax);
  new ConstantChooser(claim, shapes, growth).choose();
  cutIntegers(claim, integersMax);
  return (config?.sections.CONSTRAINT ?? []).flatMap(({ text }) => ifDefined(() => termOfText(claim, text)) ?? []);
};

export class World {
  readonly claim: Claim;
  readonly initial: readonly State[];
  readonly steps: Steps;
  /** The values of the constants, and of `Nat` if it is finite. */
  readonly constants = new Map<string, Value>();
  readonly #compiler: Compiler;
  readonly #failures = new Failures();
  readonly #goals: readonly (readonly [Conjunct, Evaluator<boolean>])[];
  readonly #constraints: readonly Evaluator<boolean>[];
  readonly #compiled = new Map<string, Evaluator | undefined>();
  /** The finite sets of integers that replace infinite ones. */
  readonly #cuts: readonly SetValue[];

  /** It changes the claim's definitions. Throws a `TlaError`. */
  constructor(claim: Claim, shapes: Shapes, setting: Setting) {
    const infinite = claim.terms.flatMap((term) =>
      term.kind === 'call' &&
      term.args.length === 0 &&
      [...termsBehind([term])].some(isInfinite) &&
      claim.isConstant(term)
        ? [[term, term.operator.body] as const]
        : [],
    );
    const aboutIntegers = claim.assumptions.filter(({ term }) => [...termsBehind([term])].some(isInfinite));
    const constraints = configure(claim, shapes, setting);
    const compiler = compilerFor(claim);
    this.claim = claim;
    this.#compiler = compiler;
    for (const { term } of claim.assumptions.filter((one) => !aboutIntegers.includes(one)))
      if (ifDefined(() => compiler.constant(term)) === false)
        throw new TlaError(term.span, 'this assumption is false for the constants in the .cfg file; correct them');
    const replaced = infinite
      .filter(([{ operator }, body]) => operator.body !== body)
      .map(([{ operator }]) => operator);
    for (const { name, parameters } of [...claim.constants, ...replaced]) {
      const value = parameters.length === 0 ? this.constant(name) : undefined;
      if (value !== undefined) this.constants.set(name, value);
    }
    this.#cuts = replaced.flatMap(({ name }) => [this.constants.get(name)].filter((set) => set instanceof SetValue));
    this.#goals = [...claim.invariant, ...claim.safety].map((goal) => [goal, compiler.predicate(goal.term)]);
    this.#constraints = constraints.map((term) => compiler.predicate(term));
    const [init, next] = [termsOf(claim.spec.init), claim.spec.next.map(({ term }) => argOf(term, 0))];
    const { span } = init[0] as Term;
    this.steps = new Steps(
      { compiler },
      next.length === 1 ? (next[0] as Term) : formOf('and', next, span),
      this.#failures,
      () => true,
    );
    const initial: State[] = [];
    compiler.generator(formOf('and', init, span), true, 'Init')([], (state) => initial.push(state) >= initialStatesMax);
    if (initial.length === 0)
      throw new TlaError(
        span,
        'no state of the small model satisfies the initial predicate; correct it, or give other constants in a .cfg file',
      );
    this.initial = initial;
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

  /** The first conjunct of the given invariant or of the safety property that is not true in the state. */
  violatedIn(state: State): Conjunct | undefined {
    return this.#goals.find(([, holds]) => ifDefined(() => holds(state)) !== true)?.[0];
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

  /** Whether a step has produced a number that the small model lacks. A failure there says nothing about the module. */
  leavesBounds(before: State, after: State): boolean {
    const old = new Set(before.flatMap(integersIn));
    return after.flatMap(integersIn).some((n) => n >= 0 && !old.has(n) && this.#cuts.some((set) => !has(set, n)));
  }

  /** Whether the state holds the last number of the small model, so that a step may look beyond it. */
  touchesBounds(state: State): boolean {
    const top = Math.max(...state.flatMap(integersIn));
    return this.#cuts.some((set) => !has(set, top + 1));
  }
}
