/** Key TTLs, and the removal of expired keys (README.md, "Commands", "bury"). */
import { clockLeapMsMin } from '../../../src/spec/clock-leap.js';
import { add } from '../../../src/spec/nat.js';
import { tickPeriodMs } from '../shared/configuration.js';
import type { Sizes } from '../shared/sizes.js';
import { tickAction, wakeAction } from './action.js';
import type { KeyVersions } from './key-versions.js';
import type { OrderedTable } from './ordered-table.js';
import type { StepScope } from './step-scope.js';

/** The most keys that a sweep inspects and removes, as multiples of `lookedAtMax`. */
const sweepFactors = { inspected: 2048, removed: 32 } as const;

/** The pause after a sweep, unless it reached its removal limit. */
const sweepPeriodMs = 100;

/** The expiry times of a host's keys. */
export class Ttls {
  /** The expiry time of each key that has a TTL, by `textOfKey`. Compare it with `time`, not with the host's clock. */
  readonly ends = new Map<string, number>();
  /** The clock reading of the last `tick`; `undefined` at version 1, and while no key has a TTL. */
  seenMs: number | undefined;
  /** How much of the host's time has not counted toward TTLs, from version 3 on. */
  pausedMs = 0;
  readonly #table: OrderedTable;
  readonly #versions: KeyVersions;
  readonly #scope: StepScope;
  readonly #lookedAtMax: number;
  /** Cycles through `ends`. A Map iterator stays valid across insertions and deletions. */
  #round = this.ends.entries();
  /** No key expires before this time. */
  #earliestMs = 0;
  /** The earliest expiry time seen in the current round. */
  #roundEarliestMs = Infinity;
  #nextSweepMs = 0;
  /** For each result of `frozen` that is still in use, the earlier expiry times of the keys that changed since. */
  readonly #undoLogs = new Set<WeakRef<Map<string, number | undefined>>>();

  constructor(table: OrderedTable, versions: KeyVersions, scope: StepScope, { lookedAtMax }: Sizes) {
    this.#lookedAtMax = lookedAtMax;
    this.#table = table;
    this.#versions = versions;
    this.#scope = scope;
  }

  /** The current time for TTL purposes: the host's clock, minus the time during which TTLs were paused. */
  get time(): number {
    return this.#scope.now - this.pausedMs;
  }

  /** The key's remaining TTL, or null if it has none. */
  leftMs(key: string): number | null {
    const endsAtMs = this.ends.get(key);
    return endsAtMs === undefined ? null : Math.max(0, endsAtMs - this.time);
  }

  // Not simulated: only the snapshots of replicated IronKV call this.
  /** The expiry times as they are now. A copy of a million would stall the host for longer than a heartbeat. */
  frozen(): Pick<ReadonlyMap<string, number>, 'get'> {
    const earlier = new Map<string, number | undefined>();
    this.#undoLogs.add(new WeakRef(earlier));
    return { get: (key) => (earlier.has(key) ? earlier : this.ends).get(key) };
  }

  // Not simulated: only replicated IronKV has snapshots.
  #preserve(key: string): void {
    for (const log of this.#undoLogs) {
      const earlier = log.deref();
      if (earlier === undefined) this.#undoLogs.delete(log);
      else if (!earlier.has(key)) earlier.set(key, this.ends.get(key));
    }
  }

  /** Sets the key's TTL, or removes the TTL if `ttlMs` is null. */
  give(key: string, ttlMs: number | null): void {
    if (this.#undoLogs.size > 0 && (ttlMs !== null || this.ends.has(key))) this.#preserve(key);
    if (ttlMs !== null) this.#expireAt(key, add(this.time, ttlMs));
    else if (this.ends.size === 0 || !this.ends.delete(key)) return;
    this.#scope.touchAt('ends', key);
  }

  #expireAt(key: string, endsAtMs: number): void {
    this.ends.set(key, endsAtMs);
    this.#earliestMs = Math.min(this.#earliestMs, endsAtMs);
    this.#roundEarliestMs = Math.min(this.#roundEarliestMs, endsAtMs);
  }

  /** Removes a key with its value and its version. */
  remove(key: string): void {
    if (this.#table.delete(key)) this.#scope.touchAt('table', key);
    this.give(key, null);
    this.#versions.changed(key);
  }

  /** Removes the key if it has expired. */
  settle(key: string): void {
    if (this.ends.size > 0 && this.isOver(key)) this.remove(key);
  }

  isOver(key: string): boolean {
    return (this.ends.get(key) ?? Number.POSITIVE_INFINITY) <= this.time;
  }

  /** Inspects the next few keys and takes `bury` for the expired ones, so that unused keys are removed too. */
  bury(): void {
    this.#buryAmong(this.#lookedAtMax, Infinity);
  }

  /** As `bury`, for many keys, if a sweep is due. */
  sweep(): void {
    const { now } = this.#scope;
    if (now < Math.max(this.#earliestMs + this.pausedMs, this.#nextSweepMs)) return;
    const removedMax = sweepFactors.removed * this.#lookedAtMax;
    const removed = this.#buryAmong(sweepFactors.inspected * this.#lookedAtMax, removedMax);
    // Not simulated: a run has too few keys to fill a sweep.
    this.#nextSweepMs = removed === removedMax ? now : now + sweepPeriodMs;
  }

  #buryAmong(inspectedMax: number, removedMax: number): number {
    let removed = 0;
    for (let n = Math.min(inspectedMax, this.ends.size); n > 0 && removed < removedMax; n--) {
      let next = this.#round.next();
      if (next.done === true) {
        this.#earliestMs = this.#roundEarliestMs;
        this.#roundEarliestMs = Infinity;
        this.#round = this.ends.entries();
        next = this.#round.next();
        // Not simulated: the loop ends before it can run out of keys.
        if (next.done === true) break;
      }
      const [key, endsAtMs] = next.value;
      if (endsAtMs > this.time) {
        this.#roundEarliestMs = Math.min(this.#roundEarliestMs, endsAtMs);
        continue;
      }
      this.#scope.record({ action: 'bury', witness: key });
      this.remove(key);
      removed++;
    }
    return removed;
  }

  /**
   * Runs first in a step. After a reboot the clock leaps far ahead, which would expire live keys. This detects the
   * leap, and gives every key back the TTL that it had at the last `tick`.
   */
  skipLeap(version = 2): void {
    const gapMs = this.#scope.now - (this.seenMs ?? Infinity);
    if (gapMs < clockLeapMsMin) return;
    if (version >= 3) {
      this.countAtMost(0);
      return;
    }
    // Not simulated: rare; the clock must leap while version 2 is active.
    for (const [key, endsAtMs] of this.ends) {
      this.#preserve(key);
      this.ends.set(key, add(endsAtMs, gapMs));
      this.#scope.touchAt('ends', key);
    }
    // Not simulated: rare; the clock must leap while version 2 is active.
    this.tick();
  }

  /**
   * The `tick` action after the clock may have jumped, as on a reboot or a leader change. At most `measuredMs` of the
   * time since the last tick counts toward TTLs.
   */
  countAtMost(measuredMs: number): void {
    const pauseMs = this.#scope.now - (this.seenMs ?? Infinity) - measuredMs;
    if (pauseMs > 0 && this.ends.size > 0) this.pausedMs = add(this.pausedMs, pauseMs);
    this.tick();
  }

  /**
   * The `tick` action, which ends a step from protocol version 2 on. While any key has a TTL, it saves the clock
   * reading, so that `skipLeap` can detect a leap.
   */
  tick(): void {
    const seenMs = this.ends.size === 0 ? undefined : this.#scope.now;
    if (seenMs === this.seenMs) return;
    const isDue = this.#scope.now >= (this.seenMs ?? Infinity) + tickPeriodMs;
    this.#scope.record(isDue ? wakeAction : tickAction);
    this.seenMs = seenMs;
    this.#scope.touch('seenMs');
  }

  /** When the next sweep or tick is due. */
  wakeAtMs(): number {
    if (this.seenMs === undefined) return Infinity;
    return Math.min(this.seenMs + tickPeriodMs, Math.max(this.#earliestMs + this.pausedMs, this.#nextSweepMs));
  }
}
