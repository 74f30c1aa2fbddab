/** When to stop, to report and to write a checkpoint: common to one thread and several. */

import type { ExploreOptions, Progress, StopReason } from './exploration.js';
import { isHeapFull } from './heap.js';

const progressEveryMs = 1_000;
const checkpointEveryMs = 60_000;

/** Watches one exploration from its construction on. */
export class Limits {
  readonly #options: ExploreOptions;
  readonly #nowMs: () => number;
  readonly #startMs: number;
  /** The time spent before the checkpoint that this search resumes. */
  readonly #earlierSeconds: number;
  #reportedMs: number;
  #checkpointMs: number;

  constructor(options: ExploreOptions, earlierSeconds: number) {
    this.#options = options;
    this.#nowMs = options.nowMs ?? (() => performance.now());
    this.#startMs = this.#nowMs();
    this.#earlierSeconds = earlierSeconds;
    this.#reportedMs = this.#startMs;
    this.#checkpointMs = this.#startMs;
  }

  seconds(): number {
    return this.#earlierSeconds + (this.#nowMs() - this.#startMs) / 1_000;
  }

  /** Returns the reason to stop, if any. */
  stop(distinct: number): StopReason | undefined {
    const { statesMax, timeLimitMs, signal } = this.#options;
    if (signal?.aborted === true) return 'interrupted';
    if (statesMax !== undefined && distinct > statesMax) return 'states';
    if (timeLimitMs !== undefined && this.#nowMs() - this.#startMs >= timeLimitMs) return 'time';
    return isHeapFull() ? 'memory' : undefined;
  }

  report(progress: () => Omit<Progress, 'seconds'>): void {
    const now = this.#nowMs();
    if (this.#options.onProgress === undefined || now - this.#reportedMs < progressEveryMs) return;
    this.#reportedMs = now;
    this.#options.onProgress({ ...progress(), seconds: this.seconds() });
  }

  /** True once for each period of checkpoints. */
  checkpointDue(): boolean {
    const { checkpoint, checkpointEveryMs: every = checkpointEveryMs } = this.#options;
    if (checkpoint === undefined || this.#nowMs() - this.#checkpointMs < every) return false;
    this.#checkpointMs = this.#nowMs();
    return true;
  }
}

/** Whether a stopped search can be resumed: a limit or an interrupt ended it, not a violation or a model error. */
export const canGoOn = (stopped: StopReason | undefined): boolean =>
  stopped !== undefined && stopped !== 'violation' && stopped !== 'fault';
