/** How a leader notices that a follower discards its snapshots (README.md, "Compaction and snapshots"). */
import type { EndPoint } from '../../../src/host/index.js';
import type { Cursor } from '../shared/messages.js';
import { digestAt } from '../shared/verified-image.js';
import type { Follower } from './server.js';

/** A follower that has restarted also begins again, so one failure is not enough. */
const failuresMax = 2;

/** Counts the transfers that a follower completed, and then began again without having acknowledged them. */
export class FailedCopies {
  /** Whether another server should lead, because only a leader sends snapshots. The caller clears it. */
  needsOtherSender = false;
  #term = 0;
  readonly #followers = new Map<EndPoint, { completed: number | undefined; failures: number }>();

  /** `follower` has pulled the piece `at` of the snapshot `index`. */
  pulled({ address, match }: Follower, term: number, index: number, at: Cursor): void {
    if (term !== this.#term) this.#followers.clear();
    this.#term = term;
    const known = this.#followers.get(address) ?? { completed: undefined, failures: 0 };
    this.#followers.set(address, known);
    if (digestAt(at) !== undefined) known.completed = index;
    else if (known.completed !== undefined && at.tag === 'head' && at.offset === 0) {
      known.failures = match < known.completed ? known.failures + 1 : 0;
      known.completed = undefined;
      this.needsOtherSender ||= known.failures >= failuresMax;
    }
  }
}
