/** One stream of an HTTP/2 connection. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Account } from './accounts.js';
import { type Exchange, lingerMs } from './wire.js';

/** Node throws if a closed stream is answered, so every method checks `isOpen`. */
export class Http2Exchange implements Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly connection: Account;
  readonly input: ServerHttp2Stream;
  readonly output: ServerHttp2Stream;
  onClose: (() => void) | undefined;
  #linger: NodeJS.Timeout | undefined;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, connection: Account) {
    this.method = headers[':method'] ?? '';
    this.url = headers[':path'] ?? '';
    this.headers = headers;
    this.connection = connection;
    this.input = this.output = stream;
    const close = (): void => {
      clearTimeout(this.#linger);
      this.onClose?.();
      this.onClose = undefined;
      // Node keeps a stream that was reset without an error code until its input has been read.
      if (!stream.destroyed) stream.resume();
    };
    stream.on('aborted', close).on('error', close).on('close', close);
    if (!this.isOpen) close();
  }

  get isOpen(): boolean {
    return !this.output.closed && !this.output.destroyed;
  }

  respond(status: number, headers: OutgoingHttpHeaders): void {
    if (this.isOpen) this.output.respond({ ':status': status, ...headers });
  }

  finish(body: string): void {
    const stream = this.output;
    if (!this.isOpen) return;
    if (!stream.writableEnded) stream.end(body || undefined);
    if (stream.readableEnded) return;
    stream.resume();
    if (stream.endAfterHeaders) return;
    this.#linger = setInterval(() => stream.writableLength === 0 && stream.close(), lingerMs).unref();
  }
}
