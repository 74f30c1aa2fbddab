/** A service's pending timers. They are replicated state, so they survive failovers and restores. */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { AbortCause } from '../../refinement/call-limiter.js';
import type { Request } from '../../services/api.js';
import type { TimerChange } from '../../services/context.js';

export interface Timer {
  readonly key: string;
  /**
   * The timer fires once the application's time is strictly greater than this. That time is rounded down to
   * milliseconds, so firing at equality could be early.
   */
  readonly dueMs: number;
  readonly request: Request;
}

export interface TimerFailure {
  /** `error`: it ended in an internal error. Only earlier protocol versions have the last two causes. */
  readonly cause: AbortCause | 'error' | 'disputed' | 'nondeterministic';
  /** The attempts so far. */
  readonly count: number;
}

export interface Timers {
  /** In the order of firing: by due time, and then in the order of scheduling. */
  readonly queue: OrderedMap<Timer>;
  /** The position of each key in `queue`. */
  readonly positions: PersistentMap<string, string>;
  /** How many timers were ever scheduled. */
  readonly scheduled: number;
  /** The pending timers whose last attempt was aborted, by key. Absent while there is none. */
  readonly failed?: PersistentMap<string, TimerFailure>;
}

export const noTimers: Timers = { queue: OrderedMap.empty(), positions: PersistentMap.empty(), scheduled: 0 };

/** A whole number as a key of an `OrderedMap`. */
export const sortable = (value: number): string => value.toString(36).padStart(11, '0');

/** The timer that fires next. */
export const firstTimer = ({ queue }: Timers): Timer | undefined => queue.get(queue.keyAt(0) ?? '');

/** `timers` after the changes that a request made at `nowMs`. */
export const changedTimers = (timers: Timers, changes: readonly TimerChange[], nowMs: number): Timers => {
  let { queue, positions, scheduled, failed } = timers;
  for (const { key, timer } of changes) {
    queue = queue.delete(positions.get(key) ?? '');
    failed = failed?.delete(key);
    if (timer === undefined) positions = positions.delete(key);
    else {
      const dueMs = nowMs + timer.afterMs;
      const position = sortable(dueMs) + sortable(scheduled++);
      queue = queue.set(position, { key, dueMs, request: timer.request });
      positions = positions.set(key, position);
    }
  }
  if (queue === timers.queue) return timers;
  return failed?.size ? { queue, positions, scheduled, failed } : { queue, positions, scheduled };
};

/** The delay after a timer's first failure. It doubles with each further one, because an attempt stalls the leader. */
const firstRetryMs = 60_000;
const retryMsMax = 86_400_000;

/** `timers` after `timer` has failed at `nowMs`. It stays pending, so that it runs once its data or code is fixed. */
export const withFailed = (
  timers: Timers,
  { key, request }: Timer,
  cause: TimerFailure['cause'],
  nowMs: number,
): Timers => {
  const count = (timers.failed?.get(key)?.count ?? 0) + 1;
  const afterMs = Math.min(firstRetryMs * 2 ** (count - 1), retryMsMax);
  const next = changedTimers(timers, [{ key, timer: { afterMs, request } }], nowMs);
  return { ...next, failed: (next.failed ?? PersistentMap.empty<string, TimerFailure>()).set(key, { cause, count }) };
};

/** The failed timers, or any `countMax` of them, in the order of their next attempts. */
export const failedTimers = (
  { queue, positions, failed }: Timers,
  countMax = Infinity,
): readonly (Timer & TimerFailure)[] =>
  [...Iterator.from(failed ?? []).take(countMax)]
    .map(([key, failure]) => ({ position: positions.get(key) as string, failure }))
    .sort((a, b) => (a.position < b.position ? -1 : 1))
    .map(({ position, failure }) => ({ ...(queue.get(position) as Timer), ...failure }));

/** `timers` with the failed ones due at once, for new code. */
export const withFailedDue = (timers: Timers, nowMs: number): Timers => {
  const changes = failedTimers(timers).map(({ key, request }) => ({ key, timer: { afterMs: 0, request } }));
  return changedTimers(timers, changes, nowMs);
};
