/** Lets an idle replica repeat a heartbeat without a sync (src/REDUCTION.md, "Repeated heartbeats"). */

/** A replica whose disk hangs must fall silent, or its peers would never replace it. Leases tick more often. */
const repeatMsMax = 1200;

/**
 * A slower disk must delay all heartbeats alike. Otherwise, the gap between a prompt copy and the next synced heartbeat
 * looks like a failure, and starts an election.
 */
const syncMsMax = 25;

/** The last message to one destination. The network may duplicate it once it has left, and so may the host. */
export class Repetition {
  #contents: readonly unknown[] = [];
  #firstMs = 0;
  #hasLeft: (() => boolean) | undefined;

  /**
   * Records a message of the current step, and returns whether it is settled as in `StepIo.send`. `contents` must
   * determine its bytes and its targets; the elements are compared by identity.
   */
  isSettled(
    contents: readonly unknown[],
    nowMs: number,
    durability: ((syncMsMax: number) => () => boolean) | undefined,
  ): boolean {
    const isSame = contents.length === this.#contents.length && contents.every((x, i) => x === this.#contents[i]);
    if (isSame && nowMs - this.#firstMs < repeatMsMax) return this.#hasLeft?.() === true;
    this.#contents = contents;
    this.#firstMs = nowMs;
    this.#hasLeft = durability?.(syncMsMax);
    return false;
  }
}
