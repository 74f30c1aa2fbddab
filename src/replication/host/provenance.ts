/**
 * Tracks whether a stored copy of a build computed a part of this replica's state (README.md, "Replicas compare
 * themselves"). A stored copy only imitates its build, so its results count for less than those of the build itself.
 */
// Not simulated in this file: only a user's service has stored builds.
import { turnsToCover } from '../../protocol/values/sample.js';
import type { CopiedBatches } from '../../spec/copied-batches.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { StoredCopies } from '../shared/application.js';

/** An irregular load skips turns, so a large state must agree for this many rotations before it counts as verified. */
const rotationsMin = 8;

/** One replica's part. */
export class Provenance {
  readonly #copies: StoredCopies;
  /** What each peer last said of its own state. */
  readonly #ofPeers = new Map<EndPoint, CopiedBatches | undefined>();
  /** Whether the state came from a peer, and has not been compared since. */
  #isInherited = false;
  #copied: CopiedBatches | undefined;
  /** The comparisons in which all members have agreed, since the one after `opn` batches. */
  #agreed: { readonly opn: number; count: number; needed: number } | undefined;

  constructor(copies: StoredCopies) {
    this.#copies = copies;
  }

  /** The batches that a stored copy executed, unless the members have verified their results. */
  get copied(): CopiedBatches | undefined {
    return this.#copied;
  }

  /** Called after the batch that led from the state `before` to `after`, and completed `opn` batches. */
  executed(opn: number, before: unknown, after: unknown): void {
    const goesOn = this.#copies.executesIn(after);
    const wasCopying = this.#copied?.until === null;
    if (!wasCopying && (goesOn || this.#copies.executesIn(before)))
      this.#keep({ since: opn - 1, until: goesOn ? null : opn });
    else if (wasCopying && !goesOn) this.#keep({ since: this.#copied?.since ?? 0, until: opn });
  }

  /** Called when the replica resumes its own state after `opn` batches. A later record is that of a discarded state. */
  recovered(opn: number): void {
    const copied = this.#copies.recall();
    if (copied === undefined || copied.since > opn) this.#copied = undefined;
    // A crash can erase the step that ended the range. Its repetition must not begin a new one.
    else if ((copied.until ?? 0) > opn) this.#keep({ ...copied, until: null });
    else this.#copied = copied;
  }

  /** Called after a state transfer. Any peer may have computed that state, so it counts as little as the weakest. */
  inherited(): void {
    this.#isInherited = true;
    this.#agreed = undefined;
    if (this.#copies.recall() !== undefined || this.#copied !== undefined) this.#keep(undefined);
    for (const copied of this.#ofPeers.values()) this.#inherit(copied);
  }

  /** Records what a peer's digest says of its state. */
  told(peer: EndPoint, copied: CopiedBatches | undefined): void {
    this.#ofPeers.set(peer, copied);
    if (this.#isInherited) this.#inherit(copied);
  }

  /** Whether the last digest of `peer` came from a stored copy that was still in use. */
  isCopying(peer: EndPoint): boolean {
    return this.#ofPeers.get(peer)?.until === null;
  }

  /** Called when a comparison of `app` begins. Returns how many must agree before such a state counts as verified. */
  comparing(app: unknown, turn: number): number {
    this.#isInherited = false;
    const turns = this.#copied === undefined ? Infinity : turnsToCover(app, turn);
    return turns === 1 ? 1 : rotationsMin * turns;
  }

  /** Called once all members have sent their digests after `opn` batches. `needed` is the result of `comparing`. */
  compared(opn: number, haveAgreed: boolean, needed: number): void {
    const copied = this.#copied;
    if (copied === undefined || !haveAgreed || needed === Infinity) {
      this.#agreed = undefined;
      return;
    }
    const agreed = this.#agreed ?? { opn, count: 0, needed };
    agreed.needed = Math.max(agreed.needed, needed);
    this.#agreed = ++agreed.count < agreed.needed ? agreed : undefined;
    if (this.#agreed !== undefined) return;
    if (copied.until !== null && copied.until <= agreed.opn) this.#keep(undefined);
    // This can happen ten times a second, so it stays off the disk. An earlier `since` only costs this replica weight.
    else this.#copied = { ...copied, since: Math.max(copied.since, agreed.opn) };
  }

  #inherit(copied: CopiedBatches | undefined): void {
    const own = this.#copied;
    if (copied === undefined) return;
    const isLater = own === undefined || (own.until !== null && own.until <= copied.since);
    const isLonger = own !== undefined && copied.since < own.since && (copied.until ?? Infinity) > own.since;
    if (isLater || isLonger) this.#keep(copied);
  }

  #keep(copied: CopiedBatches | undefined): void {
    this.#copied = copied;
    this.#copies.remember(copied);
  }
}
