/** A connection's commands whose replies have not been written yet, in order, with their memory accounting. */
import type { Reply, RespVersion } from './resp-reply.js';

/** A command in flight, and its reply once it has one. */
export interface Slot {
  /** The version of the protocol in which the command is answered. */
  readonly version: RespVersion;
  /** The memory of the command and its partial results, or later of its reply. */
  held: number;
  /** The bytes reserved for the values that it will read. */
  room: number;
  /** Bytes by which it may lengthen values. */
  writes: number;
  /** Bytes of input that it, or one before it, may keep in memory. */
  viewed: number;
  /** The start time in milliseconds; 0 if latency is not measured. */
  readonly sinceMs: number;
  reply: Reply | undefined;
}

/** The memory overhead of each command. */
const slotBytes = 256;

/** The memory overhead of each element of a reply. */
export const partBytes = 64;

/** Bytes that a reply holds. */
export const replyBytes = (reply: Reply): number => {
  switch (reply.tag) {
    case 'simple':
      return reply.text.length;
    case 'error':
      return reply.message.length;
    case 'integer':
      return 0;
    case 'bulk':
      return reply.value?.length ?? 0;
    case 'encoded':
      return reply.bytes.length;
    case 'array':
      return (reply.items ?? []).reduce((sum, item) => sum + partBytes + replyBytes(item), 0);
    case 'map':
      return reply.pairs.reduce((sum, [key, value]) => sum + 2 * partBytes + replyBytes(key) + replyBytes(value), 0);
  }
};

/** The slots of one connection. */
export class Slots {
  #slots: Slot[] = [];
  #held = 0;
  #room = 0;
  #writes = 0;
  #answered = 0;

  get length(): number {
    return this.#slots.length;
  }

  /** The oldest slot. */
  get first(): Slot | undefined {
    return this.#slots[0];
  }

  /** Bytes that are held. */
  get heldBytes(): number {
    return this.#held;
  }

  /** The bytes reserved for values that have yet to arrive. */
  get roomBytes(): number {
    return this.#room;
  }

  /** The bytes by which the commands in flight may lengthen a value. */
  get writesBytes(): number {
    return this.#writes;
  }

  /** Bytes of the replies that wait for those before them. */
  get answeredBytes(): number {
    return this.#answered;
  }

  /** Appends a slot for a command of `bytes`, which include the overhead of its arguments. */
  open(bytes: number, version: RespVersion, sinceMs: number): Slot {
    const slot: Slot = { version, held: bytes + slotBytes, room: 0, writes: 0, viewed: 0, sinceMs, reply: undefined };
    this.#slots.push(slot);
    this.#held += slot.held;
    return slot;
  }

  /** Charges input buffers to the newest slot, because any command up to it may hold views of them. */
  keep(viewedBytes: number): void {
    const last = this.#slots.at(-1);
    if (last === undefined) return;
    last.viewed += viewedBytes;
    this.#held += viewedBytes;
  }

  /** Keeps room for values of `room` bytes, and expects that the command lengthens values by at most `writes`. */
  expect(slot: Slot, room: number, writes: number): void {
    slot.room = room;
    slot.writes = writes;
    this.#room += room;
    this.#writes += writes;
  }

  /** Counts a partial result as held, and deducts it from the reservation. */
  gather(slot: Slot, bytes: number): void {
    slot.held += bytes;
    this.#held += bytes;
    const taken = Math.min(slot.room, bytes);
    slot.room -= taken;
    this.#room -= taken;
  }

  /** Stores the reply, and counts its size `held` in place of the command's memory and reservation. */
  answer(slot: Slot, reply: Reply, held: number): void {
    const bytes = slotBytes + held;
    this.#held += bytes - slot.held;
    this.#room -= slot.room;
    this.#writes -= slot.writes;
    this.#answered += bytes;
    slot.reply = reply;
    slot.held = bytes;
    slot.room = 0;
    slot.writes = 0;
  }

  /** Removes and returns the answered slots at the head of the queue. */
  take(): readonly Slot[] {
    let count = 0;
    for (const { reply, held, viewed } of this.#slots) {
      if (reply === undefined) break;
      this.#held -= held + viewed;
      this.#answered -= held;
      count++;
    }
    if (count === 0) return [];
    const taken = count === this.#slots.length ? this.#slots : this.#slots.slice(0, count);
    this.#slots = count === this.#slots.length ? [] : this.#slots.slice(count);
    return taken;
  }
}
