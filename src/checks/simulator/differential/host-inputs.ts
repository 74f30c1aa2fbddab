/**
 * Records the input of each host in a run, so that a generic differential test can bring a new host to the same point.
 */
import type { SystemDefinition } from '../../../refinement/definition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { PassedStep } from '../checkers/conduct.js';
import type { Leg, Start } from './differential-test.js';

/**
 * The maximum number of recorded steps per process: `replayed` if every test replays them, and `confirmed` if only a
 * failed test does.
 */
const stepsMax = { replayed: 48, confirmed: 4096 };

/** The inputs that bring a new host to one point of a run. */
export interface Starts<T extends HostTypes> {
  readonly start: Start<T>;
  /**
   * An alternative start that replays all input since the process began. A failure counts only if it also occurs from
   * this start. Otherwise it could be a false alarm: `restore` may omit state that `boot` resets, because a real host
   * always gets `boot` right after `restore`.
   */
  readonly replayed?: () => Start<T>;
}

interface Process<T extends HostTypes> {
  /** The state that it was restored to, if any. */
  readonly from: T['state'] | undefined;
  readonly legs: Leg<T['message']>[];
  state: T['state'];
  nowMs: number;
}

/** The inputs of one run. */
export class HostInputs<T extends HostTypes> {
  readonly #definition: SystemDefinition<T>;
  readonly #libraries: readonly EndPoint[];
  readonly #processes = new Map<EndPoint, Process<T>>();

  constructor(definition: SystemDefinition<T>, libraries: readonly EndPoint[]) {
    this.#definition = definition;
    this.#libraries = libraries;
  }

  /**
   * Records a step. Returns a function that maps a transition's index to the inputs that bring a new host to just
   * before that transition. Returns `undefined` if no differential test can start in this step.
   */
  note({ transitions, state, nowMs }: PassedStep<T>): ((index: number) => Starts<T>) | undefined {
    const [first] = transitions;
    if (first === undefined) return undefined;
    const { host: me, before } = first;
    const { protocol } = this.#definition.refinement;
    const received = (count: number): Leg<T['message']>['packets'] =>
      transitions
        .slice(0, count)
        .flatMap(({ step }) => protocol.consumes(step) ?? [])
        .filter(({ source }) => source !== me);
    const restored = (index: number): Start<T> => ({ me, state: before, nowMs, lead: [], along: received(index) });
    // A library never restarts, so `restore` need not work for it.
    const restores = this.#definition.restore !== undefined && !this.#libraries.includes(me);
    if (restores && protocol.boot === undefined) return (index) => ({ start: restored(index) });

    const known = this.#processes.get(me);
    const goesOn = known !== undefined && (known.state === before || !restores);
    const own: Process<T> = goesOn ? known : { from: known && before, legs: [], state, nowMs: 0 };
    this.#processes.set(me, own);
    own.state = state;
    const { length } = own.legs;
    if (length >= (restores ? stepsMax.confirmed : stepsMax.replayed)) return undefined;
    own.legs.push({ afterMs: Math.max(0, nowMs - own.nowMs), packets: received(transitions.length) });
    own.nowMs = Math.max(own.nowMs, nowMs);
    return (index) => {
      const replayed = (): Start<T> => ({ ...restored(index), state: own.from, lead: own.legs.slice(0, length) });
      return restores ? { start: restored(index), replayed } : { start: replayed() };
    };
  }
}
