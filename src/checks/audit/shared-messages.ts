/**
 * Caches large decoded messages by digest, since the same message appears in several journals. Sharing one object also
 * makes equality checks fast. Messages are immutable.
 */
import type { DigestPair } from './packet-digests.js';

/** Smaller messages are faster to decode than to look up. */
export const sharedBytesMin = 256;

/** The total size of the messages in one cache generation. The last two generations are kept. */
const generationBytes = 8 * 1024 * 1024;

interface Shared<M> {
  readonly low: number;
  readonly message: M;
}

/** A bounded cache. */
export class SharedMessages<M> {
  #young = new Map<number, Shared<M>>();
  #old = new Map<number, Shared<M>>();
  #youngBytes = 0;

  get({ high, low }: DigestPair): M | undefined {
    const key = keyOf(high, low);
    const shared = this.#young.get(key) ?? this.#old.get(key);
    return shared?.low === low ? shared.message : undefined;
  }

  /** Keeps `message`, of `bytes` bytes. */
  set({ high, low }: DigestPair, message: M, bytes: number): void {
    if (this.#youngBytes > generationBytes) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#youngBytes += bytes;
    this.#young.set(keyOf(high, low), { low, message });
  }
}

/** The first 52 bits of the digest, which fit in a safe integer. `get` compares the remaining bits. */
const keyOf = (high: number, low: number): number => high * 2 ** 20 + (low >>> 12);
