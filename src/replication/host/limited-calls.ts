/** Finds the calls of a user's code in one batch that this replica cannot compute (README.md, "Failed positions"). */
import type { CallLimits } from '../shared/application.js';
import { nothingSkipped } from '../shared/verdicts.js';

/** A request that has just passed its rehearsal must not fail on only the slower replicas. */
const limitScale = 4;

export class LimitedCalls {
  /** The places that the current batch has skipped. */
  skipped = nothingSkipped;
  #limits: CallLimits | undefined;
  #position = 0;
  #running = 0;

  /** Starts the batch that leads to `position`. */
  begin(position: number, limits: CallLimits | undefined): void {
    this.skipped = nothingSkipped;
    this.#limits = limits;
    this.#position = position;
  }

  /** Runs `work`, and again after each call that was aborted in it. It must continue at the request of that call. */
  complete(work: () => void): void {
    if (this.#limits === undefined) work();
    else while (!this.#limits.completes(work)) this.skipped = [...this.skipped, this.#running];
  }

  /** The result of `call`; `undefined` if it must be skipped. `subject` is its operation, or else its kind. */
  run<A>(place: number, subject: Uint8Array | 'timer' | 'migration', call: () => A): A | undefined {
    const limits = this.#limits;
    if (limits === undefined) return call();
    if (this.skipped.includes(place)) return undefined;
    const position = this.#position;
    if (limits.hasEndedProcess(position, place)) {
      this.skipped = [...this.skipped, place];
      return undefined;
    }
    this.#running = place;
    return limits.run({ position, place, subject, scale: limitScale }, call);
  }
}
