/** Finds the first line of a log that no step matches. The line of a step is the furthest one that it reads. */

import type { State } from '../compiler/emitter.js';
import type { Inputs, LogPosition } from '../runtime/inputs.js';
import type { Value } from '../values/value.js';

/** Where every behavior got stuck. */
export interface UnmatchedLine {
  /** `path:line`. */
  readonly place: string;
  readonly entry: Value;
  /** A state in which the line was tried, if any step got as far as reading it. */
  readonly state: State | undefined;
}

export class LogProgress {
  readonly #inputs: Inputs;
  /** What the constraints and invariants of the successors read. It counts only if no step reads the log. */
  #aside: LogPosition | undefined;
  #stepsRead = false;
  #best: (LogPosition & { readonly state: State; readonly isMatched: boolean }) | undefined;

  constructor(inputs: Inputs) {
    this.#inputs = inputs;
  }

  beginStep(): void {
    this.#inputs.furthest = undefined;
  }

  /** Runs work that interrupts a step. */
  aside<T>(work: () => T): T {
    const { furthest } = this.#inputs;
    this.#inputs.furthest = this.#aside;
    const result = work();
    this.#aside = this.#inputs.furthest;
    this.#inputs.furthest = furthest;
    return result;
  }

  /** A line may take several steps, so the last state that reads it decides whether it was matched. */
  expanded(state: State, isMatched: boolean): void {
    this.#stepsRead ||= this.#inputs.furthest !== undefined;
    const read = this.#stepsRead ? this.#inputs.furthest : this.#aside;
    this.#aside = undefined;
    const best = this.#best;
    if (read === undefined || read.index < (best?.index ?? 0)) return;
    const isSiblingOfMatch =
      best?.isMatched === true && best.index === read.index && best.state.at(-1) === state.at(-1);
    if (!isSiblingOfMatch) this.#best = { ...read, state, isMatched };
  }

  /** `undefined` if no log was read, or if its last line was matched. */
  get unmatched(): UnmatchedLine | undefined {
    if (this.#best === undefined) return undefined;
    const { log, state, isMatched } = this.#best;
    const index = this.#best.index + Number(isMatched);
    const place = this.#inputs.placeOf({ log, index });
    return place === undefined
      ? undefined
      : { place, entry: log.values[index] as Value, state: isMatched ? undefined : state };
  }
}
