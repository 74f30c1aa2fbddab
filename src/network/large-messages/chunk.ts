/** The chunking rules that the sender and the receiver of a large message share (docs/adr/0006-large-messages.md). */
import { checksumOf } from '../checksum.js';
import { ackBitmapBytesMax, type Chunk, chunkFrameBytes, chunkSizeOf } from '../frame.js';

/** The largest message that a chunk's header can describe. */
export const chunkableBytesMax = 2 ** 32 - 1;

/** A message and its division into chunks. */
export interface Cut {
  readonly message: Uint8Array;
  /** The message's crc32. */
  readonly digest: number;
  /** Bytes of each chunk but the last. */
  readonly size: number;
  readonly count: number;
}

/** Divides `message`, which must exceed one chunk, for datagrams of at most `datagramBytesMax` bytes. Does not copy. */
export const cut = (message: Uint8Array, datagramBytesMax: number): Cut => {
  const { length } = message;
  const size = chunkSizeOf(length, Math.ceil(length / (datagramBytesMax - chunkFrameBytes)));
  // Rounding the size up can make the last chunks superfluous.
  return { message, digest: checksumOf(message, 0, length, 0), size, count: Math.ceil(length / size) };
};

/** The chunk at `index`. Its bytes are a view of the message. */
export const chunkAt = (
  { message, digest, size, count }: Cut,
  id: number,
  index: number,
  ackWanted: boolean,
): Chunk => {
  const bytes = message.subarray(index * size, (index + 1) * size);
  return { tag: 'chunk', id, ackWanted, index, count, length: message.length, digest, bytes };
};

const aheadBytesMax = 1024 * 1024;
const aheadChunksMin = 8;

/**
 * How many chunks of `size` bytes a receiver buffers after the first missing one: as many as an ack can list, up to 1
 * MiB. A sender stays within this window.
 */
export const aheadChunksOf = (size: number): number =>
  Math.max(aheadChunksMin, Math.min(ackBitmapBytesMax * 8, Math.floor(aheadBytesMax / size)));
