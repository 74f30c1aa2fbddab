/** Derives models of the protocol and of the host code from the short form of `explorations`. */
import type { ProtocolModelParts } from '../../checks/explorer/protocol-model.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { E } from '../../spec/prelude.js';
import type { ClientParts } from '../clients/asked-system.js';
import { type ExplorationEntry, entry, hosts, type ModelNumber } from './exploration-entry.js';
import type { Models } from './models.js';

type Protocol<T extends SystemTypes> = ProtocolModelParts<
  T['constants'],
  T['state'],
  T['message'],
  T['step'],
  T['history'],
  T['spec'],
  T['specStep']
>;

/**
 * The short form of a model for the model checker. By default, each of the system's `asks` is sent once, by a client of
 * its own, to any node.
 */
export interface ShortExploration<T extends SystemTypes> {
  /** The range and default of `--size`, the number of nodes. */
  readonly size: ModelNumber;
  /** The model of a cluster of `nodes`. `clientPackets` replaces the default requests. */
  readonly model: (nodes: readonly EndPoint[]) => Partial<
    Pick<Protocol<T>, 'within' | 'properties' | 'showHost' | 'copyHistory' | 'clientPackets'>
  > & {
    /**
     * If time only guards actions, set all periods to 0. An action that would become due may then happen at any moment.
     */
    readonly constants: T['constants'];
  };
}

/** The default number of steps per host in a model of host code. */
const stepsMaxDefault = 6;

/** The addresses of an explored cluster. */
export const nodesOf = (size: number): readonly EndPoint[] =>
  Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));

/** Each request comes from its own client, and is offered to each of `targets`. */
export const requestsOf = <M>(asks: readonly string[], { targets, request }: ClientParts<M>): readonly Packet<M>[] =>
  asks.flatMap((asked, i) =>
    targets.map((target) => ({ source: endPoint(`10.0.1.${i + 1}:9000`), target, message: request(asked, 1) })),
  );

/** Expands a `ShortExploration` into the system's table of models. */
export const shortExploration = <T extends SystemTypes>(
  system: string,
  models: Pick<Models<T>, 'protocolModel' | 'hostModel'>,
  asks: readonly string[],
  clients: ((constants: T['constants']) => ClientParts<T['message']>) | undefined,
  hosted: boolean,
  { size, model }: ShortExploration<T>,
): Readonly<Record<string, ExplorationEntry>> => {
  const partsOf = (count: number, copies = 1) => {
    const nodes = nodesOf(count);
    const parts = model(nodes);
    const words = clients?.(parts.constants);
    const clientPackets =
      words === undefined ? [] : requestsOf(Array.from({ length: copies }, () => asks).flat(), words);
    const explored = words && { words, asks, oneNodeAtATime: parts.clientPackets === undefined };
    return { name: `${system} with ${count} nodes`, hosts: nodes, clientPackets, clients: explored, ...parts };
  };
  // A model's own properties may count on its number of requests. If `model` throws, `make` reports that.
  const own = E.tryCatch(() => model(nodesOf(size.default)), String);
  const canRepeat = clients !== undefined && E.isRight(own) && !own.right.clientPackets && !own.right.properties;
  return {
    [system]: entry({
      size,
      bound: undefined,
      ...(canRepeat && {
        operations: { what: 'clients for each request', min: 1, max: 9, default: 1 },
        sampled: { operations: asks.length > 4 ? 2 : 3 },
      }),
      make: (count, _, copies) =>
        models.protocolModel({ copyHistory: structuredClone, ...partsOf(count, copies || 1) }),
      ...(hosted && {
        hosts: hosts({
          size,
          bound: { what: 'steps per host', min: 1, max: 100, default: stepsMaxDefault },
          make: (count, stepsMax) => {
            const { name, constants, hosts: nodes, clientPackets: offered, clients: explored } = partsOf(count);
            // A model of host code has too many states for a copy of each request at each node.
            const clientPackets = offered.filter(
              ({ target }) => !explored?.oneNodeAtATime || target === explored.words.targets[0],
            );
            const bounds = { receiveMax: 2, stepsMax, properties: [] };
            return models.hostModel({
              name: `host code of ${name}`,
              constants,
              hosts: nodes,
              clientPackets,
              ...bounds,
            });
          },
        }),
      }),
    }),
  };
};
