/**
 * Connects a spec to the progress of its own check: the statistics of `TLCGet`, the registers, and the position in a
 * log. TLC evaluates each step once. This model checker repeats some, so the monitor makes a repetition see the same
 * values.
 */

import type { SuccessorModel } from '../../checks/explorer/model.js';
import type { State } from '../compiler/emitter.js';
import type { Runtime } from '../runtime/runtime.js';
import { hashA } from '../values/hash.js';
import type { Value } from '../values/value.js';
import { fingerprintOf } from './key.js';
import { LogProgress } from './log-progress.js';
import type { Spec } from './spec.js';

type Successors = SuccessorModel<State, number>['successors'];

const idOf = (state: State): string => fingerprintOf(state).join();

export class Monitor {
  readonly log: LogProgress;
  readonly #runtime: Runtime;
  readonly #isWalk: boolean;
  /** The results of the register accesses of each step that made any. */
  readonly #tapes = new Map<string, Value[]>();
  readonly #initialBounds = new Map<State, boolean>();
  /** The length of the queue after each state was expanded, which is when TLC evaluates temporal formulas. */
  readonly #queues: Map<string, number> | undefined;
  #counts = { generated: 0, distinct: 0 };
  #starts = 0;
  #expanded = 0;
  #isExpanding = false;
  #diameter = 0;
  #distinctBefore = 0;

  constructor(spec: Spec) {
    this.#runtime = spec.compiler.shared.runtime;
    const { registers, inputs } = this.#runtime;
    this.log = new LogProgress(inputs);
    this.#isWalk = registers.config.mode === 'simulate';
    this.#queues = spec.config.sections.PROPERTY.length > 0 && !this.#isWalk ? new Map() : undefined;
    const startMs = performance.now();
    registers.statistics = () => ({
      generated: this.#isWalk ? this.#counts.distinct : this.#counts.generated,
      distinct: this.#counts.distinct,
      queue: this.#queues?.get(idOf(this.#runtime.state)) ?? this.#queueLength(),
      diameter: this.#diameter,
      duration: Math.floor((performance.now() - startMs) / 1_000),
      traces: this.#isWalk ? this.#starts : 0,
    });
  }

  start(counts: { readonly generated: number; readonly distinct: number }): void {
    this.#counts = counts;
    this.#starts++;
    this.#diameter ||= 1;
    if (!this.#isWalk) return;
    this.#tapes.clear();
    this.#initialBounds.clear();
    this.#runtime.seed = hashA(this.#runtime.seed);
  }

  expanded(state: State): boolean {
    const hasNewStates = this.#counts.distinct > this.#distinctBefore;
    this.#expanded++;
    this.#isExpanding = false;
    this.#diameter = Math.max(this.#diameter, (state.at(-1) as number) + Number(hasNewStates));
    this.#queues?.set(idOf(state), this.#queueLength());
    this.log.expanded(state, hasNewStates);
    return !this.#runtime.registers.wantsExit;
  }

  /** `successors`, with the same results and no further effects when a step is taken again. */
  steps(successors: Successors): Successors {
    const { registers } = this.#runtime;
    return (state, emit) => {
      if (!this.#isExpanding) this.#distinctBefore = this.#counts.distinct;
      this.#isExpanding = true;
      this.log.beginStep();
      // A copy misses the caches of state functions, so the step reads the log itself.
      this.#taped(idOf(state), () =>
        successors([...state], (action, next) =>
          registers.withTape(undefined, () => this.log.aside(() => emit(action, next))),
        ),
      );
    };
  }

  /** Evaluates the constraints of an initial state only once in a search, or in a walk. */
  once(initial: State, within: (state: State) => boolean): boolean {
    const isWithin = this.#initialBounds.get(initial) ?? within(initial);
    this.#initialBounds.set(initial, isWithin);
    return isWithin;
  }

  #taped<T>(id: string, work: () => T): T {
    const tape = this.#tapes.get(id) ?? [];
    const result = this.#runtime.registers.withTape(tape, work);
    if (tape.length > 0) this.#tapes.set(id, tape);
    return result;
  }

  #queueLength(): number {
    return this.#isWalk ? 0 : Math.max(0, this.#counts.distinct - this.#expanded - Number(this.#isExpanding));
  }
}
