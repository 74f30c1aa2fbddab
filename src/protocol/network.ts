/**
 * Named network fault models, after Verdi (Wilcox et al., PLDI 2015, section 4). A system declares the models under
 * which it is safe, and those under which it is live. The set of sent packets only grows; a model determines which of
 * them may still be delivered.
 */
import type { Packet } from '../spec/packet.js';

/** The names of the network models, most reliable first. */
export const networkNames = ['ordered', 'async', 'repeating', 'flaky', 'busy', 'partition', 'crash'] as const;

/** One of `networkNames`. */
export type NetworkName = (typeof networkNames)[number];

/**
 * A network fault model. No model includes corruption or forged sources: a datagram that fails validation counts as
 * lost. No model constrains the speed of hosts or clocks.
 */
export interface NetworkSemantics {
  readonly name: NetworkName;
  /** Packets with the same source and target may be reordered. */
  readonly reorders: boolean;
  /** A packet may never arrive. */
  readonly drops: boolean;
  /** A packet may arrive again, at any later time. */
  readonly duplicates: boolean;
  /** Links may fail temporarily, in one direction or both. To a protocol, this looks like packet loss. */
  readonly partitions: boolean;
  /** A minority of the nodes may stop permanently, or lose their state, which looks the same to the others. */
  readonly crashes: boolean;
}

const kindest = { reorders: false, drops: false, duplicates: false, partitions: false, crashes: false } as const;

/** Every packet arrives once, in the order of sending between any two hosts. */
export const ordered: NetworkSemantics = { ...kindest, name: 'ordered' };

/** Every packet arrives once, in any order. */
export const async: NetworkSemantics = { ...ordered, name: 'async', reorders: true };

/** Every packet arrives at least once, in any order. */
export const repeating: NetworkSemantics = { ...async, name: 'repeating', duplicates: true };

/** Every packet arrives at most once, in any order. */
export const flaky: NetworkSemantics = { ...async, name: 'flaky', drops: true };

/** UDP's behavior: packets may be lost, duplicated and reordered. */
export const busy: NetworkSemantics = { ...flaky, name: 'busy', duplicates: true };

/** Like `busy`, with temporary link failures. */
export const partition: NetworkSemantics = { ...busy, name: 'partition', partitions: true };

/** Like `busy`, and a minority of the hosts may crash permanently. */
export const crash: NetworkSemantics = { ...busy, name: 'crash', crashes: true };

/** All network models, from the most reliable to the least. */
export const networks: readonly NetworkSemantics[] = [ordered, async, repeating, flaky, busy, partition, crash];

/** The indices of the packets that may be delivered next. `inFlight` must be ordered oldest first. */
export const deliverable = <M>(network: NetworkSemantics, inFlight: readonly Packet<M>[]): readonly number[] => {
  if (network.reorders) return [...inFlight.keys()];
  const seen = new Set<string>();
  const indices: number[] = [];
  for (const [i, { source, target }] of inFlight.entries()) {
    const pair = `${source} ${target}`;
    if (!seen.has(pair)) indices.push(i);
    seen.add(pair);
  }
  return indices;
};
