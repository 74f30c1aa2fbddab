/**
 * `ghost`: variables on nodes and packets that only the checks see (Verdi, PLDI 2015, section 7). They live in the
 * cluster's ghost history, so a running node never computes, sends or stores them.
 */
import type { ExploredCluster } from '../../checks/explorer/protocol-model.js';
import { codecOf } from '../../network/codec/message-codec.js';
import { type PacketKey, packetKeyBy } from '../../protocol/global-state.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Cluster, ClusterInvariant } from '../../refinement/cluster/cluster.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { ModelOf, SystemTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';
import { ModuleFault } from '../../services/modules/modules.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import type { ExploredProtocol } from '../checks/models.js';
import { liftedProperty } from '../compose/exploration.js';
import { assertSystem } from '../compose/needs.js';
import { type SystemParts, systemOf, type TypedSystem } from '../define-system.js';

/** The ghost history of `ghost(system)`. `G` is the inner system's, `N` a node's ghost and `P` a packet's. */
export interface GhostHistory<G, N, P> {
  readonly inner: G;
  nodes: PersistentMap<EndPoint, N>;
  /** Read it with `Ghosts.ofPacket`. */
  packets: PersistentMap<string, P>;
}

/** The types of `ghost(system)`. Only the history differs from those of the system. */
export type GhostTypes<T extends SystemTypes, N, P> = {
  readonly [Name in Exclude<keyof SystemTypes, 'history'>]: T[Name];
} & { readonly history: GhostHistory<T['history'], N, P> };

/** A step of one node. */
export interface GhostStep<S, M, P> {
  readonly host: EndPoint;
  readonly before: S;
  readonly after: S;
  readonly consumed: Packet<M> | undefined;
  /** The ghost of the consumed packet; `undefined` if a client sent it. */
  readonly carried: P | undefined;
  /** The packets that no step sent before. */
  readonly sends: readonly Packet<M>[];
}

/** Reads ghosts in an invariant. */
export interface Ghosts<M, N, P> {
  ofNode(cluster: { readonly history: GhostHistory<unknown, N, P> }, host: EndPoint): N;
  ofPacket(cluster: { readonly history: GhostHistory<unknown, N, P> }, packet: Packet<M>): P | undefined;
}

/** The ghosts of a system. They are immutable values, like protocol states. */
export interface GhostParts<T extends SystemTypes, N, P> {
  readonly init: (state: T['state'], host: EndPoint) => N;
  /** A node's ghost after a step. It is not called for a step that changes no state and sends nothing new. */
  readonly step: (ghost: N, step: GhostStep<T['state'], T['message'], P>) => N;
  /** A packet's ghost, from its sender's ghost after the step. An equal packet that is sent later shares it. */
  readonly packet?: (ghost: N, packet: Packet<T['message']>, state: T['state']) => P | undefined;
  /** Invariants in addition to those of the system. */
  readonly invariants: (
    ghosts: Ghosts<T['message'], N, P>,
    constants: T['constants'],
  ) => readonly ClusterInvariant<T['state'], T['message'], GhostHistory<T['history'], N, P>>[];
}

const withoutGhosts = <C extends { readonly history: { readonly inner: unknown } }>(
  cluster: C,
): Omit<C, 'history'> & { readonly history: C['history']['inner'] } => ({ ...cluster, history: cluster.history.inner });

const ghostCluster = <T extends SystemTypes, N, P>(
  { history, remember, invariants, refinement }: ModelOf<T>,
  parts: GhostParts<T, N, P>,
  constants: T['constants'],
  keyOf: PacketKey<T['message']>,
): ModelOf<GhostTypes<T, N, P>> => {
  type Outer = Cluster<T['state'], T['message'], GhostHistory<T['history'], N, P>>;
  const ghosts: Ghosts<T['message'], N, P> = {
    ofNode: (cluster, host) => cluster.history.nodes.get(host) as N,
    ofPacket: (cluster, packet) => cluster.history.packets.get(keyOf(packet)),
  };
  return {
    history: (hosts) => ({
      inner: history(hosts),
      nodes: PersistentMap.of([...hosts].map(([host, state]) => [host, parts.init(state, host)])),
      packets: PersistentMap.empty(),
    }),
    remember: (remembered, change, cluster) => {
      remember(remembered.inner, change, withoutGhosts(cluster));
      const { host, before, after, consumed, sends } = change;
      // The model checker skips such steps, and all checkers must compute the same ghosts.
      if (host === undefined || (sends.length === 0 && equalValues(before, after))) return;
      const carried = consumed && remembered.packets.get(keyOf(consumed));
      const next = parts.step(remembered.nodes.get(host) as N, { host, before, after, consumed, carried, sends });
      remembered.nodes = remembered.nodes.set(host, next);
      for (const packet of sends) {
        const attached = parts.packet?.(next, packet, after);
        if (attached !== undefined) remembered.packets = remembered.packets.set(keyOf(packet), attached);
      }
    },
    invariants: [
      ...invariants.map((invariant): ModelOf<GhostTypes<T, N, P>>['invariants'][number] => ({
        ...invariant,
        check: (cluster: Outer) => invariant.check(withoutGhosts(cluster)),
        checkChange: (cluster: Outer, change) => invariant.checkChange(withoutGhosts(cluster), change),
      })),
      ...parts.invariants(ghosts, constants),
    ],
    refinement: {
      service: refinement.service,
      steps: (cluster, change, spec) => refinement.steps(withoutGhosts(cluster), change, spec),
      abstract: (cluster) => refinement.abstract(withoutGhosts(cluster)),
    },
  };
};

/** No symmetry is carried over: it would have to permute the ghosts too. */
const ghostModel = <T extends SystemTypes, N, P>({
  canonical: _,
  copyHistory,
  within,
  properties = [],
  ...same
}: ExploredProtocol<T>): ExploredProtocol<GhostTypes<T, N, P>> => {
  type Outer = ExploredCluster<T['state'], T['message'], GhostHistory<T['history'], N, P>>;
  return {
    ...same,
    copyHistory: (history) => ({ ...history, inner: copyHistory(history.inner) }),
    within: (state) => within?.(withoutGhosts(state)) ?? true,
    properties: properties.map((property) => liftedProperty(property, (state: Outer) => withoutGhosts(state))),
  };
};

/**
 * Adds ghost variables and invariants over them to `system`. It needs no particular network, and changes no claim. The
 * result has the system's name, protocol, host, wire format and stored data. Throws a `ModuleFault` if a part is
 * missing.
 */
export const ghost = <T extends ActionTypes & SystemTypes, N, P = never>(
  system: TypedSystem<T>,
  parts: GhostParts<T, N, P>,
): TypedSystem<GhostTypes<T, N, P>> => {
  assertSystem('ghost', system);
  const missing = (['init', 'step', 'invariants'] as const).find((part) => typeof parts?.[part] !== 'function');
  if (missing !== undefined) throw new ModuleFault(`ghost needs the function "${missing}" in its second argument`);
  const { cluster, schema, audit, simulation } = system.parts;
  const keyOf = packetKeyBy(codecOf(schema).encode);
  // No other part mentions the history, which the compiler cannot see through the bundle of types.
  const same = system.parts as unknown as SystemParts<GhostTypes<T, N, P>>;
  return systemOf<GhostTypes<T, N, P>>({
    ...same,
    cluster: (constants) => ghostCluster(cluster(constants), parts, constants, keyOf),
    ...(typeof simulation === 'function' && {
      // A full simulation may bring a model, which would replace the one with ghosts.
      simulation: async (application) => {
        const { model: _, ...rest } = await system.simulated(application);
        return rest as never;
      },
    }),
    ...(audit && {
      // Without `forget`: an invariant over ghosts may need what the system's own invariants do not.
      audit: async () => {
        const { clientMessages, requestsIn } = await audit();
        return { clientMessages, requestsIn };
      },
    }),
    explorations: (models) =>
      system.explorationsOf({
        hostModel: (model) => system.hostModel(model),
        protocolModel: (model) => models.protocolModel(ghostModel<T, N, P>(model)) as never,
      }),
  });
};
