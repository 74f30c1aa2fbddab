/** The default model of a system: its smallest cluster, a few conflicting requests, and timers that are always due. */
import { type NetworkSemantics, networks } from '../../protocol/network.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import type { Definition } from '../../services/definition.js';
import { assertExercised, conflictingLines } from '../../services/trial.js';
import { defaultsIn, type ParameterTable } from '../../spec/constants.js';
import type { ClientParts } from '../clients/asked-system.js';
import { type ExplorationEntry, entry } from './exploration-entry.js';
import type { Models } from './models.js';
import { nodesOf, requestsOf, shortExploration } from './short-exploration.js';

interface ExploredSystem<T extends SystemTypes> {
  readonly name: string;
  readonly nodes: readonly [number, number];
  readonly parameters: ParameterTable;
  readonly service: Definition | undefined;
  readonly asks: readonly string[];
  readonly clients: ((constants: T['constants']) => ClientParts<T['message']>) | undefined;
  readonly hosted: boolean;
  readonly safeUnder: readonly NetworkSemantics[] | undefined;
  /** Whether the system bounds clock drift, so that no timer may fire early. */
  readonly trustsClocks?: boolean;
}

/** Set in the constants of the default model, whose clock stands still. `handlers` then makes every timer due. */
export interface Timeless {
  readonly timeless?: true;
}

/** A model without a network drops and duplicates packets. A system that claims less gets the worst that it claims. */
export const networkOf = (safeUnder: readonly NetworkSemantics[] = networks): NetworkSemantics | undefined =>
  safeUnder.some(({ drops, duplicates }) => drops && duplicates)
    ? undefined
    : networks.findLast(({ name }) => safeUnder.some((claimed) => claimed.name === name));

/** The `explorations` part of a system that has none. */
export const defaultExplorations =
  <T extends SystemTypes>({ name, nodes: [least, most], service, clients, ...system }: ExploredSystem<T>) =>
  (models: Models<T>): Readonly<Record<string, ExplorationEntry>> => {
    const network = networkOf(system.safeUnder);
    const values = Object.entries(defaultsIn(system.parameters));
    const parameters = Object.fromEntries(values.map(([key, value]) => [key, key.endsWith('Ms') ? 0 : value]));
    const constantsOf = (count: number): T['constants'] => ({
      nodes: nodesOf(count),
      parameters,
      ...(!system.trustsClocks && { timeless: true }),
    });
    const size = { what: 'nodes', min: least, max: most, default: Math.min(most, Math.max(least, 2)) };
    const model = (nodes: readonly unknown[]) => ({ constants: constantsOf(nodes.length) });
    const { hosts } = shortExploration(name, models, system.asks, clients, system.hosted, { size, model })[name] ?? {};
    const make = (count: number, packetsMax: number, requests: number): ReturnType<Models<T>['protocolModel']> => {
      if (service !== undefined) assertExercised(service);
      const asks = service === undefined ? system.asks.slice(0, requests) : conflictingLines(service, requests);
      const [nodes, constants] = [nodesOf(count), constantsOf(count)];
      const words = clients?.(constants);
      return models.protocolModel({
        name: `${name} with ${count} nodes and up to ${packetsMax} packets between them`,
        ...(network && { network }),
        hosts: nodes,
        constants,
        copyHistory: structuredClone,
        clientPackets: words === undefined ? [] : requestsOf(asks, words),
        clients: words && { words, asks, oneNodeAtATime: true },
        // Terms and ballots grow without end, and each new one shows in a packet.
        within: ({ sent, hosts: states }) =>
          sent.size <= packetsMax ||
          [...sent.values()].filter(({ source, target }) => states.has(source) && states.has(target)).length <=
            packetsMax,
      });
    };
    const bound = { what: 'different packets between nodes', min: 1, max: 1000, default: 30 };
    const operations = { what: 'requests', min: 1, max: 9, default: 3 };
    const sampled = { size: Math.min(most, Math.max(least, 3)), bound: 200, ...(clients && { operations: 6 }) };
    return { [name]: entry({ size, bound, sampled, ...(clients && { operations }), make, ...(hosts && { hosts }) }) };
  };
