/** The steps of a spec. An action is a number, which identifies one successor of a state and knows its name. */
import type { Generator } from '../compiler/compiler.js';
import type { State } from '../compiler/emitter.js';
import type { Term } from '../modules/terms.js';
import type { Span } from '../syntax/source.js';
import { show } from '../values/show.js';
import type { Constraints } from './constraints.js';
import { type Failures, marks } from './failures.js';
import type { Spec } from './spec.js';

const isIdentical = (a: State, b: State): boolean => {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
};

export class Steps {
  readonly #spec: Pick<Spec, 'compiler'>;
  readonly #failures: Failures;
  readonly #next: Generator;
  readonly #allows: Constraints['allows'];
  /** The number of named actions. The n-th successor by the action `index` is `index + n * count`. */
  readonly #count: number;

  constructor(spec: Pick<Spec, 'compiler'>, next: Term, failures: Failures, allows: Constraints['allows']) {
    const { compiler } = spec;
    this.#spec = spec;
    this.#failures = failures;
    this.#next = compiler.generator(next, false, 'Next');
    this.#count = compiler.shared.actions.length;
    this.#allows = allows;
  }

  readonly successors = (state: State, emit: (action: number, next: State) => void): void => {
    const { probe } = this.#spec.compiler.shared;
    const seen: number[] = [];
    for (let i = 0; i < this.#count; i++) seen.push(0);
    const action = (): number => probe.index + this.#count * (seen[probe.index] as number)++;
    probe.index = 0;
    try {
      this.#next(state, (found) => {
        // The model checker need not fingerprint a successor that is the state itself.
        const next = isIdentical(state, found) ? state : found;
        emit(action(), this.#allows(state, next) ? next : [...next, marks.excluded]);
        return false;
      });
    } catch (error) {
      const failed = [...state, marks.failed];
      this.#failures.add(failed, error);
      emit(action(), failed);
    }
  };

  /** As in TLC, a step that changes nothing is a step, so its state is no deadlock. */
  readonly hasStep = (state: State): boolean => this.#next(state, () => true);

  definitionOf(action: number): { readonly name: string; readonly span: Span } {
    return this.#spec.compiler.shared.actions[action % this.#count] as { name: string; span: Span };
  }

  /** The name of the action with its arguments, which are found by taking the step again. */
  describe(state: State, action: number): string {
    return this.describeAll(state, (taken) => taken === action).get(action) ?? this.definitionOf(action).name;
  }

  /** The same for every wanted action from the state. */
  describeAll(state: State, isWanted: (action: number) => boolean): Map<number, string> {
    const { probe, runtime } = this.#spec.compiler.shared;
    const names = new Map<number, string>();
    const argumentOf = (arg: (typeof probe.args)[number]): string => {
      try {
        return show(typeof arg === 'function' ? arg() : arg);
      } catch {
        // The step itself did not need this argument, or failed on it.
        return '_';
      }
    };
    const { print } = runtime;
    runtime.print = () => undefined;
    probe.isTracing = true;
    this.successors(state, (taken) => {
      if (!isWanted(taken)) return;
      const args = probe.args.map(argumentOf);
      names.set(taken, this.definitionOf(taken).name + (args.length === 0 ? '' : `(${args.join(', ')})`));
    });
    probe.isTracing = false;
    runtime.print = print;
    return names;
  }
}
