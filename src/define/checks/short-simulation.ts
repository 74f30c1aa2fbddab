/** Derives a full simulation, including its clients, from the short form of `simulation`. */

import { both, type Healed, type Progress } from '../../checks/simulator/checkers/progress.js';
import type { ClockBound } from '../../checks/simulator/clock-bound.js';
import type { CheckExceptions } from '../../checks/simulator/exceptions.js';
import type { Trigger } from '../../checks/simulator/faults/triggers.js';
import { type DrawOptions, drawNodes, type SimulatedSystem } from '../../checks/simulator/simulated-system.js';
import { drawNumbers } from '../../checks/simulator/steering.js';
import { type SystemOptions, systemOptionsOf } from '../../checks/simulator/system-options.js';
import type { SimulatedService } from '../../checks/simulator/users/service.js';
import { serviceUsers } from '../../checks/simulator/users/service-users.js';
import type { Random } from '../../platform/random.js';
import { type NetworkSemantics, networks } from '../../protocol/network.js';
import type { ClusterDescription } from '../../refinement/definition.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import { type RoleTable, roleGroups } from '../../spec/roles.js';
import type { ClientParts } from '../clients/asked-system.js';
import { checkedClients } from './clients.js';

/** The short form of a simulation. The simulated clients are derived from the system's `clients` and `asks`. */
export interface ShortSimulation<T extends SystemTypes> {
  /** The smallest and the largest cluster size. */
  readonly nodes: readonly [number, number];
  /** Generates the parameters of one run. `options` holds the `simulationOptions` that the run sets. */
  readonly parameters: (random: Random, options?: SystemOptions) => Readonly<Record<string, number>>;
  /** Generates the roles of each of `count` nodes. By default every node has all roles. */
  readonly roles?: (random: Random, count: number) => readonly (readonly string[])[];
  /** The networks under which the system claims to be safe; by default all. */
  readonly safeUnder?: readonly NetworkSemantics[];
  /** The networks under which the system claims to make progress once the faults heal. */
  readonly liveUnder: readonly NetworkSemantics[];
  /** The bound on clock drift that the system assumes; by default none. */
  readonly clocks?: ClockBound;
  /** What must happen after the faults heal, in addition to one more reply for every client. */
  readonly progress?: (constants: T['constants'], healed: Healed<T['state']>) => Progress;
  /** Whether `progress` is reached without new requests, as `eventually` is. The episode search then checks it too. */
  readonly progressNeedsNoClients?: boolean;
  /** The names of the predicates that `progress` waits for, as reports show them. */
  readonly progressNames?: readonly string[];
  /** Steps of interest, such as winning an election, by name. A campaign must reach each, and a trigger can name it. */
  readonly events?: Readonly<Record<string, (transition: Transition<T>) => boolean>>;
  /** Faults that strike a node just after an action, one of `events`, or `sync`. */
  readonly triggers?: readonly Trigger[];
  /** The default checks that do not apply to this system, each with its reason. */
  readonly exceptions?: CheckExceptions;
}

/** The liveness properties that a campaign must examine. A plain `progress` only adds to the clients' replies. */
export const eventuallyNamesOf = <T extends SystemTypes>(simulation: ShortSimulation<T>): readonly string[] => {
  const { progress, progressNames = ['progress'], progressNeedsNoClients, liveUnder } = simulation;
  return progress !== undefined && (progressNeedsNoClients === true || liveUnder.length === 0) ? progressNames : [];
};

/** The goals of a short simulation, which are the protocol's `actions` and its own events, and its triggers. */
export const shortGoals = <T extends SystemTypes>(
  actions: readonly string[],
  { events = {}, triggers }: Pick<ShortSimulation<T>, 'events' | 'triggers'>,
): Pick<SimulatedSystem<T>, 'goals' | 'reached' | 'triggers'> => {
  const named = Object.entries(events);
  return {
    goals: [...actions, ...Object.keys(events)],
    reached: (transition) =>
      named.length === 0
        ? transition.step.tag
        : [transition.step.tag, ...named.flatMap(([name, happens]) => (happens(transition) ? [name] : []))],
    ...(triggers && { triggers }),
  };
};

/** Expands a `ShortSimulation`. Its `draw` throws if the system rejects the generated configuration. */
export const shortSimulation = <T extends SystemTypes>(
  constantsOf: (cluster: ClusterDescription) => E.Either<readonly string[], T['constants']>,
  service: Omit<SimulatedService<T['message']>, 'clients'>,
  clientsOf: ((constants: T['constants']) => ClientParts<T['message']>) | undefined,
  { nodes: [least, most], parameters, safeUnder = networks, liveUnder, clocks, progress, roles }: ShortSimulation<T>,
  roleTable?: RoleTable,
): Pick<SimulatedSystem<T>, 'draw' | 'claims'> => ({
  claims: { safeUnder, liveUnder, ...(clocks && { clocks }) },
  draw: (random: Random, options: DrawOptions) => {
    const hosts = drawNodes(random, options, least, most);
    const assigned = roles?.(random, hosts.length);
    const nodes = hosts.map((address, i) => ({
      id: String(i + 1),
      address,
      ...(assigned?.[i] && { roles: assigned[i] }),
    }));
    const constants = constantsOf({
      nodes,
      application: undefined,
      parameters: {
        ...parameters(random, systemOptionsOf(options)),
        ...drawNumbers(random, options.parameters),
      },
    });
    if (E.isLeft(constants)) throw new Error(constants.left.join('; '));
    const own = (healed: Healed<T['state']>): Progress | undefined => progress?.(constants.right, healed);
    const cluster = { constants: constants.right, hosts, ...(roleTable && { roles: roleGroups(roleTable, nodes) }) };
    if (clientsOf === undefined) return { ...cluster, clients: [], ...(progress && { progress: own as never }) };
    const handsOver = random.chance(0.2);
    const clients = checkedClients(clientsOf(constants.right), service.asks);
    const users = serviceUsers(random, options, { ...service, clients });
    const demanded = (healed: Healed<T['state']>): Progress => {
      const [one, other] = [users.progress(healed), own(healed)];
      return other === undefined ? one : both(one, other);
    };
    return { ...cluster, ...users, handsOver, progress: demanded };
  },
});
