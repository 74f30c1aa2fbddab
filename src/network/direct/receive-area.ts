/** The buffers for `recvmmsg`. All sockets of an address family take turns using one area. */
import { BytePool } from '../codec/byte-pool.js';
import { header, MessageHeaders, slots } from './message-headers.js';
import { type Place, placeAt } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** One batch of datagrams. Any others wait for the next event loop turn, so that timers are not starved. */
export class ReceiveArea {
  readonly #calls: SystemCalls;
  readonly #headers: MessageHeaders;
  readonly #pool = new BytePool();

  constructor(calls: SystemCalls) {
    this.#calls = calls;
    this.#headers = new MessageHeaders(calls);
  }

  /** Reads a batch from `fd`, overwriting the previous one. Returns the number of datagrams, or -1. */
  fill(fd: number): number {
    return this.#calls.recvmmsg(fd, this.#headers.base, slots, 0, null);
  }

  /** A copy of the datagram in `slot`, which the caller owns. */
  datagram(slot: number): Uint8Array {
    const headers = this.#headers;
    const length = headers.fields.getUint32(slot * header.bytes + header.received, true);
    return this.#pool.copy(new Uint8Array(headers.memory, headers.dataAt(slot), length));
  }

  /** The sender of the datagram in `slot`. */
  source(slot: number): Place {
    return placeAt(this.#headers.bytes, this.#headers.placeAt(slot));
  }
}
