/** The input that a node receives from its own runtime each time that its process starts. */
import type { EndPoint } from './endpoint.js';
import { versionSource } from './version-source.js';

/** The source of `boot` packets. The transport drops datagrams that claim this address. */
export const bootSource: EndPoint = versionSource;

/** The largest seed of a `boot` message, and the largest state of the generator in `drawInt`. */
export const seedMax = 2 ** 32 - 1;

/** Tells a protocol that its process has started. The seed is recorded with the packet, so replays see the same one. */
export interface Boot {
  readonly tag: 'boot';
  readonly seed: number;
}

/** A random number, and the seed for the next one. */
export interface Drawn {
  readonly value: number;
  readonly seed: number;
}

/**
 * A pseudo-random integer from `min` to `max`, both included, as a pure function of `seed` (Mulberry32). Keep the
 * returned seed in the node's state. A range of one number leaves the seed as it is, which keeps models small. Not for
 * secrets. Throws a `RangeError` on an empty range.
 */
export const drawInt = (seed: number, min: number, max: number): Drawn => {
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || min > max)
    throw new RangeError(`a random number needs two integers in ascending order, not ${min} and ${max}`);
  if (min === max) return { value: min, seed };
  const next = (seed + 0x6d2b79f5) >>> 0;
  let mixed = Math.imul(next ^ (next >>> 15), next | 1);
  mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
  const fraction = ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  return { value: min + Math.floor(fraction * (max - min + 1)), seed: next };
};
