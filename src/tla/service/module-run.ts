/** One behavior of a module, which a link extends action by action and compares with the protocol's states. */
import type { Violation } from '../../spec/check.js';
import type { Generator } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import { levels } from '../modules/facts.js';
import { substituted } from '../modules/substitute.js';
import { type Term, valueTerm } from '../modules/terms.js';
import { excerptOf, placeOf, TlaError } from '../syntax/source.js';
import { isSame } from '../values/compare.js';
import { isMember } from '../values/sets.js';
import { brief, show } from '../values/show.js';
import type { Value } from '../values/value.js';
import { fromJavaScript } from './from-javascript.js';
import type { LoadedModule } from './loaded-module.js';

/** A behavior of a proved module. If a call fails, it ends the check, and the protocol step is reported. */
export interface ModuleRun {
  /** Takes one step of the module's `Next`: the named action, whose arguments must determine the next state. */
  take(action: string, ...args: readonly unknown[]): void;
  /** Checks that a variable or an operator of the module has this value in the current state. */
  expect(name: string, args: readonly unknown[], value: unknown): void;
  /** Checks that a variable or an operator of the module is a set with this element in the current state. */
  expectIn(name: string, args: readonly unknown[], element: unknown): void;
}

/** The module does not allow what the protocol did. */
export class Refusal extends Error {
  readonly evidence: Violation['evidence'];

  constructor(reason: string, evidence: Violation['evidence']) {
    super(reason);
    this.evidence = evidence;
  }
}

/** The first two different states that `generate` finds. */
const firstStates = (generate: Generator, state: State, args?: readonly Value[]): readonly State[] => {
  const found: State[] = [];
  const isNew = (next: State): boolean =>
    found.every((known) => known.some((value, i) => !isSame(value as Value, next[i] as Value)));
  generate(state, (next) => isNew(next) && found.push(next) === 2, args);
  return found;
};

const onlyInitialState = (module: LoadedModule): State => {
  const [state, other] = firstStates(module.initialStates, []);
  if (state !== undefined && other === undefined) return state;
  throw new TlaError(
    module.behavior.init.span,
    state === undefined
      ? 'no state satisfies this initial predicate; change the constants'
      : 'several states satisfy this initial predicate; pass one as the second argument of start',
  );
};

/** The leading conjuncts of an action that read only the current state, as far as they are unconditional. */
const guardsOf = (module: LoadedModule, term: Term): readonly Term[] => {
  const { analysis } = module.spec;
  if (analysis.of(term).level <= levels.state) return [term];
  const within = (): readonly Term[] => term.args.flatMap((arg) => guardsOf(module, arg));
  if (term.kind === 'and' || (term.kind === 'or' && term.args.length === 1)) return within();
  if (term.kind === 'let') return within().map((guard) => ({ ...term, args: [guard], span: guard.span }));
  if (term.kind !== 'call' || term.operator.body === undefined || analysis.isRecursive(term.operator)) return [];
  return guardsOf(module, analysis.inlined(term));
};

/** A `ModuleRun` whose methods throw a `Refusal`, or a `TlaError` for a mistake in the link. */
export class FollowedRun implements ModuleRun {
  readonly #module: LoadedModule;
  readonly #onCall: () => void;
  #state: State;

  constructor(module: LoadedModule, init: object | undefined, onCall: () => void) {
    this.#onCall = onCall;
    this.#module = module;
    this.#state = init === undefined ? onlyInitialState(module) : module.initialStateOf(init);
  }

  take(action: string, ...args: readonly unknown[]): void {
    this.#onCall();
    const module = this.#module;
    const values = module.argumentsOf(action, args);
    const successors = module.successors(action);
    const { span } = module.operator(action);
    if (successors === undefined)
      throw new TlaError(span, `the next-state action never takes ${action}; add it there, so that it is proved`);
    const [next, other] = firstStates(successors, this.#state, values);
    if (other !== undefined)
      throw new TlaError(span, `${this.#call(action, args)} has several next states; make each choice a parameter`);
    if (next === undefined)
      throw new Refusal(`${this.#call(action, args)} is not enabled`, this.#falseGuard(action, values));
    this.#state = next;
  }

  expect(name: string, args: readonly unknown[], value: unknown): void {
    this.#compare(name, args, value, isSame, 'differs');
  }

  expectIn(name: string, args: readonly unknown[], element: unknown): void {
    this.#compare(name, args, element, isMember, 'lacks an element');
  }

  #compare(
    name: string,
    args: readonly unknown[],
    expected: unknown,
    agree: (ofProtocol: Value, ofModule: Value) => boolean,
    problem: string,
  ): void {
    this.#onCall();
    const ofProtocol = fromJavaScript(expected, this.#module.spec.modules.atoms, `the value for ${name}`);
    const ofModule = this.#module.evaluate(name, args, this.#state);
    if (agree(ofProtocol, ofModule)) return;
    const shown = agree === isSame ? show : brief;
    throw new Refusal(`${this.#call(name, args)} ${problem}`, { module: shown(ofModule), protocol: show(ofProtocol) });
  }

  #call(name: string, args: readonly unknown[]): string {
    return args.length === 0 ? name : `${name}(${this.#module.argumentsOf(name, args).map(brief).join(', ')})`;
  }

  #falseGuard(name: string, values: readonly Value[]): Violation['evidence'] {
    const action = this.#module.action(name);
    if (action === undefined) return {};
    const args = values.map((value) => valueTerm(value, action.term.span));
    const guard = guardsOf(this.#module, substituted(action.term, action.witnesses, args)).find(
      (term) => this.#module.spec.compiler.value(term)(this.#state) === false,
    );
    return guard === undefined ? {} : { conjunctAt: placeOf(guard.span), conjunct: excerptOf(guard.span).join('\n') };
  }
}
