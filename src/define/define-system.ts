/**
 * Builds a `System` from its parts, and derives its nodes, clients and checks. Large modules are loaded on demand. That
 * includes host code, which a node does not need in order to run the protocol directly.
 */

import type { AuditedSystem, Audits } from '../checks/audit/index.js';
import type { Counterexamples } from '../checks/counterexamples/counterexamples.js';
import type { PlainConstants } from '../checks/counterexamples/plain-constants.js';
import type { Simulation } from '../checks/simulator/campaign/simulation.js';
import type { Claims, SimulatedSystem } from '../checks/simulator/simulated-system.js';
import type { Steering } from '../checks/simulator/steering.js';
import type { SimulationOptions } from '../checks/simulator/system-options.js';
import type { BadArgument, SessionExpired } from '../client/failure.js';
import type { ActionRecord } from '../host/action-record.js';
import type { Codec } from '../network/codec/codec.js';
import type { GroupMessage } from '../network/codec/group-schema.js';
import { tagsOf } from '../network/codec/join.js';
import { codecOf } from '../network/codec/message-codec.js';
import { guardOf, type Schema } from '../network/codec/schema.js';
import type { SnapshotParts } from '../node/storage/snapshot-parts.js';
import type { MembershipAdmin } from '../operations/admin/membership-admin.js';
import { askStatus, type StatusFields, type StatusWords } from '../operations/admin/status.js';
import type { Snapshots } from '../operations/backup/snapshots.js';
import type { ClusterConfig, SystemShape } from '../operations/config/cluster-file.js';
import {
  type GatewayParts,
  type RespStoreParts,
  type ServedNode,
  type ServeOptions,
  serveNode,
} from '../operations/real-node/serve.js';
import { ignoring } from '../protocol/actions.js';
import { networks } from '../protocol/network.js';
import { declareStoredForm } from '../protocol/purity/initial-state.js';
import type { Tagged } from '../refinement/cluster/cluster.js';
import type { ProvedModule, SystemProof } from '../refinement/cluster/proved-module.js';
import {
  type ActionTypes,
  type ClusterDescription,
  clusterIn,
  type Hosted,
  hostedBy,
  letsForgottenIn,
  type NodeDefinition,
  type SystemDefinition,
  storedWithout,
  type WrittenCluster,
} from '../refinement/definition.js';
import { type NodeTrace, type OnReplayedStep, type Replayed, replayNodeTrace } from '../refinement/host/node-trace.js';
import { modulesOf } from '../refinement/monitor/nesting.js';
import type { AtomicObject } from '../refinement/objects/object.js';
import { copyingMonitor, providing } from '../refinement/objects/provided.js';
import { type Alone, alone } from '../refinement/run/alone.js';
import type { ModelOf, SystemTypes } from '../refinement/system-types.js';
import {
  baseVersion,
  currentVersion,
  replayVersion,
  type Versioned,
  versionProblem,
  versionsMistake,
} from '../refinement/versions.js';
import type { AnyService } from '../services/api.js';
import { ModuleFault, whyOf } from '../services/modules/modules.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import { type Capabilities, capabilitiesOf } from './capabilities.js';
import type { ExplorationEntry } from './checks/exploration-entry.js';
import { withNetworks } from './checks/explored-networks.js';
import type { ExploredHosts, ExploredProtocol, Models } from './checks/models.js';
import { withOwnProofs } from './checks/own-proofs.js';
import { nodesOf, type ShortExploration, shortExploration } from './checks/short-exploration.js';
import type { ShortSimulation } from './checks/short-simulation.js';
import { type AskArguments, isAsk } from './clients/ask-words.js';
import { type AskResult, askOnceOf, type ClientParts } from './clients/asked-system.js';
import { type MessageDecoder, refusingEarlier, type StoredMessages, whyNotJudged } from './earlier-files.js';
import { linkMistake } from './link-mistake.js';
import { assertWhole, assertWholeSimulation, wholeModel } from './required-parts.js';
import type { SystemTools } from './tools/tools.js';

/** Whether a node runs the host code, or runs the protocol directly. */
export type Runner = 'host' | 'protocol';

/** Groups a system's type parameters into one type. */
export interface Bundle<C, H, S, M, Step, G, Spec, SpecStep> {
  readonly constants: C;
  readonly host: H;
  readonly state: S;
  readonly message: M;
  readonly step: Step;
  readonly action: ActionRecord;
  readonly history: G;
  readonly spec: Spec;
  readonly specStep: SpecStep;
}

/** The parts that only the simulator needs. `goals` defaults to all protocol actions except `ignore`. */
export type SimulationParts<T extends SystemTypes> = Pick<SimulatedSystem<T>, 'draw' | 'claims'> &
  Partial<
    Pick<
      SimulatedSystem<T>,
      | 'goals'
      | 'eventuallyNames'
      | 'goalsOfFaults'
      | 'triggers'
      | 'reached'
      | 'withoutRight'
      | 'scheduledClients'
      | 'conduct'
      | 'decisions'
      | 'detours'
      | 'exceptions'
      | 'drawsBulk'
    >
  > & {
    /** Overrides the system's `plain` part. */
    readonly plain?: PlainConstants<T['constants']>;
  };

/** All parts of a system. `T` holds the system's types, which are inferred. */
export interface SystemParts<T extends ActionTypes & SystemTypes>
  extends Omit<NodeDefinition<T>, 'codec'>,
    Partial<Omit<SystemShape, 'name' | 'parameters'>>,
    Pick<SystemShape, 'parameters'> {
  /** The schema of all messages, from `schema`. */
  readonly schema: Schema<T['message']>;
  /**
   * For a system whose protocol has changed since wire version 2: loads the decoder of its messages at that time. Its
   * journals and node traces of version 1 are then listed with that decoder, and are not judged.
   */
  readonly wire2?: StoredMessages['wire2'];
  /** Loads the module that exports `createHost` and `components`. Without it, nodes run the protocol directly. */
  readonly host?: () => Promise<Hosted<T>>;
  /** The cluster-wide invariants, and the mapping from the protocol to the spec. */
  readonly cluster: (constants: T['constants']) => ModelOf<T>;
  /**
   * Loads its proved TLA+ modules, each from `provedModule`. `ironkeel prove` proves them, and the simulator checks
   * runs against them. Nodes and clients never call it. A copy of the parts with another protocol drops it.
   */
  readonly proofs?: () => Promise<readonly SystemProof<NoInfer<T>>[]>;
  /** The object that the system implements. The cluster-wide checks then include its linearizability monitor. */
  readonly provides?: AtomicObject;
  /** The object that the system calls. Pass the system to `stack` to run it, or to `onSpec` to check it alone. */
  readonly uses?: AtomicObject;
  /**
   * For a system whose host code also runs in client programs (`openLibrary`): the tags of the messages that such a
   * library sends. Nodes accept them from any authorized address.
   */
  readonly libraries?: { readonly messages: readonly string[] };
  readonly status?: StatusWords<T['message']>;
  readonly gateway?: GatewayParts<T>;
  /** How to save snapshots and restore a new cluster from them. Omit it if the system has no snapshots. */
  readonly snapshots?: SnapshotParts<T['state']>;
  /** Loads the admin commands for membership changes. Omit it if the membership is fixed. */
  readonly members?: () => Promise<MembershipAdmin>;
  /**
   * Guarantees that no other part shows (`deadlines`, `ttls`), and exceptions with their reasons. `contractSuite` tests
   * every capability.
   */
  readonly capabilities?: Capabilities;
  /** Loads what the system adds to the command line. A node never loads it. */
  readonly tools?: () => Promise<SystemTools>;
  /** The service that it implements, from `service`. `defineSystem` derives `asks` and `clients` from it. */
  readonly api?: AnyService;
  /** The names of the requests that clients without a session can send, as in `ironkeel client NAME`. */
  readonly asks?: readonly string[];
  /**
   * The requests that take arguments, such as `{ put: ['KEY', 'VALUE'] }`. `clients` gets each as one line, which
   * `wordsOf` splits. `asks` then holds the examples that simulated clients send, such as `put a 1`.
   */
  readonly askArguments?: AskArguments;
  /**
   * Whether nodes recognize a client's retry: they execute the request at most once, and reply again. Transformers ask
   * for it. By default true for a system that claims to be safe under duplicates.
   */
  readonly toleratesRetries?: boolean;
  /** The claims of a `simulation` that is a function, so that transformers know them without loading it. */
  readonly claims?: Claims;
  /** How clients turn each of `asks` into a message, and how they recognize the reply. */
  readonly clients?: (constants: T['constants']) => ClientParts<T['message']>;
  /**
   * Turns the text of a scenario's `send` command into a message, unless it is one of `asks`. Return `undefined` to
   * have the text parsed as YAML.
   */
  readonly said?: (words: string) => T['message'] | undefined;
  /**
   * The clusters that the simulator generates. A function loads a full simulation; its `application` is the module that
   * the cluster replicates, for systems that set `applicationFiles`.
   */
  readonly simulation: ShortSimulation<T> | ((application?: string) => Promise<SimulationParts<T>>);
  /** Options of its simulation that `ironkeel simulate --option` can set. */
  readonly simulationOptions?: SimulationOptions;
  /** Serializes the constants for a counterexample file. Without it, shrinking cannot remove nodes. */
  readonly plain?: PlainConstants<T['constants']>;
  /** `withoutInvariants` names the invariants that need the steps of libraries, which write no journals. */
  readonly audit?: () => Promise<
    Omit<AuditedSystem<T>, 'definition' | 'model'> & { readonly withoutInvariants?: readonly string[] }
  >;
  /**
   * The bounded models for the model checker. A function returns several by name, starting with the one that has the
   * system's name.
   */
  readonly explorations?: ShortExploration<T> | ((models: Models<T>) => Readonly<Record<string, ExplorationEntry>>);
}

/** A system with its type parameters erased. */
export interface System extends SystemShape, StoredMessages {
  /** Whether the system has host code. */
  readonly hosted: boolean;
  /** For cluster-wide settings that come from a source file, such as the labels of a spec: the `file:line` of each. */
  readonly settingPlaces?: ReadonlyMap<string, string>;
  /** For a deployed spec: likely mistakes in a valid cluster of this size, which `config check` and `serve` report. */
  readonly warnings?: (nodeCount: number) => readonly string[];
  /** For a deployed spec: the ways in which a cluster of this size may differ from the spec that was checked. */
  readonly risks?: (nodeCount: number) => readonly string[];
  /** For a deployed spec: the client's error if the node, and not the spec, has replied with the error `text`. */
  readonly failureIn?: (text: string) => BadArgument | SessionExpired | undefined;
  /**
   * The networks under which it claims to be safe. A `simulation` that is a function is loaded only with `mayLoad`.
   * The result is `undefined` if that is needed and not allowed, or if the simulation's code is not installed.
   */
  safeNetworks(mayLoad: boolean): Promise<Claims['safeUnder'] | undefined>;
  /** Validates a configuration against the system's own requirements. `Left` has one message per error. */
  check(config: ClusterConfig): E.Either<readonly string[], void>;
  /**
   * Starts a node. `config` must have passed `check`. The node contacts its peers, and takes steps once it has joined
   * the cluster. `Left` is an error message. Throws an `InitViolation` if the host's initial state differs from the
   * protocol's.
   */
  serve(config: ClusterConfig, options: ServeOptions, runner: Runner): Promise<E.Either<string, ServedNode>>;
  /** Why this cluster cannot have a Redis gateway, or `undefined` if it can. */
  gatewayProblem(config: ClusterConfig, runner: Runner): string | undefined;
  /** Checks the steps of a node trace against the protocol again. `Left` is an error message. */
  replay(trace: NodeTrace, onStep?: OnReplayedStep): Promise<E.Either<string, Replayed>>;
  /**
   * Queries each node's status, in configuration order. An entry is `undefined` if the node does not reply. Returns
   * `Left` if no socket can be opened. Absent if the system has no `status` part.
   */
  readonly status?: (
    config: ClusterConfig,
    timeoutMs: number,
  ) => Promise<E.Either<string, readonly (StatusFields | undefined)[]>>;
  /** Sends one request. `Left` says why it could not be sent. Absent if the system has no `clients` part. */
  readonly ask?: (config: ClusterConfig, operation: string, timeoutMs: number) => Promise<E.Either<string, AskResult>>;
  /** The service that it implements, if it declares one. */
  readonly api?: AnyService;
  /** The names of the requests that `ask` takes. */
  readonly asks?: readonly string[];
  /** The arguments of those that have some. */
  readonly askArguments?: AskArguments;
  /** Loads what it adds to the command line. Throws a `ModuleFault` if that fails. */
  tools?(): Promise<SystemTools>;
  /** Loads its proved modules. Absent if it declares none. */
  readonly proofs?: () => Promise<readonly ProvedModule[]>;
  /** The module whose monitor its nodes run. Absent if it has none. */
  readonly monitoredModule?: { readonly name: string; readonly version: string };
  /** That module, and those of the systems inside this one. A member of an IronKV group runs two. */
  readonly monitoredModules?: readonly { readonly name: string; readonly version: string }[];
  /** Whether it declares a monitor whose link is for another protocol, so that no node runs it. */
  readonly hasIdleMonitor?: boolean;
  /** Loads the operations that save and restore snapshots. Absent if the system has none. */
  readonly snapshots?: () => Promise<Snapshots>;
  /** Whether it has the parameter `confirmResults`, but no switch of versions by which that could take effect. */
  readonly ignoresConfirmResults?: boolean;
  /** Whether a node that has lost its state can rejoin. */
  readonly letsForgottenIn: boolean;
  /** The capabilities that the system declares, and those that its parts implement. */
  readonly capabilities?: Capabilities;
  /** The newest version of its protocol; absent: 1. */
  readonly protocolVersion?: number;
  /** For a system with groups: its codec, as far as administrators of groups use it. */
  readonly groupCodec?: Codec<GroupMessage>;
  /** Loads the membership commands. Absent if the membership is fixed. With groups, each group is one member. */
  readonly members?: () => Promise<MembershipAdmin>;
  /**
   * Loads the simulation. `application` is the absolute path of the module to replicate, for systems that take one.
   * Throws a `ModuleFault` if that module exports no application.
   */
  simulation(runner: Runner, application?: string, steering?: Steering): Promise<Simulation>;
  /** The options that its simulation declares. */
  readonly simulationOptions?: SimulationOptions;
  counterexamples(application?: string, steering?: Steering): Promise<Counterexamples>;
  /** Runs a scenario, and returns its text with each command's output. Throws a `ScenarioFault` if it is invalid. */
  scenario(text: string): Promise<string>;
  /**
   * Loads the journal audits. `cluster` combines the configurations in all journals. `each` holds the individual
   * configurations, which may list fewer nodes.
   */
  audits(cluster: WrittenCluster, each?: readonly WrittenCluster[], builds?: readonly string[]): Promise<Audits>;
  readonly explorations: Readonly<Record<string, ExplorationEntry>>;
}

/** A system that keeps its type parameters, for its own models, transformers, and tests that replace a part. */
export interface TypedSystem<T extends ActionTypes & SystemTypes> extends System, Models<T> {
  /** The parts that define the system. */
  readonly parts: SystemParts<T>;
  /** The system's explorations, built with the given model factories. */
  explorationsOf(models: Models<T>): Readonly<Record<string, ExplorationEntry>>;
  definition(): Promise<SystemDefinition<T>>;
  simulated(application?: string): Promise<SimulatedSystem<T> & Pick<SimulationParts<T>, 'plain'>>;
}

/** Extracts the type bundle of a `TypedSystem`. */
export type TypesOf<S> = S extends TypedSystem<infer T> ? T : never;

/** An audit also checks invariants and the spec, and a build has those only for its own protocol. */
const assertAuditable = (system: Versioned, header: WrittenCluster & { readonly protocolVersion?: number }): void => {
  const { protocolVersion = baseVersion } = header;
  const problem = versionProblem(system, protocolVersion);
  if (problem !== undefined) throw new ModuleFault(`A journal ${problem}`);
  if (replayVersion(system, protocolVersion) < currentVersion(system))
    throw new ModuleFault(
      `A journal was written under version ${protocolVersion} of the ${system.name} protocol, whose rules differ from this build's: audit it with the build that wrote it`,
    );
};

const assertObjectMessages = <T extends ActionTypes & SystemTypes>(parts: SystemParts<T>): void => {
  for (const object of [parts.provides, parts.uses]) {
    if (object === undefined || tagsOf(object.schema).every((tag) => tagsOf(parts.schema).includes(tag))) continue;
    throw new ModuleFault(
      `the schema of ${parts.protocol.name} lacks the calls and returns of ${object.name}: use joinSchemas(yourSchema, ${object.name}.schema)`,
    );
  }
};

/** The cluster-wide checks of a system, including the monitor of the object that it provides. */
export const clusterModelOf =
  <T extends ActionTypes & SystemTypes>({ cluster, provides }: SystemParts<T>) =>
  (constants: T['constants']): ModelOf<T> =>
    provides === undefined ? cluster(constants) : providing(provides, cluster(constants));

class DefinedSystem<T extends ActionTypes & SystemTypes> implements TypedSystem<T> {
  readonly parts: SystemParts<T>;
  readonly #nodes: NodeDefinition<T>;
  readonly name: string;
  readonly wireName: string;
  readonly applications: readonly string[];
  readonly applicationFiles: boolean;
  readonly parameters: SystemShape['parameters'];
  readonly administrators: NonNullable<SystemShape['administrators']>;
  readonly changesAdministrators: boolean;
  readonly joins: boolean;
  readonly roles: SystemShape['roles'];
  readonly groups: boolean;
  readonly groupCodec?: Codec<GroupMessage>;
  readonly hosted: boolean;
  readonly decode: MessageDecoder;
  readonly wire2?: NonNullable<System['wire2']>;
  readonly protocolVersion?: number;
  readonly ignoresConfirmResults: boolean;
  readonly letsForgottenIn: boolean;
  readonly capabilities: Capabilities;
  readonly explorations: System['explorations'];
  readonly simulationOptions: SimulationOptions;
  readonly asks: readonly string[];
  readonly askArguments: AskArguments;
  readonly api?: AnyService;
  readonly status?: NonNullable<System['status']>;
  readonly ask?: NonNullable<System['ask']>;
  readonly snapshots?: NonNullable<System['snapshots']>;
  readonly members?: NonNullable<System['members']>;
  readonly proofs?: NonNullable<System['proofs']>;
  readonly monitoredModule?: NonNullable<System['monitoredModule']>;
  readonly monitoredModules?: NonNullable<System['monitoredModules']>;
  readonly hasIdleMonitor?: boolean;

  constructor(parts: SystemParts<T>) {
    assertWhole(parts);
    const mistake = parts.versions && versionsMistake(parts.versions);
    if (mistake !== undefined) throw new ModuleFault(mistake);
    const { name, boot } = parts.protocol;
    if (boot !== undefined && !guardOf(parts.schema).is(boot(0)))
      throw new ModuleFault(
        `${name} has an onBoot action, but no boot message: use joinSchemas(yourSchema, bootSchema)`,
      );
    assertObjectMessages(parts);
    declareStoredForm(parts.protocol.init, (parts.stored ?? storedWithout<T>(parts.fixed)).strip);
    this.parts = withOwnProofs(parts);
    this.#nodes = { ...parts, codec: codecOf(parts.schema) };
    this.name = parts.protocol.name;
    this.wireName = parts.wireName ?? this.name;
    this.applications = parts.applications ?? [];
    this.applicationFiles = parts.applicationFiles ?? false;
    this.parameters = parts.parameters;
    this.administrators = parts.administrators ?? false;
    this.changesAdministrators = parts.changesAdministrators === true && this.administrators !== false;
    this.joins = parts.joins ?? false;
    this.roles = parts.roles;
    this.groups = parts.groups ?? false;
    if (this.groups) this.groupCodec = this.#nodes.codec as Codec<unknown> as Codec<GroupMessage>;
    this.letsForgottenIn = letsForgottenIn(parts);
    this.ignoresConfirmResults =
      'confirmResults' in (parts.parameters ?? {}) && parts.versions?.switchover === undefined;
    this.capabilities = capabilitiesOf(parts);
    this.protocolVersion = currentVersion({ name: this.name, versions: parts.versions });
    this.hosted = parts.host !== undefined;
    this.decode = this.#nodes.codec.decode;
    if (parts.wire2 !== undefined) this.wire2 = parts.wire2;
    this.simulationOptions = parts.simulationOptions ?? {};
    this.asks = parts.clients === undefined ? [] : (parts.asks ?? []);
    this.askArguments = parts.clients === undefined ? {} : (parts.askArguments ?? {});
    if (parts.api?.kind === 'service') this.api = parts.api;
    this.explorations = withNetworks<T>(this, (models) => this.explorationsOf(models));
    if (parts.status !== undefined) this.status = askStatus(this.wireName, this.#nodes.codec, parts.status);
    const { snapshots, members, proofs, monitor, protocol } = this.parts;
    if (monitor?.protocol === protocol) {
      this.monitoredModule = monitor.module;
      this.monitoredModules = modulesOf(monitor);
    } else if (monitor !== undefined) this.hasIdleMonitor = true;
    if (proofs !== undefined) this.proofs = proofs;
    if (members !== undefined) this.members = members;
    if (snapshots !== undefined)
      this.snapshots = async () =>
        (await import('../operations/backup/snapshots.js')).snapshotsOf(alone(this.#nodes), this, snapshots);
    if (parts.clients !== undefined) this.ask = askOnceOf(this.name, this.#nodes, parts, parts.clients);
  }

  explorationsOf(models: Models<T>): Readonly<Record<string, ExplorationEntry>> {
    const { explorations = () => ({}), asks = [], clients } = this.parts;
    if (typeof explorations === 'function')
      return explorations({
        hostModel: (parts) => models.hostModel(parts),
        protocolModel: (parts) => models.protocolModel({ ...parts, clients: this.#exploredClients(parts) }),
      });
    return shortExploration(this.name, models, asks, clients, this.hosted, explorations);
  }

  #exploredClients({ clients: given, constants }: ExploredProtocol<T>): ExploredProtocol<T>['clients'] {
    const { clients } = this.parts;
    return given ?? (clients && { words: clients(constants), asks: this.asks });
  }

  check(config: ClusterConfig): E.Either<readonly string[], void> {
    const { uses } = this.parts;
    if (uses !== undefined)
      return E.left([
        `${this.name} uses ${uses.name} and cannot run alone; export stack(${this.name}, a system that provides ${uses.name})`,
      ]);
    const constants = this.parts.constants(config);
    return E.isLeft(constants) ? constants : E.right(undefined);
  }

  async serve(config: ClusterConfig, options: ServeOptions, runner: Runner): Promise<E.Either<string, ServedNode>> {
    const { gateway, snapshots } = this.parts;
    if (runner === 'host') return serveNode(await this.definition(), this, config, options, gateway, snapshots);
    // As behind an understudy, the gateway gets a host that does not act.
    const withHost = async (parts: RespStoreParts<Alone<T>>): Promise<RespStoreParts<T>> => {
      const host = (await this.definition()).createHost(parts.constants, parts.me);
      return { ...parts, host, hostActs: () => false };
    };
    const service = gateway?.service;
    const hostless: GatewayParts<Alone<T>> | undefined = gateway && {
      open: async (parts) => gateway.open(await withHost(parts)),
      ...(service && { service: async (parts) => service(await withHost(parts)) }),
    };
    return serveNode(alone(this.#nodes), this, config, options, hostless, snapshots);
  }

  async safeNetworks(mayLoad: boolean): Promise<Claims['safeUnder'] | undefined> {
    const { simulation, claims } = this.parts;
    if (typeof simulation !== 'function') return simulation?.safeUnder ?? networks;
    if (claims !== undefined || !mayLoad) return claims?.safeUnder;
    try {
      return (await simulation()).claims.safeUnder;
    } catch (error) {
      // A deployment may leave out test code and development dependencies.
      if ((error as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND') return undefined;
      throw new ModuleFault(
        `the simulation of ${this.name}, which declares safeUnder, cannot be loaded: ${whyOf(error)}`,
      );
    }
  }

  gatewayProblem(config: ClusterConfig): string | undefined {
    const { gateway } = this.parts;
    if (gateway === undefined) return `${this.name} has no Redis gateway: remove --resp`;
    return gateway.problem?.(config);
  }

  async tools(): Promise<SystemTools> {
    try {
      return (await this.parts.tools?.()) ?? {};
    } catch (error) {
      throw new ModuleFault(`the tools of ${this.name} cannot be loaded: ${whyOf(error)}`);
    }
  }

  /** Replay checks recorded steps against the protocol, so it does not load the host code. */
  async replay(trace: NodeTrace, onStep?: OnReplayedStep): Promise<E.Either<string, Replayed>> {
    const refusal = whyNotJudged(this, trace.version);
    return refusal === undefined ? replayNodeTrace(alone(this.#nodes), trace, onStep) : E.left(refusal);
  }

  /** Reports a missing part before the first run, where it would look like a failure of the checker. */
  #assertCheckable(): void {
    const { simulation, constants, cluster } = this.parts;
    if (typeof simulation === 'function') return;
    assertWholeSimulation(this.name, simulation);
    const nodes = nodesOf(simulation.nodes[0]).map((address, i) => ({ id: String(i + 1), address }));
    // A system may refuse this cluster. Each run then checks the model of its own.
    const sample = E.tryCatch(
      () =>
        E.map((given: T['constants']) => ({ given, model: cluster(given) }))(
          constants({ nodes, application: undefined, parameters: {} }),
        ),
      String,
    );
    if (E.isLeft(sample) || E.isLeft(sample.right)) return;
    wholeModel(this.name, sample.right.right.model);
    const mistake = linkMistake<T>(this.parts, sample.right.right.given, nodes[0]?.address as EndPoint);
    if (mistake !== undefined) throw new ModuleFault(mistake);
  }

  async simulation(runner: Runner, application?: string, steering?: Steering): Promise<Simulation> {
    this.#assertCheckable();
    const { simulationOf } = await import('../checks/simulator/campaign/simulation.js');
    const { steered } = await import('../checks/simulator/steered.js');
    const simulated = steered(await this.simulated(application ?? steering?.application), steering);
    if (runner === 'host') return simulationOf(simulated);
    // Only the definition depends on whether the host or the protocol runs.
    return simulationOf({ ...simulated, definition: alone(this.#nodes) } as unknown as SimulatedSystem<T>);
  }

  async counterexamples(application?: string, steering?: Steering): Promise<Counterexamples> {
    const { counterexamplesOf } = await import('../checks/counterexamples/counterexamples.js');
    const { steered } = await import('../checks/simulator/steered.js');
    const { plain, ...simulated } = await this.simulated(application ?? steering?.application);
    return counterexamplesOf(steered(simulated, steering), plain);
  }

  async scenario(text: string): Promise<string> {
    const { runScenario } = await import('../checks/scenarios/runner.js');
    const { plain, ...system } = await this.simulated();
    const { clients, said } = this.parts;
    return runScenario<T>(
      {
        system,
        parts: this.parts,
        // The plain form of groups describes only clusters that the simulator generates.
        constants: (this.parts.groups ? undefined : plain?.restore) ?? this.parts.constants,
        said: (constants, words, seqno) =>
          isAsk(this.parts, words) ? clients?.(constants).request(words, seqno) : said?.(words),
      },
      text,
    );
  }

  async audits(
    cluster: WrittenCluster,
    each: readonly WrittenCluster[] = [],
    builds: readonly string[] = [],
  ): Promise<Audits> {
    const { auditsOf } = await import('../checks/audit/index.js');
    const { audit, asks = [], clients, libraries } = this.parts;
    const { withBuilds } = await import('../operations/builds/with-builds.js');
    const { withToolLimits } = await import('../operations/limiter/tool-limits.js');
    const [directory, ...others] = builds;
    const definition = withToolLimits(withBuilds(await this.definition(), { directory, others }));
    for (const header of each) assertAuditable(definition, header);
    const constants = await definition.constantsFor(clusterIn(cluster), 'judge');
    const asked = clients === undefined || E.isLeft(constants) ? [] : asks.map(clients(constants.right).request);
    const clientMessages = asked.map(({ tag }) => tag);
    const own = (await audit?.()) ?? { clientMessages, requestsIn: () => 0, withoutInvariants: [] };
    const without: readonly string[] = own.withoutInvariants ?? [];
    const model = (of: T['constants']): ModelOf<T> => {
      const whole = clusterModelOf(this.parts)(of);
      return { ...whole, invariants: whole.invariants.filter(({ name }) => !without.includes(name)) };
    };
    // The inputs of a switchover and of a boot come from outside the cluster too.
    const inputs = [
      definition.versions?.switchover?.message(currentVersion(definition)),
      this.parts.protocol.boot?.(0),
    ];
    const parts = {
      ...own,
      clientMessages: [
        ...own.clientMessages,
        ...(libraries?.messages ?? []),
        ...inputs.flatMap((input) => input?.tag ?? []),
      ],
    };
    // An audit looks up constants synchronously, so they are loaded in advance.
    const loaded = new Map<string, typeof constants>();
    for (const one of each.map(clusterIn))
      loaded.set(
        JSON.stringify(one.nodes),
        await definition.constantsFor({ ...one, application: clusterIn(cluster).application }, 'judge'),
      );
    const constantsOf = ({ nodes }: ClusterDescription) => loaded.get(JSON.stringify(nodes)) ?? constants;
    const audits = auditsOf({ ...parts, definition: { ...definition, constants: constantsOf }, model });
    return refusingEarlier(this, audits);
  }

  async definition(): Promise<SystemDefinition<T>> {
    const hosted = await this.parts.host?.().catch((error: unknown) => {
      throw new ModuleFault(`the host code of ${this.name} cannot be loaded: ${whyOf(error)}`);
    });
    if (hosted !== undefined && (typeof hosted.createHost !== 'function' || !Array.isArray(hosted.components)))
      throw new ModuleFault(`the host code of ${this.name} must export createHost and components`);
    // Without host code, the protocol runs directly.
    return hosted === undefined
      ? (alone(this.#nodes) as unknown as SystemDefinition<T>)
      : hostedBy(this.#nodes, hosted);
  }

  async protocolModel(parts: ExploredProtocol<T>): ReturnType<Models<T>['protocolModel']> {
    const { protocolModel } = await import('../checks/explorer/protocol-model.js');
    const { protocol, codec } = this.#nodes;
    const { enabledSteps } = protocol;
    const cluster = clusterModelOf(this.parts)(parts.constants);
    const copyHistory = this.parts.provides === undefined ? parts.copyHistory : copyingMonitor(parts.copyHistory);
    const { checkedClients } = await import('./checks/clients.js');
    const given = this.#exploredClients(parts);
    const clients = given && { ...given, words: checkedClients(given.words, given.asks) };
    const explored = { ...parts, clients, copyHistory, protocol, enabledSteps, encode: codec.encode, cluster };
    const { uses } = this.parts;
    if (uses === undefined) return protocolModel(explored);
    return (await import('../checks/explorer/object-model.js')).objectModel(uses, explored);
  }

  async hostModel(parts: ExploredHosts<T>): ReturnType<Models<T>['hostModel']> {
    const { hostModel } = await import('../checks/explorer/host-model.js');
    return hostModel({ ...parts, definition: await this.definition() });
  }

  async simulated(application?: string): Promise<SimulatedSystem<T> & Pick<SimulationParts<T>, 'plain'>> {
    const { arbitraryOf } = await import('../checks/simulator/arbitrary.js');
    const { exceptionsMistake } = await import('../checks/simulator/exceptions.js');
    const { eventuallyNamesOf, shortGoals, shortSimulation } = await import('./checks/short-simulation.js');
    const { protocol, schema, simulation, asks = [], clients, roles, libraries } = this.parts;
    const { checkedClients } = await import('./checks/clients.js');
    const requests = { asks, askArguments: this.askArguments, encode: this.#nodes.codec.encode };
    const cluster = (constants: T['constants']): ModelOf<T> => wholeModel(this.name, this.parts.cluster(constants));
    const model = clusterModelOf({ ...this.parts, cluster });
    const actions = protocol.names.filter((name) => name !== ignoring);
    const declared: SimulatedSystem<T> & Pick<SimulationParts<T>, 'plain'> = {
      ...{ definition: await this.definition(), model, strangers: arbitraryOf(schema) },
      snapshots: this.parts.snapshots,
      ...(this.parts.plain && { plain: this.parts.plain }),
      ...(libraries && { libraryMessages: libraries.messages }),
      ...shortGoals<T>(actions, typeof simulation === 'function' ? {} : simulation),
      ...(typeof simulation === 'function'
        ? await simulation(application)
        : {
            ...shortSimulation<T>(
              this.parts.constants,
              { ...requests, exceptions: simulation.exceptions },
              clients,
              simulation,
              roles,
            ),
            exceptions: simulation.exceptions,
            eventuallyNames: eventuallyNamesOf(simulation),
          }),
      eventually:
        typeof simulation !== 'function' && simulation.progressNeedsNoClients ? simulation.progress : undefined,
      askedService:
        clients && asks.length > 0
          ? (constants) => ({
              ...requests,
              clients: checkedClients(clients(constants), asks),
              exceptions: simulated.exceptions,
            })
          : undefined,
      declaredParameters: {
        table: this.parts.parameters,
        mistakesIn: (constants): readonly string[] => {
          const described = simulated.plain?.describe(constants);
          const checked = described && this.parts.constants(described);
          return checked !== undefined && E.isLeft(checked) ? checked.left : [];
        },
      },
      proofs: this.parts.proofs,
      ...(this.parts.monitor && { declaresMonitor: true }),
    };
    const recovers = this.parts.returning?.recoveringMax !== undefined;
    const simulated: typeof declared = recovers ? { ...declared, claims: { ...declared.claims, recovers } } : declared;
    const mistake = exceptionsMistake(simulated.exceptions ?? {}, actions);
    if (mistake !== undefined) throw new ModuleFault(`in the exceptions of ${this.name}, ${mistake}`);
    // A user's application is only ever given pieces of its own states, so it need not survive altered ones.
    if (!this.hosted || application !== undefined || simulated.exceptions?.differentialTests !== undefined)
      return simulated;
    const { defaultDifferentialTests } = await import('../checks/simulator/differential/default-tests.js');
    return { ...simulated, detours: simulated.detours ?? defaultDifferentialTests(simulated.definition) };
  }
}

/** Like `defineSystem`, but takes the type parameters as one bundle. */
export const systemOf = <T extends ActionTypes & SystemTypes>(parts: SystemParts<T>): TypedSystem<T> =>
  new DefinedSystem(parts);

/**
 * The long form of the public `defineSystem` (defaults.ts). Built-in systems use it, so that their nodes start without
 * loading the defaults. Throws a `ModuleFault` if a required part is missing.
 */
export const defineSystem = <C, H, S, M extends Tagged, Step extends Tagged, G, Spec, SpecStep>(
  parts: SystemParts<Bundle<C, H, S, M, Step, G, Spec, SpecStep>>,
): TypedSystem<Bundle<C, H, S, M, Step, G, Spec, SpecStep>> => new DefinedSystem(parts);
