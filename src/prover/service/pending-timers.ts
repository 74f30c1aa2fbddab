/** The timers of a run on the real code. Only they can send an internal request, so a trace must have scheduled it. */
import type { Request } from '../../services/api.js';
import type { TimerChange } from '../../services/context.js';

export interface PendingTimer {
  readonly key: string;
  readonly dueMs: number;
  readonly request: Request;
}

export class PendingTimers {
  readonly #timers = new Map<string, PendingTimer>();

  /** The timer that is due first. */
  get next(): PendingTimer | undefined {
    return [...this.#timers.values()].toSorted((a, b) => a.dueMs - b.dueMs)[0];
  }

  apply(changes: readonly TimerChange[], nowMs: number): void {
    for (const { key, timer } of changes)
      if (timer === undefined) this.#timers.delete(key);
      else this.#timers.set(key, { key, dueMs: nowMs + timer.afterMs, request: timer.request });
  }
}
