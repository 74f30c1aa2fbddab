/**
 * Runs a protocol directly, without host code. It resolves nondeterminism by trying the actions in table order, each
 * with its first enabled witness.
 */

import type { ActionRecord } from '../../host/action-record.js';
import { afterOthers, type Host } from '../../host/host.js';
import type { StepIo } from '../../host/step/step-io.js';
import { stepWorkBytesMax, workDone } from '../../platform/work.js';
import type { ActionProtocol, ActionStep } from '../../protocol/actions.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';

/** The maximum number of packets that one step receives. */
export const receiveMax = 64;

/** Limits the rounds of actions, so that a step ends even if actions keep enabling each other. */
const roundsMax = 64;

/** The most packets handled while actions are deferred, so that the actions are not starved and fit in one step. */
export const putOffMax = 8;

/** Whether a step should only handle these packets, and defer its spontaneous actions to a later step. */
export type AnswersFirst<M> = (packets: readonly Packet<M>[]) => boolean;

type Io<M> = StepIo<M, ActionRecord>;
type From = Pick<ActionRecord, 'index' | 'toSelf'>;

/** Avoids spreads, which cost several times as much, because there is a record for each request. */
const recordOf = (action: string, { index, toSelf }: From, witness: unknown): ActionRecord => {
  const record: { -readonly [Name in keyof ActionRecord]: ActionRecord[Name] } = { action };
  if (toSelf !== undefined) record.toSelf = toSelf;
  if (index !== undefined) record.index = index;
  if (witness !== undefined) record.witness = witness;
  return record;
};

/** A protocol step that a `ProtocolRunner` took. */
export interface ProtocolStep<S, M> {
  readonly host: EndPoint;
  readonly before: S;
  readonly step: ActionStep<M>;
  readonly after: S;
  readonly sends: readonly Packet<M>[];
}

/** Runs a protocol as a host. It refines the protocol by construction, provided that the protocol is pure. */
export class ProtocolRunner<C, S, M> implements Host<M, ActionRecord> {
  readonly #protocol: ActionProtocol<C, S, M, ActionStep<M>>;
  readonly #me: EndPoint;
  readonly #answersFirst: AnswersFirst<M> | undefined;
  #state: S;
  #taken: ProtocolStep<S, M>[] = [];
  #nowMs = 0;
  #unfinished = false;
  /** The reading of `workDone` at which this step must end. */
  #workLimit = 0;
  /** The number of packets received since actions were deferred; 0 if they are not deferred. */
  #putOff = 0;

  /** `from` is the starting state, such as the protocol's initial state or the last one that a judge accepted. */
  constructor(protocol: ActionProtocol<C, S, M, ActionStep<M>>, me: EndPoint, from: S, answersFirst?: AnswersFirst<M>) {
    this.#protocol = protocol;
    this.#me = me;
    this.#state = from;
    this.#answersFirst = answersFirst;
  }

  /** The current protocol state. It is immutable. */
  get state(): S {
    return this.#state;
  }

  /** The protocol's steps of the last call of `next`, in order. */
  get taken(): readonly ProtocolStep<S, M>[] {
    return this.#taken;
  }

  next(io: Io<M>): void {
    this.#taken = [];
    this.#workLimit = workDone() + stepWorkBytesMax;
    const packets = this.#receive(io);
    this.#nowMs = io.clock();
    const behind = this.#putOff + packets.length;
    const putsOff = packets.length > 0 && behind <= putOffMax && this.#answersFirst?.(packets) === true;
    // Run the deferred actions first, because they may determine whether these packets are ignored.
    if (this.#putOff > 0 && !putsOff && packets.length > 0) this.#act(io);
    for (const [index, packet] of packets.entries()) this.#take(io, packet, { index });
    this.#putOff = putsOff ? behind : 0;
    if (!putsOff) this.#act(io);
    io.touch('state');
  }

  wakeAtMs(): number {
    if (this.#putOff > 0) return afterOthers;
    return this.#unfinished ? 0 : this.#protocol.wakeAtMs(this.#state, this.#nowMs);
  }

  /** A step cannot return a packet that it has received, so it goes by the protocol's estimate of their work. */
  #receive(io: Io<M>): readonly Packet<M>[] {
    const workOf = this.#protocol.estimateWork?.(this.#state, true);
    if (workOf === undefined) return io.receiveAll(receiveMax);
    const packets: Packet<M>[] = [];
    for (let bytes = 0; packets.length < receiveMax && bytes < stepWorkBytesMax;) {
      const packet = io.receiveAll(1)[0];
      if (packet === undefined) break;
      packets.push(packet);
      bytes += workOf(packet.message);
    }
    return packets;
  }

  #act(io: Io<M>): void {
    this.#unfinished = true;
    for (let round = 0; round < roundsMax && this.#unfinished; round++) {
      this.#unfinished = this.#actOnce(io);
      if (workDone() >= this.#workLimit) return;
    }
  }

  /** Tries each spontaneous action once, and returns whether any was enabled. */
  #actOnce(io: Io<M>): boolean {
    let acted = false;
    for (const name of this.#protocol.namesFor(undefined)) if (this.#try(io, name, undefined, {})) acted = true;
    return acted;
  }

  #take(io: Io<M>, packet: Packet<M>, from: From): void {
    if (this.#protocol.namesFor(packet).some((name) => this.#try(io, name, packet, from))) return;
    throw new Error(`no action of ${this.#protocol.name} can consume or ignore a packet`);
  }

  #try(io: Io<M>, action: string, packet: Packet<M> | undefined, from: From): boolean {
    for (const step of this.#protocol.stepsFor(action, this.#state, packet, this.#nowMs)) {
      const next = this.#protocol.step(this.#state, step);
      if (O.isNone(next)) continue;
      io.record(recordOf(action, from, step.witness));
      const { state: after, sends } = next.value;
      this.#taken.push({ host: this.#me, before: this.#state, step, after, sends });
      this.#state = after;
      this.#send(io, sends);
      return true;
    }
    return false;
  }

  /** Sends the packets for other nodes, and then handles those for this node, recursively. */
  #send(io: Io<M>, sends: readonly Packet<M>[]): void {
    const mine: Packet<M>[] = [];
    for (const packet of sends) {
      if (packet.target === this.#me) mine.push(packet);
      else io.send(packet.target, packet.message);
    }
    for (const packet of mine) this.#take(io, packet, { toSelf: true, index: io.deliverToSelf(packet.message) });
  }
}
