/** The part of a node's memory budget that the clients of its Redis or etcd gateway share (docs/nodes.md). */

import { eventLoop } from '../../event-loop.js';
import { Gate } from './gate.js';
import type { SpareMemory } from './spare-memory.js';

/** A client's connection. */
export interface Holder {
  /** Closes it. It holds nothing after the call. */
  evict(): void;
  /** Since when, by `eventLoop.nowMs()`, it has waited for its client to read or send; `undefined` if it does not. */
  readonly stalledSinceMs?: number | undefined;
  /** Whether it holds more than one request, as in a pipeline or a transaction. */
  readonly hasBacklog?: boolean;
}

interface Candidate {
  readonly holder: Holder;
  readonly bytes: number;
  readonly score: number;
}

/** Without this weight, many stalled clients with small replies would get a prompt reader of a large one closed. */
const weightOf = ({ stalledSinceMs }: Holder, nowMs: number): number =>
  1 + Math.min(63, Math.floor((nowMs - (stalledSinceMs ?? nowMs)) / 50));

/** A client that keeps its connection waiting for longer than this is not reading or sending promptly. */
const promptMsMax = 3000;

/** Whether the client could hold less, by reading sooner or by sending less ahead. */
const couldHoldLess = ({ hasBacklog = false, stalledSinceMs }: Holder, nowMs: number): boolean =>
  hasBacklog || nowMs - (stalledSinceMs ?? nowMs) > promptMsMax;

/** How far one connection may exceed the limit with spare memory: the size of the largest Redis command or reply. */
const overdraftBytesMax = 64 * 2 ** 20;

/** Limits are read for every argument of a command, so a measurement is reused for this long. */
const measureMs = 20;

/**
 * A client waits at a gate for memory that the node will free by itself. Memory that only the client can free is
 * counted, and above the limit the connections that have held the most for longest are closed.
 */
export class ClientMemory {
  readonly bytesMax: number;
  /** Requests in the store, and their expected replies. Log, codecs and judge make about eight copies of each. */
  readonly requests: Gate;
  /** Large requests, from their first bytes until their reply. */
  readonly uploads: Gate;
  /** Large responses that the gateway builds from the local replica, until they are sent. */
  readonly downloads: Gate;
  readonly spare: SpareMemory | undefined;
  readonly #onEvicted: ((bytes: number) => void) | undefined;
  readonly #held = new Map<Holder, number>();
  #sum = 0;
  #evicting = false;
  #lendableBytes: number | undefined;

  /** `onEvicted` gets the bytes that a closed connection held. */
  constructor(bytesMax: number, onEvicted?: (bytes: number) => void, spare?: SpareMemory) {
    this.bytesMax = bytesMax;
    this.spare = spare;
    this.requests = new Gate(Math.max(2 ** 21, bytesMax / 16));
    this.uploads = new Gate(bytesMax / 8);
    this.downloads = new Gate(bytesMax / 8);
    this.#onEvicted = onEvicted;
  }

  /** What all connections hold. */
  get bytes(): number {
    return this.#sum;
  }

  /** Whether each connection should start only one command at a time. */
  get crowded(): boolean {
    return 2 * this.#sum >= this.bytesMax;
  }

  /**
   * The limit on a request of which the node makes `copies`: at least `bytesMin`, and up to `bytesMax` as far as spare
   * memory allows.
   */
  limitBetween(bytesMin: number, bytesMax: number, copies: number): number {
    if (bytesMin >= bytesMax) return bytesMax;
    if (this.#lendableBytes === undefined) {
      this.#lendableBytes = this.#measureLendable();
      eventLoop.setTimeout(this.#expire, measureMs);
    }
    return Math.min(bytesMax, Math.max(bytesMin, Math.floor(this.#lendableBytes / copies)));
  }

  readonly #expire = (): void => {
    this.#lendableBytes = undefined;
  };

  /** Only one connection can borrow: nothing is lent while the others hold a quarter of the limit. */
  #measureLendable(): number {
    if (this.spare === undefined) return 0;
    let largest = 0;
    for (const bytes of this.#held.values()) largest = Math.max(largest, bytes);
    return 4 * (this.#sum - largest) < this.bytesMax ? this.spare.measure() : 0;
  }

  /** Records what `holder` holds now. Evictions follow after the current callback. */
  tell(holder: Holder, bytes: number): void {
    const before = this.#held.get(holder) ?? 0;
    if (bytes === before) return;
    this.#sum += bytes - before;
    if (bytes === 0) this.#held.delete(holder);
    else this.#held.set(holder, bytes);
    if (this.#sum <= this.bytesMax || this.#evicting) return;
    this.#evicting = true;
    eventLoop.nextTick(this.#evict);
  }

  readonly #evict = (): void => {
    this.#evicting = false;
    const nowMs = eventLoop.nowMs();
    const overdraftBytes = Math.min(overdraftBytesMax, this.#measureLendable() / 6);
    while (this.#sum > this.bytesMax + overdraftBytes) {
      const worst = this.#worst(nowMs);
      if (worst === undefined) return;
      worst.holder.evict();
      this.tell(worst.holder, 0);
      this.#onEvicted?.(worst.bytes);
    }
  };

  /** The connection to close. A prompt client with one request is spared while other kinds hold a quarter or more. */
  #worst(nowMs: number): Candidate | undefined {
    let ofAll: Candidate | undefined;
    let ofAvoidable: Candidate | undefined;
    let avoidableBytes = 0;
    for (const [holder, bytes] of this.#held) {
      const score = bytes * weightOf(holder, nowMs);
      // A connection with half of the memory has caused the pressure, however fast it took it.
      if (2 * bytes > this.#sum) return { holder, bytes, score };
      if (score > (ofAll?.score ?? 0)) ofAll = { holder, bytes, score };
      if (!couldHoldLess(holder, nowMs)) continue;
      avoidableBytes += bytes;
      if (score > (ofAvoidable?.score ?? 0)) ofAvoidable = { holder, bytes, score };
    }
    return 4 * avoidableBytes >= this.#sum ? ofAvoidable : ofAll;
  }
}
