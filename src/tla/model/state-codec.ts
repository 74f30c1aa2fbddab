/**
 * Packs blocks of states for the queue on disk. Neighbors in the queue share most of their parts, so a block holds each
 * part once, and refers back to it. A value starts with a variable-length integer whose low three bits are its tag.
 */
import type { State } from '../compiler/emitter.js';
import { asFunction } from '../values/expect.js';
import { sequenceOf } from '../values/functions.js';
import { settled } from '../values/hash.js';
import { sortedSet } from '../values/sets.js';
import { Atom, functionFrom, itemsOf, SetValue, type Value } from '../values/value.js';

const tags = { natural: 0, number: 1, boolean: 2, pinned: 3, earlier: 4, set: 5, sequence: 6, function: 7 } as const;

/** Larger and negative integers are stored as doubles. */
const naturalMax = 2 ** 28 - 1;

/** Compiled code recognizes a record's fields by the identity of its domain, so the first small domains are kept. */
const pinnedDomainsMax = 4_096;
const pinnedDomainSizeMax = 32;

/** Only the codec that wrote a block can read it, because atoms and common domains stay in its memory. */
export class StateCodec {
  readonly #pinned: Value[] = [];
  readonly #pinnedIndexes = new Map<Value, number>();
  #output = Buffer.alloc(0);
  #input: Buffer = Buffer.alloc(0);
  #at = 0;

  /** The result is valid until the next call. */
  encode(states: readonly State[]): Uint8Array {
    const written = new Map<Value, number>();
    this.#at = 0;
    for (const state of states) this.#writeList(tags.sequence, state, written);
    return this.#output.subarray(0, this.#at);
  }

  decode(bytes: Uint8Array): State[] {
    const read: Value[] = [];
    const states: State[] = [];
    this.#input = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#at = 0;
    while (this.#at < bytes.length) states.push(this.#readList(this.#readHead() >>> 3, read));
    return states;
  }

  /** It leaves room for a double after the head. */
  #writeHead(tag: number, payload: number): void {
    if (this.#at + 16 > this.#output.length) this.#output = Buffer.concat([this.#output], 2 * this.#at + 4_096);
    let rest = (payload << 3) | tag;
    for (; rest >= 0x80; rest >>>= 7) this.#output[this.#at++] = rest | 0x80;
    this.#output[this.#at++] = rest;
  }

  #readHead(): number {
    let head = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#input[this.#at++] as number;
      head |= (byte & 0x7f) << shift;
      if ((byte & 0x80) === 0) return head;
    }
  }

  #writePinned(value: Value): void {
    let index = this.#pinnedIndexes.get(value);
    if (index === undefined) {
      index = this.#pinned.push(value) - 1;
      this.#pinnedIndexes.set(value, index);
    }
    this.#writeHead(tags.pinned, index);
  }

  #writeList(tag: number, values: readonly Value[], written: Map<Value, number>): void {
    this.#writeHead(tag, values.length);
    for (const value of values) this.#write(value, written);
  }

  #write(value: Value, written: Map<Value, number>): void {
    if (typeof value === 'boolean') this.#writeHead(tags.boolean, value ? 1 : 0);
    else if (value instanceof Atom) this.#writePinned(value);
    else if (typeof value !== 'number') this.#writeCollection(value, written);
    else if (value >= 0 && value <= naturalMax) this.#writeHead(tags.natural, value);
    else {
      this.#writeHead(tags.number, 0);
      this.#at = this.#output.writeDoubleLE(value, this.#at);
    }
  }

  #writeCollection(value: Value, written: Map<Value, number>): void {
    const earlier = written.get(value);
    if (earlier !== undefined) {
      this.#writeHead(tags.earlier, written.size - earlier);
      return;
    }
    if (value instanceof SetValue) this.#writeList(tags.set, itemsOf(value), written);
    else {
      const { isSequence, values, domain } = asFunction(value);
      this.#writeList(isSequence ? tags.sequence : tags.function, values, written);
      if (!isSequence) this.#writeDomain(domain, written);
    }
    written.set(value, written.size);
  }

  #writeDomain(domain: SetValue, written: Map<Value, number>): void {
    const keys = itemsOf(domain);
    const hasRoom = this.#pinned.length < pinnedDomainsMax && keys.length <= pinnedDomainSizeMax;
    if (this.#pinnedIndexes.has(domain) || (hasRoom && keys.every((key) => key instanceof Atom)))
      this.#writePinned(domain);
    else this.#writeCollection(domain, written);
  }

  #readList(length: number, read: Value[]): Value[] {
    const values: Value[] = [];
    for (let i = 0; i < length; i++) values.push(this.#read(read));
    return values;
  }

  #read(read: Value[]): Value {
    const head = this.#readHead();
    const tag = head & 7;
    const payload = head >>> 3;
    if (tag === tags.earlier) return read[read.length - payload] as Value;
    if (tag === tags.natural) return payload;
    if (tag === tags.boolean) return payload === 1;
    if (tag === tags.pinned) return this.#pinned[payload] as Value;
    if (tag === tags.number) {
      this.#at += 8;
      return this.#input.readDoubleLE(this.#at - 8);
    }
    const values = this.#readList(payload, read);
    const value =
      tag === tags.function
        ? functionFrom(this.#read(read) as SetValue, values)
        : (tag === tags.set ? sortedSet : sequenceOf)(values);
    read.push(settled(value));
    return value;
  }
}
