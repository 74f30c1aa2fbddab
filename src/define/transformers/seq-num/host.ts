/** A node that takes no packet twice, around the host code of its inner system; written from README.md alone. */

import type { ActionRecord } from '../../../host/action-record.js';
import type { Host } from '../../../host/host.js';
import type { StepIo } from '../../../host/step/step-io.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { successor } from '../../../spec/nat.js';
import type { Packet } from '../../../spec/packet.js';
import { NestedIo } from '../../compose/host.js';
import { outerName } from '../../compose/names.js';
import { isRuntime, type Numbered, unnumbered } from './messages.js';

/** The numbers that came from one source. */
export class SeenNumbers {
  floor = 0;
  readonly above = new Set<number>();

  /** False where `number` came before, or is too old to tell. */
  take(number: number, aboveMax: number): boolean {
    if (number < this.floor || this.above.has(number)) return false;
    this.above.add(number);
    if (number - aboveMax >= this.floor) {
      this.floor = number - aboveMax + 1;
      for (const old of this.above) if (old < this.floor) this.above.delete(old);
    }
    while (this.above.delete(this.floor)) this.floor++;
    return true;
  }
}

const ownActions = ['repeat'];
const ownComponents = ['sent numbers', 'seen numbers'];

type InnerHost<M> = Host<M, ActionRecord>;

/** A node around the host code `H` of its inner system. */
export class SeqNumHost<M, H> implements Host<Numbered<M>, ActionRecord> {
  readonly inner: H & InnerHost<M>;
  readonly aboveMax: number;
  /** By target: how many packets it was sent. */
  readonly sent = new Map<EndPoint, number>();
  readonly seen = new Map<EndPoint, SeenNumbers>();

  constructor(inner: H & InnerHost<M>, aboveMax: number) {
    this.inner = inner;
    this.aboveMax = aboveMax;
  }

  next(io: StepIo<Numbered<M>, ActionRecord>): void {
    const numbering = new NumberingIo(io, this);
    this.inner.next(numbering);
    numbering.end();
  }

  wakeAtMs(): number {
    return this.inner.wakeAtMs();
  }
}

/** A received packet, with its index in the step. */
interface Arrival {
  readonly index: number;
  readonly source: EndPoint;
  readonly isNew: boolean;
}

/** What the inner host sees of a step. */
class NumberingIo<M> extends NestedIo<M, Numbered<M>> {
  readonly #host: SeqNumHost<M, unknown>;
  #received = 0;
  /** By the inner host's index. */
  readonly #delivered: Arrival[] = [];
  /** The packets without an action record so far, in the order that their records need. */
  readonly #unrecorded = new Set<Arrival>();

  constructor(io: StepIo<Numbered<M>, ActionRecord>, host: SeqNumHost<M, unknown>) {
    super(io);
    this.#host = host;
  }

  /**
   * The inner host may handle these packets in any order, so none may move the floor past another. The lower one is
   * dropped as lost. Consecutive numbers are never dropped, because a batch is no larger than the window.
   */
  override receiveAll(countMax: number): readonly Packet<M>[] {
    const { aboveMax } = this.#host;
    const packets = this.outer.receiveAll(Math.min(countMax, aboveMax));
    const highest = new Map<EndPoint, number>();
    for (const { source, message } of packets)
      if (!isRuntime(source)) highest.set(source, Math.max(highest.get(source) ?? 0, message.number));
    const overtaken: Arrival[] = [];
    const kept = packets.filter((packet) => {
      if (packet.message.number > (highest.get(packet.source) ?? 0) - aboveMax) return this.#isNew(packet);
      overtaken.push({ index: this.#received++, source: packet.source, isNew: false });
      return false;
    });
    // They are below the floor only after the rest of the batch.
    for (const arrival of overtaken) this.#unrecorded.add(arrival);
    return kept.map(unnumbered);
  }

  receive(): Packet<M> | undefined {
    for (;;) {
      const packet = this.outer.receive();
      if (packet === undefined) return undefined;
      if (this.#isNew(packet)) return unnumbered(packet);
    }
  }

  clock(): number {
    return this.outer.clock();
  }

  send(target: EndPoint, message: M): void {
    this.outer.send(target, this.#numbered(target, message));
  }

  deliverToSelf(message: M): number {
    const numbered = this.#numbered(this.me, message);
    this.#take(this.me, numbered.number);
    return this.outer.deliverToSelf(numbered);
  }

  override record(record: ActionRecord): void {
    const arrival = record.index === undefined || record.toSelf === true ? undefined : this.#delivered[record.index];
    if (arrival !== undefined) {
      this.#recordLeadingRepeats(arrival.source);
      this.#unrecorded.delete(arrival);
    }
    super.record(record);
  }

  protected actionName(inner: string): string {
    return outerName(ownActions, inner);
  }

  protected componentName(inner: string): string {
    return outerName(ownComponents, inner);
  }

  /** Records the remaining repeats. */
  end(): void {
    for (const { index, isNew } of this.#unrecorded) if (!isNew) this.outer.record({ action: 'repeat', index });
  }

  /**
   * A repeat is recorded after the earlier packets of its source, since one of them may be the original. It is recorded
   * before the later ones, since those may move the floor of an outer `seqNum` past it.
   */
  #recordLeadingRepeats(source: EndPoint): void {
    for (const arrival of this.#unrecorded) {
      if (arrival.source !== source) continue;
      if (arrival.isNew) return;
      this.outer.record({ action: 'repeat', index: arrival.index });
      this.#unrecorded.delete(arrival);
    }
  }

  #isNew({ source, message }: Packet<Numbered<M>>): boolean {
    const isNew = isRuntime(source) || this.#take(source, message.number);
    const arrival = { index: this.#received++, source, isNew };
    this.#unrecorded.add(arrival);
    if (isNew) {
      this.delivered(arrival);
      this.#delivered.push(arrival);
    }
    return isNew;
  }

  #take(source: EndPoint, number: number): boolean {
    const { seen, aboveMax } = this.#host;
    const numbers = seen.get(source) ?? new SeenNumbers();
    seen.set(source, numbers);
    this.outer.touch('seen numbers', source);
    return numbers.take(number, aboveMax);
  }

  #numbered(target: EndPoint, message: M): Numbered<M> {
    const number = this.#host.sent.get(target) ?? 0;
    this.#host.sent.set(target, successor(number));
    this.outer.touch('sent numbers', target);
    return { tag: 'numbered', number, message };
  }
}
