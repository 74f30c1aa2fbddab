/**
 * Compacts the oldest revisions of a store that nears its quota, so that history never keeps a write out. It sends
 * ordinary compactions through the log, and the store's rules do not depend on it.
 */
import { EtcdError, errors } from '../api/errors.js';
import { compactRequest } from '../api/messages.js';
import { changeBytes, versionBytes } from '../store/charges.js';
import type { CommandKind, CommandReply } from '../store/commands.js';
import { isPurged } from '../store/compaction.js';
import { alarms, completeRevision, type EtcdState, pastPrefix, position } from '../store/state.js';
import { Budget, type Work } from '../store/work.js';
import type { Done, Replica } from './replica.js';
import type { Scheduler } from './scheduler.js';

/** History may take this share of the room that the live keys leave. It is below the 80% of the supplied alert. */
const historyShare = 3 / 4;

/** The share of the history that one compaction frees. */
const evictedShare = 1 / 3;

/** The number of revisions, at most, between which a compaction chooses. */
const marksMax = 1024;

/** A write is refused after so many compactions, which other clients' writes may have used up. */
const retriesMax = 16;

/** What a compaction at `revision` would free. */
interface Mark {
  readonly revision: number;
  readonly bytes: number;
}

/** Marks in ascending order. The last one covers the whole history. */
function* marksOf(state: EtcdState): Work<Mark[]> {
  const budget = new Budget();
  const last = completeRevision(state);
  const marks: Mark[] = [];
  let current = state.purged;
  let bytes = 0;
  // A compaction keeps the changes of its own revision.
  let keptBytes = 0;
  for (const [at, { key, revision, isDelete }] of state.changes.entriesFrom(position(0))) {
    if (revision > last) break;
    if (revision > current) {
      if (bytes - (marks.at(-1)?.bytes ?? 0) > state.usedBytes / marksMax) marks.push({ revision: current, bytes });
      bytes += keptBytes;
      keptBytes = 0;
      current = revision;
    }
    const replaced = state.past.get(pastPrefix(key) + at);
    if (replaced !== undefined) bytes += versionBytes(state, replaced);
    keptBytes += changeBytes(state, key, isDelete);
    if (budget.visit(key.length)) yield;
  }
  return current > state.compacted && bytes > 0 ? [...marks, { revision: current, bytes }] : [];
}

/** One gateway's part. Gateways that act at the same time choose about the same revision. */
export class HistoryEviction {
  readonly #replica: Replica;
  readonly #scheduler: Scheduler;
  /** What no compaction could free when the history was last measured. */
  #liveBytes = 0;
  /** While an eviction is in flight, the refused writes that wait for it. */
  #waiting: ((hasFreed: boolean) => void)[] | undefined;
  /** The most that one of them needs. */
  #neededBytes = 0;

  constructor(replica: Replica, scheduler: Scheduler) {
    this.#replica = replica;
    this.#scheduler = scheduler;
  }

  /** Like `Replica.command`. A write that does not fit is sent again once history has made room. */
  command(kind: CommandKind, request: Uint8Array, done: Done<CommandReply>, retries = retriesMax): void {
    this.#replica.command(kind, request, (result) => {
      const isRefused = result instanceof EtcdError && result.details === errors.noSpace.details;
      if (!isRefused || retries === 0) {
        done(result);
        if (this.#waiting === undefined && this.#isCrowded(this.#replica.executed)) this.#start();
        return;
      }
      // A key counts up to three times: twice in its version, and once in the history.
      this.#neededBytes = Math.max(this.#neededBytes, 3 * request.length);
      const retry = (hasFreed: boolean): void =>
        hasFreed ? this.command(kind, request, done, retries - 1) : done(result);
      if (this.#waiting === undefined) this.#start(retry);
      else this.#waiting.push(retry);
    });
  }

  #isCrowded({ usedBytes, limitBytes }: EtcdState): boolean {
    // Keys were deleted and compacted since the measurement.
    if (usedBytes < this.#liveBytes) this.#liveBytes = 0;
    // In a store above its quota, each deletion would otherwise start a compaction that no write needs.
    if (this.#liveBytes >= limitBytes) return false;
    return usedBytes - this.#liveBytes > historyShare * (limitBytes - this.#liveBytes);
  }

  #start(...waiting: ((hasFreed: boolean) => void)[]): void {
    this.#waiting = waiting;
    this.#replica.local((state) => {
      if (state instanceof EtcdError || state.alarm === alarms.operator) this.#finish(false);
      else if (isPurged(state, state.compacted)) this.#scheduler.add(this.#evict(state));
      else this.#awaitPurge(state.compacted);
    });
  }

  *#evict(state: EtcdState): Work<void> {
    const marks = yield* marksOf(state);
    const historyBytes = marks.at(-1)?.bytes ?? 0;
    this.#liveBytes = state.usedBytes - historyBytes;
    const freeBytes = state.limitBytes - state.usedBytes;
    // Another gateway's compaction may have made room since the refusal, and then it has cleared the alarm.
    const isNeeded = this.#isCrowded(state) || (this.#neededBytes > 0 && state.alarm === alarms.refusedWrite);
    const bytes = Math.max(evictedShare * historyBytes, this.#neededBytes - freeBytes);
    const mark = marks.find((each) => each.bytes >= bytes) ?? marks.at(-1);
    if (mark === undefined || !isNeeded) {
      // The keys of a large delete become history in steps.
      if (isNeeded && completeRevision(state) < state.revision)
        this.#replica.afterDeletions(state.revision, (result) => this.#finish(!(result instanceof EtcdError)));
      else this.#finish(state.alarm === alarms.none);
      return;
    }
    const { revision } = mark;
    this.#replica.command('compact', compactRequest.encode({ revision }), (result) => {
      if (result instanceof EtcdError && result.details !== errors.compacted.details) this.#finish(false);
      else this.#awaitPurge(revision);
    });
  }

  #awaitPurge(revision: number): void {
    this.#replica.when(
      (state) => isPurged(state, revision),
      (result) => this.#finish(!(result instanceof EtcdError)),
    );
  }

  #finish(hasFreed: boolean): void {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    this.#neededBytes = 0;
    for (const retry of waiting) retry(hasFreed);
  }
}
