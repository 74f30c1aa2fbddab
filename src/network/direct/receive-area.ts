/** Where the kernel puts what one `recvmmsg` takes. One area serves all sockets of a family, one after the other. */
import { BytePool } from '../codec/byte-pool.js';
import { header, MessageHeaders, slots } from './message-headers.js';
import { type Place, placeAt } from './socket-address.js';
import type { SystemCalls } from './system-calls.js';

/** The datagrams of one call. What it leaves waits for the event loop's next turn, so that timers have theirs. */
export class ReceiveArea {
  readonly #calls: SystemCalls;
  readonly #headers: MessageHeaders;
  readonly #pool = new BytePool();

  constructor(calls: SystemCalls) {
    this.#calls = calls;
    this.#headers = new MessageHeaders(calls);
  }

  /** Takes datagrams that wait at `fd`, in place of those before; how many, or -1. */
  fill(fd: number): number {
    return this.#calls.recvmmsg(fd, this.#headers.base, slots, 0, null);
  }

  /** A copy of one of them, the caller's own. */
  datagram(slot: number): Uint8Array {
    const headers = this.#headers;
    const length = headers.fields.getUint32(slot * header.bytes + header.received, true);
    return this.#pool.copy(new Uint8Array(headers.memory, headers.dataAt(slot), length));
  }

  /** Who sent it. */
  source(slot: number): Place {
    return placeAt(this.#headers.bytes, this.#headers.placeAt(slot));
  }
}
