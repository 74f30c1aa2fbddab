/** Chooses how much to send a lagging replica that waits a round trip for each answer. */
import { bulkBytesMin } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Message } from '../shared/messages.js';
import { supplyScaleMax } from '../shared/streaming.js';
import { isSameCursor } from './inbound-state.js';
import type { ServiceScope } from './step-scope.js';

/** The congestion window that each step of the scale needs. The window of a local link gives a scale of 1. */
const windowBytesPerStep = 128 * 1024;

/** A link that stays busy for longer may be carrying other data, and the supply may be lost. */
const inTransitMsMax = 5000;

/** Volatile state, which only chooses a witness. */
export class SupplyScale {
  readonly #scope: ServiceScope;
  readonly #supplies = new Map<EndPoint, { readonly opn: number; readonly atMs: number }>();
  readonly #pieces = new Map<EndPoint, { readonly request: Message<'stateRequest'>; readonly scale: number }>();

  constructor(scope: ServiceScope) {
    this.#scope = scope;
  }

  /** Records that `receiver` was sent the batches from `opn` on. */
  supplied(receiver: EndPoint, opn: number, batches: readonly Uint8Array[]): void {
    if (batches.reduce((sum, { length }) => sum + length, 0) < bulkBytesMin) this.#supplies.delete(receiver);
    else this.#supplies.set(receiver, { opn, atMs: this.#scope.now });
  }

  /** The multiple of `bytesMax` for the batches from `opn` on, or 0 if they are still in transit. */
  ofLog(receiver: EndPoint, opn: number, bytesMax: number): number {
    const { links, now } = this.#scope;
    const last = this.#supplies.get(receiver);
    const isRepeat = last?.opn === opn && now < last.atMs + inTransitMsMax;
    return isRepeat && links?.isSendingTo(receiver) === true ? 0 : this.#ofLink(receiver, bytesMax);
  }

  /** The multiple of `bytesMax` for a piece. A retry gets the same piece, which the transport drops as a duplicate. */
  ofPiece(receiver: EndPoint, request: Message<'stateRequest'>, bytesMax: number): number {
    const last = this.#pieces.get(receiver);
    if (last?.request.opn === request.opn && isSameCursor(last.request.at, request.at)) return last.scale;
    const scale = this.#ofLink(receiver, bytesMax);
    this.#pieces.set(receiver, { request, scale });
    return scale;
  }

  #ofLink(receiver: EndPoint, bytesMax: number): number {
    const steps = Math.round((this.#scope.links?.windowBytes(receiver) ?? 0) / windowBytesPerStep);
    return Math.max(1, Math.min(steps, supplyScaleMax(bytesMax)));
  }
}
