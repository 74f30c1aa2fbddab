/** Evaluates a model's formulas and actions. It shares no code with the product, and never reads TLA+. */
import {
  type Application,
  type Bindings,
  domains,
  type Model,
  operandsOf,
  type Process,
  type State,
  type Tree,
  type Variable,
} from './model.js';

export const keyOf = ({ x, y, a, b, g }: State): string => [x, y, a, b, g].join();

const knownStates = new Map<string, State>();

/** The one object that stands for this state, so that sets and `includes` work. */
export const interned = (state: State): State => {
  const known = knownStates.get(keyOf(state)) ?? state;
  knownStates.set(keyOf(state), known);
  return known;
};

const changes = (subscript: readonly Variable[], from: State, to: State): boolean =>
  subscript.some((name) => (name === 'f' ? from.a !== to.a || from.b !== to.b : from[name] !== to[name]));

interface Step {
  readonly index: number;
  readonly process: Process;
  readonly to: State;
}

export class Evaluator {
  readonly #actions: readonly Tree[];
  readonly #steps = new Map<State, readonly Step[]>();
  readonly #failing = new Set<State>();

  constructor({ actions }: Model) {
    this.#actions = actions;
  }

  stepsFrom(from: State): readonly Step[] {
    const stepsOf = (action: Tree, index: number): Step[] =>
      domains.processes.flatMap((process) =>
        this.#run(action, from, from, { p: process }).map((to) => ({ index, process, to: interned(to) })),
      );
    const steps = this.#steps.get(from) ?? this.#actions.flatMap(stepsOf);
    this.#steps.set(from, steps);
    return steps;
  }

  successors(from: State): State[] {
    return [...new Set(this.stepsFrom(from).map(({ to }) => to))];
  }

  failsAssertion(state: State): boolean {
    this.stepsFrom(state);
    return this.#failing.has(state);
  }

  holds(tree: Tree, from: State, to = from, bindings: Bindings = {}): boolean {
    return this.#value(tree, from, to, bindings) === true;
  }

  #value(tree: Tree, from: State, to: State, bindings: Bindings): number | boolean {
    switch (tree.kind) {
      case 'number':
        return tree.value;
      case 'variable':
        return from[tree.name];
      case 'bound':
        return bindings[tree.name] as number;
      case 'entry':
        return from[bindings[tree.process] as Process];
      case 'all':
      case 'some': {
        const results = domains[tree.domain].map((value) =>
          this.holds(tree.body, from, to, { ...bindings, [tree.name]: value }),
        );
        return tree.kind === 'all' ? !results.includes(false) : results.includes(true);
      }
      case 'action':
        return this.stepsFrom(from)
          .filter(({ process }) => tree.process === undefined || process === bindings[tree.process])
          .some((step) => step.index === tree.index && step.to === to);
      case 'angle':
        return changes(tree.subscript, from, to) && this.holds(tree.action, from, to, bindings);
      case 'square':
        return !changes(tree.subscript, from, to) || this.holds(tree.action, from, to, bindings);
      case 'apply':
        return this.#applied(tree, from, to, bindings);
      default:
        throw new Error(`${tree.kind} has no value in one step`);
    }
  }

  #applied(tree: Application, from: State, to: State, bindings: Bindings): number | boolean {
    const [first, second, third] = operandsOf(tree);
    const value = (operand: Tree) => this.#value(operand, from, to, bindings);
    switch (tree.operator) {
      case 'plus':
        return (Number(value(first)) + Number(value(second))) % 3;
      case '=':
        return value(first) === value(second);
      case '#':
        return value(first) !== value(second);
      case '<=':
        return value(first) <= value(second);
      case 'not':
        return !value(first);
      case 'and':
        return value(first) && value(second);
      case 'or':
        return value(first) || value(second);
      case 'implies':
        return !value(first) || value(second);
      case 'if':
        return value(first) ? value(second) : value(third);
      case 'prime':
        return this.#value(first, to, to, bindings);
      case 'enabled':
        return this.successors(from).some((next) => this.holds(first, from, next, bindings));
      default:
        throw new Error(`${tree.operator} has no value in one step`);
    }
  }

  /** All ways to complete the next state `to`. Every branch runs, so that each assertion counts. */
  #run(tree: Tree, from: State, to: State, bindings: Bindings): State[] {
    const value = (part: Tree): number => Number(this.#value(part, from, to, bindings));
    const run = (part: Tree, next = to): State[] => this.#run(part, from, next, bindings);
    if (tree.kind === 'keep') return [to];
    if (tree.kind === 'assign') return tree.choices.map((choice) => ({ ...to, [tree.name]: value(choice) }));
    if (tree.kind === 'assignEntry') return [{ ...to, [bindings[tree.process] as Process]: value(tree.value) % 2 }];
    if (tree.kind === 'some')
      return domains[tree.domain].flatMap((bound) =>
        this.#run(tree.body, from, to, { ...bindings, [tree.name]: bound }),
      );
    if (tree.kind === 'apply') {
      const [first, second, third] = operandsOf(tree);
      if (tree.operator === 'and') return run(first).flatMap((next) => run(second, next));
      if (tree.operator === 'or') return [...run(first), ...run(second)];
      if (tree.operator === 'if') return run(value(first) ? second : third);
      if (tree.operator === 'assert') {
        if (!value(first)) this.#failing.add(from);
        return [to];
      }
    }
    return value(tree) ? [to] : [];
  }
}
