/**
 * Node's TLS keeps a buffer as large as a connection's largest write, until the connection closes. No limit counts that
 * memory, so thousands of idle connections that once got a large message would exhaust it.
 */
import type { Writable } from 'node:stream';

export const sliceBytes = 32 * 1024;

type Done = (error?: Error | null) => void;

interface Chunk {
  readonly chunk: string | Uint8Array;
  readonly encoding: BufferEncoding;
}

const bytesOf = ({ chunk, encoding }: Chunk): Uint8Array =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;

const sizeOf = ({ chunk, encoding }: Chunk): number => Buffer.byteLength(chunk, encoding);

/** Makes `socket` encrypt a large write one slice at a time. Its callers still see a single write. */
export const sliceWrites = (socket: Writable): void => {
  const write = socket._write.bind(socket);
  const writev = socket._writev?.bind(socket);
  const inSlices = (bytes: Uint8Array, done: Done): void =>
    write(bytes.subarray(0, sliceBytes), 'buffer' as BufferEncoding, (error) => {
      if (error || bytes.length <= sliceBytes) done(error);
      else inSlices(bytes.subarray(sliceBytes), done);
    });
  socket._write = (chunk, encoding, done) =>
    sizeOf({ chunk, encoding }) <= sliceBytes
      ? write(chunk, encoding, done)
      : inSlices(bytesOf({ chunk, encoding }), done);
  socket._writev = (chunks, done) =>
    writev !== undefined && chunks.reduce((sum, one) => sum + sizeOf(one), 0) <= sliceBytes
      ? writev(chunks, done)
      : inSlices(Buffer.concat(chunks.map(bytesOf)), done);
};
