/**
 * What a replica knew when it had first heard from a quorum since its start. Nothing in the replica rests on it, so it
 * is no part of the protocol's state; its gateway waits until the replica has executed as much (README.md, "The gateway
 * of the Redis protocol").
 */

import type { Cluster } from './cluster.js';
import type { Executor } from './executor.js';

/** Waits for heartbeats of a quorum; the replica's own, which it sends in its first step, is one of them. */
export class FirstQuorum {
  /** The highest checkpoint that was known at that moment; `undefined` before it. */
  checkpoint: number | undefined;
  readonly #heard = new Set<number>();
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** A heartbeat came; `highestCheckpoint` counts what it reported. */
  heard(sender: number, highestCheckpoint: number): void {
    if (this.checkpoint !== undefined) return;
    this.#heard.add(sender);
    if (this.#heard.size >= this.#cluster.quorum) this.checkpoint = highestCheckpoint;
  }
}

/** Why a replica is not caught up with the others since its start; `undefined` for good once it is. */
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
