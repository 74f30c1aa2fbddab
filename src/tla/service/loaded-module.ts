/** A module with values for its constants, whose operators and actions are evaluated on JavaScript values. */
import { showValue } from '../../refinement/values/index.js';
import type { Evaluator, Generator } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import type { Formulas } from '../meaning/comparison.js';
import { type Behavior, behaviorOf } from '../model/behavior.js';
import type { Override } from '../model/config.js';
import { operatorNamed } from '../model/overrides.js';
import { loadSpec, type Spec } from '../model/spec.js';
import { constantAs } from '../model/temporal.js';
import { counted } from '../modules/references.js';
import type { TranslationOptions } from '../modules/stored-translations.js';
import { callOf, localTerm, type Operator, type Term } from '../modules/terms.js';
import { Source, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import type { Atoms } from '../values/atoms.js';
import { asBoolean } from '../values/expect.js';
import type { Value } from '../values/value.js';
import { constantFromJavaScript, fromJavaScript } from './from-javascript.js';
import { type WitnessedAction, witnessedAction } from './witnesses.js';

/** How a module is loaded. `TlaServiceOptions` describes the fields. */
export interface ModuleOptions extends Pick<TranslationOptions, 'refreshes'> {
  readonly constants?: Readonly<Record<string, unknown>>;
  readonly configText?: string;
  readonly libraries?: readonly string[] | undefined;
}

const nameOf = (text: string): Name => ({
  text,
  span: { source: new Source('the options of the service', text), start: 0, end: text.length },
});

/** The values of constants, in the form that `loadSpec` takes. */
export const overridesOf =
  (constants: Readonly<Record<string, unknown>>) =>
  (atoms: Atoms): readonly Override[] =>
    Object.entries(constants).map(([text, value]) => ({
      name: nameOf(text),
      module: undefined,
      replacement: { value: constantFromJavaScript(value, atoms, text) },
    }));

export const memoized = <A>(make: (name: string) => A): ((name: string) => A) => {
  const made = new Map<string, A>();
  return (name) => {
    if (!made.has(name)) made.set(name, make(name));
    return made.get(name) as A;
  };
};

/** Compiles each operator at its first use. Every method may throw a `TlaError`. */
export class LoadedModule {
  readonly spec: Spec;
  readonly behavior: Behavior;
  readonly #states = new WeakMap<object, State>();
  #initialStates: Generator | undefined;

  readonly operator = memoized((name): Operator => operatorNamed(this.spec.modules, nameOf(name)));

  readonly #evaluator = memoized((name): Evaluator => {
    const operator = this.operator(name);
    const { parameters, span } = operator;
    const args = parameters.map((local) => localTerm(local, span));
    return this.spec.compiler.value(callOf(operator, args, span), parameters);
  });

  /** The part of the next-state action that takes the named action, if there is one. */
  readonly action = memoized((name): WitnessedAction | undefined =>
    witnessedAction(this.spec, this.behavior.next, this.operator(name)),
  );

  /** Tests a step against `action(name)`. */
  readonly stepTest = memoized((name): Evaluator | undefined => {
    const action = this.action(name);
    return action && this.spec.compiler.value(action.term, action.witnesses);
  });

  /** Finds the successors by `action(name)`. */
  readonly successors = memoized((name): Generator | undefined => {
    const action = this.action(name);
    return action && this.spec.compiler.generator(action.term, false, name, action.witnesses);
  });

  /** Throws if the module has a mistake, or if the constants break an assumption. */
  constructor(path: string, options: ModuleOptions) {
    const { constants = {}, configText = 'SPECIFICATION Spec', libraries, refreshes } = options;
    const settings = { configText, libraries, refreshes, isLenient: true };
    this.spec = loadSpec(path, settings, overridesOf(constants));
    const behavior = behaviorOf(this.spec);
    if (behavior === undefined)
      throw new TlaError(undefined, 'configText names no behavior; add SPECIFICATION, or both INIT and NEXT');
    this.behavior = behavior;
    for (const assumption of this.spec.modules.assumptions)
      if (!constantAs(this.spec, assumption, asBoolean))
        throw new TlaError(assumption.span, 'this assumption is false; change the constants');
  }

  get initialStates(): Generator {
    this.#initialStates ??= this.spec.compiler.generator(this.behavior.init, true, 'Init');
    return this.#initialStates;
  }

  /** `values` has one field for each variable. */
  stateOf(values: object): State {
    const { variables, atoms } = this.spec.modules;
    const state =
      this.#states.get(values) ??
      variables.map(({ name }) => fromJavaScript(Reflect.get(values, name), atoms, `the variable ${name}`));
    this.#states.set(values, state);
    return state;
  }

  /** Like `stateOf`, for values that must satisfy the initial predicate. */
  initialStateOf(values: object): State {
    const { init } = this.behavior;
    const state = this.stateOf(values);
    if (this.spec.compiler.predicate(init)(state)) return state;
    const sentence = `init is ${showValue(values)}; expected a state that satisfies this initial predicate`;
    throw new TlaError(init.span, sentence);
  }

  /** The named operator, for a comparison with that of another text. */
  formulasOfOperator(name: string): Formulas {
    const operator = this.operator(name);
    const { parameters: locals, span } = operator;
    const call = callOf(
      operator,
      locals.map((local) => localTerm(local, span)),
      span,
    );
    const lambda: Term = { kind: 'binder', form: 'lambda', patterns: [{ locals, isTuple: false }], args: [call], span };
    return { modules: this.spec.modules, lists: [[lambda]] };
  }

  /** The number of the operator's parameters, which must be one of `allowed`. */
  arityOf(name: string, allowed: readonly number[]): number {
    const { parameters, span } = this.operator(name);
    if (allowed.includes(parameters.length)) return parameters.length;
    throw new TlaError(span, `${name} takes ${counted(parameters.length)}; expected ${allowed.join(' or ')}`);
  }

  argumentsOf(name: string, args: readonly unknown[]): readonly Value[] {
    this.arityOf(name, [args.length]);
    return args.map((arg, i) => fromJavaScript(arg, this.spec.modules.atoms, `argument ${i + 1} of ${name}`));
  }

  evaluate(name: string, args: readonly unknown[], state: State, next?: State): Value {
    const values = this.argumentsOf(name, args);
    return this.#evaluator(name)(state, next, values);
  }

  test(name: string, args: readonly unknown[], state: State, next?: State): boolean {
    const result = this.evaluate(name, args, state, next);
    if (typeof result === 'boolean') return result;
    throw new TlaError(this.operator(name).span, `the value of ${name} is not a Boolean; expected TRUE or FALSE`);
  }
}
