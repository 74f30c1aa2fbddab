/**
 * Marks defend against floods from more senders than can be muted. Each index and cookie that a node issues starts with
 * a byte derived from the recipient's address, which a sender with a forged address must guess. The kernel can check it
 * without per-sender state (docs/adr/0016-keys.md). A mark is not authentication; it only saves work.
 */
import { addressOf, type EndPoint, portOf } from '../../spec/endpoint.js';
import { type MarkKey, markOf, type Sieve } from '../direct/sender-filter.js';
import type { Place } from '../direct/socket-address.js';
import { bodyAt, headOf, indexAt, lengthOf, sealedOverheadBytes } from './datagrams.js';

/** Limited because the kernel compares each datagram with every exempt sender. The rest need marks, as clients do. */
export const sparedMax = 64;

export const placeOf = (endPoint: EndPoint): Place => ({ address: addressOf(endPoint), port: portOf(endPoint) });

/** The mark with which an index begins. */
export const markIn = (index: number): number => index >>> 24;

/** Computes marks with a transport's secret key. */
export class Marks {
  readonly #key: MarkKey;

  constructor(random: (bytes: number) => Buffer) {
    const drawn = random(12);
    this.#key = [drawn.readInt32BE(0) | 1, drawn.readInt32BE(4) | 1, drawn.readInt32BE(8) | 1];
  }

  /** Overwrites the first byte of `bytes` with the mark of `owner`, and returns `bytes`. */
  put(bytes: Buffer, owner: EndPoint): Buffer {
    bytes[0] = markOf(this.#key, placeOf(owner));
    return bytes;
  }

  /** Whether a hello bears the mark of `source`. */
  isOn(hello: Uint8Array, source: EndPoint): boolean {
    return hello[bodyAt] === markOf(this.#key, placeOf(source));
  }

  /**
   * A filter that admits marked datagrams, `helloShare` of the unmarked hellos, and the `spared` senders. These need
   * the exemption because their `lost` replies carry no valid mark, and they advertise quiet ports from other ports.
   */
  sieve(spared: readonly EndPoint[], helloShare: number): Sieve {
    return {
      key: this.#key,
      markAt: indexAt,
      greeting: { head: headOf('hello'), bytes: lengthOf.hello, markAt: bodyAt, share: helloShare },
      spared: spared.slice(0, sparedMax).map(placeOf),
      anyPortBytes: sealedOverheadBytes,
    };
  }
}
