/** The recent digests of a replica's own history, by log position. */
import type { HistoryAt } from '../../spec/result-history.js';
import type { Link } from '../digest-message.js';

/** A batch that changed the digest. */
export interface Change extends Link {
  readonly request: string;
}

/** A replica cannot compare itself with a peer that lags by more changes than this. */
const changesMax = 8192;

const changeOf = ({ position, history }: HistoryAt): Change => ({
  position,
  digest: history?.digest ?? 0,
  request: history?.request ?? '',
});

/** A state without a history has the digest 0. */
export class OwnHistory {
  /** The number of executed batches. */
  position: number;
  /** Ascending. The first is the oldest position that is known, whether or not its batch changed anything. */
  readonly #changes: Change[];

  constructor(start: HistoryAt) {
    this.position = start.position;
    this.#changes = [changeOf(start)];
  }

  /** The position since which the service's state has been the same. */
  get changedAt(): number {
    return this.#lastChange.position;
  }

  executed(batch: HistoryAt): void {
    this.position = batch.position;
    if ((batch.history?.digest ?? 0) === this.#lastChange.digest) return;
    if (this.#changes.push(changeOf(batch)) > 2 * changesMax) this.#changes.splice(0, changesMax);
  }

  /** `undefined` if the position is too old, or has not been reached. */
  digestAt(position: number): number | undefined {
    return position > this.position ? undefined : this.#changes[this.#countUpTo(position) - 1]?.digest;
  }

  /** The first known change after `position`. */
  changeAfter(position: number): Change | undefined {
    return this.#changes[Math.max(1, this.#countUpTo(position))];
  }

  get #lastChange(): Change {
    return this.#changes.at(-1) as Change;
  }

  #countUpTo(position: number): number {
    let low = 0;
    let high = this.#changes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#changes[middle] as Change).position <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
