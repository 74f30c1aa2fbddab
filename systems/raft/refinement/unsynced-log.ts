/** What the monitor knows about the steps that a power failure could erase (Crashes.tla). This file is trusted. */
import type { EndPoint, Packet } from '../../../src/protocol/index.js';
import { equalValues } from '../../../src/refinement/index.js';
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

/** As in `Linked`. */
interface Steps {
  readonly hostSteps?: number;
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
  /** The entries up to this index stay committed, whatever this server loses. */
  #settled: number;
  /** The packets of the host step `#sentIn` that were sent while all applied entries were settled. */
  readonly #independent: (readonly Packet<unknown>[])[] = [];
  #hasDependent = false;
  #sentIn = 0;

  /** As for every adoption, the steps before the monitor's start are taken on trust, so `start` counts as on disk. */
  constructor(steps: Steps, start: LogState) {
    this.#steps = steps;
    this.#durable = { ...start, step: 0 };
    this.#current = this.#durable;
    this.#settled = start.commit;
  }

  /** Call it after each protocol step, with the packets that the step sends. */
  follow(state: LogState & { readonly applied: number }, sends: readonly Packet<unknown>[]): void {
    const { term, role, top, commit, matched, applied } = state;
    const was = this.#current;
    if (term !== was.term || role !== was.role || top !== was.top || commit !== was.commit || matched !== was.matched) {
      const step = this.#steps.step ?? 0;
      this.#current = { term, role, top, commit, matched, step };
      if (this.#pending.at(-1)?.step === step) this.#pending.pop();
      this.#pending.push(this.#current);
    }
    const end = this.#durableEndIn(term);
    // A follower learns its commit index from a leader. A leader counts its own copy, under its last configuration.
    const learned = role !== 'leads' && commit > was.commit ? commit : 0;
    const counted = role === 'leads' && top.from <= end ? Math.min(commit, end) : 0;
    this.#settled = Math.max(this.#settled, this.#durable.commit, learned, counted);
    if (sends.length > 0) this.#note(sends, applied <= this.#settled);
  }

  /** Whether a packet of the current host step follows the application of an entry that a crash could uncommit. */
  dependsOnUnsynced(target: EndPoint, message: () => unknown): boolean {
    if (!this.#hasDependent || this.#sentIn !== this.#steps.hostSteps) return false;
    const sent = message();
    return !this.#independent.flat().some((packet) => packet.target === target && equalValues(packet.message, sent));
  }

  /** Whether the append may leave before its sync. */
  releases({ term, prevIndex, entries, commit }: Peered<'append'>): boolean {
    const end = this.#durableEndIn(term);
    // Only a replay, in which every step counts as synced, can see a later term on disk.
    if (this.#durable.term > term) return true;
    // The disk's state could have sent this heartbeat.
    if (entries.length === 0 && prevIndex <= end && commit <= this.#durable.commit) return true;
    const current = this.#current;
    return current.term === term && current.top.from <= end && current.commit <= end;
  }

  /** Whether the disk has all that the acknowledgment promises. */
  hasMatched({ term, match }: Peered<'appended'>): boolean {
    const durable = this.#onDisk();
    return durable.term > term || (durable.term === term && match <= durable.matched);
  }

  #note(sends: readonly Packet<unknown>[], isIndependent: boolean): void {
    const { hostSteps = 0 } = this.#steps;
    if (this.#sentIn !== hostSteps) {
      this.#sentIn = hostSteps;
      this.#independent.length = 0;
      this.#hasDependent = false;
    }
    if (isIndependent) this.#independent.push(sends);
    else this.#hasDependent = true;
  }

  /** -1 unless the disk says that this server leads `term`. */
  #durableEndIn(term: number): number {
    const durable = this.#onDisk();
    return durable.term === term && durable.role === 'leads' ? durable.top.to : -1;
  }

  #onDisk(): Mark {
    const { durableStep = 0 } = this.#steps;
    while (this.#pending[0] !== undefined && this.#pending[0].step <= durableStep)
      this.#durable = this.#pending.shift() as Mark;
    return this.#durable;
  }
}
