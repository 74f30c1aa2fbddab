/**
 * From which sizes on the host code does the same in another way. Nobody else can tell, so that no operator has a say
 * in them; a simulation draws them small, so that a short run takes every way.
 */

import { versionsKept } from '../../../src/key-value/versions.js';

/** What a host has unless told otherwise. */
export const defaultSizes = {
  /** Keys of a chunk of the table, at most: an even number. A full one is cut in two. */
  chunkKeysMax: 256,
  /** Neighbouring chunks with no more keys than this in sum are joined, so that deletions leave no crumbs. */
  chunkKeysMin: 64,
  /** Stores that the log of sessions may hold beyond two for each session before it is made short again. */
  logSlack: 1024,
  /** Keys kept of one period, of which its load is told. */
  sampleMax: 2048,
  /** Keys that one step looks at for those that ended. */
  lookedAtMax: 8,
  /** Bytes of the memory that small values share. */
  slabBytes: 4096,
  /** Bytes of the longest value that lies there: little of a slab is lost at its end. */
  slabValueBytesMax: 512,
  /** Key versions from which on the oldest are dropped. */
  versionsKept,
} as const;

/** A number for each of `defaultSizes`. */
export type Sizes = { readonly [name in keyof typeof defaultSizes]: number };
