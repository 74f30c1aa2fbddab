/** The Watch and LeaseKeepAlive streams, with back pressure in both directions. */

import type { ServerDuplexStream } from '@grpc/grpc-js';
import { attempt, EtcdError, errors } from '../api/errors.js';
import { watchRequest } from '../api/messages.js';
import { requestBytesMax } from '../api/validate.js';
import type { Gateway } from '../gateway/gateway.js';
import { type Done, onSuccess } from '../gateway/replica.js';
import { type Response, type Sink, smallBytesMax, WatchStream } from '../gateway/watch-stream.js';
import type { Work } from '../store/work.js';
import type { CallAccount } from './accounts.js';
import type { Download } from './download.js';

/** A gRPC stream of encoded messages. */
export type Duplex = ServerDuplexStream<Buffer, Buffer>;

/** A stream with more unsent bytes takes no requests and gets no events. */
const unsentBytesMax = 64 * 1024;

/** The estimate for a large response, before its events have been read. */
const eventsBytes = 2 ** 20;

/** A client renews all its leases on one stream, and each renewal waits for the log. */
const renewalsInFlightMax = 128;

/** One open stream. */
export class Stream implements Sink {
  /** Absent on a LeaseKeepAlive stream. */
  readonly watches: WatchStream | undefined;
  readonly #call: Duplex;
  readonly #account: CallAccount;
  readonly #turn: Download;
  readonly #gateway: Gateway;
  readonly #encode: (response: Response) => Buffer;
  /** The requests in flight, oldest first, each with its response once it has one. */
  readonly #inFlight: { response?: Response }[] = [];
  #unsentBytes = 0;
  #isReading = false;
  #hasEnded = false;

  constructor(
    kind: 'watch' | 'keepAlive',
    call: Duplex,
    account: CallAccount,
    gateway: Gateway,
    encode: (response: Response) => Buffer,
  ) {
    this.watches = kind === 'watch' ? new WatchStream(gateway, this) : undefined;
    this.#call = call;
    this.#account = account;
    this.#turn = account.download(() => {
      this.#turn.sending(eventsBytes);
      this.#resume();
    });
    this.#gateway = gateway;
    this.#encode = encode;
    call.on('readable', this.#continue);
    call.on('end', this.#continue);
    call.on('close', () => this.#stop());
  }

  get isFull(): boolean {
    return this.#unsentBytes > unsentBytesMax || this.#turn.isWaiting;
  }

  mayGrow(): boolean {
    if (this.#hasEnded || !this.#turn.take(eventsBytes)) return false;
    // The watch may be canceled before it sends anything.
    this.#turn.sending(eventsBytes);
    return true;
  }

  charge(bytes: number): void {
    this.#account.add(bytes);
  }

  send(response: Response): void {
    if (this.#hasEnded) return;
    const encoded = this.#encode(response);
    const { length } = encoded;
    // The library keeps the response and a copy of it until both are sent.
    const heldBytes = 2 * length + 256;
    this.#unsentBytes += length;
    this.charge(heldBytes);
    if (length > smallBytesMax) this.#turn.sending(heldBytes);
    this.#call.write(encoded, () => {
      const wasFull = this.isFull;
      this.#unsentBytes -= length;
      this.charge(-heldBytes);
      if (length > smallBytesMax && !this.#turn.isWaiting) this.#turn.end();
      if (wasFull && !this.isFull) this.#resume();
    });
  }

  #resume(): void {
    this.#continue();
    this.watches?.resume();
  }

  /** Ends the stream with an error. */
  readonly fail = (error: EtcdError): void => {
    if (this.#hasEnded) return;
    this.#stop();
    this.#call.emit('error', error);
  };

  #stop(): void {
    this.#hasEnded = true;
    this.watches?.close();
  }

  readonly #continue = (): void => {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#gateway.scheduler.add(this.#read());
  };

  *#read(): Work<void> {
    while (!this.#hasEnded && !this.isFull && this.#inFlight.length < (this.watches ? 1 : renewalsInFlightMax)) {
      const request: Buffer | null = this.#call.read();
      if (request === null) break;
      this.#account.received(request);
      const error = attempt(() => this.#handle(request));
      if (error instanceof EtcdError) this.fail(error);
      yield;
    }
    this.#isReading = false;
    // Watches outlive the end of the client's requests.
    if (this.watches || this.#hasEnded || !this.#call.readableEnded || this.#inFlight.length > 0) return;
    this.#stop();
    this.#call.end();
  }

  #handle(request: Buffer): void {
    if (request.length > requestBytesMax) throw errors.tooLarge;
    const slot: { response?: Response } = {};
    this.#inFlight.push(slot);
    if (this.watches) {
      this.watches.handle(
        watchRequest.decode(request, 4),
        onSuccess(this.fail, () => {
          this.#inFlight.shift();
          this.#continue();
        }),
      );
      return;
    }
    const done: Done<Response> = onSuccess(this.fail, (response) => {
      slot.response = response;
      for (; this.#inFlight[0]?.response !== undefined; this.#inFlight.shift()) this.send(this.#inFlight[0].response);
      this.#continue();
    });
    this.#gateway.changeLease('renew', { request, done });
  }
}
