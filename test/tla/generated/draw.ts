/** Generates random models. */
import type { Choices } from './choices.js';
import {
  apply,
  type Fairness,
  type Model,
  type NamedAction,
  type Scalar,
  type Tree,
  type Variable,
  visible,
} from './model.js';

/** What a formula may mention. */
interface Scope {
  readonly numbers: readonly string[];
  readonly processes: readonly string[];
  /** The variables whose next value is known. */
  readonly primed: readonly Scalar[];
  readonly allowsEnabled: boolean;
}

const ofState: Scope = { numbers: [], processes: [], primed: [], allowsEnabled: false };
const ofProcess: Scope = { ...ofState, processes: ['p'] };

const literal = (value: number): Tree => ({ kind: 'number', value });
const variable = (name: Scalar): Tree => ({ kind: 'variable', name });
const ghostIsZero = apply('=', variable('g'), literal(0));

class Generator {
  readonly #random: Choices;
  readonly #isForProver: boolean;
  readonly #hasGhost: boolean;
  readonly #hasAssertions: boolean;
  #boundNames = 0;

  constructor(random: Choices, isForProver: boolean) {
    this.#random = random;
    this.#isForProver = isForProver;
    this.#hasGhost = this.#checkerFeature(0.3);
    this.#hasAssertions = this.#checkerFeature(0.15);
  }

  model(): Model {
    const random = this.#random;
    const claim = random.oneOf(
      this.#isForProver ? 'liveness' : 'initial',
      'invariant',
      'step',
      'liveness',
      'liveness',
      'liveness',
    );
    const order = (): readonly Variable[] => random.oneOf(visible, ['y', 'f', 'x'], ['f', 'x', 'y']);
    const bound = this.#checkerFeature(0.25) ? apply('or', this.#test(ofState), this.#test(ofState)) : undefined;
    return {
      initial: { x: [random.int(0, 2), random.int(0, 2)], y: [random.int(0, 2), random.int(0, 2)] },
      actions: Array.from({ length: 3 }, () => this.#action(ofProcess, order(), 2)),
      fairness: Array.from({ length: claim === 'liveness' ? random.int(1, 3) : 0 }, () => this.#fairness(ofProcess)),
      claim,
      property: this.#property(claim),
      constraint: this.#hasGhost ? apply('and', ghostIsZero, bound ?? ghostIsZero) : bound,
      actionConstraint: this.#checkerFeature(0.2) ? this.#test({ ...ofState, primed: ['x', 'y'] }) : undefined,
      hasView: this.#hasGhost && random.chance(0.7),
      hasSymmetry: claim !== 'liveness' && this.#checkerFeature(0.3),
      checksDeadlock: this.#checkerFeature(0.15),
    };
  }

  /** Decides on a feature that only the model checker has. */
  #checkerFeature(probability: number): boolean {
    return !this.#isForProver && this.#random.chance(probability);
  }

  #property(claim: Model['claim']): Tree {
    const scope = { ...ofState, allowsEnabled: !this.#isForProver || claim === 'liveness' };
    if (claim === 'initial') return this.#test(scope);
    if (claim === 'invariant')
      return apply('or', this.#test(scope, 2), this.#hasGhost ? ghostIsZero : this.#test(scope));
    if (claim === 'step') return this.#step('square', scope);
    return this.#isForProver ? this.#progress(scope) : this.#temporal(scope, true);
  }

  #xOrY(): Tree {
    return variable(this.#random.oneOf('x', 'y'));
  }

  #number(scope: Scope, mayNest = false): Tree {
    const random = this.#random;
    return random.either<Tree>(
      () => literal(random.int(0, 2)),
      () => this.#xOrY(),
      scope.numbers.length > 0 && (() => ({ kind: 'bound', name: random.pick(scope.numbers) })),
      scope.processes.length > 0 && (() => ({ kind: 'entry', process: random.pick(scope.processes) })),
      scope.primed.length > 0 && (() => apply('prime', variable(random.pick(scope.primed)))),
      mayNest && (() => apply('plus', this.#number(scope), this.#number(scope))),
      mayNest && (() => apply('plus', this.#xOrY(), literal(1))),
      mayNest && (() => apply('if', this.#test(scope, 0), this.#number(scope), this.#number(scope))),
    );
  }

  #quantified(kind: 'all' | 'some', scope: Scope, bodyIn: (inner: Scope) => Tree): Tree {
    const name = `n${this.#boundNames++}`;
    const domain = this.#random.oneOf('numbers', 'processes');
    return { kind, name, domain, body: bodyIn({ ...scope, [domain]: [...scope[domain], name] }) };
  }

  #test(scope: Scope, depth = 1): Tree {
    const random = this.#random;
    const mayNest = depth > 0;
    const part = (inner = scope): Tree => this.#test(inner, depth - 1);
    return random.either<Tree>(
      () => apply(random.oneOf('=', '#', '#', '<='), this.#xOrY(), this.#number(scope)),
      () => apply(random.oneOf('=', '#', '<='), this.#number(scope, mayNest), this.#number(scope)),
      mayNest && (() => apply(random.oneOf('and', 'or', 'or', 'implies'), part(), part())),
      mayNest && (() => apply('not', part())),
      mayNest && (() => this.#quantified(random.oneOf('all', 'some'), scope, part)),
      mayNest && scope.allowsEnabled && (() => this.#enabled(scope)),
    );
  }

  #enabled(scope: Scope): Tree {
    const action = this.#namedAction(scope);
    return apply(
      'enabled',
      this.#random.chance(0.5) ? action : { kind: 'angle', action, subscript: this.#subscript() },
    );
  }

  #subscript(): readonly Variable[] {
    return this.#random.oneOf(visible, visible, visible, ['x'], ['y'], ['x', 'f']);
  }

  #namedAction({ processes }: Scope): NamedAction {
    const random = this.#random;
    const process = processes.length > 0 && random.chance(0.6) ? random.pick(processes) : undefined;
    return { kind: 'action', index: random.int(0, 2), process };
  }

  #guard(scope: Scope): Tree {
    if (!this.#hasAssertions || this.#random.chance(0.5)) return this.#test(scope);
    const assertion = (inner = scope): Tree => apply('assert', apply('or', this.#test(inner, 0), this.#test(inner, 0)));
    return this.#random.either(
      assertion,
      () => this.#quantified('some', scope, assertion),
      () => apply('or', this.#test(scope, 0), assertion()),
    );
  }

  #update(scope: Scope, name: Variable): Tree {
    const random = this.#random;
    if (random.chance(0.4)) return { kind: 'keep', name };
    const value = this.#number(scope, true);
    if (name === 'f') return { kind: 'assignEntry', process: random.pick(scope.processes), value };
    return { kind: 'assign', name, choices: random.chance(0.75) ? [value] : [value, this.#number(scope)] };
  }

  /** An action that assigns the `open` variables in order, and then g. */
  #action(scope: Scope, open: readonly Variable[], depth: number): Tree {
    const [first, ...later] = open;
    if (first === undefined)
      return { kind: 'assign', name: 'g', choices: [literal(this.#hasGhost ? this.#random.oneOf(0, 0, 1) : 0)] };
    const afterFirst = first === 'f' ? scope : { ...scope, primed: [...scope.primed, first] };
    const assigning = (): Tree => apply('and', this.#update(scope, first), this.#action(afterFirst, later, depth));
    if (depth === 0 || this.#random.chance(0.3)) return assigning();
    const branch = (inner = scope): Tree => this.#action(inner, open, depth - 1);
    if (this.#random.chance(0.4)) return apply('and', this.#guard(scope), branch());
    return this.#random.either<Tree>(
      () => apply('or', branch(), branch()),
      () => apply('if', this.#test(scope), branch(), branch()),
      () => this.#quantified('some', scope, branch),
    );
  }

  #fairness(scope: Scope): Fairness {
    return {
      kind: this.#random.oneOf('WF', 'WF', 'SF'),
      action: this.#namedAction(scope),
      subscript: this.#subscript(),
    };
  }

  #step(kind: 'angle' | 'square', scope: Scope): Tree {
    const action = this.#random.either<Tree>(
      () => this.#namedAction(scope),
      () => this.#test({ ...scope, allowsEnabled: false, primed: ['x', 'y'] }),
      () => apply('implies', this.#test(scope, 0), apply('prime', this.#test(scope))),
      () => apply('or', this.#namedAction(scope), this.#namedAction(scope)),
    );
    return { kind, action, subscript: this.#subscript() };
  }

  /** The forms that the prover supports. */
  #progress(scope: Scope): Tree {
    return this.#random.either(
      () => apply('leadsTo', this.#test(scope), this.#test(scope)),
      () => apply('always', apply('eventually', this.#test(scope))),
      () => apply('eventually', this.#test(scope)),
    );
  }

  #temporal(scope: Scope, mayNest: boolean): Tree {
    const random = this.#random;
    if (random.chance(0.2)) return this.#progress(scope);
    const part = (inner = scope): Tree => this.#temporal(inner, false);
    return random.either<Tree>(
      () => this.#fairness(scope),
      () => apply('always', this.#test(scope)),
      () => apply('eventually', apply('always', this.#test(scope))),
      () => apply('always', apply('eventually', this.#step('angle', scope))),
      () => apply('eventually', apply('always', this.#step('square', scope))),
      mayNest && (() => apply(random.oneOf('and', 'or', 'implies'), part(), part())),
      mayNest && (() => apply('implies', this.#fairness(scope), this.#progress(scope))),
      mayNest && (() => apply('not', part())),
      mayNest && (() => apply('if', this.#test(scope, 0), part(), part())),
      mayNest && (() => apply('always', apply('implies', this.#test(scope), apply('always', this.#test(scope))))),
      mayNest && (() => this.#quantified(random.oneOf('all', 'some'), scope, part)),
    );
  }
}

/**
 * Lets the first action flip x between 0 and 1, and the others wait for x = 1. Weak and strong fairness of the
 * second action then differ, which they hardly ever do by chance.
 */
export const withFlickeringGuard = (model: Model): Model => {
  const isOpen = apply('=', variable('x'), literal(1));
  const flip = (['y', 'f', 'g'] as const).reduce<Tree>((action, name) => apply('and', action, { kind: 'keep', name }), {
    kind: 'assign',
    name: 'x',
    choices: [apply('if', isOpen, literal(0), literal(1))],
  });
  return {
    ...model,
    actions: [flip, ...model.actions.slice(1).map((action) => apply('and', isOpen, action))],
    fairness: [0, 1].map((index) => ({
      kind: 'WF',
      action: { kind: 'action', index, process: undefined },
      subscript: visible,
    })),
  };
};

export const drawModel = (random: Choices, tool: 'model checker' | 'prover'): Model =>
  new Generator(random, tool === 'prover').model();
