/** A host's pauses and listings (README.md, "Key snapshots"). */
import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import { add } from '../../../src/spec/nat.js';
import { bytesOfKey, isTogether, textOfKey, versionsIn, type Write, wireMax } from '../shared/commands.js';
import {
  flipBytes,
  flippedPrefix,
  type OwnedRange,
  type SnapshotEntry,
  type SnapshotReport,
  type SnapshotRequest,
  type SnapshotVerdict,
  snapshotLimits,
} from '../shared/key-snapshots.js';
import { endSnapshotsAction } from './action.js';
import type { Cluster } from './cluster.js';
import type { DelegationMap } from './delegation-map.js';
import { OrderedTable } from './ordered-table.js';
import type { StepScope } from './step-scope.js';
import type { Ttls } from './ttls.js';

const noBytes = new Uint8Array();

const onlyDeletes = (write: Write): boolean =>
  isTogether(write)
    ? write.expected.length + versionsIn(write).length === 0 && write.commands.every(onlyDeletes)
    : write.tag === 'delete';

/** The state that snapshots read. */
interface Keys {
  readonly table: OrderedTable;
  readonly ttls: Ttls;
  readonly map: DelegationMap;
}

/** Saved snapshots, as plain values. */
export interface PastSnapshots {
  readonly entries: readonly SnapshotEntry[];
  readonly flipped: Iterable<readonly [string, Uint8Array]>;
}

/** A report, and the key at which the next page starts. */
export interface SnapshotAnswer {
  readonly snapshot: SnapshotReport;
  readonly next: Uint8Array | null;
}

/** The key snapshots of one host. A listing does not copy the table. It notes the keys that come and go. */
export class KeySnapshots {
  /** The oldest first. The list is replaced on each change. */
  entries: readonly SnapshotEntry[] = [];
  flipped: OrderedTable;
  flippedBytes = 0;
  /** Whether the host must keep all its ranges. */
  isPaused = false;
  /** When the first entry lapses, or 0 if `flipped` is too large. */
  wakeAtMs = Infinity;
  #listings: readonly SnapshotEntry[] = [];
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #keys: Keys;

  constructor(cluster: Cluster, scope: StepScope, keys: Keys) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#keys = keys;
    this.flipped = new OrderedTable(cluster.sizes);
  }

  /** Restores saved snapshots, after the table. */
  resume({ entries, flipped }: PastSnapshots): void {
    for (const [at] of flipped) {
      this.flipped.set(at, noBytes);
      this.flippedBytes += flipBytes(at);
    }
    this.#adopt(entries);
  }

  /** Whether a pause holds back this write. */
  holdsBack(write: Write): boolean {
    // A gateway confirms a pipeline of GETs, or a transaction of reads, by a transaction without commands.
    if (isTogether(write) && write.commands.length === 0) return false;
    return this.isPaused && (this.entries.some(({ phase }) => phase === 'pause') || !onlyDeletes(write));
  }

  /** Takes a step on the keys from `from` on. */
  answer(from: Uint8Array, request: SnapshotRequest): SnapshotAnswer {
    const { id, serial, step } = request;
    const lo = textOfKey(from);
    const hi = request.hi === null ? null : textOfKey(request.hi);
    const owned = step === 'list' || step === 'page' || step === 'resume' ? [] : this.#ownedIn(lo, hi);
    const entry = this.entries.find((one) => one.id === id);
    const verdict = entry === undefined ? this.#open(request, owned.length > 0) : this.#advance(entry, step);
    const listed: Uint8Array[] = [];
    const next =
      entry !== undefined && step === 'page' && verdict === 'done' ? this.#page(entry, lo, hi, listed) : null;
    return { snapshot: { serial, step, time: this.#scope.now, verdict, owned, listed }, next };
  }

  /** The `endSnapshots` action, if it is enabled. */
  endLapsed(): void {
    const { now } = this.#scope;
    if (now < this.wakeAtMs) return;
    this.#scope.record(endSnapshotsAction);
    const isOverrun = this.flippedBytes > snapshotLimits.flippedBytes;
    const kept: SnapshotEntry[] = [];
    for (const entry of this.entries)
      if (entry.untilMs > now) kept.push(isOverrun && entry.phase === 'list' ? { ...entry, phase: 'overrun' } : entry);
    this.#replace(kept);
  }

  #open({ id, step, until }: SnapshotRequest, ownsAny: boolean): SnapshotVerdict {
    if (step !== 'pause' && step !== 'drain') return step === 'survey' ? 'done' : 'LAPSED';
    if (!ownsAny) return 'done';
    const leftMs = until - this.#scope.now;
    if (leftMs <= 0 || leftMs > snapshotLimits.pauseMs) return 'LAPSED';
    const entries = [...this.entries];
    if (entries.length >= snapshotLimits.entries) {
      const unused = entries.findIndex(({ phase }) => phase === 'over');
      if (unused < 0) return 'TOO_MANY_SNAPSHOTS';
      entries.splice(unused, 1);
    }
    entries.push({ id, phase: step, untilMs: until, listedAtMs: 0 });
    this.#replace(entries);
    return 'done';
  }

  #advance(entry: SnapshotEntry, step: SnapshotRequest['step']): SnapshotVerdict {
    if (step === 'survey') return 'done';
    if (entry.phase === 'overrun' && step !== 'resume') return 'TOO_MANY_CHANGES';
    switch (step) {
      case 'page':
        return entry.phase === 'list' ? 'done' : 'LAPSED';
      case 'list':
        return this.#list(entry);
      case 'resume':
        return this.#update({ ...entry, phase: 'over' });
      default:
        return entry.phase === step ? 'done' : 'LAPSED';
    }
  }

  #list(entry: SnapshotEntry): SnapshotVerdict {
    const { now } = this.#scope;
    const { ttls } = this.#keys;
    const untilMs = add(now, snapshotLimits.listingMs);
    if (entry.phase === 'list') return this.#update({ ...entry, untilMs });
    // Until the next `tick`, a leap of the clock would make every TTL seem to have ended.
    const hasLeaped = now - (ttls.seenMs ?? Infinity) >= clockLeapMsMin;
    if (entry.phase !== 'pause' || hasLeaped) return 'LAPSED';
    if (this.#listings.length >= snapshotLimits.listings) return 'TOO_MANY_SNAPSHOTS';
    return this.#update({ id: entry.id, phase: 'list', untilMs, listedAtMs: ttls.time });
  }

  #update(entry: SnapshotEntry): 'done' {
    this.#replace(this.entries.map((one) => (one.id === entry.id ? entry : one)));
    return 'done';
  }

  #replace(entries: readonly SnapshotEntry[]): void {
    const ended = this.#listings.filter(({ id }) => !entries.some((one) => one.id === id && one.phase === 'list'));
    if (ended.length === this.#listings.length) this.#forgetAll();
    else for (const listing of ended) this.#forget(listing);
    this.#adopt(entries);
    this.#scope.touch('keySnapshots');
  }

  #adopt(entries: readonly SnapshotEntry[]): void {
    this.entries = entries;
    this.isPaused = entries.some(({ phase }) => phase === 'pause' || phase === 'drain');
    this.#schedule();
    this.#listings = entries.filter(({ phase }) => phase === 'list');
    this.#keys.table.onAddedOrRemoved = this.#listings.length > 0 ? this.#flip : undefined;
  }

  /** A key that is removed still has its TTL here, and one that is added has none yet. */
  readonly #flip = (key: string): void => {
    for (const listing of this.#listings) {
      if (this.#hadExpired(key, listing)) continue;
      this.#toggle(flippedPrefix(listing.id) + key);
    }
    this.#schedule();
  };

  #toggle(at: string): void {
    if (this.flipped.delete(at)) this.flippedBytes -= flipBytes(at);
    else {
      this.flipped.set(at, noBytes);
      this.flippedBytes += flipBytes(at);
    }
    this.#scope.touchAt('flipped', at);
    this.#scope.touch('flippedBytes');
  }

  #schedule(): void {
    let firstMs = this.flippedBytes > snapshotLimits.flippedBytes ? 0 : Infinity;
    for (const { untilMs } of this.entries) firstMs = Math.min(firstMs, untilMs);
    this.wakeAtMs = firstMs;
  }

  #hadExpired(key: string, { listedAtMs }: SnapshotEntry): boolean {
    return (this.#keys.ttls.ends.get(key) ?? Infinity) < listedAtMs;
  }

  #forget({ id }: SnapshotEntry): void {
    const prefix = flippedPrefix(id);
    for (const key of [...keysIn(this.flipped, prefix, '', null)]) this.#toggle(prefix + key);
  }

  /** Takes constant time, whereas removing each key could stall the host. */
  #forgetAll(): void {
    if (this.flipped.size === 0) return;
    this.flipped = new OrderedTable(this.#cluster.sizes);
    this.flippedBytes = 0;
    this.#scope.touchAll('flipped');
    this.#scope.touch('flippedBytes');
  }

  #ownedIn(lo: string, hi: string | null): readonly OwnedRange[] {
    const { map } = this.#keys;
    const owned: OwnedRange[] = [];
    const first = map.positionOf(lo);
    for (let position = first; position < map.length && owned.length < snapshotLimits.ranges; position++) {
      const start = position === first ? lo : map.loAt(position);
      if (hi !== null && start >= hi) break;
      if (map.hostAt(position) !== this.#cluster.myIndex) continue;
      const bound = map.hiAt(position);
      const end = bound !== null && (hi === null || bound < hi) ? bound : hi;
      owned.push({ lo: bytesOfKey(start), hi: end === null ? null : bytesOfKey(end) });
    }
    return owned;
  }

  /** Merges the stored keys with the flipped ones into `listed`. Returns the first key that it leaves out. */
  #page(listing: SnapshotEntry, lo: string, hi: string | null, listed: Uint8Array[]): Uint8Array | null {
    const stored = keysIn(this.#keys.table, '', lo, hi);
    const flipped = keysIn(this.flipped, flippedPrefix(listing.id), lo, hi);
    let nextStored = stored.next().value;
    let nextFlipped = flipped.next().value;
    for (let count = 0, bytes = 0; ; count++) {
      const key =
        nextFlipped === undefined || (nextStored !== undefined && nextStored < nextFlipped) ? nextStored : nextFlipped;
      if (key === undefined) return null;
      if (count === wireMax.keys || bytes >= snapshotLimits.pageBytes) return bytesOfKey(key);
      bytes += key.length;
      const isPresent = key === nextStored && !this.#hadExpired(key, listing);
      if (isPresent !== (key === nextFlipped)) listed.push(bytesOfKey(key));
      if (key === nextStored) nextStored = stored.next().value;
      if (key === nextFlipped) nextFlipped = flipped.next().value;
    }
  }
}

/** The keys of `table` that start with `prefix`, without it, from `lo` up to `hi`. */
function* keysIn(table: OrderedTable, prefix: string, lo: string, hi: string | null): Generator<string, undefined> {
  for (const [at] of table.from(prefix + lo)) {
    const key = at.slice(prefix.length);
    if (!at.startsWith(prefix) || (hi !== null && key >= hi)) break;
    yield key;
  }
  return undefined;
}
