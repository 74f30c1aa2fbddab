/**
 * Hashes equal bytes once. A node's host, judge and monitor each need the digest of their own copy of a batch, and the
 * monitor needs it again when the batch is executed. Comparing the bytes with a recent input costs much less.
 */
import { hash } from 'node:crypto';
import { equalBytes } from '../spec/bytes.js';

/** Longer inputs are not kept, which bounds the memory. */
const bytesMax = 2 * 2 ** 20;

/** With IronRSM's default `pipelineMax`, a batch is executed within this many proposals. */
const recentMax = 5;

interface Hashed {
  /** A private copy, so that a caller who changes its bytes cannot get their earlier digest. */
  readonly input: Uint8Array;
  readonly text: string;
}

/** Newest first. */
const recent: Hashed[] = [];

/** Copies `bytes`, into the memory of `spare` if that has a suitable size. */
const copyOf = (bytes: Uint8Array, spare: Uint8Array | undefined): Uint8Array => {
  const { length } = bytes;
  const memory = spare?.buffer;
  const fits = memory !== undefined && length <= memory.byteLength;
  const copy = new Uint8Array(fits ? memory : new ArrayBuffer(Math.min(bytesMax, 2 * length)), 0, length);
  copy.set(bytes);
  return copy;
};

/** The SHA-256 of `bytes` as a latin1 string, which costs less to allocate than a Buffer. */
export const sha256Text = (bytes: Uint8Array): string => {
  if (bytes.length > bytesMax) return hash('sha256', bytes, 'binary');
  for (const { input, text } of recent) if (input.length === bytes.length && equalBytes(input, bytes)) return text;
  const text = hash('sha256', bytes, 'binary');
  const oldest = recent.length === recentMax ? recent.pop() : undefined;
  recent.unshift({ input: copyOf(bytes, oldest?.input), text });
  return text;
};
