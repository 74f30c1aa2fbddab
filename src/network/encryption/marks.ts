/**
 * Marks defend against floods from more senders than the kernel can filter one by one. A mark is a byte derived from a
 * peer's address and a secret key. Each channel index and cookie that a node issues starts with the recipient's mark,
 * so the recipient echoes it, while a sender with a forged address must guess it. The kernel can check it without
 * per-sender state (docs/adr/0016-keys.md). A mark is not authentication; it only saves work.
 */
import { addressOf, type EndPoint, portOf } from '../../spec/endpoint.js';
import { type MarkKey, markOf, type Sieve } from '../direct/sender-filter.js';
import type { Place } from '../direct/socket-address.js';
import { bodyAt, headOf, indexAt, lengthOf, sealedOverheadBytes } from './datagrams.js';

/** The maximum number of senders that need no mark. The kernel compares each datagram with every one of them. */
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
   * A filter that admits marked datagrams, `helloShare` of the unmarked hellos, and the `spared` senders: members and
   * administrators. A member's datagram may lack a valid mark. For example, a `lost` reply carries an index that this
   * node did not issue, and the advertisement of a quiet port (./quiet-ports.ts) comes from another port.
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
