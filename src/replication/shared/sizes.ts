/**
 * Internal thresholds at which host code switches between equivalent code paths. Operators cannot set them. Simulations
 * choose small values, so that a short run covers every path.
 */

/** The default thresholds of the host code. */
export const defaultSizes = {
  /** The unrelated bytes of a shared buffer that a retained byte string may keep alive. */
  wasteBytesMax: 16_384,
  /** The unused slots that a queue may have before it is compacted. */
  queueUnusedMax: 1024,
  /** The number of log positions whose state digests are kept, since replicas reach them at different times. */
  comparisonsMax: 64,
  /** The number of state entries that are hashed per executed batch. */
  digestEntriesMax: 64,
  /** From this batch size on, a follower sends its vote before it executes. */
  longBatchBytes: 1024,
  /** The maximum rounds of actions in one step, before the host reads packets again. */
  roundsMax: 64,
} as const;

/** A number for each of `defaultSizes`. */
export type Sizes = { readonly [name in keyof typeof defaultSizes]: number };
