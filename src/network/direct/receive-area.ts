/** Where the kernel puts what one `recvmmsg` takes. One area serves all sockets, one after the other. */
import { BytePool } from '../codec/byte-pool.js';
import { type Place, placeAt, socketAddressBytes } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** Datagrams that one call takes. What is left waits for the event loop's next turn, so that timers have theirs. */
export const slots = 64;

/** Holds the largest datagram; not a power of two, at whose distance all would share a few lines of the cache. */
const slotBytes = 65_536 + 256;

/** `mmsghdr`: its size, and where its fields lie. */
const header = { bytes: 64, name: 0, nameLength: 8, vector: 16, vectorLength: 24, received: 56 } as const;

/** `iovec`: an address and a length. */
const vectorBytes = 16;

// The area: all headers, all vectors, all sources, all slots.
const vectorsAt = slots * header.bytes;
const sourcesAt = vectorsAt + slots * vectorBytes;
const slotsAt = sourcesAt + slots * socketAddressBytes;

/** Memory that points into itself, which it may: the engine never moves the bytes of an `ArrayBuffer`. */
export class ReceiveArea {
  readonly #calls: SystemCalls;
  readonly #memory = new ArrayBuffer(slotsAt + slots * slotBytes);
  readonly #bytes = Buffer.from(this.#memory);
  readonly #base: bigint;
  readonly #pool = new BytePool();

  constructor(calls: SystemCalls) {
    this.#calls = calls;
    const bytes = this.#bytes;
    const base = calls.addressOf(bytes);
    this.#base = base;
    const point = (from: number, to: number): number => bytes.writeBigUInt64LE(base + BigInt(to), from);
    for (let i = 0; i < slots; i++) {
      const [at, vectorAt] = [i * header.bytes, vectorsAt + i * vectorBytes];
      point(at + header.name, sourcesAt + i * socketAddressBytes);
      bytes.writeUInt32LE(socketAddressBytes, at + header.nameLength);
      point(at + header.vector, vectorAt);
      bytes.writeUInt32LE(1, at + header.vectorLength);
      bytes.writeUInt32LE(slotBytes, point(vectorAt, slotsAt + i * slotBytes));
    }
  }

  /** Takes datagrams that wait at `fd`, in place of those before; how many, or -1. */
  fill(fd: number): number {
    return this.#calls.recvmmsg(fd, this.#base, slots, 0, null);
  }

  /** A copy of one of them, the caller's own. */
  datagram(index: number): Uint8Array {
    const length = this.#bytes.readUInt32LE(index * header.bytes + header.received);
    return this.#pool.copy(new Uint8Array(this.#memory, slotsAt + index * slotBytes, length));
  }

  /** Who sent it. */
  source(index: number): Place {
    return placeAt(this.#bytes, sourcesAt + index * socketAddressBytes);
  }
}
