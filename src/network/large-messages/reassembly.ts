/**
 * Reassembles chunked messages within a memory limit. A per-source limit bounds the memory that a slow or malicious
 * sender can hold (docs/adr/0006-large-messages.md).
 */

import type { EndPoint } from '../../spec/endpoint.js';
import type { ChunkDrop, NetworkCounters } from '../counters.js';
import type { Ack, Chunk } from '../frame.js';
import { answerMs, bulkBytesMin, largeRequestBytes, stalledMs } from '../links.js';
import { type TransportSizes, transportSizes } from '../sizes.js';
import { Alarm, type TransportTime } from '../transport-time.js';
import { Assembly, assemblyBytesMax } from './assembly.js';
import { type ClientShare, fitsShare, smallBytesMax, stalledMsMin } from './client-share.js';

/** Limits on the reassembly of incoming large messages. */
export interface ReassemblyLimits {
  /** The largest message, in bytes. */
  readonly messageBytesMax: number;
  /** The total memory limit in bytes, including overhead. */
  readonly heldBytesMax: number;
  /** The memory limit per source, in bytes. */
  readonly heldBytesPerSourceMax: number;
  /** The maximum number of partial messages per source. */
  readonly messagesPerSourceMax: number;
  /** How long a message may go without a new chunk, in milliseconds. */
  readonly ageMsMax: number;
  readonly clients?: ClientShare;
}

/** The partial messages from a single sender. */
interface Share {
  readonly source: EndPoint;
  /** By message ID, least recently advanced first. */
  readonly assemblies: Map<number, Assembly>;
  heldBytes: number;
}

const taken: unique symbol = Symbol('the chunk was kept');
const nothing = new Uint8Array(0);

/** Puts messages together from their chunks. Sets a timer only while it holds something. */
export class Reassembler {
  readonly #limits: ReassemblyLimits;
  readonly #sizes: TransportSizes;
  readonly #counters: Pick<NetworkCounters, ChunkDrop | 'evictedPartialMessages' | 'chunksReceived'>;
  readonly #time: TransportTime;
  readonly #alarm: Alarm;
  readonly #shares = new Map<EndPoint, Share>();
  /** All partial messages, least recently advanced first. */
  readonly #byProgress = new Set<Assembly>();
  readonly #finished = new Map<EndPoint, Set<number>>();
  /** When each source last completed a bulk message. */
  readonly #bulkArrivedMs = new Map<EndPoint, number>();
  #heldBytes = 0;
  #nextToken: number;

  /** `tokenBase` is the first ID of a reassembly attempt. It should differ after each restart. */
  constructor(
    limits: ReassemblyLimits,
    counters: NetworkCounters,
    time: TransportTime,
    tokenBase: number,
    sizes: TransportSizes = transportSizes,
  ) {
    this.#limits = limits;
    this.#sizes = sizes;
    this.#counters = counters;
    this.#time = time;
    this.#alarm = new Alarm(time, () => this.#evictOld());
    this.#nextToken = tokenBase;
  }

  /** Bytes held at present, bookkeeping included; at most `heldBytesMax`. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The number of partial messages. */
  get messagesHeld(): number {
    return this.#byProgress.size;
  }

  /**
   * The lowest ID of a partial message from `source` that has not stalled and has at least `bytesMin`, or `Infinity`.
   */
  firstArriving(source: EndPoint, bytesMin = 0): number {
    let first = Infinity;
    for (const { id, length, progressMs } of this.#shares.get(source)?.assemblies.values() ?? [])
      if (id < first && length >= bytesMin && this.#time.nowMs() - progressMs < stalledMs) first = id;
    return first;
  }

  /** When the oldest message above `largeRequestBytes` that is still arriving began, or `Infinity`. */
  get largeSinceMs(): number {
    let sinceMs = Infinity;
    for (const { length, startedMs, progressMs } of this.#byProgress)
      if (length > largeRequestBytes && this.#time.nowMs() - progressMs < stalledMs)
        sinceMs = Math.min(sinceMs, startedMs);
    return sinceMs;
  }

  /** As `Links.isArrivingFrom`. */
  isArrivingFrom(source: EndPoint): boolean {
    const arrivedMs = this.#bulkArrivedMs.get(source) ?? -Infinity;
    return this.#time.nowMs() - arrivedMs < answerMs || this.firstArriving(source, bulkBytesMin) < Infinity;
  }

  /** Adds a chunk that `readFrame` accepted, and returns the message if it is now complete. Counts each chunk once. */
  take(source: EndPoint, chunk: Chunk): Uint8Array | undefined {
    const outcome = this.#take(source, chunk);
    if (typeof outcome === 'string') this.#counters[outcome]++;
    else this.#counters.chunksReceived++;
    return outcome instanceof Uint8Array ? outcome : undefined;
  }

  /** The ack for a chunk, whether it was kept or dropped; `undefined` if its message is unknown. */
  ackOf(source: EndPoint, chunk: Chunk): Ack | undefined {
    const { id } = chunk;
    const last = { tag: 'ack', id, assembly: 0, missing: 0, bitmap: nothing } as const;
    if (this.#finished.get(source)?.has(id) === true) return { status: 'complete', ...last };
    if (this.#tooLarge(chunk)) return { status: 'refused', ...last };
    const assembly = this.#shares.get(source)?.assemblies.get(id);
    if (assembly === undefined || !assembly.agrees(chunk)) return undefined;
    const { token, missing } = assembly;
    return { tag: 'ack', id, assembly: token, status: 'partial', missing, bitmap: assembly.bitmap() };
  }

  /** Drops all partial messages, and cancels the timer. */
  clear(): void {
    this.#alarm.clear();
    this.#shares.clear();
    this.#byProgress.clear();
    this.#heldBytes = 0;
  }

  #take(source: EndPoint, chunk: Chunk): Uint8Array | ChunkDrop | typeof taken {
    if (this.#finished.get(source)?.has(chunk.id) === true) return 'droppedChunkFinished';
    if (this.#tooLarge(chunk)) return 'droppedChunkTooLarge';
    const assembly = this.#shares.get(source)?.assemblies.get(chunk.id) ?? this.#start(source, chunk);
    if (assembly === undefined) return 'droppedChunkNoRoom';
    if (!assembly.agrees(chunk)) return 'droppedChunkConflict';
    if (assembly.has(chunk.index)) return 'droppedChunkDuplicate';
    if (assembly.beyond(chunk.index)) return 'droppedChunkAhead';
    const share = this.#shares.get(source) as Share;
    if (!this.#makeRoom(share, assembly, assembly.costOf(chunk))) return 'droppedChunkNoRoom';
    const before = assembly.heldBytes;
    assembly.take(chunk);
    this.#charge(share, assembly.heldBytes - before);
    if (!assembly.complete) {
      this.#progressed(share, assembly);
      return taken;
    }
    this.#forget(assembly);
    const message = assembly.whole();
    if (message === undefined) return 'droppedChunkDigest';
    this.#remember(source, chunk.id);
    if (message.length >= bulkBytesMin)
      trim(this.#bulkArrivedMs.set(source, this.#time.nowMs()), this.#sizes.finishedSourcesMax);
    return message;
  }

  /** Whether a message could never be put together within the limits. */
  #tooLarge(chunk: Chunk): boolean {
    const { messageBytesMax, heldBytesMax, heldBytesPerSourceMax } = this.#limits;
    return chunk.length > messageBytesMax || assemblyBytesMax(chunk) > Math.min(heldBytesMax, heldBytesPerSourceMax);
  }

  #fitsShare(source: EndPoint, { length }: Chunk): boolean {
    const { clients } = this.#limits;
    if (clients === undefined) return true;
    if (length > 2 * clients.bytesMax && length > (clients.borrowedBytesMax?.() ?? 0))
      return clients.peers().includes(source);
    if (this.#heldBytes === 0 || (length <= smallBytesMax && 2 * this.#heldBytes < clients.bytesMax)) return true;
    const stalledBeforeMs = this.#time.nowMs() - stalledMsMin;
    const reserved = Array.from(
      this.#byProgress,
      (one) => [one.source, { heldBytes: one.progressMs < stalledBeforeMs ? one.heldBytes : one.length }] as const,
    );
    return fitsShare(clients, source, length, reserved);
  }

  #start(source: EndPoint, chunk: Chunk): Assembly | undefined {
    if (!this.#fitsShare(source, chunk)) return undefined;
    const assembly = new Assembly(source, chunk, this.#nextToken++, this.#time.nowMs());
    const assemblies = this.#shares.get(source)?.assemblies;
    if (assemblies !== undefined && assemblies.size >= this.#limits.messagesPerSourceMax) {
      const [stalest] = assemblies.values();
      if (stalest !== undefined) this.#evict(stalest);
    }
    while (this.#shares.size >= this.#sizes.sharesMax && !this.#shares.has(source)) this.#evictStalest();
    const share = this.#shares.get(source) ?? { source, assemblies: new Map(), heldBytes: 0 };
    if (!this.#makeRoom(share, assembly, assembly.heldBytes)) return undefined;
    this.#shares.set(source, share);
    share.assemblies.set(assembly.id, assembly);
    this.#charge(share, assembly.heldBytes);
    this.#byProgress.add(assembly);
    this.#alarm.set(this.#oldestMs() + this.#limits.ageMsMax);
    return assembly;
  }

  /**
   * Frees `cost` bytes for `assembly`. For the per-source limit, it evicts that source's other messages. For the total
   * limit, it evicts from whichever source holds the most.
   */
  #makeRoom(share: Share, assembly: Assembly, cost: number): boolean {
    const { heldBytesMax, heldBytesPerSourceMax } = this.#limits;
    while (share.heldBytes + cost > heldBytesPerSourceMax) if (!this.#evictOf(share, assembly)) return false;
    while (this.#heldBytes + cost > heldBytesMax) {
      let largest = share;
      for (const other of this.#shares.values()) if (other.heldBytes > largest.heldBytes) largest = other;
      if (!this.#evictOf(largest, assembly)) return false;
    }
    return true;
  }

  /** Evicts the stalest message of `share` other than `assembly`. Returns `false` if there is none. */
  #evictOf(share: Share, assembly: Assembly): boolean {
    for (const other of share.assemblies.values()) {
      if (other === assembly) continue;
      this.#evict(other);
      return true;
    }
    return false;
  }

  #progressed(share: Share, assembly: Assembly): void {
    assembly.progressMs = this.#time.nowMs();
    this.#byProgress.delete(assembly);
    this.#byProgress.add(assembly);
    share.assemblies.delete(assembly.id);
    share.assemblies.set(assembly.id, assembly);
  }

  #charge(share: Share, bytes: number): void {
    share.heldBytes += bytes;
    this.#heldBytes += bytes;
  }

  #evictOld(): void {
    const nowMs = this.#time.nowMs();
    for (const assembly of this.#byProgress) {
      if (nowMs - assembly.progressMs < this.#limits.ageMsMax) break;
      this.#evict(assembly);
    }
    if (this.#byProgress.size > 0) this.#alarm.set(this.#oldestMs() + this.#limits.ageMsMax);
  }

  #oldestMs(): number {
    const [oldest] = this.#byProgress;
    return oldest?.progressMs ?? this.#time.nowMs();
  }

  #evictStalest(): void {
    const [stalest] = this.#byProgress;
    if (stalest !== undefined) this.#evict(stalest);
  }

  #evict(assembly: Assembly): void {
    this.#counters.evictedPartialMessages++;
    this.#forget(assembly);
  }

  #forget(assembly: Assembly): void {
    const share = this.#shares.get(assembly.source) as Share;
    this.#charge(share, -assembly.heldBytes);
    share.assemblies.delete(assembly.id);
    if (share.assemblies.size === 0) this.#shares.delete(assembly.source);
    this.#byProgress.delete(assembly);
    if (this.#byProgress.size === 0) this.#alarm.clear();
  }

  #remember(source: EndPoint, id: number): void {
    let ids = this.#finished.get(source);
    // Reinsert at the end, so that the least recently active source is evicted first.
    this.#finished.delete(source);
    ids ??= new Set();
    this.#finished.set(source, ids.add(id));
    trim(ids, this.#sizes.finishedPerSourceMax);
    trim(this.#finished, this.#sizes.finishedSourcesMax);
  }
}

/** Deletes the oldest key of a map or set that has more than `sizeMax`. */
const trim = <K>(entries: { size: number; keys(): Iterator<K>; delete(key: K): boolean }, sizeMax: number): void => {
  if (entries.size > sizeMax) entries.delete(entries.keys().next().value as K);
};
