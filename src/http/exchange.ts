/** One request of the HTTP port and its response, within the limits of its connection. */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Upload, uploadBytesMin } from '../network/ports/memory/upload.js';
import type { Login } from './access.js';
import { type Connection, paceBytes, readingMsMax, sendingMsMax, type Turn } from './connection.js';
import { jsonIn } from './json-values.js';
import { noLeader, overloaded, Problem, tooLarge, tooSlow } from './problems.js';

/** Holds a request of the default `requestBytesMax`, with its bytes in base64. */
export const bodyBytesMax = 2 * 2 ** 20;

const bodyTooLarge = tooLarge(`the body exceeds ${bodyBytesMax} bytes: send the data in several requests`);
const notUtf8 = new Problem(400, 'BAD_JSON', 'the body is not valid UTF-8');
const uploadsBusy = overloaded('too many large requests are arriving');
const notJson = new Problem(
  415,
  'NOT_JSON',
  'send uncompressed JSON in UTF-8, with the header "Content-Type: application/json"',
);

const jsonType = /^application\/json\s*(?:;\s*charset="?utf-8"?\s*)?$/i;

/** What the port does with an exchange. */
export interface Host {
  serve(exchange: Exchange): void;
  /** Whether each response must end its connection. */
  readonly isDraining: boolean;
}

/** A request gets one response: a body, or a stream that `EventStream` writes. */
export class Exchange implements Turn {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly connection: Connection;
  /** Set once the request has passed the checks of access. */
  login: Login | undefined;
  /** The origin of the page that may read the response. */
  allowedOrigin: string | undefined;
  /** Called if the exchange ends without a complete response, or its stream ends. */
  onAbandoned: (() => void) | undefined;
  /** Set by a stream, which reports a problem in its own way. */
  endStream: ((problem?: Problem) => void) | undefined;
  /** Whether the cluster has the request, so that only its reply can say what happened. */
  isSubmitted = false;
  readonly #host: Host;
  /** Whether the client waits for permission to send its body. */
  #expectsContinue: boolean;
  #upload: Upload | undefined;
  #dropBody: (() => void) | undefined;
  #isAnswered = false;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    connection: Connection,
    host: Host,
    expectsContinue: boolean,
  ) {
    this.request = request;
    this.response = response;
    this.connection = connection;
    this.#host = host;
    this.#expectsContinue = expectsContinue;
  }

  /** Whether the response has begun, or can no longer be sent. */
  get isAnswered(): boolean {
    return this.#isAnswered;
  }

  start(): void {
    this.#host.serve(this);
  }

  expire(): void {
    if (this.#isAnswered) this.connection.evict();
    else if (this.endStream !== undefined) this.endStream(noLeader);
    else this.fail(this.#upload?.isWaiting === true ? uploadsBusy : tooSlow);
  }

  abandon(): void {
    this.#isAnswered = true;
    this.#upload?.end();
    this.onAbandoned?.();
  }

  /** Reads the body, and passes on its JSON value. An empty body is an empty object. Answers any problem itself. */
  readJson(onJson: (json: unknown) => void): void {
    const { headers } = this.request;
    const type = headers['content-type'] ?? '';
    if (
      (type !== 'application/json' && !jsonType.test(type)) ||
      (headers['content-encoding'] ?? 'identity') !== 'identity'
    )
      this.fail(notJson);
    else if (Number(headers['content-length']) > bodyBytesMax) this.fail(bodyTooLarge);
    else
      this.#readBody((body) => {
        const json = body.length === 0 ? {} : isUtf8(body) ? jsonIn(body.toString()) : notUtf8;
        if (json instanceof Problem) this.fail(json);
        else onJson(json);
      });
  }

  /** Sends the status and the headers. `headers` alternates names and values. */
  begin(status: number, headers: string[]): void {
    this.#isAnswered = true;
    this.#dropBody?.();
    this.#upload?.end();
    headers.push('cache-control', 'no-store', 'x-content-type-options', 'nosniff');
    if (this.allowedOrigin !== undefined)
      headers.push('access-control-allow-origin', this.allowedOrigin, 'access-control-expose-headers', '*');
    if (this.#host.isDraining) this.response.shouldKeepAlive = false;
    this.response.writeHead(status, headers);
  }

  /** Sends a whole response, unless there already is one. */
  respond(status: number, body: string, type = 'application/json', more: readonly string[] = []): void {
    if (this.#isAnswered) return;
    const { connection } = this;
    const bytes = Buffer.byteLength(body);
    this.begin(status, bytes === 0 ? [...more] : ['content-type', type, 'content-length', String(bytes), ...more]);
    if (this.#isBodyArriving && status !== tooSlow.status) {
      this.#discardBody(body);
      return;
    }
    let heldBytes = 0;
    this.response.end(body, () => {
      if (heldBytes > 0) connection.hold(-heldBytes);
      connection.finish();
    });
    if (connection.socket.writableLength === 0) return;
    heldBytes = bytes;
    connection.hold(bytes);
    connection.allow(readingMsMax);
  }

  fail(problem: Problem): void {
    if (this.endStream !== undefined) this.endStream(problem);
    else this.respond(problem.status, problem.body, 'application/problem+json', problem.headers);
  }

  get #isBodyArriving(): boolean {
    const { complete, headers } = this.request;
    return (
      !complete && !this.#expectsContinue && (headers['content-length'] ?? headers['transfer-encoding']) !== undefined
    );
  }

  /**
   * Sends an early response, but ends it only after the request. To close the connection sooner would reset it, and a
   * client that reads only after it has sent everything would never see the error.
   */
  #discardBody(responseBody: string): void {
    const { request, response, connection } = this;
    response.write(responseBody);
    connection.hold(responseBody.length);
    connection.allow(sendingMsMax);
    request.resume().once('end', () =>
      response.end(() => {
        connection.hold(-responseBody.length);
        connection.finish();
      }),
    );
  }

  #readBody(onBody: (body: Buffer) => void): void {
    const { request, connection } = this;
    const expectedBytes = Number(request.headers['content-length'] ?? 0);
    let chunks: Buffer[] = [];
    let joined = 0;
    let bytes = 0;
    let heldBytes = 0;
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > bodyBytesMax) this.fail(bodyTooLarge);
      if (bytes > bodyBytesMax || bytes === expectedBytes) return;
      // Tiny chunks would take far more memory than their bytes.
      if (chunks.length - joined === 256) chunks.splice(joined++, 256, Buffer.concat(chunks.slice(-256)));
      heldBytes += chunk.length;
      connection.hold(chunk.length);
      if (bytes % paceBytes < chunk.length) connection.allow(sendingMsMax);
      if (bytes < uploadBytesMin) return;
      this.#upload ??= new Upload(connection.memory.uploads, () => {
        connection.allow(sendingMsMax);
        request.resume();
      });
      if (!this.#upload.mayContinue(bytes, expectedBytes)) request.pause();
    };
    const onEnd = (): void => {
      const body = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
      this.#dropBody?.();
      this.#upload?.complete(bytes, connection.memory.crowded);
      connection.allow(Infinity);
      onBody(body);
    };
    this.#dropBody = () => {
      this.#dropBody = undefined;
      request.off('data', onData).off('end', onEnd);
      chunks = [];
      if (heldBytes > 0) connection.hold(-heldBytes);
    };
    connection.allow(sendingMsMax);
    if (this.#expectsContinue) this.response.writeContinue();
    this.#expectsContinue = false;
    request.on('data', onData).on('end', onEnd);
  }
}
