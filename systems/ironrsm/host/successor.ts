/**
 * Who is to lead after this replica, which is about to stop (README.md, "What the host adds"). What it knows for that
 * is no part of the protocol's state: nothing rests on the choice.
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Cluster } from './service.js';

export class Successor {
  /** Whether this replica is to leave the view that it leads. */
  isWanted = false;
  readonly #heardMs = new Map<EndPoint, number>();
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** A member's heartbeat came. */
  heard(member: EndPoint, nowMs: number): void {
    this.#heardMs.set(member, nowMs);
  }

  /**
   * The index of the other member that has executed most, of several the one heard last; `undefined` where there is no
   * other. `checkpoints`: by index, what each reported.
   */
  choose(checkpoints: readonly number[]): number | undefined {
    let best: number | undefined;
    for (let i = 0; i < this.#cluster.replicas.length; i++) {
      if (i === this.#cluster.myIndex) continue;
      if (best === undefined || this.#compare(i, best, checkpoints) > 0) best = i;
    }
    return best;
  }

  #compare(a: number, b: number, checkpoints: readonly number[]): number {
    const lead = (checkpoints[a] ?? 0) - (checkpoints[b] ?? 0);
    return lead === 0 ? this.#heardAt(a) - this.#heardAt(b) : lead;
  }

  #heardAt(index: number): number {
    return this.#heardMs.get(this.#cluster.replicas[index] as EndPoint) ?? -1;
  }
}
