/**
 * The states seen: their 64-bit keys, and how each was first reached, in typed arrays. A state's number is its place in
 * the order of discovery. One thread uses it alone; several share it, each with a table of its own over the same memory
 * (lock-free insertion by compare-and-swap, as in Laarman, van de Pol and Weber, FMCAD 2010).
 */

import { machineBytes } from '../../platform/memory.js';
import { spread } from './fingerprint.js';

/** The `parents` entry of an initial state. */
export const noParent = -1;

/** The `parents` entry of an ID that was allocated but never used. */
export const hole = -2;

/** The top bit of `via`: this state lies beyond the bounds, and is not explored. */
const cutBit = 0x8000_0000;

/** The bit below it: no step changes this state. */
const endBit = 0x4000_0000;

/** Results of `add` other than a new state's ID. */
export const known = -1;
export const full = -2;

/** The memory of a table of `capacity` states; shared buffers can be handed to other threads. */
export interface TableMemory {
  readonly capacity: number;
  /** Two 32-bit words per state. */
  readonly keys: Uint32Array;
  readonly parents: Int32Array;
  /** For each state, its index among its parent's successors, combined with the flags `cutBit` and `endBit`. */
  readonly via: Uint32Array;
  /** Open addressing, linear probing: the number of a state plus 1, or 0. Twice the capacity, a power of two. */
  readonly slots: Int32Array;
  /** The number of allocated IDs. */
  readonly next: Int32Array;
}

const bytesPerState = 24;

/** Slots are addressed by signed 32-bit integers. */
const capacityMax = 2 ** 30;

/** Allocates zeroed memory, or throws `RangeError`. `capacity` must be a power of two. */
export const tableMemory = (capacity: number, shared: boolean): TableMemory => {
  const buffer = (bytes: number): ArrayBuffer | SharedArrayBuffer =>
    shared ? new SharedArrayBuffer(bytes) : new ArrayBuffer(bytes);
  return {
    capacity,
    keys: new Uint32Array(buffer(8 * capacity)),
    parents: new Int32Array(buffer(4 * capacity)),
    via: new Uint32Array(buffer(4 * capacity)),
    slots: new Int32Array(buffer(8 * capacity)),
    next: new Int32Array(buffer(4)),
  };
};

/** A rehashed copy of `memory` with twice the capacity. */
export const grown = (memory: TableMemory, shared: boolean): TableMemory => {
  // The OS overcommits memory, so an allocation can succeed and the process be killed when it uses the pages.
  const bytesMax = 0.75 * machineBytes();
  if (3 * memory.capacity * bytesPerState > bytesMax || memory.capacity >= capacityMax)
    throw new RangeError('the allocation of a larger state table would exhaust the memory');
  const larger = tableMemory(memory.capacity * 2, shared);
  larger.keys.set(memory.keys);
  larger.parents.set(memory.parents);
  larger.via.set(memory.via);
  larger.next[0] = memory.next[0] as number;
  fillSlots(larger);
  return larger;
};

/** Rebuilds the hash index from the stored states. `slots` must be empty. */
export const fillSlots = ({ keys, parents, slots, next }: TableMemory): void => {
  const mask = slots.length - 1;
  const size = next[0] as number;
  for (let id = 0; id < size; id++) {
    if (parents[id] === hole) continue;
    let at = spread(keys[2 * id] as number, keys[2 * id + 1] as number) & mask;
    while (slots[at] !== 0) at = (at + 1) & mask;
    slots[at] = id + 1;
  }
};

/** A table as one thread sees it. */
export class StateTable {
  memory: TableMemory;
  readonly #shared: boolean;
  /** An ID that this thread allocated but did not use, because it lost the race for a slot. */
  #spare = known;

  constructor(memory: TableMemory, shared: boolean) {
    this.memory = memory;
    this.#shared = shared;
  }

  /** The number of allocated IDs, including holes. */
  get size(): number {
    return this.#shared ? Atomics.load(this.memory.next, 0) : (this.memory.next[0] as number);
  }

  /**
   * Returns the new state's ID, `known`, or `full` if the table must grow first. An unshared table grows by itself, and
   * is full only when memory runs out. `hi` and `lo` are unsigned.
   */
  add(hi: number, lo: number, parent: number, via: number): number {
    return this.#shared ? this.#addShared(hi, lo, parent, via) : this.#addAlone(hi, lo, parent, via);
  }

  #addAlone(hi: number, lo: number, parent: number, via: number): number {
    const { keys, slots, next, capacity } = this.memory;
    const mask = slots.length - 1;
    let at = spread(hi, lo) & mask;
    for (let slot = slots[at] as number; slot !== 0; slot = slots[at] as number) {
      if (keys[2 * slot - 2] === hi && keys[2 * slot - 1] === lo) return known;
      at = (at + 1) & mask;
    }
    const id = next[0] as number;
    if (id === capacity) return this.#grow() ? this.#addAlone(hi, lo, parent, via) : full;
    next[0] = id + 1;
    this.#write(id, hi, lo, parent, via);
    slots[at] = id + 1;
    return id;
  }

  #grow(): boolean {
    try {
      this.memory = grown(this.memory, false);
      return true;
    } catch (error) {
      if (error instanceof RangeError) return false;
      throw error;
    }
  }

  #addShared(hi: number, lo: number, parent: number, via: number): number {
    const { keys, slots } = this.memory;
    const mask = slots.length - 1;
    let at = spread(hi, lo) & mask;
    for (;;) {
      let slot = Atomics.load(slots, at);
      if (slot === 0) {
        const id = this.#draw();
        if (id === full) return full;
        // Write the key before publishing the slot, or another thread could miss it and add the state again.
        this.#write(id, hi, lo, parent, via);
        slot = Atomics.compareExchange(slots, at, 0, id + 1);
        if (slot === 0) {
          this.#spare = known;
          return id;
        }
      }
      if (keys[2 * slot - 2] === hi && keys[2 * slot - 1] === lo) return known;
      at = (at + 1) & mask;
    }
  }

  #draw(): number {
    if (this.#spare !== known) return this.#spare;
    const { next, capacity } = this.memory;
    const id = Atomics.add(next, 0, 1);
    if (id >= capacity) {
      Atomics.sub(next, 0, 1);
      return full;
    }
    this.#spare = id;
    return id;
  }

  /** Marks this thread's unused ID as a hole. Each thread must call it when it pauses. */
  leaveSpare(): void {
    if (this.#spare === known) return;
    this.memory.parents[this.#spare] = hole;
    this.#spare = known;
  }

  #write(id: number, hi: number, lo: number, parent: number, via: number): void {
    const { keys, parents, via: vias } = this.memory;
    keys[2 * id] = hi;
    keys[2 * id + 1] = lo;
    parents[id] = parent;
    vias[id] = via;
  }

  /** The number of the state with this key; -1 if it was not seen. */
  find(hi: number, lo: number): number {
    const { keys, slots } = this.memory;
    const mask = slots.length - 1;
    let at = spread(hi, lo) & mask;
    for (let slot = slots[at] as number; slot !== 0; slot = slots[at] as number) {
      if (keys[2 * slot - 2] === hi && keys[2 * slot - 1] === lo) return slot - 1;
      at = (at + 1) & mask;
    }
    return -1;
  }

  /** `id` lies beyond the bounds. */
  markCut(id: number): void {
    this.memory.via[id] = ((this.memory.via[id] as number) | cutBit) >>> 0;
  }

  /** No step changes `id`. */
  markEnd(id: number): void {
    this.memory.via[id] = (this.memory.via[id] as number) | endBit;
  }

  isEnd(id: number): boolean {
    return ((this.memory.via[id] as number) & endBit) !== 0;
  }

  parentOf(id: number): number {
    return this.memory.parents[id] as number;
  }

  /** The index of state `id` among its parent's successors. */
  viaOf(id: number): number {
    return ((this.memory.via[id] as number) & ~(cutBit | endBit)) >>> 0;
  }

  isCut(id: number): boolean {
    return ((this.memory.via[id] as number) & cutBit) !== 0;
  }

  /** Whether `id` is a state to explore: neither cut nor a hole. */
  isInner(id: number): boolean {
    return this.memory.parents[id] !== hole && !this.isCut(id);
  }

  hasKey(id: number, hi: number, lo: number): boolean {
    return this.memory.keys[2 * id] === hi && this.memory.keys[2 * id + 1] === lo;
  }

  /** The natural number that is the key of `id`, where keys are exact. */
  numberOf(id: number): number {
    return (this.memory.keys[2 * id] as number) * 2 ** 32 + (this.memory.keys[2 * id + 1] as number);
  }

  /** The states from an initial one to `id`, by their numbers. */
  pathTo(id: number): readonly number[] {
    const path: number[] = [];
    for (let at = id; at !== noParent; at = this.parentOf(at)) path.push(at);
    return path.reverse();
  }
}
