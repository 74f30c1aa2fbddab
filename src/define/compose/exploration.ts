/** The models of a transformed system: the inner system's clusters, bounded by the packets between two nodes. */

import type { ExploredClients } from '../../checks/explorer/client-requests.js';
import type { StateProperty } from '../../checks/explorer/index.js';
import type { ExploredCluster } from '../../checks/explorer/protocol-model.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { ExplorationEntry } from '../checks/exploration-entry.js';
import type { ExploredProtocol, Models } from '../checks/models.js';
import { networkOf, type Timeless } from '../checks/service-exploration.js';
import type { TypedSystem } from '../define-system.js';
import { innerPacket } from './envelope.js';
import type { Layer, Lifted } from './layer.js';
import { claimsOf } from './needs.js';
import { innerSteps, type Wrapped } from './protocol.js';

type Explored<T extends SystemTypes> = ExploredCluster<T['state'], T['message'], T['history']>;

/** A property of inner states as one of the states that contain them. */
export const liftedProperty = <Inner, Outer>(
  p: StateProperty<Inner>,
  innerOf: (state: Outer) => Inner,
): StateProperty<Outer> => {
  switch (p.kind) {
    case 'always':
      return { ...p, holds: (state) => p.holds(innerOf(state)) };
    case 'sometimes':
      return { ...p, holds: (state) => p.holds(innerOf(state)) };
    case 'noDeadlock':
      return { ...p, mayEnd: (state) => p.mayEnd(innerOf(state)) };
    case 'leadsTo':
      return {
        ...p,
        premise: (state) => p.premise(innerOf(state)),
        goal: (state) => p.goal(innerOf(state)),
        recurring: (state) => p.recurring(innerOf(state)),
      };
  }
};

const shown = (value: unknown): unknown => (value instanceof PersistentMap ? Object.fromEntries(value) : value);

const liftedClients = <M, OM>(
  clients: ExploredClients<M>,
  unwrap: (outer: OM) => M | undefined,
): ExploredClients<OM> => {
  const innermost = (outer: OM): M | undefined => {
    const message = unwrap(outer);
    return message === undefined || clients.unwrap === undefined ? message : clients.unwrap(message);
  };
  // The words stay those of the innermost system, and only ever see what `unwrap` returns.
  return { ...clients, unwrap: innermost } as unknown as ExploredClients<OM>;
};

/** No symmetry is carried over: it would have to permute the layer's state too. */
const liftedParts = <T extends SystemTypes, OS extends Wrapped<T['state']>, OM extends Tagged, OH>(
  {
    canonical: _,
    clientPackets = [],
    clients,
    within,
    properties = [],
    fair,
    showHost,
    renumberCalls: _calls,
    prepared: _prepared,
    ...same
  }: ExploredProtocol<T>,
  layer: Layer<T, OS, OM, OH>,
  packetsMax: number,
): ExploredProtocol<Lifted<T, OS, OM, OH>> => {
  const innerStep = innerSteps(layer);
  // An inner packet appears once for each packet that carries it.
  const innerOf = ({ hosts, sent, history }: Explored<Lifted<T, OS, OM, OH>>): Explored<T> => ({
    hosts: PersistentMap.of([...hosts].map(([host, { inner }]) => [host, inner])),
    sent: PersistentMap.of(
      [...sent].flatMap(([key, outer]) => {
        const packet = innerPacket(layer.unwrap, outer);
        return packet === undefined ? [] : [[key, packet] as const];
      }),
    ),
    history,
  });
  return {
    ...same,
    name: `${same.name}, up to ${packetsMax} numbered packets between two`,
    clientPackets: clientPackets.map((packet, number) => ({ ...packet, message: layer.wrap(packet.message, number) })),
    clients: clients && liftedClients(clients, layer.unwrap),
    within: (state) =>
      [...state.hosts.values()].every((host) => layer.sentMax(host) <= packetsMax) &&
      (within === undefined || within(innerOf(state))),
    properties: properties.map((property) => liftedProperty(property, innerOf)),
    ...(fair && {
      fair: ({ host, step: outer }) => {
        const step = innerStep(outer);
        return step === undefined || fair({ tag: step.tag, host, step });
      },
    }),
    showHost: (state) => ({
      ...Object.fromEntries(Object.entries(state).map(([field, value]) => [field, shown(value)])),
      inner: showHost === undefined ? state.inner : showHost(state.inner),
    }),
  };
};

/** Each of the inner system's models, under its name with the layer's suffix. */
export const liftedExplorations = <
  T extends ActionTypes & SystemTypes,
  OS extends Wrapped<T['state']>,
  OM extends Tagged,
  OH,
>(
  system: TypedSystem<T>,
  layer: Layer<T, OS, OM, OH>,
  outer: Models<Lifted<T, OS, OM, OH>>,
): Readonly<Record<string, ExplorationEntry>> => {
  // A default model follows the claims of its system, and the layer's result claims more than the inner system.
  const onOuterNetwork = (parts: ExploredProtocol<T>): ExploredProtocol<T> => {
    const claims = (parts.constants as Timeless | undefined)?.timeless && claimsOf(system.parts);
    if (!claims) return parts;
    const { network: _, ...others } = parts;
    const network = networkOf(layer.claims(claims).safeUnder);
    return { ...others, ...(network && { network }) };
  };
  const modelsWithin = (packetsMax: number) =>
    system.explorationsOf({
      hostModel: (parts) => system.hostModel(parts),
      protocolModel: (parts) => outer.protocolModel(liftedParts(onOuterNetwork(parts), layer, packetsMax)) as never,
    });
  return Object.fromEntries(
    Object.entries(modelsWithin(0)).map(([name, { size, bound, operations }]) => [
      `${name}-${layer.suffix}`,
      {
        size,
        bound: { what: 'packets per pair of nodes', min: 1, max: 100, default: 4 },
        ...(operations && { operations }),
        make: async (chosen: number, packetsMax: number, operationsMax: number) => {
          const model = modelsWithin(packetsMax)[name] as ExplorationEntry;
          return model.make(chosen, bound?.default ?? 0, operationsMax);
        },
      },
    ]),
  );
};
