/**
 * Records the cluster's progress when a replica first reaches a quorum after starting. The gateway waits until the
 * replica has executed that far (README.md, "The gateway of the Redis protocol"). It is not protocol state.
 */

import type { Cluster } from './cluster.js';
import type { Executor } from './executor.js';

// Not simulated: only IronRSM uses this.
/** Waits for heartbeats of a quorum; the replica's own, which it sends in its first step, is one of them. */
export class FirstQuorum {
  /** The highest `opsComplete` that was known when the quorum was first reached; `undefined` until then. */
  checkpoint: number | undefined;
  readonly #heard = new Set<number>();
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Records a heartbeat. `highestCheckpoint` must include the checkpoint that it reported. */
  heard(sender: number, highestCheckpoint: number): void {
    if (this.checkpoint !== undefined) return;
    this.#heard.add(sender);
    if (this.#heard.size >= this.#cluster.quorum) this.checkpoint = highestCheckpoint;
  }
}

// Not simulated: only the Redis gateway of a real node calls this.
/** Why a replica has not caught up since its start. Once it has, the result stays `undefined`. */
export const rsmLoading = ({
  firstQuorum,
  executor,
}: {
  readonly firstQuorum: FirstQuorum;
  readonly executor: Executor;
}): string | undefined => {
  const { checkpoint } = firstQuorum;
  if (checkpoint === undefined) return 'the replica is waiting for a majority';
  if (executor.opsComplete >= checkpoint) return undefined;
  return `the replica is catching up: it has executed ${executor.opsComplete} of ${checkpoint} operations`;
};
