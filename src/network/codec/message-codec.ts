/**
 * Builds a MessagePack codec from a schema. msgpackr encodes, and wire-reader.ts decodes. Only the canonical encoding
 * is accepted, so messages are equal exactly if their bytes are. Network input never reaches msgpackr, which would also
 * build maps, dates and records, recurse without limit, and print the input that it rejects.
 */
import type { Packr } from 'msgpackr';
import { E } from '../../spec/prelude.js';
import { type Gap, GapPackr } from './bin.js';
import { BytePool } from './byte-pool.js';
import type { Codec } from './codec.js';
import type { Schema } from './schema.js';
import { wireOf } from './wire.js';
import { FAIL, readerOf, readWhole } from './wire-reader.js';

/** Flags that make msgpackr's `pack` return its internal buffer, and reuse the same space in the next call. */
const reuseAndReset = 512 | 1024;

const scratchBytes = 65_536;

/**
 * All users of msgpackr in a process share one buffer, which grows to four times the longest packing. Above this size
 * it is replaced. The replacement must be new, because other code may hold views of an earlier buffer.
 */
const packBufferBytesMax = 1024 * 1024;

/** The buffer that msgpackr wrote to, and where the message lies in it. */
interface Packed extends Uint8Array {
  readonly start: number;
  readonly end: number;
}

let isReleaseDue = false;

/** A step encodes a large value several times, and fresh memory is slow, so the buffer is kept until the step ends. */
const releaseBufferSoon = (packr: Packr): void => {
  if (isReleaseDue) return;
  isReleaseDue = true;
  queueMicrotask(() => {
    isReleaseDue = false;
    packr.useBuffer(Buffer.allocUnsafeSlow(scratchBytes));
  });
};

/** The message in `packed`, with the contents of its gaps. */
const filled = (packed: Packed, gaps: readonly Gap[]): Uint8Array => {
  const length = gaps.reduce((sum, { bytes }) => sum + bytes.length, packed.end - packed.start);
  // Every byte is written below, so the buffer need not be zeroed.
  const message = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
  let from = packed.start;
  let at = 0;
  for (const { bytes, position } of gaps) {
    message.set(packed.subarray(from, position), at);
    at += position - from;
    message.set(bytes, at);
    at += bytes.length;
    from = position;
  }
  message.set(packed.subarray(from, packed.end), at);
  return message;
};

const packedWithGaps = (packr: GapPackr, value: unknown): Packed => {
  const { gaps } = packr;
  if (gaps.length > 0) gaps.length = 0;
  const packed = packr.pack(value, reuseAndReset) as Uint8Array as Packed;
  // A buffer that grows moves its contents, and so the gaps. It is large enough for the next attempt.
  return gaps.length === 0 || gaps[0]?.target === packed ? packed : packedWithGaps(packr, value);
};

const invalid = E.left('not the canonical encoding of a message of the schema');

/** The codec of the messages that `schema` describes. */
export const codecOf = <M>(schema: Schema<M>): Codec<M> => {
  const wire = wireOf(schema);
  const reader = readerOf(schema);
  const packr = new GapPackr({
    useRecords: false,
    variableMapSize: true,
    moreTypes: false,
    copyBuffers: false,
    int64AsType: 'bigint',
  });

  // One pool per codec, because a codec's messages have similar lifetimes.
  const pool = new BytePool();
  return {
    encode: (message) => {
      const packed = packedWithGaps(packr, wire.toWire(message));
      const { gaps } = packr;
      const bytes = gaps.length === 0 ? pool.copy(packed, packed.start, packed.end) : filled(packed, gaps.splice(0));
      if (packed.length > packBufferBytesMax) releaseBufferSoon(packr);
      return bytes;
    },
    decode: (bytes) => {
      const message = readWhole(reader, bytes);
      return message === FAIL ? invalid : E.right(message);
    },
  };
};
