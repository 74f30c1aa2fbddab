/**
 * Chooses the next leader when this replica is about to stop (README.md, "What the host adds"). Any choice is safe, so
 * this state is not part of the protocol's.
 */
import type { EndPoint } from '../../../src/spec/endpoint.js';
import type { Cluster } from './service.js';

export class Successor {
  /** Whether a leadership transfer is pending. */
  isWanted = false;
  /** The members that may take over; by default all. */
  candidates: readonly EndPoint[] | undefined;
  readonly #heardMs = new Map<EndPoint, number>();
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Records a member's heartbeat. */
  heard(member: EndPoint, nowMs: number): void {
    this.#heardMs.set(member, nowMs);
  }

  /**
   * The index of the peer that has executed most, according to `checkpoints`. Ties go to the latest heartbeat. Returns
   * `undefined` if there is no peer.
   */
  choose(checkpoints: readonly number[]): number | undefined {
    let best: number | undefined;
    for (let i = 0; i < this.#cluster.replicas.length; i++) {
      if (i === this.#cluster.myIndex) continue;
      // Not simulated: only a user's service names candidates.
      if (this.candidates?.includes(this.#cluster.replicas[i] as EndPoint) === false) continue;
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
