/** Drives a library's calls to a definite result. It has no clock and no socket, so the simulator runs it too. */
import { type ClientEffects, type InFlight, InFlightCore } from '../../../src/client/index.js';
import { E, type EndPoint } from '../../../src/host/index.js';
import type { Call, Result } from '../shared/calls.js';
import type { WormMessage } from '../shared/messages.js';
import { type RegisterFailure, refused, tooLarge, trimmed } from './failures.js';

/** A result that is neither a failure nor a reason to retry. */
export type Answer = Exclude<Result, { readonly is: 'unknown' | 'refused' }>;

interface Attempts {
  /** Whether the library is working on an attempt. */
  isOpen: boolean;
  /** Whether an earlier attempt ended as `unknown`. */
  wasUnknown: boolean;
}

type Request = InFlight<Call, Attempts>;

interface Settings {
  readonly library: EndPoint;
  readonly bytesMax: number;
  /** The most calls that the library gets at once. Listens do not count, since they may wait for writes. */
  readonly callsMax: number;
}

/** The wait before a call is offered again to a library that had no room for it. */
const busyMs = 5;

/** The size of the value that `call` writes. */
export const valueBytesOf = (call: Call): number =>
  call.op === 'write' ? call.value.length : call.op === 'alloc' ? call.owner.length : 0;

/** The core of `WormSpaceClient`. */
export class RegisterCore extends InFlightCore<WormMessage, Call, RegisterFailure, Answer, Attempts> {
  readonly #settings: Settings;
  readonly #queued = new Set<Request>();
  /** By call ID. A call stays here after its request has timed out, because it still loads the servers. */
  readonly #calls = new Map<number, Request>();
  #counted = 0;
  #nextCall = 0;

  constructor(effects: ClientEffects<WormMessage, E.Either<RegisterFailure, Answer>>, settings: Settings) {
    super(effects, busyMs);
    this.#settings = settings;
  }

  onPacket(source: EndPoint, message: WormMessage, nowMs: number): void {
    if (message.tag !== 'registerReturn' || !this.isServer(source)) return;
    const request = this.#calls.get(message.id);
    if (request === undefined) return;
    this.#calls.delete(message.id);
    request.state.isOpen = false;
    if (request.asked.op !== 'listen') this.#counted--;
    if (this.inFlight.has(request.id)) this.#returned(request, message.result, nowMs);
    for (const next of this.#queued) {
      if (this.#counted >= this.#settings.callsMax) break;
      this.#queued.delete(next);
      this.begin(next, nowMs);
    }
  }

  protected isServer(source: EndPoint): boolean {
    return source === this.#settings.library;
  }

  protected initialState(): Attempts {
    return { isOpen: false, wasUnknown: false };
  }

  protected begin(request: Request, nowMs: number): void {
    const { asked, state } = request;
    const counts = asked.op !== 'listen';
    if (counts && this.#counted >= this.#settings.callsMax) {
      this.#queued.add(request);
      return;
    }
    // After `unknown` the token is spent. A write without it settles whether the first attempt landed.
    const call = asked.op === 'write' && state.wasUnknown ? { ...asked, token: null } : asked;
    const id = this.#nextCall++;
    state.isOpen = this.effects.send([this.#settings.library], { tag: 'registerCall', id, call });
    if (state.isOpen) {
      this.#calls.set(id, request);
      if (counts) this.#counted++;
    } else this.retryLater(request, nowMs);
  }

  protected retry(request: Request, nowMs: number): void {
    this.begin(request, nowMs);
  }

  protected abandon(request: Request): boolean {
    this.#queued.delete(request);
    return request.state.isOpen || request.state.wasUnknown;
  }

  #returned(request: Request, result: Result, nowMs: number): void {
    const { asked: call, state } = request;
    if (result.is === 'unknown') {
      state.wasUnknown = true;
      this.begin(request, nowMs);
    } else if (result.is === 'refused') {
      if (result.reason === 'busy') this.retryLater(request, nowMs);
      else if (result.reason === 'tooLarge')
        this.finish(request, E.left(tooLarge(valueBytesOf(call), this.#settings.bytesMax)));
      else this.finish(request, E.left(refused(call, result.reason)));
    } else if (result.is === 'trimmed' && call.op !== 'trim') {
      this.finish(request, E.left(trimmed(call, state.wasUnknown && (call.op === 'write' || call.op === 'alloc'))));
    } else this.finish(request, E.right(result));
  }
}
