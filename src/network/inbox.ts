/**
 * The inbox of a node: packets that arrived and wait for a step. Bounded, so that a flood costs packets and not memory.
 */
import { fieldAt } from '../platform/field.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';

/** A packet together with the bytes of its message as they were on the wire. */
export interface Datum<M> {
  readonly packet: Packet<M>;
  readonly bytes: Uint8Array;
  /** The additional memory of the decoded message, from `decodedBytesOf`. Absent if it was not measured. */
  readonly decodedBytes?: number;
}

/** See `Inbox.resequence`. */
export type Resequencer<M> = (arrived: Datum<M>, append: (datum: Datum<M>) => boolean) => boolean;

/** The approximate V8 sizes of an object or view, and of an array slot. */
const [objectBytes, itemBytes] = [112, 16];

/** Estimates the heap size of a decoded message. An empty byte string takes 2 bytes on the wire, but over 100 here. */
export const decodedBytesOf = (value: unknown): number => {
  if (typeof value !== 'object' || value === null) return 0;
  let bytes = objectBytes;
  if (Array.isArray(value)) for (let i = 0; i < value.length; i++) bytes += itemBytes + decodedBytesOf(value[i]);
  else if (!ArrayBuffer.isView(value))
    for (const name in value) {
      const field = fieldAt(value as Readonly<Record<string, unknown>>, name);
      if (typeof field === 'object') bytes += decodedBytesOf(field);
    }
  return bytes;
};

const countedBytes = ({ bytes, decodedBytes = 0 }: Datum<unknown>): number => bytes.length + decodedBytes;

const slotsMin = 64;

const shortBytesMax = 1024;

/** A bounded first-in first-out queue of packets, with constant cost per packet. */
export class Inbox<M> {
  /** May replace a packet as it arrives. */
  screen?: (datum: Datum<M>) => Datum<M>;
  /** May delay packets. It passes each to `append` in its turn, and returns whether the arriving one was taken. */
  resequence?: Resequencer<M>;
  /** While the inbox holds more than this many bytes, it drops packets above `shortBytesMax`. */
  crowdedBytes?: number;
  readonly #capacity: number;
  readonly #bytesMax: number;
  /** A ring buffer that grows on demand. Its length is a power of two. */
  #slots: (Datum<M> | undefined)[] = new Array<Datum<M> | undefined>(slotsMin).fill(undefined);
  #head = 0;
  #size = 0;
  #bytes = 0;
  #dropped = 0;
  readonly #filters: ((message: M, source: EndPoint) => boolean)[] = [];

  /** Holds at most `capacity` packets and `bytesMax` bytes. An empty inbox accepts a packet of any size. */
  constructor(capacity: number, bytesMax: number = 64 * 1024 * 1024) {
    if (!Number.isSafeInteger(capacity) || capacity < 1) throw new RangeError('an inbox must hold at least one packet');
    this.#capacity = capacity;
    this.#bytesMax = bytesMax;
  }

  /** The number of queued packets. */
  get size(): number {
    return this.#size;
  }

  /** Packets that were refused because the inbox was full, since the start. */
  get dropped(): number {
    return this.#dropped;
  }

  /** From now on, `push` discards the messages that `accepts` rejects, as if the network had lost them. */
  filter(accepts: (message: M, source: EndPoint) => boolean): void {
    this.#filters.push(accepts);
  }

  /** Applies the screen and the filters to the packets that are queued already. */
  filterQueued(): void {
    for (let left = this.#size; left > 0; left--) this.append(this.shift() as Datum<M>);
  }

  /** Appends a packet. If the inbox is full, counts a drop and returns `false`. */
  push(arrived: Datum<M>): boolean {
    return this.resequence?.(arrived, (datum) => this.append(datum)) ?? this.append(arrived);
  }

  /** Like `push`, for a path that keeps the order. Its senders may never retry, so their packets must not be held. */
  append(arrived: Datum<M>): boolean {
    const datum = this.screen?.(arrived) ?? arrived;
    const bytes = this.#bytes + countedBytes(datum);
    const mustWait = this.#bytes > (this.crowdedBytes ?? Infinity) && datum.bytes.length > shortBytesMax;
    if (mustWait || this.#size >= this.#capacity || (this.#size > 0 && bytes > this.#bytesMax)) {
      this.#dropped++;
      return false;
    }
    for (const accepts of this.#filters) if (!accepts(datum.packet.message, datum.packet.source)) return true;
    if (this.#size === this.#slots.length) this.#grow();
    this.#slots[(this.#head + this.#size) & (this.#slots.length - 1)] = datum;
    this.#size++;
    this.#bytes = bytes;
    return true;
  }

  /** Returns a removed packet to the front of the queue, regardless of the limits. */
  putBack(datum: Datum<M>): void {
    if (this.#size === this.#slots.length) this.#grow();
    this.#head = (this.#head - 1) & (this.#slots.length - 1);
    this.#slots[this.#head] = datum;
    this.#size++;
    this.#bytes += countedBytes(datum);
  }

  /** Takes the oldest packet; `undefined` from an empty inbox. */
  shift(): Datum<M> | undefined {
    if (this.#size === 0) return undefined;
    const datum = this.#slots[this.#head] as Datum<M>;
    this.#slots[this.#head] = undefined;
    this.#head = (this.#head + 1) & (this.#slots.length - 1);
    this.#size--;
    this.#bytes -= countedBytes(datum);
    return datum;
  }

  #grow(): void {
    const old = this.#slots;
    const grown = new Array<Datum<M> | undefined>(old.length * 2).fill(undefined);
    for (let i = 0; i < this.#size; i++) grown[i] = old[(this.#head + i) & (old.length - 1)];
    this.#slots = grown;
    this.#head = 0;
  }
}
