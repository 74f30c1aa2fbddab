/** gRPC's message prefixes and status trailers, on a stream of Node's HTTP/2 server. */
import { unzipSync } from 'node:zlib';
import { codes, EtcdError, errors } from '../api/errors.js';
import { lengthOf } from '../api/protobuf.js';
import { requestBytesMax } from '../api/validate.js';
import type { Http2Exchange } from './http2-exchange.js';
import type { Encoder, Wire } from './wire.js';

/** A flag for compression, and the length. */
const prefixBytes = 5;

/** As in etcd, a request that is slightly too large still gets etcd's own error. */
const messageBytesMax = requestBytesMax + 512 * 1024;

const head = { ':status': 200, 'content-type': 'application/grpc' };
const ok = { 'grpc-status': '0' };

const tooLarge = (size: number | string): EtcdError =>
  new EtcdError(codes.resourceExhausted, `Received message larger than max (${size} vs ${messageBytesMax})`);

const percentEncoded = (text: string): string =>
  text.replace(/[^ -$&-~]+/g, (run) => Buffer.from(run).toString('hex').toUpperCase().replace(/../g, '%$&'));

/** Whether a content type is gRPC with protobuf. */
export const isGrpc = (contentType = ''): boolean => /^application\/grpc(\+proto)?(;|$)/.test(contentType);

/** The format of one gRPC call. Requests may be compressed, and responses never are. */
export class GrpcWire implements Wire {
  readonly #exchange: Http2Exchange;

  constructor(exchange: Http2Exchange) {
    this.#exchange = exchange;
  }

  lengthOf(input: Buffer, isAll: boolean): number {
    const length = input.length < prefixBytes ? 0 : input.readUInt32BE(1);
    if (length > messageBytesMax) throw tooLarge(length);
    if (input.length >= prefixBytes + length) return prefixBytes + length;
    if (isAll) throw errors.malformed;
    return 0;
  }

  decode(message: Buffer): Uint8Array {
    const body = message.subarray(prefixBytes);
    if (message[0] === 0) return body;
    if (message[0] !== 1) throw errors.malformed;
    const encoding = this.#exchange.headers['grpc-encoding'];
    if (encoding !== 'gzip' && encoding !== 'deflate')
      throw new EtcdError(codes.unimplemented, 'ironkeel: unknown compression; set grpc-encoding to gzip or deflate');
    try {
      return unzipSync(body, { maxOutputLength: messageBytesMax });
    } catch (error) {
      throw error instanceof RangeError ? tooLarge('decompressed') : errors.malformed;
    }
  }

  encoder(length: number): Encoder {
    const { output, isOpen } = this.#exchange;
    if (isOpen && !output.headersSent) output.respond(head, { waitForTrailers: true });
    let isFirst = true;
    return (chunks) => {
      let at = isFirst ? prefixBytes : 0;
      const bytes = Buffer.allocUnsafe(at + lengthOf(chunks));
      if (isFirst) bytes.writeUIntBE(length, 0, prefixBytes);
      isFirst = false;
      for (const chunk of chunks) {
        bytes.set(chunk, at);
        at += chunk.length;
      }
      return bytes;
    };
  }

  end(error: EtcdError | undefined): void {
    const { output, isOpen } = this.#exchange;
    if (!isOpen) return;
    const status = error ? { 'grpc-status': error.code, 'grpc-message': percentEncoded(error.details) } : ok;
    if (output.headersSent) output.on('wantTrailers', () => output.sendTrailers(status));
    else output.respond({ ...head, ...status }, { endStream: true });
    this.#exchange.finish('');
  }
}
