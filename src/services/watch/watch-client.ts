/**
 * A client's side of watches, without a socket or a clock: it reads again whenever the leader reports another result.
 */
import type { EndPoint } from '../../spec/endpoint.js';
import {
  batchesOf,
  encodeWatchMessage,
  partBytes,
  replyDigest,
  type WatchMessage,
  watchMessageIn,
} from './messages.js';

/** The dependencies of a `WatchClient`. */
export interface WatchClientParts {
  /** Random, because a node may still have the watches of an earlier process at this address. */
  readonly firstId: number;
  /** The current members. */
  readonly replicas: () => readonly EndPoint[];
  readonly send: (target: EndPoint, bytes: Uint8Array) => void;
}

/** One watched read. */
export interface Subscription {
  readonly request: Uint8Array;
  /** Executes the request as a linearizable read, and calls back later: with `undefined` if it failed. */
  readonly read: (done: (reply: Uint8Array | undefined) => void) => void;
  /** Gets the first reply, and each that differs from the one before. */
  readonly onReply: (reply: Uint8Array) => void;
  /** The leader has no room for this watch, which it has never accepted. */
  readonly onFull: () => void;
}

interface Watch extends Subscription {
  readonly id: number;
  digest: number | undefined;
  /** While a read is in flight, the digests that were reported since it began. */
  reported: Set<number> | undefined;
  isAccepted: boolean;
  silentRenewals: number;
}

/**
 * After this many unanswered renewals a watch reads. That finds new members, and makes an idle cluster elect a leader.
 */
const silentRenewalsMax = 2;

/** Per renewal. The leader may be silent because it is overloaded, and a read from every watch would keep it so. */
const silentReadsMax = 16;

/** The watches of one socket. */
export class WatchClient {
  readonly #parts: WatchClientParts;
  readonly #watches = new Map<number, Watch>();
  #nextId: number;

  constructor(parts: WatchClientParts) {
    this.#parts = parts;
    this.#nextId = parts.firstId;
  }

  /** Starts a watch, and returns the function that cancels it. */
  add(subscription: Subscription): () => void {
    const id = this.#nextId++;
    const watch: Watch = {
      ...subscription,
      id,
      digest: undefined,
      reported: undefined,
      isAccepted: false,
      silentRenewals: 0,
    };
    this.#watches.set(id, watch);
    this.#subscribe(watch, this.#parts.replicas());
    this.#read(watch);
    return () => {
      if (this.#watches.delete(id)) this.#send(this.#parts.replicas(), { tag: 'cancel', id });
    };
  }

  /** Call it every `renewalMs`. */
  renew(): void {
    for (const ids of batchesOf([...this.#watches.keys()])) this.#send(this.#parts.replicas(), { tag: 'renew', ids });
    for (const watch of this.#watches.values()) watch.silentRenewals++;
    const silent = [...this.#watches.values()].filter(({ silentRenewals }) => silentRenewals > silentRenewalsMax);
    for (const watch of silent.sort((a, b) => b.silentRenewals - a.silentRenewals).slice(0, silentReadsMax)) {
      watch.silentRenewals = silentRenewalsMax;
      this.#read(watch);
    }
  }

  /** Takes an aside message. */
  receive(source: EndPoint, bytes: Uint8Array): void {
    const message = this.#parts.replicas().includes(source) ? watchMessageIn(bytes) : undefined;
    if (message?.tag === 'results') for (const { id, digest } of message.results) this.#onResult(id, digest);
    else if (message?.tag === 'unknown')
      for (const watch of message.ids.flatMap((id) => this.#watches.get(id) ?? [])) this.#subscribe(watch, [source]);
    else if (message?.tag === 'full') {
      const watch = this.#watches.get(message.id);
      if (watch?.isAccepted === false) watch.onFull();
    }
  }

  #onResult(id: number, digest: number): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    watch.isAccepted = true;
    watch.silentRenewals = 0;
    watch.reported?.add(digest);
    if (digest !== watch.digest) this.#read(watch);
  }

  /** One read at a time, so that the replies cannot overtake each other. */
  #read(watch: Watch): void {
    if (watch.reported !== undefined || !this.#watches.has(watch.id)) return;
    const reported = new Set<number>();
    watch.reported = reported;
    watch.read((reply) => {
      watch.reported = undefined;
      if (reply === undefined || !this.#watches.has(watch.id)) return;
      const last = watch.digest;
      watch.digest = replyDigest(reply);
      if (watch.digest !== last) watch.onReply(reply);
      // The read may have executed before a change that was reported meanwhile.
      reported.delete(watch.digest);
      if (reported.size > 0) this.#read(watch);
    });
  }

  #subscribe({ id, request }: Watch, targets: readonly EndPoint[]): void {
    const parts = Math.ceil(request.length / partBytes);
    for (let part = 0; part < parts; part++) {
      const bytes = request.subarray(part * partBytes, (part + 1) * partBytes);
      this.#send(targets, { tag: 'subscribe', id, part, parts, bytes });
    }
  }

  #send(targets: readonly EndPoint[], message: WatchMessage): void {
    const bytes = encodeWatchMessage(message);
    for (const target of targets) this.#parts.send(target, bytes);
  }
}
