/** The clusters that the simulator generates, and what they must do once the faults have healed. */

import {
  type DrawOptions,
  drawNumbers,
  type EndPoint,
  endPoint,
  type Healed,
  type Progress,
  type Random,
  roleGroups,
  systemOptionsOf,
} from '../../../src/checks/index.js';
import { defaultsIn, networks } from '../../../src/protocol/index.js';
import type { Node } from '../protocol/state.js';
import { segmentMax } from '../shared/addresses.js';
import { type Configuration, implementations, parameterTable, roleTable, usesChain } from '../shared/configuration.js';
import type { WormMessage } from '../shared/messages.js';
import { RegisterHistory, throughClient } from './clients.js';
import { User, type Workload } from './users.js';

const drawParameters = (random: Random, options: DrawOptions): Configuration['parameters'] => {
  const drawn = random.pick(implementations);
  const { registers = drawn } = systemOptionsOf(options);
  const registerHeartbeatMs = random.int(15, 40);
  return {
    ...defaultsIn(parameterTable),
    registers: registers === 'chain' ? 1 : 0,
    registerResendMs: random.int(15, 50),
    registerAttemptsMax: random.int(2, 6),
    registerHeartbeatMs,
    registerSuspectMs: registerHeartbeatMs * random.int(3, 5),
    registerPageMax: random.pick([1, 3, 512]),
    ...drawNumbers(random, options.parameters),
  };
};

/** The running servers that are not yet members of the latest chain, or not in sync with it. */
const outsideChain = (constants: Configuration, { running, stateOf }: Healed<Node>): readonly EndPoint[] => {
  const servers = constants.roles.server.filter((server) => running.includes(server));
  const epoch = Math.max(...servers.map((server) => stateOf(server).link.chain.epoch));
  return usesChain(constants) ? servers.filter((server) => stateOf(server).link.synced !== epoch) : [];
};

const progressOf = (constants: Configuration, users: readonly User[], healed: Healed<Node>): Progress => {
  const running = users.filter(({ beside }) => healed.running.includes(beside));
  for (const user of running) user.finish();
  const waitingFor = (): readonly string[] => [
    ...running.flatMap(({ beside, waitingFor: calls }) => [...calls].map((op) => `${beside} to finish its ${op}`)),
    ...outsideChain(constants, healed).map((server) => `${server} to rejoin the chain`),
  ];
  return { withinSteps: 20_000, withinMs: 10_000, reached: () => waitingFor().length === 0, waitingFor };
};

export const draw = (random: Random, options: DrawOptions) => {
  const addresses = (count: number, subnet: number): readonly EndPoint[] =>
    Array.from({ length: count }, (_, i) => endPoint(`10.0.${subnet}.${i + 1}:7000`));
  const hosts = addresses(options.nodes ?? random.pick([3, 3, 3, 3, 3, 3, 5, 4, 1]), 0);
  const constants: Configuration = {
    nodes: hosts,
    roles: { server: hosts },
    parameters: drawParameters(random, options),
  };
  const libraries = addresses(options.clients ?? random.int(2, 3), 2);
  const workload: Workload = {
    segmentMs: random.int(60, 250),
    offsets: random.int(2, 6),
    misusesTokens: random.chance(0.4),
    tokens: [],
    taken: new Set(),
  };
  const history = new RegisterHistory();
  const users = libraries.map((library, number) => new User(library, number, workload));
  return {
    constants,
    hosts,
    libraries,
    clients: users.map((user) => throughClient(user, history)),
    history,
    roles: roleGroups(
      roleTable,
      hosts.map((address) => ({ address })),
    ),
    progress: (healed: Healed<Node>) => progressOf(constants, users, healed),
  };
};

export const claims = { safeUnder: networks, liveUnder: networks };

/** Both implementations reach these. */
export const goals: readonly string[] = [
  ...['written', 'empty', 'captured', 'trimmed', 'unknown', 'refused'].map((is) => `result: ${is}`),
  'write with a token from another node',
  'trim frees registers',
];

interface Transition {
  readonly before: Node;
  readonly after: Node;
  readonly step: { readonly tag: string; readonly packet?: { readonly message: WormMessage } };
  readonly sends: readonly { readonly message: WormMessage }[];
}

const eventOf = ({ step, before, after, sends }: Transition): string | undefined => {
  const received = step.packet?.message;
  const sent = sends[0]?.message;
  if (received?.tag === 'registerCall' && received.call.op === 'write' && sent?.tag !== 'registerReturn')
    return received.call.token?.holder && received.call.token.incarnation === null
      ? 'write with a token from another node'
      : undefined;
  if (received?.tag === 'report' && sent?.tag === 'prepare') return 'paxos: read of a half-written register';
  if (sent?.tag === 'nack' && sent.promised === sent.ballot) return 'paxos: second value under one ballot';
  if (step.tag === 'spreadTrim') return 'paxos: trim spread by another call';
  if (step.tag === 'copy' && after.link.synced > before.link.synced) return 'chain: state transfer completed';
  if (after.link.chain.members[0] !== before.link.chain.members[0]) return 'chain: new head';
  const isTrim = after.store.watermarks.some(
    (segment) => segment <= segmentMax && !before.store.watermarks.includes(segment),
  );
  return isTrim && after.store.cells.size < before.store.cells.size ? 'trim frees registers' : undefined;
};

export const reached = (transition: Transition): readonly string[] => [
  ...transition.sends.flatMap(({ message }) =>
    message.tag === 'registerReturn' ? [`result: ${message.result.is}`] : [],
  ),
  ...[eventOf(transition)].filter((event) => event !== undefined),
];
