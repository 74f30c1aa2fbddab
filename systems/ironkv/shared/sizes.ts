/**
 * Internal thresholds at which the host code changes strategy. They do not affect correctness, so operators cannot set
 * them. Simulations pick small values, so that a short run covers every path.
 */

import { versionsKept } from '../../../src/key-value/versions.js';

/** The production values. */
export const defaultSizes = {
  /** The maximum number of keys in a table chunk. It must be even, because a full chunk is split in half. */
  chunkKeysMax: 256,
  /** Adjacent chunks with at most this many keys in total are merged, so that deletions leave no tiny chunks. */
  chunkKeysMin: 64,
  /** The log of session updates is compacted once its length exceeds twice the number of sessions plus this slack. */
  logSlack: 1024,
  /** The number of keys sampled per period for load reports. */
  sampleMax: 2048,
  /** The number of keys that an ordinary step checks for expiry. A sweep checks a multiple of this. */
  lookedAtMax: 8,
  /** The size of a slab, a buffer that small values share. */
  slabBytes: 4096,
  /** The longest value stored in a slab. This bounds the space wasted at a slab's end. */
  slabValueBytesMax: 512,
  /** The number of key versions to keep before the oldest are dropped. A long key counts as several. */
  versionsKept,
} as const;

/** A number for each of `defaultSizes`. */
export type Sizes = { readonly [name in keyof typeof defaultSizes]: number };
