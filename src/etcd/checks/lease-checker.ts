/** Checks what outages do to leases, from the times of the log's ticks alone (docs/etcd.md, "Leases and outages"). */
import type { EtcdSpec } from '../spec.js';

type Leases = EtcdSpec['leases'];

/** What has happened to a lease since its last renewal. */
interface Course {
  outages: number;
  /** It must not expire before this time. */
  safeUntilMs: number;
  /** The latest possible deadline, and how many ticks have found that passed. */
  deadlineMs: number;
  overdue: number;
}

/** The leases of one run, from protocol version 4 on. */
export class LeaseChecker {
  readonly #fail: (rule: string, evidence: Record<string, unknown>) => void;
  /** A renewal replaces the spec's lease, and thereby starts a new course. */
  readonly #courses = new WeakMap<Leases[number], Course>();
  /** The log's time at the last tick, unless the store has been without leases since. */
  #tickMs: number | undefined;

  constructor(fail: (rule: string, evidence: Record<string, unknown>) => void) {
    this.#fail = fail;
  }

  /** Follows a step, which is a tick if it has `pausedMs`. Returns whether only a grace period kept some lease. */
  stepped(before: Leases, after: Leases, timeMs: number, pausedMs: number | undefined): boolean {
    if (before.length === 0) this.#tickMs = undefined;
    if (before.length === 0 || pausedMs === undefined) return false;
    const gapMs = this.#tickMs === undefined ? undefined : timeMs + pausedMs - this.#tickMs;
    this.#tickMs = timeMs + pausedMs;
    for (const lease of before) this.#check(lease, after.includes(lease), timeMs, gapMs);
    return after.some(({ sinceMs, ttlMs }) => sinceMs + ttlMs < timeMs);
  }

  #check(lease: Leases[number], survives: boolean, timeMs: number, gapMs: number | undefined): void {
    const { sinceMs, ttlMs } = lease;
    const course = this.#courses.get(lease) ?? { outages: 0, safeUntilMs: 0, deadlineMs: sinceMs + ttlMs, overdue: 0 };
    this.#courses.set(lease, course);
    // An outage that ended in the millisecond of the renewal may have used the third extension.
    if ((gapMs ?? Infinity) > 1300 && ++course.outages <= 2)
      course.safeUntilMs = Math.max(course.safeUntilMs, timeMs + Math.min(2 * (gapMs ?? 0), ttlMs + 2000, 120_000));
    if (timeMs > course.deadlineMs) {
      course.overdue++;
      course.deadlineMs = timeMs + ttlMs + 2000;
    }
    if (!survives && timeMs < course.safeUntilMs)
      this.#fail('after an outage, a client has time to renew its lease', { lease, timeMs, ...course });
    if (survives && course.overdue > Math.min(3, course.outages + 1))
      this.#fail('an abandoned lease ends, however many outages follow', { lease, timeMs, ...course });
  }
}
