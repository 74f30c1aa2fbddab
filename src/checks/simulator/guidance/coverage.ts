/** The coverage of one run: which outcomes of actions and which abstract states it reached, and when. */
import type { Packet } from '../../../spec/packet.js';
import { type AbstractStep, hashOf, mix } from './abstraction.js';

/** Coverage hashes, each with the zero-based protocol step that first reached it. */
export type Features = readonly (readonly [hash: number, at: number])[];

/** The coverage of one run. */
export interface Coverage {
  /**
   * Each hashes an action and the kind of message that it consumed: alone, with one kind of message that it sent, or
   * with one field that it changed.
   */
  readonly outcomes: Features;
  /**
   * Each hashes either the modes of all nodes, or one changed field together with its node's mode. A mode is the values
   * of a node's booleans and enum-like strings.
   */
  readonly states: Features;
  /** Protocol steps before the faults healed. */
  readonly faultySteps: number;
}

/** Bounds the memory of a run whose states keep producing new field names or strings. */
const featuresMax = 20_000;

const note = (features: Map<number, number>, hash: number, at: number): void => {
  // Thirty bits make a small integer, which a map stores without allocating.
  const key = hash >>> 2;
  if (!features.has(key) && features.size < featuresMax) features.set(key, at);
};

type Tagged = Packet<{ readonly tag: string }>;

/** Collects the coverage of one run. */
export class CoverageRecorder {
  readonly #outcomes = new Map<number, number>();
  readonly #states = new Map<number, number>();

  /** Records the coverage of one protocol step. `at` is its position in the run. */
  add(at: number, action: string, consumed: Tagged | undefined, sends: readonly Tagged[], step: AbstractStep): void {
    const cause = mix(hashOf(action), hashOf(consumed?.message.tag ?? ''));
    note(this.#outcomes, cause, at);
    for (const { message } of sends) note(this.#outcomes, mix(cause, hashOf(message.tag)), at);
    for (const change of step.changes) {
      note(this.#outcomes, mix(cause, change), at);
      note(this.#states, mix(step.mode, change), at);
    }
    note(this.#states, step.clusterMode, at);
  }

  result(faultySteps: number): Coverage {
    return { outcomes: [...this.#outcomes], states: [...this.#states], faultySteps };
  }
}
