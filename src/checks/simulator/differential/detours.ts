/**
 * Differential tests ("detours"; McKeeman, 1998). A throwaway host is restored to a state from the run, and receives
 * packets that no correct peer would send. Its judge compares it with the protocol. This exercises guards against
 * faulty peers, which normal runs never reach. It does not show that a cluster tolerates such packets.
 */

import { Random } from '../../../platform/random.js';
import type { SystemDefinition } from '../../../refinement/definition.js';
import type { Transition } from '../../../refinement/host/transition.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { showValue } from '../../../refinement/values/index.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import type { Conduct, PassedStep } from '../checkers/conduct.js';
import { DifferentialTest, type Leg } from './differential-test.js';
import { HostInputs, type Starts } from './host-inputs.js';
import { ValueMutator } from './value-mutator.js';

export { encodedIfValid, type Leg } from './differential-test.js';

/** The point at which a differential test branches off the run, with helpers to generate its input. */
export interface Fork<T extends HostTypes> {
  readonly state: T['state'];
  /** The packet that the run's next protocol step consumed. */
  readonly packet: Packet<T['message']> | undefined;
  readonly random: Random;
  /** Mutates one part of a plain value. */
  readonly bent: <V>(value: V) => V;
}

/** Configures a system's differential tests. */
export interface Detours<T extends HostTypes> {
  /**
   * Creates the test hosts, so that wrappers around the run's hosts do not affect them. Needs `restore` unless
   * `generic` is set.
   */
  readonly definition: SystemDefinition<T>;
  /** Classifies protocol steps. Tests start before each kind equally often, however rare it is. */
  readonly kindOf: (step: T['step']) => string;
  /** Generates a test's input. Messages that violate their schema are dropped. */
  readonly draw: (fork: Fork<T>) => readonly Leg<T['message']>[];
  /**
   * Set by the default tests, which assume less. They start only between host steps, need no `restore`, skip the
   * system's own `conduct`, and accept an exception on input that makes the protocol throw too.
   */
  readonly generic?: boolean;
}

/** A seed offset. The tests have their own random stream, so they do not change the run. */
const apart = 2 ** 51;

/** The maximum number of sampled protocol steps per kind. */
const keptMax = 8;

/** A run gets one test per `stepsPerTest` host steps, up to `testsMax`. */
const stepsPerTest = 8;
const testsMax = 200;

/**
 * The largest amount that a generic test adds to a number. It is small because a host's work may grow with the number,
 * and a long step would be reported as hung.
 */
const genericLeap = 32;

const advice =
  "give host and protocol the same guard, or state a reason in the simulation's exceptions.differentialTests";

/** Characters of a test's input in evidence. */
const shownMax = 2_000;

/** A protocol step of the run, and how a host gets there. */
interface Kept<T extends HostTypes> extends Starts<T> {
  readonly transition: Transition<T>;
}

/** The differential tests of one run. */
export class DifferentialTests<T extends HostTypes> {
  readonly #detours: Detours<T>;
  readonly #conduct: Conduct<T> | undefined;
  readonly #constants: T['constants'];
  readonly #random: Random;
  readonly #kinds = new Map<string, { count: number; readonly kept: Kept<T>[] }>();
  readonly #inputs: HostInputs<T> | undefined;
  #steps = 0;

  constructor(
    detours: Detours<T>,
    conduct: Conduct<T> | undefined,
    constants: T['constants'],
    seed: number,
    libraries: readonly EndPoint[] = [],
  ) {
    this.#inputs = detours.generic === true ? new HostInputs(detours.definition, libraries) : undefined;
    this.#detours = detours;
    this.#conduct = conduct;
    this.#constants = constants;
    this.#random = new Random(apart + seed);
  }

  /** Observes an accepted host step. Keeps a reservoir sample of each kind of protocol step. */
  note(step: PassedStep<T>): void {
    const { transitions, nowMs } = step;
    const startAt = this.#inputs?.note(step);
    if (this.#inputs !== undefined && startAt === undefined) return;
    this.#steps++;
    for (const [index, transition] of transitions.entries()) {
      const name = this.#detours.kindOf(transition.step);
      const kind = this.#kinds.get(name) ?? { count: 0, kept: [] };
      this.#kinds.set(name, kind);
      const at = kind.count < keptMax ? kind.count : this.#random.int(0, kind.count);
      kind.count++;
      if (at >= keptMax) continue;
      const start = { me: transition.host, state: transition.before, nowMs, lead: [], along: [] };
      kind.kept[at] = { transition, start, ...startAt?.(index) };
    }
  }

  /** Runs the tests one at a time, and yields each verdict. */
  *verdicts(): Generator<Check, void> {
    const random = this.#random;
    const { definition, generic = false } = this.#detours;
    const { protocol } = definition.refinement;
    const kinds = [...this.#kinds.values()].map(({ kept }) => kept);
    const bender = new ValueMutator(random, generic ? genericLeap : undefined);
    for (const { transition } of kinds.flat()) bender.see(protocol.consumes(transition.step));
    const count = kinds.length === 0 ? 0 : Math.min(testsMax, this.#steps / stepsPerTest);
    for (let i = 0; i < count; i++) {
      const from = random.pick(random.pick(kinds));
      const { host, before: state, step } = from.transition;
      const packet = protocol.consumes(step);
      const legs = this.#detours.draw({ state, packet, random, bent: (value) => bender.bent(value) });
      const test = new DifferentialTest(definition, this.#constants, from.start, legs);
      const check = test.verdict(generic ? undefined : this.#conduct);
      if (E.isRight(check)) yield check;
      else if (generic && (test.protocolThrows() || this.#passesReplayed(from, legs))) yield holds;
      else {
        const { code, evidence } = check.left;
        const detour = { of: host, atMs: from.start.nowMs, detour: showValue(legs, shownMax), reportedAs: code };
        yield violated('DETOUR_DIFFERS', 'a host follows its protocol whatever it is sent', {
          ...detour,
          ...evidence,
          ...(generic && { advice }),
        });
      }
    }
  }

  #passesReplayed({ replayed }: Kept<T>, legs: readonly Leg<T['message']>[]): boolean {
    if (replayed === undefined) return false;
    return E.isRight(
      new DifferentialTest(this.#detours.definition, this.#constants, replayed(), legs).verdict(undefined),
    );
  }
}
