/** One differential test: a throwaway host takes some input under its judge. */
import { type Host, StopNode } from '../../../host/host.js';
import { PhasedStepIo } from '../../../host/step/phased-step-io.js';
import type { StepRecord } from '../../../host/step/step-io.js';
import type { Codec } from '../../../network/codec/codec.js';
import { Inbox } from '../../../network/inbox.js';
import type { SystemDefinition } from '../../../refinement/definition.js';
import { HostJudge } from '../../../refinement/host/host-judge.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { stackOf } from '../../../spec/error-stack.js';
import { UnsafeInteger } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import { type Conduct, ObligationChecker } from '../checkers/conduct.js';

/** One stage of a differential test: time advances, then the host receives `packets`, which may be empty. */
export interface Leg<M> {
  readonly afterMs?: number;
  readonly packets: readonly Omit<Packet<M>, 'target'>[];
}

/** How a host reaches the point at which a test leaves the run. */
export interface Start<T extends HostTypes> {
  readonly me: EndPoint;
  /** The state to restore; `undefined` for a new host. */
  readonly state: T['state'] | undefined;
  /** The input that the host takes first, from time 0. */
  readonly lead: readonly Leg<T['message']>[];
  readonly nowMs: number;
  /** Packets to prepend to those of the test's first stage (`Leg`). */
  readonly along: Leg<T['message']>['packets'];
}

/** Packets of one leg, at most. It bounds the leg's steps too, because a busy host may leave packets waiting. */
const packetsMax = 256;

/** Encodes a value, or returns `undefined` if it violates its schema. */
export const encodedIfValid = <V>({ encode }: Codec<V>, value: V): Uint8Array | undefined => {
  try {
    return encode(value);
  } catch {
    return undefined;
  }
};

/** A host's start, and its input from there. */
export class DifferentialTest<T extends HostTypes> {
  readonly #definition: SystemDefinition<T>;
  readonly #constants: T['constants'];
  readonly #start: Start<T>;
  readonly #legs: readonly Leg<T['message']>[];

  constructor(
    definition: SystemDefinition<T>,
    constants: T['constants'],
    start: Start<T>,
    legs: readonly Leg<T['message']>[],
  ) {
    this.#definition = definition;
    this.#constants = constants;
    this.#start = start;
    this.#legs = legs;
  }

  /** Whether the host follows its protocol and keeps the obligations `conduct`. */
  verdict(conduct: Conduct<T> | undefined): Check {
    try {
      return this.#judged(conduct);
    } catch (error) {
      // A host may stop on purpose when it finds that it differs from its peers, or that a number is out of bounds.
      if (error instanceof StopNode || error instanceof UnsafeInteger) return holds;
      const stack = stackOf(error);
      return violated('HOST_THREW', 'a host step ends without an exception', { message: String(error), stack });
    }
  }

  /** Whether the protocol, run alone, throws on the input. If so, the host's behavior is unspecified. */
  protocolThrows(): boolean {
    const { understudy, refinement } = this.#definition;
    const { me, state = refinement.protocol.init(this.#constants, me) } = this.#start;
    if (understudy === undefined) return false;
    try {
      Array.from(this.#steps(understudy(me, state)));
      return false;
    } catch {
      return true;
    }
  }

  #judged(conduct: Conduct<T> | undefined): Check {
    const definition = this.#definition;
    const { me, state } = this.#start;
    const host = definition.createHost(this.#constants, me);
    // Invariants assume correct peers.
    const judge = new HostJudge({ ...definition.refinement, stepInvariants: [] }, this.#constants, me);
    if (state !== undefined) {
      definition.restore?.(host, state);
      judge.resume(state);
    }
    const obligations = new ObligationChecker(definition, host, conduct);
    for (const record of this.#steps<T['action']>(host)) {
      const verdict = judge.judge(record, host);
      const check = E.isLeft(verdict) ? verdict : obligations.judge(record, verdict.right, judge.state);
      if (E.isLeft(check)) return check;
    }
    return judge.compareAll(host);
  }

  *#steps<W>(host: Host<T['message'], W>): Generator<StepRecord<W>, void> {
    const { codec } = this.#definition.refinement;
    const { me, lead, along, nowMs: forkMs } = this.#start;
    const inbox = new Inbox<T['message']>(packetsMax);
    let nowMs = 0;
    let steps = 0;
    const io = new PhasedStepIo<T['message'], W>({ me, inbox, codec, nowMs: () => nowMs, ghost: true });
    for (const [i, { afterMs = 0, packets }] of [...lead, ...this.#legs].entries()) {
      const forks = i === lead.length;
      nowMs = (forks ? Math.max(nowMs, forkMs) : nowMs) + afterMs;
      for (const { source, message } of forks ? [...along, ...packets] : packets) {
        const bytes = encodedIfValid(codec, message);
        if (bytes === undefined) continue;
        const own = codec.decode(new Uint8Array(bytes));
        if (E.isRight(own)) inbox.push({ packet: { source, target: me, message: own.right }, bytes });
      }
      const last = steps + packetsMax;
      do {
        host.next(io.begin(++steps));
        yield io.finish();
      } while (inbox.size > 0 && steps < last);
    }
  }
}
