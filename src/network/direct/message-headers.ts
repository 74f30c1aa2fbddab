/** The list of `mmsghdr` that `recvmmsg` and `sendmmsg` take, with all that it points to. */
import { socketAddressBytes } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** The maximum number of messages per system call. */
export const slots = 64;

/** Fits the largest datagram. A power-of-two stride would map all slots to the same few cache sets. */
const slotBytes = 65_536 + 256;

/** The size and field offsets of `mmsghdr`. */
export const header = {
  ...{ bytes: 64, name: 0, nameLength: 8, vector: 16, vectorLength: 24 },
  ...{ control: 32, controlLength: 40, received: 56 },
} as const;

/** `iovec`: an address, followed by a length. */
const vector = { bytes: 16, length: 8 } as const;

// The layout: all headers, then all vectors, socket addresses, control messages and data.
const vectorsAt = slots * header.bytes;
const placesAt = vectorsAt + slots * vector.bytes;
const controlsAt = placesAt + slots * socketAddressBytes;

/**
 * A buffer with native pointers into itself, which is safe because V8 never moves an `ArrayBuffer`'s bytes. Methods
 * that end in `At` return the offset of a part of a slot. Numbers are little-endian.
 */
export class MessageHeaders {
  readonly memory: ArrayBuffer;
  readonly bytes: Buffer;
  readonly fields: DataView;
  /** The native address of `memory`. */
  readonly base: bigint;
  readonly #controlBytes: number;

  /** Reserves `controlBytes`, a multiple of 8, in each slot for a control message, whose length starts at 0. */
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
    return controlsAt + slots * this.#controlBytes + slot * slotBytes;
  }

  /** Sets how many bytes a slot sends or can receive. Initially, that is the whole slot. */
  setLength(slot: number, length: number): void {
    this.fields.setUint32(vectorsAt + slot * vector.bytes + vector.length, length, true);
  }
}
