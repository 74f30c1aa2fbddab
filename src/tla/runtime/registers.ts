/** The mutable data behind `TLCGet` and `TLCSet`. */
import type { Value } from '../values/value.js';

/** The fields of `TLCGet("stats")`. */
export type Statistics = Readonly<Record<string, number>>;

export class Registers {
  readonly values = new Map<Value, Value>();
  /** The fields of `TLCGet("config")`. */
  config: Readonly<Record<string, string | number | boolean>> = {};
  statistics: () => Statistics = () => ({ generated: 0, distinct: 0, queue: 0, diameter: 0, duration: 0, traces: 0 });
  /** Whether the spec has evaluated `TLCSet("exit", TRUE)`. */
  wantsExit = false;
  #tape: Value[] | undefined;
  #position = 0;

  /** Reads or changes the mutable data, unless the result is on the current tape. */
  access(effect: () => Value): Value {
    if (this.#tape === undefined) return effect();
    const result = this.#tape[this.#position] ?? effect();
    this.#tape[this.#position++] = result;
    return result;
  }

  /**
   * Records the results of the accesses in `work` on `tape`, or replays those that it holds. The model checker takes
   * some steps again. Without the tape, a counter would count them twice, and a guard could lead to other successors.
   */
  withTape<T>(tape: Value[] | undefined, work: () => T): T {
    const [outer, position] = [this.#tape, this.#position];
    this.#tape = tape;
    this.#position = 0;
    try {
      return work();
    } finally {
      this.#tape = outer;
      this.#position = position;
    }
  }
}
