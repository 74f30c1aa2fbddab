/**
 * Sends many datagrams in one system call (`sendmmsg`). Those with the same length and destination share a buffer,
 * which the kernel or the network card segments (`UDP_SEGMENT`; de Bruijn and Dumazet, "Optimizing UDP for content
 * delivery", 2018). Receivers see ordinary datagrams.
 */
import { datagramBytesLimit } from '../frame.js';
import { header, MessageHeaders, slots } from './message-headers.js';
import { type Place, socketAddressBytes, writePlace } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** `SOL_UDP` and `UDP_SEGMENT`. */
const segmentSize = [17, 103] as const;

/** The number of segments per buffer that every kernel with `UDP_SEGMENT` accepts. */
const segmentsMax = 64;

/** The field offsets, length and padded size of a `cmsghdr` with a 16-bit value. */
const control = { level: 8, type: 12, data: 16, length: 18, bytes: 24 } as const;

/** A non-empty run of datagrams to the same destination, each of which `mayFollow` those before it. */
export interface Segments extends Place {
  readonly datagrams: readonly Uint8Array[];
}

/** Whether the kernel supports `UDP_SEGMENT`. Without support, it might send the segments as one long datagram. */
export const knowsSegments = (calls: SystemCalls, fd: number): boolean =>
  calls.getsockopt(fd, ...segmentSize, Int32Array.of(0), Int32Array.of(Int32Array.BYTES_PER_ELEMENT)) === 0;

/** Whether `next` may join `datagrams` in one buffer. All but the last must be equally long, and none may be empty. */
export const mayFollow = (datagrams: readonly Uint8Array[], next: Uint8Array): boolean => {
  const count = datagrams.length;
  const size = datagrams[0]?.length ?? 0;
  if (next.length === 0 || next.length > size || datagrams[count - 1]?.length !== size) return false;
  return count < segmentsMax && count * size + next.length <= datagramBytesLimit;
};

/** The buffers for `sendmmsg`. All sockets take turns using one area. */
export class SendArea {
  readonly #calls: SystemCalls;
  readonly #headers: MessageHeaders;
  readonly #firstPlace: bigint;

  constructor(calls: SystemCalls) {
    this.#calls = calls;
    const headers = new MessageHeaders(calls, control.bytes);
    this.#headers = headers;
    this.#firstPlace = headers.base + BigInt(headers.placeAt(0));
    for (let i = 0; i < slots; i++) {
      const at = headers.controlAt(i);
      headers.fields.setUint32(at, control.length, true);
      headers.fields.setUint32(at + control.level, segmentSize[0], true);
      headers.fields.setUint32(at + control.type, segmentSize[1], true);
    }
  }

  /** Sends one datagram. Returns `false` if the system call fails. */
  sendOne(fd: number, datagram: Uint8Array, port: number, address: string): boolean {
    writePlace(this.#headers.bytes, address, port, this.#headers.placeAt(0));
    return this.#calls.sendto(fd, datagram, datagram.length, 0, this.#firstPlace, socketAddressBytes) >= 0;
  }

  /** Sends the runs in order, and stops at the first failure. Returns the number of runs sent, each in full. */
  send(fd: number, all: readonly Segments[]): number {
    for (let from = 0; ; from += slots) {
      let count = 0;
      while (count < slots && from + count < all.length && this.#put(count, all[from + count] as Segments)) count++;
      const left = count === 0 ? 0 : this.#calls.sendmmsg(fd, this.#headers.base, count, 0);
      if (left < slots) return from + Math.max(left, 0);
    }
  }

  /** Fills a slot. Returns `false` for a datagram above UDP's size limit. */
  #put(slot: number, { address, port, datagrams }: Segments): boolean {
    const headers = this.#headers;
    const size = (datagrams[0] as Uint8Array).length;
    if (size > datagramBytesLimit) return false;
    let length = 0;
    for (let i = 0; i < datagrams.length; i++) {
      const datagram = datagrams[i] as Uint8Array;
      headers.bytes.set(datagram, headers.dataAt(slot) + length);
      length += datagram.length;
    }
    headers.setLength(slot, length);
    writePlace(headers.bytes, address, port, headers.placeAt(slot));
    headers.fields.setUint32(
      slot * header.bytes + header.controlLength,
      datagrams.length > 1 ? control.bytes : 0,
      true,
    );
    headers.fields.setUint16(headers.controlAt(slot) + control.data, size, true);
    return true;
  }
}
