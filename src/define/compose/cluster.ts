/** States an inner system's invariants and spec over a cluster whose states and packets contain the inner ones. */
import { packetKeyBy } from '../../protocol/global-state.js';
import { SentPackets } from '../../protocol/sent-packets.js';
import type { Change, Cluster, ClusterModel, Tagged } from '../../refinement/cluster/cluster.js';
import { holds } from '../../spec/check.js';
import type { Packet } from '../../spec/packet.js';
import type { SentSet } from '../../spec/service.js';

/** How the inner cluster is read from the outer one. */
export interface Projection<S, M, OS, OM> {
  readonly state: (state: OS) => S;
  /** The inner packet that a packet carries, if any. */
  readonly project: (packet: Packet<OM>) => Packet<M> | undefined;
  /** Whether a step from `before` to `after` passed its packet on to the inner system. */
  readonly delivered: (before: OS, packet: Packet<OM>, after: OS) => boolean;
  /** Encodes an inner message. */
  readonly encode: (message: M) => Uint8Array;
}

/** The inner system's set of packets. Several outer packets can carry the same inner one. */
class InnerPackets<M extends Tagged> {
  readonly sent: SentPackets<M>;
  readonly #keyOf: (packet: Packet<M>) => string;
  readonly #carriers = new Map<string, number>();

  constructor(encode: (message: M) => Uint8Array) {
    this.sent = new SentPackets(encode);
    this.#keyOf = packetKeyBy(encode);
  }

  /** Call it once for each outer packet. */
  add(packets: readonly Packet<M>[]): void {
    for (const packet of packets) {
      const key = this.#keyOf(packet);
      this.#carriers.set(key, (this.#carriers.get(key) ?? 0) + 1);
      this.sent.add(packet);
    }
  }

  /** Of the packets added last, those that no earlier outer packet carried, each once. */
  newAmong(packets: readonly Packet<M>[]): readonly Packet<M>[] {
    const counts = new Map<string, number>();
    return packets.filter((packet) => {
      const key = this.#keyOf(packet);
      counts.set(key, (counts.get(key) ?? 0) + 1);
      return counts.get(key) === this.#carriers.get(key);
    });
  }
}

/** `model` over the outer cluster. A step that only the transformer takes leaves the inner cluster unchanged. */
export const liftedCluster = <S, M extends Tagged, OS, OM extends Tagged, G, Spec, SpecStep>(
  { history, remember, invariants, refinement }: ClusterModel<S, M, G, Spec, SpecStep>,
  { state, project, delivered, encode }: Projection<S, M, OS, OM>,
): ClusterModel<OS, OM, G, Spec, SpecStep> => {
  type Outer = Cluster<OS, OM, G>;
  const known = new WeakMap<object, InnerPackets<M>>();
  const carried = (packets: Iterable<Packet<OM>>): readonly Packet<M>[] =>
    [...packets].flatMap((packet) => project(packet) ?? []);
  const packetsOf = (sent: SentSet<OM>): InnerPackets<M> => {
    const before = known.get(sent);
    if (before !== undefined) return before;
    const packets = new InnerPackets(encode);
    packets.add(carried(sent.packets()));
    known.set(sent, packets);
    return packets;
  };
  const statesOf = (hosts: Outer['hosts']) => new Map([...hosts].map(([host, outer]) => [host, state(outer)]));
  const clusterOf = ({ hosts, sent, history: remembered, time }: Outer): Cluster<S, M, G> => ({
    hosts: statesOf(hosts),
    sent: packetsOf(sent).sent,
    history: remembered,
    time,
  });
  const changeOf = ({ sent }: Outer, { host, before, after, consumed, sends }: Change<OS, OM>): Change<S, M> => {
    const isStep = before !== undefined && after !== undefined;
    return {
      host,
      before: isStep ? state(before) : undefined,
      after: isStep ? state(after) : undefined,
      consumed: isStep && consumed && delivered(before, consumed, after) ? project(consumed) : undefined,
      sends: packetsOf(sent).newAmong(carried(sends)),
    };
  };
  // Every invariant asks for the same change in turn, and projecting it encodes its packets.
  let last:
    | { readonly of: Change<OS, OM>; readonly cluster: Cluster<S, M, G>; readonly change: Change<S, M> }
    | undefined;
  const projected = (cluster: Outer, change: Change<OS, OM>): readonly [Cluster<S, M, G>, Change<S, M>] => {
    if (last?.of !== change) last = { of: change, cluster: clusterOf(cluster), change: changeOf(cluster, change) };
    return [last.cluster, last.change];
  };
  const { service, steps, abstract } = refinement;
  return {
    history: (hosts) => history(statesOf(hosts)),
    remember: (remembered, change, cluster) => {
      // A set that is seen for the first time already contains the new packets.
      known.get(cluster.sent)?.add(carried(change.sends));
      const [innerCluster, innerChange] = projected(cluster, change);
      remember(remembered, innerChange, innerCluster);
    },
    invariants: invariants.map(({ name, source, check, checkChange, isTimed }) => ({
      name,
      source,
      isTimed,
      check: (cluster) => check(clusterOf(cluster)),
      checkChange: (cluster, change) => checkChange(...projected(cluster, change)),
    })),
    refinement: {
      service: {
        ...service,
        justifies: (spec, outer, sent) => {
          const packet = project(outer);
          return packet === undefined ? holds : service.justifies(spec, packet, packetsOf(sent).sent);
        },
        asked: (step, sent) => service.asked(step, packetsOf(sent).sent),
      },
      steps: (cluster, change, spec) => steps(...projected(cluster, change), spec),
      abstract: (cluster) => abstract(clusterOf(cluster)),
    },
  };
};
