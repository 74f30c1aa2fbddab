/** The Watch and LeaseKeepAlive streams, with back pressure in both directions. */

import { attempt, EtcdError, errors } from '../api/errors.js';
import { watchRequest } from '../api/messages.js';
import { lengthOf } from '../api/protobuf.js';
import { requestBytesMax } from '../api/validate.js';
import type { Gateway } from '../gateway/gateway.js';
import { type Done, onSuccess } from '../gateway/replica.js';
import { type Response, type Sink, smallBytesMax, WatchStream } from '../gateway/watch-stream.js';
import type { Work } from '../store/work.js';
import type { ServerCall } from '../transport/call.js';
import type { Download } from '../transport/download.js';
import type { ClusterInfo } from './cluster.js';

/** A stream with more unsent bytes takes no requests and gets no events. */
const unsentBytesMax = 64 * 1024;

/** The estimate for a large response, before its events have been read. */
const eventsBytes = 2 ** 20;

/** A response that outgrows its turn waits for one of this many times its size. */
const growth = 4;

/** A client renews all its leases on one stream, and each renewal waits for the log. */
const renewalsInFlightMax = 128;

/** One open stream. */
export class Stream implements Sink {
  /** Absent on a LeaseKeepAlive stream. */
  readonly watches: WatchStream | undefined;
  readonly #call: ServerCall;
  readonly #turn: Download;
  readonly #gateway: Gateway;
  readonly #info: ClusterInfo;
  /** The requests in flight, oldest first, each with its response once it has one. */
  readonly #inFlight: { response?: Response }[] = [];
  #unsentBytes = 0;
  #reservedBytes = eventsBytes;
  #isReading = false;

  constructor(kind: 'watch' | 'keepAlive', call: ServerCall, gateway: Gateway, info: ClusterInfo) {
    this.watches = kind === 'watch' ? new WatchStream(gateway, this) : undefined;
    this.#call = call;
    this.#turn = call.account.download(() => {
      this.#turn.sending(this.#reservedBytes);
      this.#resume();
    });
    this.#gateway = gateway;
    this.#info = info;
    call.onEnd(() => this.watches?.close());
    call.receiveMany(this.#continue);
  }

  get isFull(): boolean {
    return this.#unsentBytes > unsentBytesMax || this.#turn.isWaiting;
  }

  mayGrow(bytes: number): boolean {
    if (this.#call.hasEnded || this.#turn.isWaiting) return false;
    // One revision can hold the whole store. If each stream kept its small turn, several would copy it at once.
    if (bytes > this.#reservedBytes) {
      this.#turn.end();
      this.#reservedBytes = growth * bytes;
    }
    if (!this.#turn.take(this.#reservedBytes)) return false;
    // The watch may be canceled before it sends anything.
    this.#turn.sending(this.#reservedBytes);
    return true;
  }

  charge(bytes: number): void {
    this.#call.account.add(bytes);
  }

  send(response: Response): void {
    if (this.#call.hasEnded) return;
    const parts = this.#info.withHeader(response);
    const length = lengthOf(parts);
    this.#unsentBytes += length;
    this.#call.write(parts, () => {
      const wasFull = this.isFull;
      this.#unsentBytes -= length;
      if (length > smallBytesMax && !this.isFull) {
        this.#turn.end();
        this.#reservedBytes = eventsBytes;
      }
      if (wasFull && !this.isFull) this.#resume();
    });
  }

  #resume(): void {
    this.#continue();
    this.watches?.resume();
  }

  /** Ends the stream with an error. */
  readonly fail = (error: EtcdError): void => this.#call.end(error);

  readonly #continue = (): void => {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#gateway.scheduler.add(this.#read());
  };

  *#read(): Work<void> {
    while (!this.#call.hasEnded && !this.isFull && this.#inFlight.length < (this.watches ? 1 : renewalsInFlightMax)) {
      const request = this.#call.read();
      if (request === undefined) break;
      const error = attempt(() => this.#handle(request));
      if (error instanceof EtcdError) this.fail(error);
      yield;
    }
    this.#isReading = false;
    // Watches outlive the end of the client's requests.
    if (!this.watches && this.#call.isExhausted && this.#inFlight.length === 0) this.#call.end();
  }

  #handle(request: Uint8Array): void {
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
