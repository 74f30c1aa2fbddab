/** The models of a protocol, with numbers: the same clusters, up to so many packets from one node to another. */
import type { StateProperty } from '../../checks/explorer/index.js';
import type { ExploredCluster } from '../../checks/explorer/protocol-model.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { TypedSystem } from '../../system/define-system.js';
import type { ExplorationEntry } from '../../system/exploration-entry.js';
import type { ExploredProtocol, Models } from '../../system/models.js';
import { unnumbered } from './messages.js';
import { innerStep } from './protocol.js';
import type { SeqNumTypes } from './types.js';

type Inner<T extends SystemTypes> = ExploredCluster<T['state'], T['message'], T['history']>;
type Outer<T extends SystemTypes> = Inner<SeqNumTypes<T>>;

/** The state without numbers. Equal packets are there once for each number. */
const innerOf = <T extends SystemTypes>({ hosts, sent, history }: Outer<T>): Inner<T> => ({
  hosts: PersistentMap.of([...hosts].map(([host, { inner }]) => [host, inner])),
  sent: PersistentMap.of([...sent].map(([key, packet]) => [key, unnumbered(packet)])),
  history,
});

const stated = <T extends SystemTypes>(p: StateProperty<Inner<T>>): StateProperty<Outer<T>> => {
  switch (p.kind) {
    case 'always':
      return { ...p, holds: (state) => p.holds(innerOf(state)) };
    case 'sometimes':
      return { ...p, holds: (state) => p.holds(innerOf(state)) };
    case 'noDeadlock':
      return { ...p, mayEnd: (state) => p.mayEnd(innerOf(state)) };
    case 'leadsTo':
      return { ...p, premise: (state) => p.premise(innerOf(state)), goal: (state) => p.goal(innerOf(state)) };
  }
};

/** No symmetry is carried over: it would have to permute the numbers too. */
const numberedParts = <T extends SystemTypes>(
  parts: ExploredProtocol<T>,
  packetsMax: number,
): ExploredProtocol<SeqNumTypes<T>> => {
  const { name, constants, hosts, timeMs, clientPackets = [], copyHistory, within, properties = [], fair } = parts;
  const showHost = parts.showHost ?? ((state: T['state']): unknown => state);
  return {
    ...{ name: `${name}, up to ${packetsMax} numbered packets between two`, constants, hosts, copyHistory },
    ...(timeMs !== undefined && { timeMs }),
    clientPackets: clientPackets.map(({ source, target, message }, number) => ({
      ...{ source, target },
      message: { tag: 'numbered', number, message },
    })),
    within: (state) =>
      [...state.hosts.values()].every(({ next }) => [...next.values()].every((sent) => sent <= packetsMax)) &&
      (within === undefined || within(innerOf<T>(state))),
    properties: properties.map((property) => stated<T>(property)),
    ...(fair && { fair: ({ tag, host, step }) => fair({ tag, host, step: innerStep(step) }) }),
    showHost: ({ inner, next, seen }) => ({
      ...{ inner: showHost(inner), next: Object.fromEntries(next), seen: Object.fromEntries(seen) },
    }),
  };
};

/** By name. The numbers bound what had no end: the bound of a model is now how many packets a node sends to another. */
export const numberedExplorations = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  numbered: Models<SeqNumTypes<T>>,
): Readonly<Record<string, ExplorationEntry>> => {
  const modelsWithin = (packetsMax: number) =>
    system.explorationsOf({
      hostModel: (parts) => system.hostModel(parts),
      protocolModel: (parts) => numbered.protocolModel(numberedParts(parts, packetsMax)) as never,
    });
  return Object.fromEntries(
    Object.entries(modelsWithin(0)).map(([name, { size, bound, operations }]) => [
      `${name}-seqnum`,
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
