/** What a receiver does after a copy of the state was wrong (README.md, "Verifying a copy"). */
import { StopNode } from '../../host/host.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** The pause before a sender's next copy. It doubles with each of its copies that differed. */
const firstPauseMs = 1000;

/** A node stops once this many copies in a row have differed. With three members, each sender has had two tries. */
const differingMax = 6;

/** No sender's state arrives intact, so the fault is in the code that all share, or in this machine. The node stops. */
export class CopyDiffers extends StopNode {
  override readonly name = 'CopyDiffers';

  constructor(me: EndPoint, senders: readonly EndPoint[]) {
    super(
      `COPY_DIFFERS: ${me} has discarded ${differingMax} copies of the state from ${senders.join(' and ')}, because each differed from its original. ` +
        'The other nodes are intact: do not repair or replace them. If the application has its own piece and join, check that join rebuilds the state exactly. Otherwise check the memory of this machine, and report a bug',
    );
  }
}

/** A copy that was not installed. */
export interface DiscardedCopy {
  /** Counts this process's discarded copies, from 1. */
  readonly number: number;
  readonly from: EndPoint;
  /** `differs`: its digest is not that of the original. `refused`: it could not be assembled. */
  readonly reason: 'differs' | 'refused';
}

/** One receiver's record. The protocol does not depend on it. */
export class DiscardedCopies {
  /** The last few, oldest first. */
  recent: readonly DiscardedCopy[] = [];
  readonly #me: EndPoint;
  readonly #pausedUntilMs = new Map<EndPoint, number>();
  /** The senders of the copies that have differed since the last installation. */
  #differing: EndPoint[] = [];

  constructor(me: EndPoint) {
    this.#me = me;
  }

  /** Whether the receiver begins no copy from `sender` now. */
  isPaused(sender: EndPoint, nowMs: number): boolean {
    return nowMs < (this.#pausedUntilMs.get(sender) ?? -Infinity);
  }

  /** Throws `CopyDiffers`. A refusal stops nothing, because a service may refuse a state during a deployment. */
  add(from: EndPoint, reason: DiscardedCopy['reason'], nowMs: number): void {
    const number = (this.recent.at(-1)?.number ?? 0) + 1;
    this.recent = [...this.recent.slice(-differingMax), { number, from, reason }];
    const earlier = this.#differing.filter((sender) => sender === from).length;
    this.#pausedUntilMs.set(from, nowMs + firstPauseMs * 2 ** earlier);
    if (reason === 'differs' && this.#differing.push(from) >= differingMax)
      throw new CopyDiffers(this.#me, [...new Set(this.#differing)]);
  }

  /** Called when a copy was installed. */
  installed(): void {
    this.#differing = [];
    this.#pausedUntilMs.clear();
  }
}
