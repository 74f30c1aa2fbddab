/** Drives a library's calls to a definite result: it limits the calls in flight, retries, and keeps the deadlines. */
import { closedError, timedOut } from '../../../src/client/index.js';
import { E } from '../../../src/host/index.js';
import type { Call, Result } from '../shared/calls.js';
import { type RegisterFailure, refused, tooLarge, trimmed } from './failures.js';

/** A result that is neither a failure nor a reason to retry. */
export type Answer = Exclude<Result, { readonly is: 'unknown' | 'refused' }>;

interface Request {
  call: Call;
  /** Whether an attempt may have had an effect. */
  isSent: boolean;
  isEnded: boolean;
  timer: NodeJS.Timeout | undefined;
  readonly resolve: (outcome: E.Either<RegisterFailure, Answer>) => void;
}

/** A larger burst would overflow the servers' socket buffers. Listens do not count, since they may wait for writes. */
const inFlightMax = 256;

/** The wait before a call is offered again to a library that had no room for it. */
const busyMs = 5;

/** The longest delay that `setTimeout` accepts. */
const timerMsMax = 2 ** 31 - 1;

const valueBytesOf = (call: Call): number =>
  call.op === 'write' ? call.value.length : call.op === 'alloc' ? call.owner.length : 0;

export class Requests {
  readonly #send: (id: number, call: Call) => boolean;
  readonly #bytesMax: number;
  readonly #pending = new Set<Request>();
  readonly #queued = new Set<Request>();
  readonly #open = new Map<number, Request>();
  #inFlight = 0;
  #nextId = 0;
  #stopped: ((isSent: boolean) => RegisterFailure) | undefined;

  /** `send` hands a call to the library, and returns false if that has no room. */
  constructor(send: (id: number, call: Call) => boolean, bytesMax: number) {
    this.#send = send;
    this.#bytesMax = bytesMax;
  }

  async run(call: Call, timeoutMs: number): Promise<E.Either<RegisterFailure, Answer>> {
    if (this.#stopped !== undefined) return E.left(this.#stopped(false));
    if (valueBytesOf(call) > this.#bytesMax) return E.left(tooLarge(valueBytesOf(call), this.#bytesMax));
    return new Promise((resolve) => {
      const request: Request = { call, isSent: false, isEnded: false, timer: undefined, resolve };
      const expire = (): void => this.#end(request, E.left(timedOut(timeoutMs, this.#mayHaveEffect(request))));
      if (timeoutMs <= timerMsMax) request.timer = setTimeout(expire, timeoutMs);
      this.#pending.add(request);
      this.#submit(request);
    });
  }

  /** The library has returned the call `id`. */
  returned(id: number, result: Result): void {
    const request = this.#open.get(id);
    if (request === undefined) return;
    this.#open.delete(id);
    if (request.call.op !== 'listen') this.#inFlight--;
    this.#settle(request, result);
    for (const next of this.#queued) {
      if (this.#inFlight >= inFlightMax) break;
      this.#queued.delete(next);
      this.#submit(next);
    }
  }

  /** Fails every request, now and in future. */
  stop(failure: (isSent: boolean) => RegisterFailure = closedError): void {
    this.#stopped ??= failure;
    for (const request of this.#pending) this.#end(request, E.left(failure(this.#mayHaveEffect(request))));
  }

  #mayHaveEffect(request: Request): boolean {
    return request.isSent || !this.#queued.has(request);
  }

  #submit(request: Request): void {
    if (request.isEnded) return;
    const counts = request.call.op !== 'listen';
    if (counts && this.#inFlight >= inFlightMax) {
      this.#queued.add(request);
      return;
    }
    const id = this.#nextId++;
    if (!this.#send(id, request.call)) {
      setTimeout(() => this.#submit(request), busyMs);
      return;
    }
    this.#open.set(id, request);
    if (counts) this.#inFlight++;
  }

  #settle(request: Request, result: Result): void {
    const { call } = request;
    if (result.is === 'unknown') {
      request.isSent = true;
      // The token is spent. A write without it settles whether the first attempt landed.
      if (call.op === 'write') request.call = { ...call, token: null };
      this.#submit(request);
    } else if (result.is === 'refused') {
      if (result.reason === 'busy') setTimeout(() => this.#submit(request), busyMs);
      else if (result.reason === 'tooLarge') this.#end(request, E.left(tooLarge(valueBytesOf(call), this.#bytesMax)));
      else this.#end(request, E.left(refused(call, result.reason)));
    } else if (result.is === 'trimmed' && call.op !== 'trim') {
      this.#end(request, E.left(trimmed(call, request.isSent && (call.op === 'write' || call.op === 'alloc'))));
    } else this.#end(request, E.right(result));
  }

  #end(request: Request, outcome: E.Either<RegisterFailure, Answer>): void {
    request.isEnded = true;
    clearTimeout(request.timer);
    this.#pending.delete(request);
    this.#queued.delete(request);
    request.resolve(outcome);
  }
}
