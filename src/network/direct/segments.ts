/**
 * Several datagrams in one system call, as one buffer that the kernel or the network card cuts (`UDP_SEGMENT`; de
 * Bruijn and Dumazet, "Optimizing UDP for content delivery", 2018). Their receiver cannot tell.
 */
import { socketAddressBytes, writePlace } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** `SOL_UDP` and `UDP_SEGMENT`. */
const segmentSize = [17, 103] as const;

/** What every kernel that cuts takes in one call: datagrams, and their bytes together. */
const segmentsMax = 64;
const bytesMax = 65_507;

/** `msghdr`: where its fields lie. */
const header = { name: 0, nameLength: 8, vector: 16, vectorLength: 24, control: 32, controlLength: 40 } as const;

/** `cmsghdr` with a number of 16 bits: where its fields lie, its length, and that with its padding. */
const control = { level: 8, type: 12, data: 16, length: 18, bytes: 24 } as const;

// The area: the header, one `iovec`, the control message, the target, the datagrams.
const vectorAt = 56;
const controlAt = vectorAt + 16;
const targetAt = controlAt + control.bytes;
const dataAt = targetAt + socketAddressBytes;

/** Whether the system of `fd` knows segments. One that does not might send them as one long datagram. */
export const knowsSegments = (calls: SystemCalls, fd: number): boolean =>
  calls.getsockopt(fd, ...segmentSize, Int32Array.of(0), Int32Array.of(Int32Array.BYTES_PER_ELEMENT)) === 0;

/** Whether `next` may follow `datagrams` in one call: all but the last have one length, and none is empty. */
export const mayFollow = (datagrams: readonly Uint8Array[], next: Uint8Array): boolean => {
  const count = datagrams.length;
  const size = datagrams[0]?.length ?? 0;
  if (next.length === 0 || next.length > size || datagrams[count - 1]?.length !== size) return false;
  return count < segmentsMax && count * size + next.length <= bytesMax;
};

/** Memory that points into itself, as a `ReceiveArea` does. One serves all sockets. */
export class SegmentArea {
  readonly #calls: SystemCalls;
  readonly #bytes = Buffer.from(new ArrayBuffer(dataAt + bytesMax));
  readonly #base: bigint;
  readonly #targetAddress: bigint;
  readonly #target = this.#bytes.subarray(targetAt, dataAt);

  constructor(calls: SystemCalls) {
    this.#calls = calls;
    const bytes = this.#bytes;
    const base = calls.addressOf(bytes);
    this.#base = base;
    this.#targetAddress = base + BigInt(targetAt);
    const point = (from: number, to: number): number => bytes.writeBigUInt64LE(base + BigInt(to), from);
    point(header.name, targetAt);
    bytes.writeUInt32LE(socketAddressBytes, header.nameLength);
    point(header.vector, vectorAt);
    bytes.writeUInt32LE(1, header.vectorLength);
    point(header.control, controlAt);
    bytes.writeUInt32LE(control.bytes, header.controlLength);
    point(vectorAt, dataAt);
    bytes.writeUInt32LE(control.length, controlAt);
    bytes.writeUInt32LE(segmentSize[0], controlAt + control.level);
    bytes.writeUInt32LE(segmentSize[1], controlAt + control.type);
  }

  /** Sends one datagram; `false` where the system did not take it. */
  sendOne(fd: number, datagram: Uint8Array, port: number, address: string): boolean {
    writePlace(this.#target, address, port);
    return this.#calls.sendto(fd, datagram, datagram.length, 0, this.#targetAddress, socketAddressBytes) >= 0;
  }

  /** Sends datagrams each of which `mayFollow` those before it: all of them, or none and answers `false`. */
  send(fd: number, datagrams: readonly Uint8Array[], port: number, address: string): boolean {
    const bytes = this.#bytes;
    let end = dataAt;
    for (const datagram of datagrams) {
      bytes.set(datagram, end);
      end += datagram.length;
    }
    bytes.writeUInt32LE(end - dataAt, vectorAt + 8);
    bytes.writeUInt16LE(datagrams[0]?.length ?? 0, controlAt + control.data);
    writePlace(this.#target, address, port);
    return this.#calls.sendmsg(fd, this.#base, 0) >= 0;
  }
}
