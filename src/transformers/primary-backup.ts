/** `primaryBackup`: two copies of any state machine. [README](primary-backup/README.md) has its protocol. */
import { isUtf8 } from 'node:buffer';
import type { ActionStep } from '../protocol/actions.js';
import { networks } from '../protocol/network.js';
import { type EndPoint, endPoint } from '../spec/endpoint.js';
import { askedOf, wordsOf } from '../system/ask-words.js';
import type { ClientParts } from '../system/asked-system.js';
import { type Bundle, systemOf, type TypedSystem } from '../system/define-system.js';
import { membersOf } from '../system/members.js';
import { ModuleFault } from '../system/modules.js';
import { type PairHistory, pairCluster } from './primary-backup/invariants.js';
import {
  type Entry,
  type PairConstants,
  type PairMessage,
  pairSchema,
  parameterTable,
} from './primary-backup/messages.js';
import { type PairNode, pairProtocol } from './primary-backup/protocol.js';
import type { PairSpec } from './primary-backup/spec.js';
import type { StateMachine } from './state-machine.js';

/** The types of `primaryBackup(machine)`. `A` is the machine's state. */
export type PrimaryBackupTypes<A> = Bundle<
  PairConstants,
  unknown,
  PairNode<A>,
  PairMessage,
  ActionStep<PairMessage>,
  PairHistory<A>,
  PairSpec<A>,
  Entry
>;

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const askFor = (request: string | Uint8Array): string =>
  askedOf(typeof request === 'string' ? ['request', request] : ['request-hex', hexOf(request)]);

const requestOf = (asked: string, seqno: number): PairMessage => {
  const [name, ...words] = wordsOf(asked);
  const text = words.join(' ');
  if (name === 'request-hex' && !/^([0-9a-f]{2})*$/i.test(text)) throw new RangeError(`"${text}" is not hexadecimal`);
  return { tag: 'request', seqno, body: new Uint8Array(Buffer.from(text, name === 'request-hex' ? 'hex' : 'utf8')) };
};

/** Text as it is, and other bytes in hexadecimal. */
const shown = (bytes: Uint8Array): string => {
  const text = Buffer.from(bytes).toString();
  return isUtf8(bytes) && !/[^\P{Cc}\n\t]/u.test(text) ? text : `0x${hexOf(bytes)}`;
};

const clientsOf = ({ nodes }: PairConstants): ClientParts<PairMessage> => ({
  targets: nodes.slice(0, 1),
  request: requestOf,
  answer: (_, seqno, m) => (m.tag === 'reply' && m.seqno === seqno ? shown(m.body) : undefined),
  // The spec checks each reply against its position. That leaves the positions, which must behave like a counter.
  model: 'counter',
  recorded: (_, seqno, m) => (m.tag === 'reply' && m.seqno === seqno ? m.index : undefined),
  call: ({ message }) => (message.tag === 'request' ? { op: 'increment', args: [] } : undefined),
});

const assertMachine = (machine: Partial<StateMachine<unknown>> | undefined): void => {
  if (typeof machine === 'object' && machine !== null && 'parts' in machine)
    throw new ModuleFault(
      `primaryBackup needs a state machine, but ${machine.name} is a system: pass an object with name, initial and apply`,
    );
  if (typeof machine?.name !== 'string' || machine.initial === undefined || typeof machine.apply !== 'function')
    throw new ModuleFault('primaryBackup needs a state machine: pass an object with name, initial and apply');
};

/**
 * Replicates `machine` on a primary and a backup. The result is called `NAME-primary-backup`. It is safe under every
 * network, and live while both nodes run. Throws a `ModuleFault` if `machine` is not a state machine.
 */
export const primaryBackup = <A>(machine: StateMachine<A>): TypedSystem<PrimaryBackupTypes<A>> => {
  assertMachine(machine as StateMachine<unknown>);
  const asks = (machine.requests?.length ? machine.requests : ['']).map(askFor);
  return systemOf<PrimaryBackupTypes<A>>({
    ...membersOf(parameterTable, [2, 2]),
    protocol: pairProtocol(machine),
    schema: pairSchema,
    fixed: ['me', 'constants'],
    agreed: () => ({ 'version of the state machine': String(machine.version ?? 1) }),
    cluster: (constants) => pairCluster(machine, constants),
    health: ({ me, constants: { nodes }, queue, count }) => ({
      members: nodes,
      quorum: 2,
      role: me === nodes[0] ? 'primary' : 'backup',
      applied: { value: count, unit: 'requests' },
      requests: count,
      owed: queue.length,
      figures: { applied_requests_total: [count, 'requests that this node has applied'] },
    }),
    asks,
    askArguments: { request: ['TEXT...'], 'request-hex': ['HEX'] },
    clients: clientsOf,
    audit: async () => ({ clientMessages: ['request'], requestsIn: () => 1 }),
    simulation: {
      nodes: [2, 2],
      parameters: (random) => ({ resendMs: random.int(5, 40), queueMax: random.pick([1, 2, 64]) }),
      liveUnder: networks.filter(({ crashes }) => !crashes),
    },
    explorations: {
      size: { what: 'nodes', min: 2, max: 2, default: 2 },
      model: (nodes) => ({
        constants: { nodes, parameters: { resendMs: 0, queueMax: 2 } },
        clientPackets: asks.slice(0, 3).map((asked, i) => ({
          source: endPoint(`10.0.1.${i + 1}:9000`),
          target: nodes[0] as EndPoint,
          message: requestOf(asked, 1),
        })),
        copyHistory: ({ log }) => ({ log: [...log] }),
      }),
    },
  });
};
