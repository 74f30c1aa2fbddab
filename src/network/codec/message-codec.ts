/**
 * Builds a MessagePack codec from a schema. msgpackr encodes, and wire-reader.ts decodes. Only the canonical encoding
 * is accepted, so messages are equal exactly if their bytes are. Network input never reaches msgpackr, which would also
 * build maps, dates and records, recurse without limit, and print the input that it rejects.
 */
import { Packr } from 'msgpackr';
import { E } from '../../spec/prelude.js';
import { BytePool } from './byte-pool.js';
import type { Codec } from './codec.js';
import type { Schema } from './schema.js';
import { wireOf } from './wire.js';
import { FAIL, readerOf, readWhole } from './wire-reader.js';

/** Flags that make msgpackr's `pack` return its internal buffer, and reuse the same space in the next call. */
const reuseAndReset = 512 | 1024;

const scratchBytes = 65_536;

/**
 * All users of msgpackr in a process share one buffer, which grows to four times the largest message. Above this size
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

const invalid = E.left('not the canonical encoding of a message of the schema');

/** The codec of the messages that `schema` describes. */
export const codecOf = <M>(schema: Schema<M>): Codec<M> => {
  const wire = wireOf(schema);
  const reader = readerOf(schema);
  const packr = new Packr({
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
      const packed = packr.pack(wire.toWire(message), reuseAndReset) as Uint8Array as Packed;
      const bytes = pool.copy(packed, packed.start, packed.end);
      if (packed.length > packBufferBytesMax) releaseBufferSoon(packr);
      return bytes;
    },
    decode: (bytes) => {
      const message = readWhole(reader, bytes);
      return message === FAIL ? invalid : E.right(message);
    },
  };
};
