/**
 * Replays a host step as a sequence of protocol steps on the protocol's own state (src/REDUCTION.md, "Macro step").
 * The host's action records are hints: a wrong one can cause a false alarm, but cannot hide a bug.
 */

import type { AbridgedSend, StepEvent, StepRecord } from '../../host/step/step-io.js';
import type { Codec } from '../../network/codec/codec.js';
import type { Successor } from '../../protocol/protocol.js';
import { type Check, holds, ofKind, type Violation, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { UnsafeInteger } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import { E, O } from '../../spec/prelude.js';
import type { HostTypes } from '../system-types.js';
import { showValue } from '../values/index.js';
import { matchAbridged } from './abridged-sends.js';
import type { HostRefinement, StepContext, StepInvariant } from './host-refinement.js';
import { reductionObligation } from './obligation.js';
import { underOtherClock } from './other-clock.js';
import { indexOfSent, type OnSame, sendsDiffer } from './sends.js';
import type { Transition } from './transition.js';

/** A host step that the judge accepted, as the protocol steps that it refines, in order. The list may be empty. */
export type Judged<T extends HostTypes> = readonly Transition<T>[];

interface Decoded<M> {
  readonly received: readonly Packet<M>[];
  readonly toSelf: readonly Packet<M>[];
  readonly released: readonly Packet<M>[];
  readonly timeMs: number | undefined;
}

/**
 * Checks a step's events and actions against the protocol, starting in state `from`. It does not check the host's
 * state. `onSame` is called with each matching pair of packets. The protocol steps are appended to `taken`, even if a
 * violation follows them.
 */
export const refineStep = <T extends HostTypes>(
  refinement: HostRefinement<T>,
  me: EndPoint,
  from: T['state'],
  record: StepRecord<T['action']>,
  onSame?: OnSame<T['message']>,
  taken: Transition<T>[] = [],
): E.Either<Violation, Judged<T>> => {
  const obligation = reductionObligation(record.events);
  if (E.isLeft(obligation)) return obligation;
  const decoded = decode(record.events, me, refinement.codec);
  if (E.isLeft(decoded)) return decoded;
  const step = new MacroStep(refinement, me, decoded.right, onSame);
  return underOtherClock(() => step.run(from, record, taken));
};

/** Checks one protocol step against `invariants`, and returns the first violation. */
export const checkStepInvariants = <S>(invariants: readonly StepInvariant<S>[], before: S, after: S): Check => {
  for (const invariant of invariants) {
    const check = invariant.check(before, after);
    if (E.isLeft(check)) return ofKind('INV', check);
  }
  return holds;
};

const decode = <M>(events: readonly StepEvent[], me: EndPoint, codec: Codec<M>): E.Either<Violation, Decoded<M>> => {
  const received: Packet<M>[] = [];
  const toSelf: Packet<M>[] = [];
  const released: Packet<M>[] = [];
  let timeMs: number | undefined;
  let lastBytes: Uint8Array | undefined;
  let lastMessage: M | undefined;
  for (const event of events) {
    if (event.tag === 'clock') timeMs = event.timeMs;
    if (event.tag === 'clock' || event.tag === 'timeout') continue;
    // The events of a broadcast share their bytes, so decode them only once.
    if (event.bytes !== lastBytes) {
      const message = codec.decode(event.bytes);
      if (E.isLeft(message))
        return violated('INVALID_MESSAGE', 'only valid messages are sent and received', {
          event: event.tag,
          why: message.left,
        });
      lastBytes = event.bytes;
      lastMessage = message.right;
    }
    const message = lastMessage as M;
    if (event.tag === 'receive') received.push({ source: event.source, target: me, message });
    else if (event.tag === 'self') toSelf.push({ source: me, target: me, message });
    else released.push({ source: me, target: event.target, message });
  }
  return E.right({ received, toSelf, released, timeMs });
};

/** The packets of a host step that no protocol step has consumed yet. They must be distinct objects. */
class Unconsumed<M> {
  readonly #packets: readonly Packet<M>[];
  /** The fast path: packets before this index were consumed in order, as with most hosts. */
  #next = 0;
  /** The remaining packets, once any was consumed out of order. */
  #rest: Set<Packet<M>> | undefined;

  constructor(packets: readonly Packet<M>[]) {
    this.#packets = packets;
  }

  get size(): number {
    return this.#rest?.size ?? this.#packets.length - this.#next;
  }

  get first(): Packet<M> | undefined {
    return this.#rest === undefined ? this.#packets[this.#next] : [...this.#rest][0];
  }

  /** Removes `packet`. Returns `false` if it is unknown or already consumed. */
  take(packet: Packet<M>): boolean {
    if (this.#rest === undefined) {
      if (packet === this.#packets[this.#next]) {
        this.#next++;
        return true;
      }
      this.#rest = new Set(this.#packets.slice(this.#next));
    }
    return this.#rest.delete(packet);
  }
}

/** One host step as a sequence of protocol steps. */
class MacroStep<T extends HostTypes> {
  readonly #refinement: HostRefinement<T>;
  readonly #context: StepContext<T['message']>;
  readonly #decoded: Decoded<T['message']>;
  readonly #unconsumed: Unconsumed<T['message']>;
  readonly #selfUnconsumed: Unconsumed<T['message']>;
  readonly #sent: Packet<T['message']>[] = [];
  /** Packets that earlier protocol steps of this host step sent to the node itself, and that are not yet consumed. */
  readonly #sentToSelf: Packet<T['message']>[] = [];
  readonly #onSame: OnSame<T['message']> | undefined;

  constructor(
    refinement: HostRefinement<T>,
    me: EndPoint,
    decoded: Decoded<T['message']>,
    onSame: OnSame<T['message']> | undefined,
  ) {
    this.#refinement = refinement;
    this.#onSame = onSame;
    this.#decoded = decoded;
    this.#context = { me, received: decoded.received, toSelf: decoded.toSelf, timeMs: decoded.timeMs };
    this.#unconsumed = new Unconsumed(decoded.received);
    this.#selfUnconsumed = new Unconsumed(decoded.toSelf);
  }

  run(
    from: T['state'],
    { actions, abridgedSends }: StepRecord<T['action']>,
    taken: Transition<T>[],
  ): E.Either<Violation, Judged<T>> {
    let state = from;
    for (const action of actions) {
      const transition = this.#take(state, action);
      if (E.isLeft(transition)) return transition;
      taken.push(transition.right);
      state = transition.right.after;
    }
    const end = this.#finish(abridgedSends);
    return E.isLeft(end) ? end : E.right(taken);
  }

  #take(before: T['state'], action: T['action']): E.Either<Violation, Transition<T>> {
    const { witness, stepInvariants } = this.#refinement;
    const step = witness(action, this.#context);
    if (step === undefined) {
      return violated('WITNESS_MISSING', 'every action of the host names a protocol step', {
        action: showValue(action),
      });
    }
    const consumed = this.#consume(step, action);
    if (E.isLeft(consumed)) return consumed;
    const next = this.#next(before, step);
    if (next === undefined) {
      return violated('UNSAFE_INTEGER', 'the numbers of the protocol stay within the safe integers', {
        action: showValue(action),
      });
    }
    if (O.isNone(next)) {
      return violated('STEP_NOT_ENABLED', 'every action of the host is an enabled step of the protocol', {
        action: showValue(action),
      });
    }
    const { state: after, sends } = next.value;
    const kept = checkStepInvariants(stepInvariants, before, after);
    if (E.isLeft(kept)) return kept;
    // An indexed loop, because this site sees many array kinds, and V8 would allocate for each iterator result.
    for (let i = 0; i < sends.length; i++) {
      const packet = sends[i] as (typeof sends)[number];
      if (packet.source !== this.#context.me)
        return violated('FOREIGN_SOURCE', 'a node sends only from its own address', { packet: showValue(packet) });
      (packet.target === packet.source ? this.#sentToSelf : this.#sent).push(packet);
    }
    return E.right({ host: this.#context.me, before, step, after, sends });
  }

  /** Returns `undefined` if a number would exceed the safe integer range. */
  #next(before: T['state'], step: T['step']): O.Option<Successor<T['state'], T['message']>> | undefined {
    try {
      return this.#refinement.protocol.step(before, step);
    } catch (error) {
      if (error instanceof UnsafeInteger) return undefined;
      throw error;
    }
  }

  #consume(step: T['step'], action: T['action']): Check {
    const { protocol } = this.#refinement;
    const timeMs = protocol.reads(step);
    if (timeMs !== undefined && timeMs !== this.#decoded.timeMs) {
      return violated('CLOCK_NOT_READ', "time-dependent steps use the host step's one clock reading", {
        action: showValue(action),
        timeMs,
      });
    }
    const packet = protocol.consumes(step);
    if (packet === undefined || this.#unconsumed.take(packet)) return holds;
    if (!this.#selfUnconsumed.take(packet)) {
      return violated('PACKET_NOT_RECEIVED', 'a protocol step consumes a packet of this host step, once', {
        action: showValue(action),
      });
    }
    const i = indexOfSent(this.#sentToSelf, packet, this.#onSame);
    if (i < 0)
      return violated('SELF_NOT_SENT', 'a packet that a node delivers to itself was sent by an earlier step', {
        ...this.#layerOf(packet, 'sender'),
        packet: showValue(packet),
      });
    this.#sentToSelf.splice(i, 1);
    return holds;
  }

  #layerOf(packet: Packet<T['message']>, end: 'sender' | 'receiver'): { readonly layer?: string } {
    const layer = this.#refinement.protocol.layerOf?.(packet, end);
    return layer === undefined ? {} : { layer };
  }

  #finish(abridged: readonly AbridgedSend[] | undefined): Check {
    const left = this.#unconsumed.size + this.#selfUnconsumed.size;
    if (left > 0) {
      const packet = this.#unconsumed.first ?? this.#selfUnconsumed.first;
      return violated('PACKET_NOT_CONSUMED', 'every packet of a host step is consumed by one protocol step', {
        ...(packet && this.#layerOf(packet, 'receiver')),
        left,
        packet: showValue(packet),
      });
    }
    // A packet to the node itself that was not delivered within the step must be sent like any other.
    const sent = this.#sentToSelf.length === 0 ? this.#sent : this.#sent.concat(this.#sentToSelf);
    const matched = abridged && matchAbridged(this.#refinement.codec, sent, abridged);
    const difference =
      sendsDiffer(matched?.others ?? sent, this.#decoded.released, this.#onSame, (p) => this.#layerOf(p, 'sender')) ??
      (matched?.missing && { protocolOnly: 'nothing', hostOnly: showValue(matched.missing) });
    if (difference === undefined) return holds;
    return violated('SENDS_MISMATCH', 'the host releases exactly the packets that the protocol sends', difference);
  }
}
