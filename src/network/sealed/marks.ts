/**
 * Marks, against a flood from more senders than can be muted. Each index and each cookie that a node hands out begins
 * with a byte that depends on who gets it, so what comes back shows that its sender receives at its address. The system
 * can check that without knowing the sender (docs/adr/0016-keys.md). A mark proves nothing; it only saves work.
 */
import { addressOf, type EndPoint, portOf } from '../../spec/endpoint.js';
import { type MarkKey, markOf, type Sieve } from '../direct/sender-filter.js';
import type { Place } from '../direct/socket-address.js';
import { bodyAt, headOf, indexAt, lengthOf, sealedOverheadBytes } from './datagrams.js';

/** The system compares each datagram with all who are spared. More get through by their marks, as clients do. */
export const sparedMax = 64;

export const placeOf = (endPoint: EndPoint): Place => ({ address: addressOf(endPoint), port: portOf(endPoint) });

/** The mark with which an index begins. */
export const markIn = (index: number): number => index >>> 24;

/** The marks of one transport. */
export class Marks {
  readonly #key: MarkKey;

  constructor(random: (bytes: number) => Buffer) {
    const drawn = random(12);
    this.#key = [drawn.readInt32BE(0) | 1, drawn.readInt32BE(4) | 1, drawn.readInt32BE(8) | 1];
  }

  /** `bytes`, with the mark of `owner` written over the first. */
  put(bytes: Buffer, owner: EndPoint): Buffer {
    bytes[0] = markOf(this.#key, placeOf(owner));
    return bytes;
  }

  /** Whether a hello bears the mark of `source`. */
  isOn(hello: Uint8Array, source: EndPoint): boolean {
    return hello[bodyAt] === markOf(this.#key, placeOf(source));
  }

  /**
   * Lets through what is marked, `helloShare` of the hellos that are not, and all of those `spared`, whose word of lost
   * keys has no mark of this side, and who show quiet ports from other ports than their own.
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
