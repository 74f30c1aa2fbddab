/** A host's session data: the writes executed here or on other hosts, and the updates to send to peers. */
import { successor } from '../../../src/spec/nat.js';
import {
  hostsMax,
  type Knowledge,
  opensMax,
  type Session,
  textOfSession,
  type WriteRecord,
} from '../shared/messages.js';
import { expireAction } from './action.js';
import type { Cluster } from './cluster.js';
import { addRecord, dropBelow } from './records.js';
import type { StepScope } from './step-scope.js';

/** One session. `next` is one more than the highest seqno executed as ordered, or 0 if there is none. */
export interface SessionEntry {
  readonly session: Session;
  floor: number;
  next: number;
  readonly records: WriteRecord[];
  /** The value of `SessionTable.stamp` at this entry's last change, or 0 once the entry has been dropped. */
  stamp: number;
}

/** A host's saved session data, as plain values. */
export interface KnownSessions {
  /** By `textOfSession`, in any order. */
  readonly sessions: Iterable<readonly [string, SessionEntry]>;
  readonly horizons: readonly number[];
  readonly bounds: readonly number[];
  readonly stamp: number;
  readonly opened: number;
}

/** The index of the host that issued the session's number. */
const openerOf = ({ number }: Session): number => number % hostsMax;

/** A host's session entries, with the limits that say which sessions are announced and which have expired. */
export class SessionTable {
  /** By `textOfSession`. */
  readonly entries = new Map<string, SessionEntry>();
  /** For each opening host, by index: the session number below which its sessions are expired. */
  readonly horizons: number[];
  /** For each opening host, by index: the count (`number div 256`) below which its sessions are announced. */
  readonly bounds: number[];
  stamp = 0;
  /** The lowest session count that is not yet issued or skipped. */
  opened = 0;
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  // The log of updates, in stamp order. An item is current while its entry still has that stamp.
  #logStamps: number[] = [];
  #logEntries: SessionEntry[] = [];

  constructor(cluster: Cluster, scope: StepScope) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.horizons = cluster.hosts.map(() => 0);
    this.bounds = cluster.hosts.map(() => cluster.parameters.sessionsAnnounced);
  }

  /** Extends the tables to `hosts` hosts. A new host starts with the same bound as the initial hosts did. */
  admit(hosts: number): void {
    while (this.horizons.length < hosts) {
      this.horizons.push(0);
      this.bounds.push(this.#cluster.parameters.sessionsAnnounced);
    }
    this.#scope.touch('horizons');
    this.#scope.touch('bounds');
  }

  /** Raises the bounds to those in an `introduce`, which also cover hosts that have left. */
  hearBounds(bounds: readonly number[]): void {
    for (const [opener, bound] of bounds.entries()) {
      // Not simulated: the roster is adopted first, so every opener has a bound.
      if (bound <= (this.bounds[opener] ?? Number.POSITIVE_INFINITY)) continue;
      this.bounds[opener] = bound;
      this.#scope.touch('bounds');
    }
  }

  /** Restores saved session data, and takes ownership of the entries. */
  resume({ sessions, horizons, bounds, stamp, opened }: KnownSessions): void {
    this.horizons.splice(0, Infinity, ...horizons);
    this.bounds.splice(0, Infinity, ...bounds);
    this.stamp = stamp;
    this.opened = opened;
    for (const [name, entry] of sessions) this.entries.set(name, entry);
    this.#logEntries = [...this.entries.values()].sort((a, b) => a.stamp - b.stamp);
    this.#logStamps = this.#logEntries.map((entry) => entry.stamp);
  }

  /** Issues an unused, unexpired session ID. Returns `undefined` once all numbers are exhausted. */
  open(nonce: number): Session | undefined {
    const { myIndex, parameters } = this.#cluster;
    const horizon = this.horizons[myIndex] as number;
    let count = Math.max(this.opened, Math.floor(horizon / hostsMax));
    if (count * hostsMax + myIndex < horizon) count++;
    // Not simulated: a run is too small to reach this limit.
    if (count >= opensMax) return undefined;
    const left = (this.bounds[myIndex] as number) - count;
    // Raise the bound early, so that peers receive the announcement before its sessions are used.
    if (left <= Math.floor(parameters.sessionsAnnounced / 2)) {
      this.bounds[myIndex] = count + parameters.sessionsAnnounced;
      this.#scope.touch('bounds');
    }
    this.opened = successor(count);
    this.#scope.touch('counts');
    return { number: count * hostsMax + myIndex, nonce };
  }

  /** Whether the session may be used here. A number that its opener has not announced may be forged. */
  isAnnounced({ number }: Session): boolean {
    const bound = this.bounds[number % hostsMax];
    return bound !== undefined && number < bound * hostsMax;
  }

  /** Applies an `announce`: the bound of the host at `index`, and its horizon for this host's sessions. */
  hear(index: number, bound: number, horizon: number): void {
    const { myIndex } = this.#cluster;
    if (bound > (this.bounds[index] as number)) {
      this.bounds[index] = bound;
      this.#scope.touch('bounds');
    }
    if (horizon <= (this.horizons[myIndex] as number)) return;
    this.horizons[myIndex] = horizon;
    this.#scope.touch('horizons');
    this.#dropExpired();
  }

  /**
   * Whether the session has expired here, so that this host never executes its writes again. For each host that opens
   * sessions, `horizons` has the session number below which they are expired.
   */
  isExpired(session: Session): boolean {
    const horizon = this.horizons[openerOf(session)];
    return horizon !== undefined && session.number < horizon;
  }

  /**
   * Updates a session after an execution: its floor, its next ordered seqno (unchanged if `undefined`), and the record
   * of a write. `name` is the session's text, and `known` is its current entry.
   */
  executed(
    name: string,
    known: SessionEntry | undefined,
    knowledge: {
      readonly session: Session;
      readonly floor: number;
      readonly next: number | undefined;
      readonly record: WriteRecord | undefined;
    },
  ): void {
    const { session, floor, next, record } = knowledge;
    const entry = known ?? this.#newEntry(name, session);
    entry.floor = Math.max(entry.floor, floor);
    dropBelow(entry.records, entry.floor);
    if (record !== undefined) addRecord(entry.records, record);
    if (next !== undefined) entry.next = next;
    this.#store(name, entry);
  }

  /** Merges the horizons and sessions that a peer sent. */
  learn(horizons: readonly number[], sessions: readonly Knowledge[]): void {
    let grew = false;
    for (const [opener, mine] of this.horizons.entries()) {
      const told = horizons[opener];
      if (told === undefined || told <= mine) continue;
      this.horizons[opener] = told;
      grew = true;
    }
    if (grew) {
      this.#scope.touch('horizons');
      this.#dropExpired();
    }
    for (const told of sessions) {
      const isKnown = openerOf(told.session) < this.horizons.length;
      if (isKnown && !this.isExpired(told.session)) this.#learnSession(told);
    }
  }

  /** The entries with stamps above `stamp`, ascending by stamp; the first `countMax` of them. */
  changedAfter(stamp: number, countMax: number): readonly SessionEntry[] {
    const found: SessionEntry[] = [];
    let i = firstAbove(this.#logStamps, stamp);
    for (; i < this.#logStamps.length && found.length < countMax; i++) {
      const entry = this.#logEntries[i] as SessionEntry;
      if (entry.stamp === this.#logStamps[i]) found.push(entry);
    }
    return found;
  }

  /**
   * The `expire` action. If there are more than `sessionsMax` sessions, it picks the host that opened the most, and
   * expires the oldest eighth of that host's sessions. Returns whether it did.
   */
  expire(): boolean {
    if (this.entries.size <= this.#cluster.parameters.sessionsMax) return false;
    this.#scope.record(expireAction);
    const opener = this.#openerOfMost();
    const numbers: number[] = [];
    for (const { session } of this.entries.values()) if (openerOf(session) === opener) numbers.push(session.number);
    numbers.sort((a, b) => a - b);
    const dropped = Math.max(1, Math.floor(numbers.length / 8));
    this.horizons[opener] = successor(numbers[dropped - 1] as number);
    this.#scope.touch('horizons');
    this.#dropExpired();
    return true;
  }

  #learnSession(told: Knowledge): void {
    const name = textOfSession(told.session);
    const known = this.entries.get(name);
    const entry = known ?? this.#newEntry(name, told.session);
    let changed = known === undefined || told.floor > entry.floor || told.next > entry.next;
    entry.floor = Math.max(entry.floor, told.floor);
    entry.next = Math.max(entry.next, told.next);
    dropBelow(entry.records, entry.floor);
    for (const record of told.records) {
      if (record.seqno >= entry.floor && addRecord(entry.records, record)) changed = true;
    }
    if (changed) this.#store(name, entry);
  }

  #newEntry(name: string, session: Session): SessionEntry {
    const entry: SessionEntry = { session, floor: 0, next: 0, records: [], stamp: 0 };
    this.entries.set(name, entry);
    return entry;
  }

  #store(name: string, entry: SessionEntry): void {
    this.stamp = successor(this.stamp);
    entry.stamp = this.stamp;
    this.#logStamps.push(this.stamp);
    this.#logEntries.push(entry);
    if (this.#logStamps.length > 2 * this.entries.size + this.#cluster.sizes.logSlack) this.#shortenLog();
    this.#scope.touch('counts');
    this.#scope.touchAt('sessions', name);
  }

  #shortenLog(): void {
    const current = this.#logEntries.filter((entry, i) => entry.stamp === this.#logStamps[i]);
    this.#logEntries = current;
    this.#logStamps = current.map((entry) => entry.stamp);
  }

  // The opener with the most sessions; on a tie, the lowest index.
  #openerOfMost(): number {
    const counts = this.horizons.map(() => 0);
    for (const { session } of this.entries.values()) {
      const opener = openerOf(session);
      counts[opener] = (counts[opener] as number) + 1;
    }
    return counts.indexOf(counts.reduce((most, count) => Math.max(most, count)));
  }

  #dropExpired(): void {
    for (const [name, entry] of this.entries) {
      if (!this.isExpired(entry.session)) continue;
      this.entries.delete(name);
      entry.stamp = 0;
      this.#scope.touchAt('sessions', name);
    }
  }
}

const firstAbove = (ascending: readonly number[], bound: number): number => {
  let low = 0;
  let high = ascending.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((ascending[middle] as number) <= bound) low = middle + 1;
    else high = middle;
  }
  return low;
};

/** An entry's wire form. It is a copy, because the entry keeps changing. */
export const knowledgeOf = ({ session, floor, next, records }: SessionEntry): Knowledge => ({
  session,
  floor,
  next,
  records: records.slice(),
});
