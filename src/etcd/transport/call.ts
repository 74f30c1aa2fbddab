/** A call as the services see it: protobuf messages in both directions, whether its client speaks gRPC or JSON. */
import type { Readable } from 'node:stream';
import { attempt, codes, EtcdError } from '../api/errors.js';
import type { Parts } from '../api/slices.js';
import { CallAccount } from './accounts.js';
import { Inbox } from './inbox.js';
import { Outbox } from './outbox.js';
import { type Exchange, timeoutMsOf, type Wire } from './wire.js';

/** Node fires a longer timer at once. */
const timerMsMax = 2 ** 31 - 1;

const deadlineExceeded = new EtcdError(codes.deadlineExceeded, 'context deadline exceeded');
const badTimeout = new EtcdError(codes.invalidArgument, 'ironkeel: grpc-timeout takes digits and a unit, as in 5S');
const secondRequest = new EtcdError(codes.invalidArgument, 'ironkeel: this call takes one request, but more follows');

/** One call. Its owner starts it with `receiveOne` or `receiveMany`. Bad input ends it with an error. */
export class ServerCall {
  readonly account: CallAccount;
  readonly requiresLeader: boolean;
  /** Whether either side has ended it. Responses may still be on their way. */
  hasEnded = false;
  /** Whether nothing more will be sent. */
  isClosed = false;
  readonly #input: Readable;
  readonly #wire: Wire;
  readonly #inbox = new Inbox();
  readonly #outbox: Outbox;
  readonly #onEnd: (() => void)[] = [];
  #deadline: NodeJS.Timeout | undefined;
  #arrival: NodeJS.Timeout | undefined;
  #hasAllInput = false;

  constructor(exchange: Exchange, wire: Wire) {
    const { headers } = exchange;
    this.account = new CallAccount(exchange.connection);
    this.requiresLeader = (headers.hasleader ?? headers['grpc-metadata-hasleader']) === 'true';
    this.#input = exchange.input;
    this.#wire = wire;
    this.#outbox = new Outbox(exchange.output, wire, this.account);
    exchange.onClose = () => {
      this.isClosed = true;
      this.#outbox.close();
      this.#stop();
      this.account.close();
      exchange.connection.window?.setPaused(this.#input, false);
    };
    if (headers['grpc-timeout'] !== undefined) this.#setDeadline(String(headers['grpc-timeout']));
  }

  /** Whether the client has sent its last request, and that has been read. */
  get isExhausted(): boolean {
    return this.#hasAllInput && this.#inbox.length === 0;
  }

  /** Calls back when `hasEnded` becomes true. */
  onEnd(listener: () => void): void {
    this.#onEnd.push(listener);
  }

  /** Reads the only request. It counts only once the body has ended, and stays charged to the call. */
  receiveOne(onRequest: (request: Uint8Array) => void): void {
    let request: Uint8Array | undefined;
    const resume = (): void => {
      this.#arrival?.refresh();
      this.#setPaused(false);
    };
    this.#listen(() => {
      if (request === undefined) {
        request = this.#next();
        if (request !== undefined) this.account.add(request.length);
      }
      this.#skipPadding();
      if (request !== undefined && this.#inbox.length > 0) this.end(secondRequest);
      if (this.hasEnded) return;
      if (!this.#hasAllInput) {
        if (!this.account.mayUpload(this.#inbox.length, resume)) this.#setPaused(true);
        return;
      }
      this.#arrived();
      const whole = request ?? attempt(() => this.#wire.decode(this.#inbox.bytes));
      if (whole instanceof EtcdError) return this.end(whole);
      this.account.uploaded(whole.length);
      onRequest(whole);
    });
  }

  /** Calls back when `read` may have a request. No more input is accepted until `read` has returned all. */
  receiveMany(onReadable: () => void): void {
    this.#listen(() => {
      this.#setPaused(true);
      onReadable();
    });
  }

  /** The next request of a stream, if it has arrived. */
  read(): Uint8Array | undefined {
    const request = this.#next();
    if (request !== undefined || this.#hasAllInput) this.#arrived();
    else if (this.#inbox.length > 0) this.#expect();
    if (request === undefined) this.#setPaused(false);
    return request;
  }

  /** Sends a response. `onSent` is not called if the client goes away first. */
  write(parts: Parts, onSent?: () => void): void {
    if (!this.hasEnded) this.#outbox.add(parts, onSent);
  }

  /** Ends the call after its responses. Later calls do nothing. */
  end(error?: EtcdError): void {
    if (this.hasEnded) return;
    this.#stop();
    this.#outbox.whenEmpty(() => this.#wire.end(error));
  }

  #setPaused(isPaused: boolean): void {
    this.account.connection.window?.setPaused(this.#input, isPaused);
    if (isPaused) this.#input.pause();
    else this.#input.resume();
  }

  #stop(): void {
    this.hasEnded = true;
    clearTimeout(this.#deadline);
    this.#arrived();
    this.#skip(this.#inbox.length);
    for (const listener of this.#onEnd.splice(0)) listener();
  }

  #setDeadline(timeout: string): void {
    const ms = timeoutMsOf(timeout);
    if (Number.isNaN(ms)) this.end(badTimeout);
    else if (ms < timerMsMax) this.#deadline = setTimeout(() => this.end(deadlineExceeded), Math.ceil(ms));
  }

  #listen(onInput: () => void): void {
    this.#expect();
    this.#input.on('data', (chunk: Buffer) => {
      if (this.hasEnded) return;
      this.#inbox.add(chunk);
      this.account.add(chunk.length);
      onInput();
    });
    this.#input.on('end', () => {
      this.#hasAllInput = true;
      if (!this.hasEnded) onInput();
    });
  }

  /** Limits the time until `#arrived`. It starts again if the node itself has made the client wait. */
  #expect(): void {
    const ms = this.#wire.arrivalMsMax;
    if (ms === undefined) return;
    this.#arrival ??= setTimeout(() => {
      if (this.account.awaitsUpload) return;
      this.end(new EtcdError(codes.canceled, `ironkeel: the request did not arrive whole within ${ms / 1000} seconds`));
    }, ms);
  }

  #arrived(): void {
    clearTimeout(this.#arrival);
    this.#arrival = undefined;
  }

  #skip(length: number): void {
    if (length === 0) return;
    this.#inbox.skip(length);
    this.account.add(-length);
  }

  #skipPadding(): void {
    this.#skip(this.#wire.paddingOf?.(this.#inbox.bytes) ?? 0);
  }

  #next(): Uint8Array | undefined {
    this.#skipPadding();
    if (this.#inbox.length === 0) return undefined;
    const request = attempt(() => {
      const { bytes } = this.#inbox;
      const length = this.#wire.lengthOf(bytes, this.#hasAllInput);
      this.#skip(length);
      return length === 0 ? undefined : this.#wire.decode(bytes.subarray(0, length));
    });
    if (!(request instanceof EtcdError)) return request;
    this.end(request);
    return undefined;
  }
}
