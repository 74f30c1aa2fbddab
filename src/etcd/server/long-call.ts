/** A call with one request that takes several steps, and may wait for as long as its client does. */
import { codes, EtcdError } from '../api/errors.js';
import type { Parts } from '../api/slices.js';
import type { Done } from '../gateway/replica.js';
import { type Response, smallBytesMax } from '../gateway/watch-stream.js';
import type { ServerCall } from '../transport/call.js';
import type { ClusterInfo } from './cluster.js';

/** It never reaches a client, whose call has ended already. */
export const canceled = new EtcdError(codes.canceled, 'context canceled');

/** Turns a callback into a promise, which rejects with an `EtcdError`. */
export const resultOf = <A>(start: (done: Done<A>) => void): Promise<A> =>
  new Promise((resolve, reject) => start((result) => (result instanceof EtcdError ? reject(result) : resolve(result))));

/** Its handler waits for one thing at a time. Each wait rejects once the call has ended. */
export class LongCall {
  readonly transport: ServerCall;
  readonly request: Uint8Array;
  readonly #info: ClusterInfo;
  #interrupt: Done<never> | undefined;
  #onTurn: Done<void> | undefined;

  constructor(transport: ServerCall, request: Uint8Array, info: ClusterInfo) {
    this.transport = transport;
    this.request = request;
    this.#info = info;
    // A name is also held as a key, as the bounds of a range, and by the watch hub.
    transport.account.add(4 * request.length);
    transport.onEnd(() => this.#interrupt?.(canceled));
  }

  fail(error: EtcdError): void {
    this.transport.end(error);
  }

  wait<A>(start: (done: Done<A>) => void): Promise<A> {
    return resultOf((done) => {
      this.#interrupt = done;
      if (this.transport.hasEnded) done(canceled);
      else start(done);
    });
  }

  sleep(ms: number): Promise<void> {
    return this.wait((done) => setTimeout(done, ms).unref());
  }

  /** Sends the last response, and ends the call. Throws if the call has ended before. */
  answer(response: Response): void {
    if (this.transport.hasEnded) throw canceled;
    this.transport.write(this.#info.withHeader(response));
    this.transport.end();
  }

  /** Resolves once the message is sent. */
  write(parts: Parts): Promise<void> {
    return this.wait((done) => this.transport.write(parts, done));
  }

  /** Sends a response of about this size. A large one is built only in its turn. */
  async send(bytes: number, build: () => Response): Promise<void> {
    const turn = this.transport.account.download(() => this.#onTurn?.());
    await this.wait<void>((done) => {
      this.#onTurn = done;
      if (bytes <= smallBytesMax || turn.take(bytes)) done();
    });
    await this.write(this.#info.withHeader(build()));
    turn.end();
  }
}
