/**
 * Sends each peer two session limits: the bound below which this host's sessions may be used, and the horizon below
 * which the peer's sessions have expired here (README.md, "announce").
 */
import type { Cluster } from './cluster.js';
import type { Deliveries } from './deliveries.js';
import type { SessionTable } from './session-table.js';
import type { StepScope } from './step-scope.js';

/** The announcements of a host. */
export class Announcer {
  readonly #cluster: Cluster;
  readonly #scope: StepScope;
  readonly #sessions: SessionTable;
  readonly #deliveries: Deliveries;

  constructor(cluster: Cluster, scope: StepScope, sessions: SessionTable, deliveries: Deliveries) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#sessions = sessions;
    this.#deliveries = deliveries;
  }

  /** Sends `announce` to each peer that needs it, if flow control allows. A silent peer does not delay the others. */
  announce(): void {
    if (this.#cluster.myIndex < 0) return;
    const { bounds, horizons } = this.#sessions;
    const bound = bounds[this.#cluster.myIndex] as number;
    for (const [index, peer] of this.#deliveries.peers) {
      const horizon = horizons[index] as number;
      if (peer.announced >= bound && peer.warned >= horizon) continue;
      if (!this.#deliveries.hasRoom(index)) continue;
      this.#scope.record({ action: 'announce', witness: index });
      peer.announced = bound;
      peer.warned = horizon;
      this.#deliveries.send(index, { tag: 'announce', bound, horizon });
    }
  }
}
