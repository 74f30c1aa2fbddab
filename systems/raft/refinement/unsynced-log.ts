/** What the monitor knows about the steps that a power failure could erase (Crashes.tla). This file is trusted. */
import type { Peered } from '../shared/messages.js';

/** The module's variables that a crash can reset. */
export interface LogState {
  readonly term: number;
  readonly role: string;
  /** The last run of entries. A leader's begins with its election or with its last configuration. */
  readonly top: { readonly from: number; readonly to: number };
  readonly commit: number;
  readonly matched: number;
}

/** The host step that is being checked, and the last one on disk. */
interface Steps {
  readonly step?: number;
  readonly durableStep?: number;
}

interface Mark extends LogState {
  readonly step: number;
}

/** It concerns one process, so no checkpoint holds it. */
export class UnsyncedLog {
  readonly #steps: Steps;
  /** Oldest first. */
  readonly #pending: Mark[] = [];
  #durable: Mark;
  #current: Mark;
  #sentEarly = { term: 0, index: 0 };
  /** The last step that committed an entry which was not on this leader's disk. */
  #unsyncedCommit = 0;
  /** The last such step while entries had left early. A follower's acknowledgment then says nothing about this disk. */
  #doubtfulCommit = 0;

  /** As for every adoption, the steps before the monitor's start are taken on trust, so `start` counts as on disk. */
  constructor(steps: Steps, start: LogState) {
    this.#steps = steps;
    this.#durable = { ...start, step: 0 };
    this.#current = this.#durable;
  }

  /** Whether the leader has counted its own copy of an entry that a crash could erase, although followers have it. */
  get hasCountedTooEarly(): boolean {
    return !this.#isOnDisk(this.#doubtfulCommit);
  }

  /** Call it after each protocol step. */
  follow({ term, role, top, commit, matched }: LogState): void {
    const was = this.#current;
    if (term === was.term && role === was.role && top === was.top && commit === was.commit && matched === was.matched)
      return;
    const step = this.#steps.step ?? 0;
    this.#current = { term, role, top, commit, matched, step };
    if (this.#pending.at(-1)?.step === step) this.#pending.pop();
    this.#pending.push(this.#current);
    const durableEnd = this.#durableEndIn(term);
    if (role !== 'leads' || commit <= was.commit || commit <= durableEnd) return;
    this.#unsyncedCommit = step;
    if (this.#sentEarly.term === term && this.#sentEarly.index > durableEnd) this.#doubtfulCommit = step;
  }

  /** Returns whether the append may leave before its sync, and then remembers that it has. */
  releases({ term, prevIndex, entries, commit }: Peered<'append'>): boolean {
    const end = this.#durableEndIn(term);
    // Only a replay, in which every step counts as synced, can see a later term on disk.
    if (this.#durable.term > term) return true;
    // The disk's state could have sent this heartbeat.
    if (entries.length === 0 && prevIndex <= end && commit <= this.#durable.commit) return true;
    const current = this.#current;
    if (current.term !== term || current.top.from > end || !this.#isOnDisk(this.#unsyncedCommit)) return false;
    const earlier = this.#sentEarly.term === term ? this.#sentEarly.index : 0;
    this.#sentEarly = { term, index: Math.max(earlier, prevIndex + entries.length) };
    return true;
  }

  /** Whether the disk has all that the acknowledgment promises. */
  hasMatched({ term, match }: Peered<'appended'>): boolean {
    const durable = this.#onDisk();
    return durable.term > term || (durable.term === term && match <= durable.matched);
  }

  /** -1 unless the disk says that this server leads `term`. */
  #durableEndIn(term: number): number {
    const durable = this.#onDisk();
    return durable.term === term && durable.role === 'leads' ? durable.top.to : -1;
  }

  #onDisk(): Mark {
    while (this.#pending[0] !== undefined && this.#isOnDisk(this.#pending[0].step))
      this.#durable = this.#pending.shift() as Mark;
    return this.#durable;
  }

  #isOnDisk(step: number): boolean {
    return step <= (this.#steps.durableStep ?? 0);
  }
}
