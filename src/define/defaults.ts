/** The short form of a system, which gives `nodes`, and the defaults for all that it leaves out (docs/services.md). */

import type { ClockBound } from '../checks/simulator/clock-bound.js';
import { tagsOf } from '../network/codec/join.js';
import { guardOf, type Schema } from '../network/codec/schema.js';
import { type NetworkName, type NetworkSemantics, networkNames, networks } from '../protocol/network.js';
import { type ClusterModel, ofHistory, type Tagged, timedInvariant } from '../refinement/cluster/cluster.js';
import type { ActionTypes, Hosted } from '../refinement/definition.js';
import { sameFields } from '../refinement/host/same-fields.js';
import type { ModelOf, SystemTypes } from '../refinement/system-types.js';
import { isService } from '../services/api.js';
import { assertNeedsNoEngine, type Definition, definitionOf } from '../services/definition.js';
import { assertFields, partNames } from '../services/known-fields.js';
import { ModuleFault } from '../services/modules/modules.js';
import { evidenceOf, type Predicates, type TimedPredicates } from '../services/predicates.js';
import { exampleLines } from '../services/workload.js';
import { holds } from '../spec/check.js';
import { defaultsIn } from '../spec/constants.js';
import type { EndPoint } from '../spec/endpoint.js';
import { O } from '../spec/prelude.js';
import { defaultExplorations } from './checks/service-exploration.js';
import { nodesOf } from './checks/short-exploration.js';
import type { ShortSimulation } from './checks/short-simulation.js';
import { type Carrier, clientsOf, plainCarrier, type SendTo, serviceInvariants } from './clients/service-clients.js';
import { type Bundle, type SystemParts, systemOf, type TypedSystem } from './define-system.js';
import { membersOf } from './members.js';
import { assertRecovery, type Recovery, withRecovery } from './recovery.js';

type Networks = readonly (NetworkName | NetworkSemantics)[];

/** The guarantees that a system claims. `S` is the state of one node. */
export interface Promises<S> {
  /** What must hold after every step, over the states of all nodes. */
  readonly invariants?: Predicates<ReadonlyMap<EndPoint, S>>;
  /** Invariants that also read real time and the nodes' clocks. The model checker skips them. */
  readonly timedInvariants?: TimedPredicates<ReadonlyMap<EndPoint, S>>;
  /** What must come to hold for the running nodes, once the faults have healed and the clients have stopped. */
  readonly eventually?: Predicates<ReadonlyMap<EndPoint, S>>;
  /** The networks on which clients must get replies once the faults heal. By default all except `crash`. */
  readonly liveUnder?: Networks;
  /** The networks on which the system is safe. By default all. */
  readonly safeUnder?: Networks;
  /**
   * The bound on clock drift that the system assumes, as a lease does. By default, clocks may do anything but go back.
   */
  readonly clocks?: ClockBound;
  /**
   * Where the clients of `api` send. By default, `'one node'`, a write and its retries go to the same node until it
   * redirects them. With `'any node'` they move on after a timeout, so the cluster must recognize duplicates.
   */
  readonly sendTo?: SendTo;
}

const promiseNames = [
  'invariants',
  'timedInvariants',
  'eventually',
  'liveUnder',
  'safeUnder',
  'clocks',
  'sendTo',
] as const;

type Optional = 'parameters' | 'constants' | 'fixed';
type Loosened = 'cluster' | 'simulation' | 'host';

/** The argument of `defineSystem`. Without `nodes`, it needs all required parts of `SystemParts`. */
export interface SystemDeclaration<T extends ActionTypes & SystemTypes>
  extends Omit<SystemParts<T>, Optional | Loosened>,
    Partial<Pick<SystemParts<T>, Optional>>,
    Promises<NoInfer<T['state']>> {
  /** The smallest and the largest cluster. The protocol's constants are then `{ nodes, parameters }`. */
  readonly nodes?: readonly [number, number];
  /** Lets a node that has lost its data directory get its state back from the others. */
  readonly recovery?: Recovery<NoInfer<T['state']>>;
  /** Invariants over packets and ghost history, and the mapping from the protocol to a spec. */
  readonly cluster?: (constants: T['constants']) => Partial<ModelOf<T>>;
  /** The clusters that the simulator generates. By default they have up to five nodes, and default parameters. */
  readonly simulation?: Partial<ShortSimulation<T>> | Exclude<SystemParts<T>['simulation'], ShortSimulation<T>>;
  /** Loads the module that exports `createHost`. Without `components`, fields with the same name are compared. */
  readonly host?: () => Promise<Pick<Hosted<T>, 'createHost'> & Partial<Hosted<T>>>;
}

type Types = ActionTypes & SystemTypes;
type Short<T extends Types> = SystemDeclaration<T> & { readonly nodes: readonly [number, number] };

/** For a system without a spec. Only its invariants and the linearizability of its history are checked. */
const withoutSpec = (name: string): ClusterModel<unknown, Tagged, null, null, never> => ({
  history: () => null,
  remember: () => undefined,
  invariants: [],
  refinement: {
    service: { name, unspecified: true, init: null, next: () => O.none, justifies: () => holds, asked: () => holds },
    steps: () => [],
    abstract: () => null,
  },
});

const networksNamed = (names: Networks): readonly NetworkSemantics[] =>
  names.map((name) => {
    const network = typeof name === 'object' ? name : networks.find((one) => one.name === name);
    if (network !== undefined) return network;
    throw new ModuleFault(`there is no network ${JSON.stringify(name)}: choose from ${networkNames.join(', ')}`);
  });

const assertClockBound = (clocks: ClockBound): void => {
  if (!Number.isFinite(clocks?.driftMax) || clocks.driftMax < 0 || clocks.driftMax > 1)
    throw new ModuleFault('"clocks" needs a "driftMax" from 0 to 1: write clocks: { driftMax: 0.01 } for 1%');
  assertFields('"clocks"', clocks, ['driftMax']);
};

const simulationOf = <T extends Types>(given: Short<T>): SystemParts<T>['simulation'] => {
  const { nodes, simulation = {}, eventually, liveUnder, safeUnder, clocks } = given;
  if (clocks !== undefined) assertClockBound(clocks);
  if (typeof simulation === 'function') {
    if ((eventually ?? liveUnder ?? safeUnder ?? clocks) === undefined) return simulation;
    throw new ModuleFault(
      'a "simulation" function states its own claims: remove clocks, eventually, liveUnder and safeUnder',
    );
  }
  if (eventually && simulation.progress) throw new ModuleFault('give only one of eventually and simulation.progress');
  const safe = safeUnder ? networksNamed(safeUnder) : (simulation.safeUnder ?? networks);
  const progress: ShortSimulation<T>['progress'] = (_, { running, stateOf }) => {
    const waitingFor = (): readonly string[] => {
      const states = new Map(running.map((node) => [node, stateOf(node)]));
      return Object.entries(eventually ?? {}).flatMap(([rule, is]) => (evidenceOf(is(states), () => ({})) ? rule : []));
    };
    return { withinSteps: 20_000, withinMs: 30_000, reached: () => waitingFor().length === 0, waitingFor };
  };
  return {
    nodes: [nodes[0], Math.max(nodes[0], Math.min(nodes[1], 5))],
    parameters: () => ({}),
    ...(safeUnder && { safeUnder: safe }),
    liveUnder: liveUnder ? networksNamed(liveUnder) : safe.filter(({ crashes }) => !crashes),
    ...(clocks && { clocks }),
    ...(eventually && { progress, progressNeedsNoClients: true, progressNames: Object.keys(eventually) }),
    ...simulation,
  };
};

/** The first node of the smallest cluster. */
const sampleOf = <T extends Types>({ nodes: [least], parameters = {}, protocol }: Short<T>) => {
  const nodes = nodesOf(least);
  const [constants, me] = [{ nodes, parameters: defaultsIn(parameters) }, nodes[0] as EndPoint];
  return { constants, me, state: protocol.init(constants, me) as object };
};

const hostOf = async <T extends Types>(given: Short<T>): Promise<Hosted<T>> => {
  const hosted = (await given.host?.()) as Hosted<T>;
  if (hosted.components !== undefined) return hosted;
  if (typeof hosted.createHost !== 'function') throw new ModuleFault('it must export createHost(constants, me)');
  const { constants, me, state } = sampleOf(given);
  const host = hosted.createHost(constants, me) as object as Record<string, unknown>;
  const names = Object.keys(state).filter((name) => !given.fixed?.includes(name as never));
  const missing = names.find((name) => !(name in host));
  if (missing !== undefined)
    throw new ModuleFault(
      `the protocol's state has a field "${missing}", and the host has none: add it to the host, list it in "fixed" if it never changes, or export components`,
    );
  return { ...(sameFields(host, names) as object), ...hosted };
};

const assertCarried = (service: Definition, schema: Schema<unknown>): void => {
  const [tags, { is }] = [tagsOf(schema), guardOf(schema)];
  for (const request of exampleLines(service).map((line) => service.language.parse(line))) {
    const { tag } = request;
    if (is({ ...request, seqno: 1 }) && tags.includes(`${tag}Reply`)) continue;
    throw new ModuleFault(
      `the schema lacks the messages ${tag} and ${tag}Reply as ${service.name} declares them: use joinSchemas(api.messages, yourMessages)`,
    );
  }
};

const assertShort = <T extends Types>({ nodes, protocol, schema, api, clients, constants }: Short<T>): void => {
  const [least = 0, most = 0] = Array.isArray(nodes) ? nodes : [];
  if (!(Number.isInteger(least) && least >= 0 && most >= Math.max(least, 1)))
    throw new ModuleFault(`"nodes" must hold the smallest and the largest cluster size, such as [3, 7]`);
  if (protocol === undefined || schema === undefined)
    throw new ModuleFault('a system needs "protocol", from protocolOf, and "schema", the schema of its messages');
  if (api !== undefined && clients !== undefined) throw new ModuleFault('give only one of "api" and "clients"');
  if (constants !== undefined) throw new ModuleFault('give only one of "nodes" and "constants"');
};

/** All parts of a system. `carrier` replaces the messages of `api.messages`. Throws a `ModuleFault` for a mistake. */
export const withDefaults = <T extends Types>(given: Short<T>, carrier?: Carrier<T['message']>): SystemParts<T> => {
  assertShort(given);
  const {
    nodes,
    invariants = {},
    timedInvariants = {},
    eventually,
    liveUnder,
    safeUnder,
    clocks,
    sendTo,
    host,
    parameters = {},
    ...parts
  } = given;
  const { name } = parts.protocol;
  const service = parts.api && definitionOf(parts.api);
  if (service) assertNeedsNoEngine(service, 'a protocol of your own');
  if (service?.requests.values().some(({ errors }) => errors !== undefined))
    throw new ModuleFault(
      `${service.name} uses "errors", but the refusals of a protocol of your own carry only text: run it on an engine, or under raft(api)`,
    );
  const isChecked =
    Object.keys({ ...invariants, ...timedInvariants, ...eventually }).length > 0 || parts.cluster !== undefined;
  if (service?.linearizable === false && !isChecked)
    throw new ModuleFault(
      `${service.name} is not linearizable, so any reply would pass: say what ${name} promises in "invariants" or "eventually"`,
    );
  if (service && !carrier) assertCarried(service, parts.schema);
  const messages = (carrier ?? (service && plainCarrier(service))) as Carrier<T['message']>;
  const asks = service ? exampleLines(service) : (parts.asks ?? []);
  const clients = service ? (clientsOf(service, messages, sendTo) as SystemParts<T>['clients']) : parts.clients;
  const added: ModelOf<T>['invariants'] = [
    ...(service ? serviceInvariants(service, messages.replyIn) : []),
    ...Object.entries(invariants).map(([rule, predicate]): ModelOf<T>['invariants'][number] =>
      ofHistory(rule, name, ({ hosts }) => evidenceOf(predicate(hosts), () => ({}))),
    ),
    ...Object.entries(timedInvariants).map(([rule, predicate]): ModelOf<T>['invariants'][number] =>
      timedInvariant(rule, name, ({ hosts }, time) =>
        evidenceOf(predicate(hosts, time), () => ({
          clocks: [...hosts.keys()].map((node) => `${node} at ${time.clockOf(node)} ms`).join(', '),
        })),
      ),
    ),
  ];
  const simulation = simulationOf(given);
  const claimed = typeof simulation === 'function' ? parts.claims : simulation;
  const explored = {
    name,
    nodes,
    parameters,
    service,
    asks,
    clients,
    hosted: Boolean(host),
    safeUnder: claimed?.safeUnder,
  };
  if (parts.recovery !== undefined && nodes[1] < 3)
    throw new ModuleFault(`"recovery" needs three or more nodes, so that a majority keeps its state: raise "nodes"`);
  if (parts.recovery !== undefined) assertRecovery(parts.recovery, sampleOf(given).state);
  return withRecovery<T, SystemParts<T>>({
    ...(membersOf(parameters, nodes) as Pick<SystemParts<T>, 'parameters' | 'constants' | 'plain'>),
    fixed: [],
    explorations: defaultExplorations<T>({ ...explored, trustsClocks: claimed?.clocks !== undefined }),
    ...(service && { agreed: () => ({ 'version of the service': String(service.version) }) }),
    ...(service && { userCode: { api: parts.api, requestSchema: parts.schema } }),
    ...parts,
    ...(service && clients && { asks, askArguments: service.language.askArguments, clients }),
    ...(host && { host: () => hostOf(given) }),
    simulation,
    cluster: (constants) => {
      const model = { ...withoutSpec(name), ...parts.cluster?.(constants) } as ModelOf<T>;
      return { ...model, invariants: [...model.invariants, ...added] };
    },
  });
};

/** The parts of a system in either form. */
const partsOf = <T extends Types>(given: SystemDeclaration<T>): SystemParts<T> => {
  const isLong = Boolean(given.constants && given.cluster && given.simulation && given.fixed);
  if (given.nodes !== undefined && !isLong) {
    const all: keyof SystemParts<Types> extends (typeof partNames)[number] ? typeof partNames : never = partNames;
    assertFields(
      'a system',
      given,
      ['nodes', 'api', 'protocol', 'schema', 'fixed', 'host', 'recovery', ...promiseNames],
      all,
    );
    if (typeof given.service === 'object') throw new ModuleFault('pass a service as "api", not as "service"');
    return withDefaults(given as Short<T>);
  }
  // A long form could always carry further fields, from a spread. Only predicates that nothing would check are refused.
  const hasPredicates = (part: unknown): boolean => Object.values(part ?? {}).some((one) => typeof one === 'function');
  const short = promiseNames.find((part) => (isLong ? hasPredicates(given[part]) : given[part]));
  const unused = short ?? (isService(given.api) && !given.clients ? 'api' : undefined);
  if (unused === undefined) return withRecovery<T, SystemParts<T>>(given as SystemParts<T>);
  throw new ModuleFault(`a system with "${unused}" needs "nodes", such as nodes: [3, 7], in the place of membersOf`);
};

/**
 * Combines a protocol, its spec and optionally a host into one system. The command line and the test suites take the
 * result. Throws a `ModuleFault` if a required part is missing.
 */
export const defineSystem = <C, H, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep>(
  parts: SystemDeclaration<Bundle<C, H, S, M, Step, G, Spec, SpecStep>>,
): TypedSystem<Bundle<C, H, S, M, Step, G, Spec, SpecStep>> => systemOf(partsOf(parts));
