/** The links that a leader has made since its claim, from their evaluation until they have executed. */
import { encodePatch } from '../../protocol/values/encoded-patch.js';
import type { ServiceParameters } from '../shared/configuration.js';
import type { Contents } from './contents.js';
import { encodePayload, type Link, type Stamp } from './link.js';
import type { SharedContents } from './shared-contents.js';
import { contentsOf, patchBase, patchedContents, type Store, serviceTime } from './store.js';

/** A link that has not executed. `request` is what its client sent, if it is the effect of a request. */
export interface Pending<R> {
  readonly command: 'part' | 'effect';
  readonly link: Link;
  readonly request: R | undefined;
  /** When the host got it. */
  offeredMs: number;
}

/** What may be with the host at once. Later requests wait unevaluated, so a break wastes little. */
const linksMax = 256;
const bytesMax = 4 * 2 ** 20;

export class Chain<R> {
  readonly epoch: number;
  readonly owner: number;
  /** The contents after the last link. */
  tip: Contents;
  #nextLink = 0;
  /** In the chain's order. The host has the first `#offered` of them. */
  readonly #pending: Pending<R>[] = [];
  #offered = 0;
  #offeredBytes = 0;
  /** The service's time minus the node's clock. */
  readonly #offsetMs: number;
  readonly #partBytes: number;
  readonly #linksMax: number;
  readonly #bytesMax: number;
  readonly #shared: SharedContents;

  /** `store` has just executed the claim. The application's time was `applicationMs` at `nowMs`, or earlier. */
  constructor(
    store: Store,
    { applicationMs, nowMs }: { readonly applicationMs: number; readonly nowMs: number },
    { batchBytesMax, requestsHeldMax, heldBytesMax }: ServiceParameters,
    shared: SharedContents,
  ) {
    this.epoch = store.epoch;
    this.owner = store.owner;
    this.tip = contentsOf(store);
    this.#offsetMs = serviceTime(store, applicationMs) - nowMs;
    this.#partBytes = Math.floor(batchBytesMax / 2);
    // The engine drops what its tables have no room for, and they also hold requests to open sessions.
    this.#linksMax = Math.min(linksMax, Math.ceil(requestsHeldMax / 2));
    this.#bytesMax = Math.min(bytesMax, heldBytesMax / 2);
    this.#shared = shared;
  }

  /** The service's time when the node's clock reads `nowMs`. */
  timeAt(nowMs: number): number {
    return nowMs + this.#offsetMs;
  }

  /** Whether `store` is a state of this chain. */
  owns({ epoch, owner }: Stamp): boolean {
    return epoch === this.epoch && owner === this.owner;
  }

  get pending(): readonly Pending<R>[] {
    return this.#pending;
  }

  get hasRoom(): boolean {
    return this.#offered === this.#pending.length && this.#offered < this.#linksMax;
  }

  /** Adds the effect that leads to `after`, preceded by parts if it is long. */
  extend(after: Contents, timeMs: number, reply: Uint8Array, request?: R): void {
    const { epoch, owner, tip } = this;
    const { version, state, timers, usedBytes, code, events, keys } = after;
    const patch = encodePatch(patchBase(tip), { version, state, timers, usedBytes, code, events, keys });
    const payload = encodePayload({ patch, reply });
    for (let start = 0; start < payload.length; start += this.#partBytes) {
      const bytes = payload.subarray(start, start + this.#partBytes);
      const link = { epoch, owner, link: this.#nextLink++, timeMs, bytes };
      if (start + bytes.length < payload.length)
        this.#pending.push({ command: 'part', link, request: undefined, offeredMs: 0 });
      else {
        this.#pending.push({ command: 'effect', link, request, offeredMs: 0 });
        if (patch.length > 0) this.tip = this.#shared.after(link, 0, () => patchedContents(tip, patch));
      }
    }
  }

  /** Gives further links to `offer`, which returns `false` if the host has no room now. */
  flush(nowMs: number, offer: (pending: Pending<R>) => boolean): void {
    while (this.#offered < Math.min(this.#pending.length, this.#linksMax) && this.#offeredBytes < this.#bytesMax) {
      const next = this.#pending[this.#offered] as Pending<R>;
      if (!offer(next)) return;
      next.offeredMs = nowMs;
      this.#offered++;
      this.#offeredBytes += next.link.bytes.length;
    }
  }

  /** Removes and returns the links that `store`, a state of this chain, has executed. */
  executed(store: Stamp): readonly Pending<R>[] {
    const done = this.#pending.splice(0, store.link - (this.#nextLink - this.#pending.length));
    this.#offered -= done.length;
    for (const { link } of done) this.#offeredBytes -= link.bytes.length;
    return done;
  }
}
