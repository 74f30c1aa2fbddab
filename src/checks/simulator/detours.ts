/**
 * Detours: a host is put into a state that a run came by, and is handed what no right peer sends there. Its judge
 * compares it with its protocol, and then it is thrown away. So the guards of both against wrong peers meet, which no
 * run reaches (differential testing: McKeeman, 1998). Nothing is claimed of a cluster that believes such packets.
 */
import { StopNode } from '../../host/host.js';
import { PhasedStepIo } from '../../host/step/phased-step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import { Inbox } from '../../network/inbox.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import { HostJudge } from '../../refinement/host/host-judge.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import { type Check, holds, violated } from '../../spec/check.js';
import { UnsafeInteger } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import { Bender } from './bender.js';
import { type Conduct, ConductJudge, type PassedStep } from './conduct.js';
import { Random } from './random.js';

/** A part of a detour: time passes, and the host takes these packets, or a step without any. */
export interface Leg<M> {
  readonly afterMs?: number;
  readonly packets: readonly Omit<Packet<M>, 'target'>[];
}

/** Where a detour leaves the run, and what it is drawn with. */
export interface Fork<T extends HostTypes> {
  readonly state: T['state'];
  /** What the run's next protocol step consumed there. */
  readonly packet: Packet<T['message']> | undefined;
  readonly random: Random;
  /** A plain value with one part changed. */
  readonly bent: <V>(value: V) => V;
}

/** What a system says of its detours. */
export interface Detours<T extends HostTypes> {
  /** Whose hosts take them; it needs `restore`. Whoever watches or changes the hosts of a run does not meet these. */
  readonly definition: SystemDefinition<T>;
  /** Detours begin before each kind of protocol step equally often, however rare it is. */
  readonly kindOf: (step: T['step']) => string;
  /** Messages that their schema does not allow are left out. */
  readonly draw: (fork: Fork<T>) => readonly Leg<T['message']>[];
}

/** Above all seeds of campaigns: detours come from a source of their own, and shift no other choice. */
const apart = 2 ** 51;

/** Protocol steps that are kept of each kind. */
const keptMax = 8;

/** Host steps of a run for each of its detours, and detours of a run at most. */
const stepsPerDetour = 8;
const detoursMax = 200;

/** Packets of one leg, at most, and characters of a detour in evidence. */
const packetsMax = 256;
const shownMax = 2_000;

/** A protocol step of the run, and its host's clock then. */
interface Kept<T extends HostTypes> {
  readonly transition: Transition<T>;
  readonly nowMs: number;
}

/** The bytes of a value; `undefined` where its schema does not allow it. */
export const encodedIfValid = <V>({ encode }: Codec<V>, value: V): Uint8Array | undefined => {
  try {
    return encode(value);
  } catch {
    return undefined;
  }
};

/** The detours of one run. */
export class DetoursOfRun<T extends HostTypes> {
  readonly #detours: Detours<T>;
  readonly #conduct: Conduct<T> | undefined;
  readonly #constants: T['constants'];
  readonly #random: Random;
  readonly #kinds = new Map<string, { count: number; readonly kept: Kept<T>[] }>();
  #steps = 0;

  constructor(detours: Detours<T>, conduct: Conduct<T> | undefined, constants: T['constants'], seed: number) {
    this.#detours = detours;
    this.#conduct = conduct;
    this.#constants = constants;
    this.#random = new Random(apart + seed);
  }

  /** A step of host code was passed: of each kind of protocol step a uniform sample is kept. */
  note({ transitions, nowMs }: PassedStep<T>): void {
    this.#steps++;
    for (const transition of transitions) {
      const name = this.#detours.kindOf(transition.step);
      const kind = this.#kinds.get(name) ?? { count: 0, kept: [] };
      this.#kinds.set(name, kind);
      const at = kind.count < keptMax ? kind.count : this.#random.int(0, kind.count);
      kind.count++;
      if (at < keptMax) kind.kept[at] = { transition, nowMs };
    }
  }

  /** Takes them one by one, and yields the verdict on each. */
  *verdicts(): Generator<Check, void> {
    const random = this.#random;
    const { protocol } = this.#detours.definition.refinement;
    const kinds = [...this.#kinds.values()].map(({ kept }) => kept);
    const bender = new Bender(random);
    for (const { transition } of kinds.flat()) bender.see(protocol.consumes(transition.step));
    const count = kinds.length === 0 ? 0 : Math.min(detoursMax, this.#steps / stepsPerDetour);
    for (let i = 0; i < count; i++) {
      const from = random.pick(random.pick(kinds));
      const { host, before: state, step } = from.transition;
      const packet = protocol.consumes(step);
      const legs = this.#detours.draw({ state, packet, random, bent: (value) => bender.bent(value) });
      const check = this.#guarded(from, legs);
      if (E.isRight(check)) yield check;
      else {
        const { code, evidence } = check.left;
        const detour = { of: host, atMs: from.nowMs, detour: showValue(legs, shownMax), reportedAs: code };
        yield violated('DETOUR_DIFFERS', 'a host follows its protocol whatever it is sent', { ...detour, ...evidence });
      }
    }
  }

  #guarded(from: Kept<T>, legs: readonly Leg<T['message']>[]): Check {
    try {
      return this.#take(from, legs);
    } catch (error) {
      // A host may stop on purpose where it finds that it and its peers differ, or that a number leaves its bounds.
      if (error instanceof StopNode || error instanceof UnsafeInteger) return holds;
      const stack = error instanceof Error ? error.stack : undefined;
      return violated('HOST_THREW', 'a host step ends without an exception', { message: String(error), stack });
    }
  }

  #take({ transition: { host: me, before }, nowMs: fromMs }: Kept<T>, legs: readonly Leg<T['message']>[]): Check {
    const { definition } = this.#detours;
    const { codec } = definition.refinement;
    const host = definition.createHost(this.#constants, me);
    definition.restore?.(host, before);
    // Invariants rest on peers that are right.
    const judge = new HostJudge({ ...definition.refinement, stepInvariants: [] }, this.#constants, me);
    judge.resume(before);
    const conduct = new ConductJudge(definition, host, this.#conduct);
    const inbox = new Inbox<T['message']>(packetsMax);
    let nowMs = fromMs;
    const io = new PhasedStepIo<T['message'], T['action']>({ me, inbox, codec, nowMs: () => nowMs, ghost: true });
    for (const { afterMs = 0, packets } of legs) {
      nowMs += afterMs;
      for (const { source, message } of packets) {
        const bytes = encodedIfValid(codec, message);
        if (bytes === undefined) continue;
        const own = codec.decode(new Uint8Array(bytes));
        if (E.isRight(own)) inbox.push({ packet: { source, target: me, message: own.right }, bytes });
      }
      do {
        host.next(io.begin(judge.stepsChecked + 1));
        const record = io.finish();
        const verdict = judge.judge(record, host);
        const check = E.isLeft(verdict) ? verdict : conduct.judge(record, verdict.right, judge.state);
        if (E.isLeft(check)) return check;
      } while (inbox.size > 0);
    }
    return judge.compareAll(host);
  }
}
