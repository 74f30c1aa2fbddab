/** A node that takes no packet twice, around the host code of its inner system; written from README.md alone. */

import { outerName } from '../../compose/names.js';
import type { ActionRecord } from '../../host/action-record.js';
import type { Host } from '../../host/host.js';
import type { StepIo } from '../../host/step/step-io.js';
import { bootSource } from '../../spec/boot.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { successor } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import { type Numbered, unnumbered } from './messages.js';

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

/** What the inner host sees of a step. */
class NumberingIo<M> implements StepIo<M, ActionRecord> {
  readonly me: EndPoint;
  readonly #io: StepIo<Numbered<M>, ActionRecord>;
  readonly #host: SeqNumHost<M, unknown>;
  #received = 0;
  /** Of the packets that the inner host sees: the index at which each was received. */
  readonly #indices: number[] = [];
  readonly #repeated: number[] = [];

  constructor(io: StepIo<Numbered<M>, ActionRecord>, host: SeqNumHost<M, unknown>) {
    this.me = io.me;
    this.#io = io;
    this.#host = host;
  }

  receiveAll(countMax: number): readonly Packet<M>[] {
    return this.#io
      .receiveAll(countMax)
      .filter((packet) => this.#isNew(packet))
      .map(unnumbered);
  }

  receive(): Packet<M> | undefined {
    for (;;) {
      const packet = this.#io.receive();
      if (packet === undefined) return undefined;
      if (this.#isNew(packet)) return unnumbered(packet);
    }
  }

  clock(): number {
    return this.#io.clock();
  }

  send(target: EndPoint, message: M): void {
    this.#io.send(target, this.#numbered(target, message));
  }

  broadcast(targets: readonly EndPoint[], message: M): void {
    for (const target of targets) this.send(target, message);
  }

  deliverToSelf(message: M): number {
    const numbered = this.#numbered(this.me, message);
    this.#take(this.me, numbered.number);
    return this.#io.deliverToSelf(numbered);
  }

  record(action: ActionRecord): void {
    const index = action.index === undefined || action.toSelf ? action.index : this.#indices[action.index];
    this.#io.record({ ...action, action: outerName(ownActions, action.action), ...(index !== undefined && { index }) });
  }

  touch(component: string, key?: string | number): void {
    this.#io.touch(outerName(ownComponents, component), key);
  }

  /** Records what was dropped: last, since the first of two equal packets may have come in this very step. */
  end(): void {
    for (const index of this.#repeated) this.#io.record({ action: 'repeat', index });
  }

  #isNew({ source, message }: Packet<Numbered<M>>): boolean {
    const isNew = source === bootSource || this.#take(source, message.number);
    (isNew ? this.#indices : this.#repeated).push(this.#received++);
    return isNew;
  }

  #take(source: EndPoint, number: number): boolean {
    const { seen, aboveMax } = this.#host;
    const numbers = seen.get(source) ?? new SeenNumbers();
    seen.set(source, numbers);
    this.#io.touch('seen numbers', source);
    return numbers.take(number, aboveMax);
  }

  #numbered(target: EndPoint, message: M): Numbered<M> {
    const number = this.#host.sent.get(target) ?? 0;
    this.#host.sent.set(target, successor(number));
    this.#io.touch('sent numbers', target);
    return { tag: 'numbered', number, message };
  }
}
