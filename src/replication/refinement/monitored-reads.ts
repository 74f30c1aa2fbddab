/**
 * A monitor's own record of the waiting reads. Without it, a read that took the place of an older one in the protocol's
 * queue would pass under the older read's barrier. This file is trusted.
 */
import type { Queue } from '../protocol/queue.js';

/** Follows one node's queue of reads. */
export class WaitingReads<R> {
  #queue: Queue<R> | undefined;
  readonly #admitted = new Map<number, R>();

  /**
   * Follows a step that changes the queue from `was` to `is`, and answers its `answered` oldest reads. Throws unless
   * each of those is the read that arrived at its position, and each new read `isReceived` in this step.
   */
  follow(was: Queue<R>, is: Queue<R>, answered: number, isReceived: (read: R) => boolean): void {
    const admitted = this.#admitted;
    // A start, or an adoption.
    if (was !== this.#queue) {
      admitted.clear();
      for (let at = was.first; at < was.next; at++) admitted.set(at, was.items.get(at) as R);
    }
    this.#queue = is;
    for (let at = was.first; at < was.first + answered; at++)
      if (!admitted.has(at) || admitted.get(at) !== was.items.get(at))
        throw new Error('a read has changed, or lost its place, while it waited');
    for (let at = was.first; at < is.first && at < was.next; at++) admitted.delete(at);
    for (let at = was.next; at < is.next; at++) {
      const read = is.items.get(at) as R;
      if (!isReceived(read)) throw new Error('a queued read is not the one that has arrived');
      admitted.set(at, read);
    }
  }
}
