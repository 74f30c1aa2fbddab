/**
 * From which sizes on a replica's host code does the same in another way. Nobody else can tell, so that no operator has
 * a say in them; a simulation draws them small, so that a short run takes every way.
 */

/** What a replica has unless told otherwise. */
export const defaultSizes = {
  /** Bytes of somebody else's buffer that a byte string of a message may keep alive. */
  wasteBytesMax: 16_384,
  /** Places of a queue that may lie unused before its array is made short again. */
  queueUnusedMax: 1024,
  /** Comparisons with other replicas that are remembered: they are not at the same operation at the same time. */
  comparisonsMax: 64,
  /** Entries of the state that a digest takes in with one batch. */
  digestEntriesMax: 64,
  /** Bytes of a batch from which on a follower lets its vote leave before it executes. */
  longBatchBytes: 1024,
  /** Rounds of actions in one step, before packets are looked at again. */
  roundsMax: 64,
} as const;

/** A number for each of `defaultSizes`. */
export type Sizes = { readonly [name in keyof typeof defaultSizes]: number };
