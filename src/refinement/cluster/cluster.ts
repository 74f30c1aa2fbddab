/**
 * The whole cluster as one state machine: the hosts' protocol states, every packet ever sent, and ghost history.
 * Protocol invariants and service refinement are defined over it (IronFleet, SOSP 2015, section 3.3).
 */
import type { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { SentPackets } from '../../protocol/sent-packets.js';
import { type Check, firstViolation, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { Service } from '../../spec/service.js';

/** A value, such as a message, whose `tag` identifies its variant. */
export interface Tagged {
  readonly tag: string;
}

/** One instant, which no real node can observe. */
export interface ClusterTime {
  /** The real time since the run began. */
  readonly realMs: number;
  /** What the clock of `node` reads at this instant, even if that node is paused or down. */
  readonly clockOf: (node: EndPoint) => number;
}

/** The state of a cluster. `G` is ghost: history variables that no real step can see. */
export interface Cluster<S, M extends Tagged, G> {
  readonly hosts: ReadonlyMap<EndPoint, S>;
  readonly sent: SentPackets<M>;
  readonly history: G;
  /** Present if an invariant is timed. The model checker and audits have no real time. */
  readonly time?: ClusterTime | undefined;
}

/**
 * A step of the cluster: a host's protocol step or, without `host`, a send by a client. `sends` lists only the packets
 * that are new to the sent set.
 */
export interface Change<S, M> {
  readonly host: EndPoint | undefined;
  readonly before: S | undefined;
  readonly after: S | undefined;
  /** The packet that the protocol step consumes, if it consumes one. */
  readonly consumed: Packet<M> | undefined;
  readonly sends: readonly Packet<M>[];
}

/** A named property of every reachable cluster state. It has a full and an incremental check, which must agree. */
export interface ClusterInvariant<S, M extends Tagged, G> {
  readonly name: string;
  /** Where the invariant is described, such as a section of a README or a paper. */
  readonly source: string;
  /** Set by `timedInvariant`. */
  readonly isTimed?: boolean | undefined;
  /** Checks the whole cluster state. */
  readonly check: (cluster: Cluster<S, M, G>) => Check;
  /**
   * Checks only what `change` could have broken, assuming that the invariant held before. `cluster` is the new state.
   */
  readonly checkChange: (cluster: Cluster<S, M, G>, change: Change<S, M>) => Check;
}

/** The result of an invariant's predicate: `undefined` if it holds, and evidence otherwise. */
export type Evidence = Readonly<Record<string, unknown>> | undefined;

const verdict = (name: string, evidence: Evidence): Check =>
  evidence === undefined ? holds : violated('INVARIANT', name, evidence);

/**
 * An invariant over every packet with the message `tag` that was ever sent. `predicate` returns `undefined` if it
 * holds, and evidence otherwise. The incremental check looks only at new packets, so a predicate that holds for a
 * packet must keep holding.
 */
export const everyPacket = <S, M extends Tagged, G, T extends M['tag']>(
  name: string,
  source: string,
  tag: T,
  predicate: (packet: Packet<Extract<M, { tag: T }>>, cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => {
  const over = (packets: Iterable<Packet<M>>, cluster: Cluster<S, M, G>): Check => {
    for (const p of packets) {
      if (p.message.tag !== tag) continue;
      const result = verdict(name, predicate(p as Packet<Extract<M, { tag: T }>>, cluster));
      if (E.isLeft(result)) return result;
    }
    return holds;
  };
  return {
    name,
    source,
    check: (cluster) => over(cluster.sent.tagged(tag), cluster),
    checkChange: (cluster, change) => over(change.sends, cluster),
  };
};

/**
 * An invariant over every host's state. The incremental check looks only at the host that stepped, so a predicate that
 * holds must keep holding while other hosts step.
 */
export const everyHost = <S, M extends Tagged, G>(
  name: string,
  source: string,
  predicate: (state: S, host: EndPoint, cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => ({
  name,
  source,
  check: (cluster) =>
    firstViolation(
      [...cluster.hosts].map(
        ([host, state]) =>
          () =>
            verdict(name, predicate(state, host, cluster)),
      ),
    ),
  checkChange: (cluster, { host, after }) =>
    host === undefined || after === undefined ? holds : verdict(name, predicate(after, host, cluster)),
});

/** An invariant over every entry of a table on every host. The incremental check looks only at changed entries. */
export const everyEntry = <S, M extends Tagged, G, K extends string | number, V>(
  name: string,
  source: string,
  table: (state: S) => PersistentMap<K, V>,
  predicate: (value: V, key: K, state: S, host: EndPoint, cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => ({
  name,
  source,
  check: (cluster) => {
    for (const [host, state] of cluster.hosts) {
      for (const [key, value] of table(state)) {
        const result = verdict(name, predicate(value, key, state, host, cluster));
        if (E.isLeft(result)) return result;
      }
    }
    return holds;
  },
  checkChange: (cluster, { host, before, after }) => {
    if (host === undefined || before === undefined || after === undefined) return holds;
    const entries = table(after);
    const old = table(before);
    if (entries === old) return holds;
    for (const key of entries.diff(old)) {
      const value = entries.get(key);
      if (value === undefined) continue;
      const result = verdict(name, predicate(value, key, after, host, cluster));
      if (E.isLeft(result)) return result;
    }
    return holds;
  },
});

/**
 * An invariant over a node's states before and after each of its steps. `predicate` returns `undefined` if it holds,
 * and evidence otherwise. It has no full check, because a single state does not show a step.
 */
export const everyStep = <S, M extends Tagged, G>(
  name: string,
  source: string,
  predicate: (before: S, after: S, cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => ({
  name,
  source,
  check: () => holds,
  checkChange: (cluster, { before, after }) =>
    before === undefined || after === undefined ? holds : verdict(name, predicate(before, after, cluster)),
});

/** An invariant over the ghost history. `predicate` runs in full after every change, so it must be cheap. */
export const ofHistory = <S, M extends Tagged, G>(
  name: string,
  source: string,
  predicate: (cluster: Cluster<S, M, G>) => Evidence,
): ClusterInvariant<S, M, G> => {
  const check = (cluster: Cluster<S, M, G>): Check => verdict(name, predicate(cluster));
  return { name, source, check, checkChange: check };
};

/**
 * An invariant that reads real time or the nodes' clocks, such as "two leases never overlap". Only the episode search
 * and the simulator check it. `predicate` runs in full after every change.
 */
export const timedInvariant = <S, M extends Tagged, G>(
  name: string,
  source: string,
  predicate: (cluster: Cluster<S, M, G>, time: ClusterTime) => Evidence,
): ClusterInvariant<S, M, G> => ({
  ...ofHistory<S, M, G>(name, source, (cluster) => cluster.time && predicate(cluster, cluster.time)),
  isTimed: true,
});

/** How a cluster refines its service. */
export interface ServiceRefinement<S, M extends Tagged, G, Spec, SpecStep> {
  readonly service: Service<Spec, SpecStep, M>;
  /** The spec steps that `change` corresponds to, starting from `spec`. Empty if the spec's state does not change. */
  readonly steps: (cluster: Cluster<S, M, G>, change: Change<S, M>, spec: Spec) => readonly SpecStep[];
  /** The abstraction function: computes the spec's state from the whole cluster state. */
  readonly abstract: (cluster: Cluster<S, M, G>) => Spec;
}

/**
 * The cluster-wide invariants of a system, and its mapping to the spec. `G` is ghost history: state that only the
 * checks can see.
 */
export interface ClusterModel<S, M extends Tagged, G, Spec, SpecStep> {
  /** Creates the initial ghost history. The checker owns the result. */
  readonly history: (hosts: ReadonlyMap<EndPoint, S>) => G;
  /** Updates the ghost history in place after each change. */
  readonly remember: (history: G, change: Change<S, M>, cluster: Cluster<S, M, G>) => void;
  readonly invariants: readonly ClusterInvariant<S, M, G>[];
  readonly refinement: ServiceRefinement<S, M, G, Spec, SpecStep>;
}
