/**
 * Many datagrams in one system call (`sendmmsg`). Those of one length to one place are one buffer in it, which the
 * kernel or the network card cuts (`UDP_SEGMENT`; de Bruijn and Dumazet, "Optimizing UDP for content delivery", 2018).
 * Their receivers cannot tell.
 */
import { datagramBytesLimit } from '../frame.js';
import { header, MessageHeaders, slots } from './message-headers.js';
import { type Place, socketAddressBytes, writePlace } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** `SOL_UDP` and `UDP_SEGMENT`. */
const segmentSize = [17, 103] as const;

/** Datagrams that every kernel that cuts takes as one buffer. */
const segmentsMax = 64;

/** `cmsghdr` with a number of 16 bits: where its fields lie, its length, and that with its padding. */
const control = { level: 8, type: 12, data: 16, length: 18, bytes: 24 } as const;

/** Datagrams to one place, each of which `mayFollow` those before it; never none. */
export interface Segments extends Place {
  readonly datagrams: readonly Uint8Array[];
}

/** Whether the system of `fd` knows segments. One that does not might send them as one long datagram. */
export const knowsSegments = (calls: SystemCalls, fd: number): boolean =>
  calls.getsockopt(fd, ...segmentSize, Int32Array.of(0), Int32Array.of(Int32Array.BYTES_PER_ELEMENT)) === 0;

/** Whether `next` may follow `datagrams` in one buffer: all but the last have one length, and none is empty. */
export const mayFollow = (datagrams: readonly Uint8Array[], next: Uint8Array): boolean => {
  const count = datagrams.length;
  const size = datagrams[0]?.length ?? 0;
  if (next.length === 0 || next.length > size || datagrams[count - 1]?.length !== size) return false;
  return count < segmentsMax && count * size + next.length <= datagramBytesLimit;
};

/** From where the kernel takes what one call sends. One area serves all sockets, one after the other. */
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

  /** Sends one datagram; `false` where the system did not take it. */
  sendOne(fd: number, datagram: Uint8Array, port: number, address: string): boolean {
    writePlace(this.#headers.bytes, address, port, this.#headers.placeAt(0));
    return this.#calls.sendto(fd, datagram, datagram.length, 0, this.#firstPlace, socketAddressBytes) >= 0;
  }

  /** Sends `all` in their order, up to the first that the system refuses; how many left, each of them whole. */
  send(fd: number, all: readonly Segments[]): number {
    for (let from = 0; ; from += slots) {
      let count = 0;
      while (count < slots && from + count < all.length && this.#put(count, all[from + count] as Segments)) count++;
      const left = count === 0 ? 0 : this.#calls.sendmmsg(fd, this.#headers.base, count, 0);
      if (left < slots) return from + Math.max(left, 0);
    }
  }

  /** `false` for a datagram that no slot holds, and no system takes. */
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
