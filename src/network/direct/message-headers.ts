/** The list of `mmsghdr` that `recvmmsg` and `sendmmsg` take, with all that it points to. */
import { socketAddressBytes } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** Messages of one call. */
export const slots = 64;

/** Holds the largest datagram; not a power of two, at whose distance all would share a few lines of the cache. */
const slotBytes = 65_536 + 256;

/** `mmsghdr`: its size, and where its fields lie. */
export const header = {
  ...{ bytes: 64, name: 0, nameLength: 8, vector: 16, vectorLength: 24 },
  ...{ control: 32, controlLength: 40, received: 56 },
} as const;

/** `iovec`: an address, and behind it a length. */
const vector = { bytes: 16, length: 8 } as const;

// The memory: all headers, all vectors, all places, all control messages, all data.
const vectorsAt = slots * header.bytes;
const placesAt = vectorsAt + slots * vector.bytes;
const controlsAt = placesAt + slots * socketAddressBytes;

/**
 * Memory that points into itself, which it may: the engine never moves the bytes of an `ArrayBuffer`. Methods that end
 * in `At` tell where in it a part of a slot lies. Numbers are little-endian.
 */
export class MessageHeaders {
  readonly memory: ArrayBuffer;
  readonly bytes: Buffer;
  readonly fields: DataView;
  /** Where it lies in the process. */
  readonly base: bigint;
  readonly #controlBytes: number;

  /** Each slot has room for a control message of `controlBytes`, a multiple of 8, and tells of none yet. */
  constructor(calls: SystemCalls, controlBytes = 0) {
    this.#controlBytes = controlBytes;
    this.memory = new ArrayBuffer(this.dataAt(slots));
    this.bytes = Buffer.from(this.memory);
    this.fields = new DataView(this.memory);
    this.base = calls.addressOf(this.bytes);
    const point = (from: number, to: number): void => this.fields.setBigUint64(from, this.base + BigInt(to), true);
    for (let slot = 0; slot < slots; slot++) {
      const [at, vectorAt] = [slot * header.bytes, vectorsAt + slot * vector.bytes];
      point(at + header.name, this.placeAt(slot));
      this.fields.setUint32(at + header.nameLength, socketAddressBytes, true);
      point(at + header.vector, vectorAt);
      this.fields.setUint32(at + header.vectorLength, 1, true);
      point(at + header.control, this.controlAt(slot));
      point(vectorAt, this.dataAt(slot));
      this.setLength(slot, slotBytes);
    }
  }

  placeAt(slot: number): number {
    return placesAt + slot * socketAddressBytes;
  }

  controlAt(slot: number): number {
    return controlsAt + slot * this.#controlBytes;
  }

  dataAt(slot: number): number {
    return this.controlAt(slots) + slot * slotBytes;
  }

  /** So many bytes of a slot's data are sent, or may be received: all at first. */
  setLength(slot: number, length: number): void {
    this.fields.setUint32(vectorsAt + slot * vector.bytes + vector.length, length, true);
  }
}
