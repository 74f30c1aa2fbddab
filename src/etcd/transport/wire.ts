/** What a call needs from HTTP/1 or HTTP/2, and from gRPC or JSON. */
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import type { Readable, Writable } from 'node:stream';
import type { EtcdError } from '../api/errors.js';
import type { Chunks } from '../api/protobuf.js';
import type { Account } from './accounts.js';

/** An HTTP request and its response. */
export interface Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly connection: Account;
  readonly input: Readable;
  readonly output: Writable;
  /** Called once the response is complete, or the client has gone. */
  onClose: (() => void) | undefined;
  respond(status: number, headers: OutgoingHttpHeaders): void;
  /** Ends the response, and discards the rest of the request. */
  finish(body: string): void;
}

/** Sends a whole response. An object is sent as JSON. */
export const reply = (exchange: Exchange, status: number, body: object | string): void => {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  const type = typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/json';
  exchange.respond(status, { 'content-type': type, 'content-length': Buffer.byteLength(text) });
  exchange.finish(text);
};

/** How long a client may go on sending after its response. Closing at once could make it lose that response. */
export const lingerMs = 2000;

const unitMs: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1000, m: 1, u: 1e-3, n: 1e-6 };

/** The value of a `grpc-timeout` header, or `NaN` if it is malformed. */
export const timeoutMsOf = (header: string): number =>
  /^\d+.$/.test(header) ? Number.parseInt(header, 10) * (unitMs[header.slice(-1)] ?? NaN) : NaN;

/** Turns the next chunks of one message into bytes for the client. */
export type Encoder = (chunks: Chunks, isLast: boolean) => Uint8Array;

/** The format of one call. The methods that read throw an `EtcdError` on bad input. */
export interface Wire {
  /** How long a request may take to arrive, if that is limited. */
  readonly arrivalMsMax?: number;
  /** Whether each response must be a single write, however large it is. */
  readonly writesWhole?: boolean;
  /** The number of bytes at the start of `input` that lie between two messages. */
  paddingOf?(input: Buffer): number;
  /** The length of the first message, or 0 while it is incomplete. `input` only grows until it is complete. */
  lengthOf(input: Buffer, isAll: boolean): number;
  /** A complete message as protobuf. It gets no bytes if a unary call had no message. */
  decode(message: Buffer): Uint8Array;
  /** Starts to send a message that has this length in protobuf. */
  encoder(length: number): Encoder;
  end(error: EtcdError | undefined): void;
}
