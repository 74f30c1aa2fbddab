/** `raft(stateMachine)`: replicates any deterministic state machine (README.md, "The transformer"). */

import { type Call, type CallModel, checkedBy, handOversOption, type Result } from '../../src/checks/index.js';
import { type StateMachine, stateMachineParts } from '../../src/define/transformers/index.js';
import {
  type AskArguments,
  type ClientParts,
  type ClusterDescription,
  E,
  membersOf,
  networks,
  type ServiceApi,
  systemOf,
  type TypedSystem,
  wordsOf,
} from '../../src/index.js';
import { withConfirmResults } from '../../src/replication/refinement/index.js';
import { machineExplorations } from './checks/models.js';
import { type MachineServer, machineProtocol } from './protocol/machine.js';
import { configOf, hasVoter } from './protocol/quorum.js';
import { appliedCodec } from './refinement/applied-codec.js';
import { coreHealth, incarnationsUnder } from './refinement/health.js';
import { raftStepInvariants } from './refinement/invariants.js';
import { machineCluster } from './refinement/machine-cluster.js';
import { machineMonitor } from './refinement/machine-monitor.js';
import { machineResults } from './refinement/machine-results.js';
import { memoryHealth, runningService } from './refinement/machine-service.js';
import { machineSnapshots } from './refinement/machine-snapshots.js';
import type { MachineTypes } from './refinement/machine-types.js';
import { storedServer } from './refinement/stored.js';
import { coreMistakes } from './shared/core.js';
import { type MachineConstants, type MachineMessage, machineParameterTable, machineSchema } from './shared/machine.js';

/** Each replica runs the service itself, so replicas with different code would outvote each other. */
const movingAdvice =
  'Under raft(api), an edit can split the replicas. Move the service to an engine, where it cannot: start the earlier code, run "ironkeel snapshot save", name the service as the application of a new cluster with "system: raft", and run "ironkeel snapshot restore --system" (docs/handlers.md#move-to-an-engine)';

/** The types of `raft(machine)`. `A` is the machine's state. */
export type RaftTypes<A> = MachineTypes<A>;

/** A request language for `ironkeel client`, and the linearizability model that checks it in simulations. */
export interface RaftClients {
  /** The arguments of each request, by its name. */
  readonly askArguments: AskArguments;
  /** The requests of simulated clients, such as `put a 1`. */
  readonly asks: readonly string[];
  /** The bytes of a request, from its name and arguments. */
  readonly request: (words: readonly string[]) => Uint8Array;
  readonly result: (reply: Uint8Array) => Result;
  /** The operation that a request stands for; `undefined` if it is malformed, and so changes nothing. */
  readonly call: (request: Uint8Array) => Call | undefined;
  readonly model: CallModel<unknown, Call, Result>;
}

/** The options of `raft`. */
export interface RaftOptions {
  /** The system's name; by default `NAME-raft`. */
  readonly name?: string;
  /** By default, clients send `request TEXT` or `request-hex HEX`. */
  readonly clients?: RaftClients;
}

/** The client parts of a system, without its nodes. */
interface Language {
  readonly asks: readonly string[];
  readonly askArguments: AskArguments;
  readonly words: Omit<ClientParts<MachineMessage>, 'targets' | 'redirect'>;
}

const ownLanguage = ({ asks, askArguments, request, result, call, model }: RaftClients): Language => ({
  asks,
  askArguments,
  words: {
    request: (asked, seqno) => ({ tag: 'request', seqno, body: request(wordsOf(asked)) }),
    answer: (_, seqno, m) => (m.tag === 'reply' && m.seqno === seqno ? result(m.body) : undefined),
    call: ({ message }) => (message.tag === 'request' ? call(message.body) : undefined),
    ...checkedBy(model),
  },
});

const memberParts = (confirms: boolean) => {
  const table = confirms ? withConfirmResults(machineParameterTable) : machineParameterTable;
  const members = membersOf(table as typeof machineParameterTable, [1, 9]);
  const constantsOf = (cluster: ClusterDescription): E.Either<readonly string[], MachineConstants> => {
    const constants = members.constants(cluster);
    const mistakes = E.isLeft(constants) ? [] : coreMistakes(constants.right.parameters);
    return mistakes.length > 0 ? E.left(mistakes) : constants;
  };
  return { ...members, constants: constantsOf };
};

const versionsOf = <A>(machine: ReturnType<typeof stateMachineParts<A, MachineMessage>>['machine']) => {
  const limits = machine.serviceLimits;
  if (limits === undefined) return undefined;
  const versions = limits.versions<MachineServer<A>, MachineMessage>(
    (s) => s.machine.usage,
    (s) => runningService(machine, s.machine, s.raft),
  );
  const switchover = versions.switchover && { ...versions.switchover, results: machineResults(limits) };
  return { versions: { ...versions, ...(switchover && { switchover }) } };
};

const noNewcomers: readonly never[] = [];

/**
 * Replicates a service or a state machine with Raft, on 1 to 9 nodes. The result is safe under every network, and live
 * while a majority of the nodes can communicate. Throws a `ModuleFault` for any other argument.
 */
export const raft = <A>(
  given: StateMachine<A> | Pick<ServiceApi<A>, 'kind' | 'name' | 'init'>,
  options: RaftOptions = {},
): TypedSystem<RaftTypes<A>> => {
  const { machine, api, checked, agreed, ...raw } = stateMachineParts<A, MachineMessage>('raft', given, (m) =>
    m.tag === 'reply' ? { ...m, position: m.count } : undefined,
  );
  const name = options.name ?? `${machine.name}-raft`;
  const { asks, askArguments, words } = options.clients ? ownLanguage(options.clients) : raw;
  const clients = ({ nodes }: MachineConstants): ClientParts<MachineMessage> => ({
    ...words,
    targets: nodes,
    redirect: (_, seqno, m) => (m.tag === 'redirect' && m.seqno === seqno ? m.leader : undefined),
  });
  const protocol = machineProtocol(name, machine, appliedCodec);
  const cluster = (constants: MachineConstants) => checked(machineCluster(machine, constants));
  return systemOf<RaftTypes<A>>({
    ...memberParts(machine.serviceLimits !== undefined),
    protocol,
    monitor: machineMonitor<A>(protocol),
    proofs: async () => (await import('./proof/link.js')).proofs,
    schema: machineSchema,
    fixed: ['me', 'constants'],
    stored: storedServer(['me', 'constants']),
    varying: ['app', 'usage'],
    ...(api && { snapshots: machineSnapshots(machine, `${machine.name} ${machine.version}`) }),
    ...versionsOf(machine),
    agreed,
    ...(machine.unchecked !== true && {
      userCode: {
        machineOf: () => machine,
        editAdvice: api && movingAdvice,
        stateOf: (s) => s.machine.app,
        stateOfHost: (host: { readonly app: unknown }) => host.app,
      },
    }),
    returning: {
      from: (initial, life) => ({ ...initial, life }),
      isIn: ({ raft: { configs }, me, life }) => configs[0] !== undefined && hasVoter(configs[0].members, me, life),
      hasLeft: () => false,
      newcomers: () => noNewcomers,
    },
    stepInvariants: raftStepInvariants,
    host: async () => (await import('./refinement/machine-host.js')).hostedMachine(machine, appliedCodec) as never,
    cluster,
    health: (s) => ({
      ...coreHealth(s.raft, configOf(s.raft)),
      ...incarnationsUnder(configOf(s.raft), s.life),
      requests: s.machine.count,
      ...memoryHealth(machine, s.machine.usage),
    }),
    asks,
    askArguments,
    clients,
    ...(api && { api }),
    audit: async () => ({ clientMessages: ['request'], requestsIn: () => 1 }),
    claims: { safeUnder: networks, liveUnder: networks },
    simulation: async () =>
      (await import('./checks/machine-simulation.js')).machineSimulation(
        asks,
        clients,
        askArguments,
        api !== undefined,
      ),
    simulationOptions: { handOvers: handOversOption },
    explorations: (models) =>
      machineExplorations(
        protocol,
        cluster,
        models,
        (i) => words.request(asks[i % asks.length] as string, 1),
        (constants) => ({ words: clients(constants), asks }),
      ),
  });
};
