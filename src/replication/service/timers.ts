/** A service's pending timers. They are replicated state, so they survive failovers and restores. */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Request } from '../../system/service/api.js';
import type { TimerChange } from '../../system/service/context.js';

export interface Timer {
  readonly key: string;
  /**
   * The timer fires once the application's time is strictly greater than this. That time is rounded down to
   * milliseconds, so firing at equality could be early.
   */
  readonly dueMs: number;
  readonly request: Request;
}

export interface Timers {
  /** In the order of firing: by due time, and then in the order of scheduling. */
  readonly queue: OrderedMap<Timer>;
  /** The position of each key in `queue`. */
  readonly positions: PersistentMap<string, string>;
  /** How many timers were ever scheduled. */
  readonly scheduled: number;
}

export const noTimers: Timers = { queue: OrderedMap.empty(), positions: PersistentMap.empty(), scheduled: 0 };

const sortable = (value: number): string => value.toString(36).padStart(11, '0');

/** The timer that fires next. */
export const firstTimer = ({ queue }: Timers): Timer | undefined => queue.get(queue.keyAt(0) ?? '');

/** `timers` after the changes that a request made at `nowMs`. */
export const changedTimers = (timers: Timers, changes: readonly TimerChange[], nowMs: number): Timers => {
  let { queue, positions, scheduled } = timers;
  for (const { key, timer } of changes) {
    queue = queue.delete(positions.get(key) ?? '');
    if (timer === undefined) positions = positions.delete(key);
    else {
      const dueMs = nowMs + timer.afterMs;
      const position = sortable(dueMs) + sortable(scheduled++);
      queue = queue.set(position, { key, dueMs, request: timer.request });
      positions = positions.set(key, position);
    }
  }
  return queue === timers.queue ? timers : { queue, positions, scheduled };
};
