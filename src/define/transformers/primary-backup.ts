/** `primaryBackup`: two copies of any state machine. [README](primary-backup/README.md) has its protocol. */

import type { ActionStep } from '../../protocol/actions.js';
import { networks } from '../../protocol/network.js';
import type { Versions } from '../../refinement/definition.js';
import type { ServiceOver } from '../../services/api.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import { type Bundle, systemOf, type TypedSystem } from '../define-system.js';
import { membersOf } from '../members.js';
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
import type { MachineLimits } from './state-machine/limits.js';
import { stateMachineParts } from './state-machine/parts.js';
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

const versionsOf = <A>(limits: MachineLimits<A>): Versions<unknown, PairNode<A>, PairMessage> =>
  limits.versions<PairNode<A>, PairMessage>(
    ({ usage }) => usage,
    (s) => ({ screen: (packet, rehearser) => limits.screen(s.machine, packet, rehearser) }),
  );

/**
 * Replicates a service or a state machine on a primary and a backup. The result is called `NAME-primary-backup`. It is
 * safe under every network, and live while both nodes run. Throws a `ModuleFault` for any other argument.
 */
export const primaryBackup = <A>(given: StateMachine<A> | ServiceOver<A>): TypedSystem<PrimaryBackupTypes<A>> => {
  const { machine, api, checked, agreed, asks, askArguments, words } = stateMachineParts<A, PairMessage>(
    'primaryBackup',
    given,
    (m) => (m.tag === 'reply' ? { ...m, position: m.index } : undefined),
  );
  const limits = machine.serviceLimits;
  return systemOf<PrimaryBackupTypes<A>>({
    ...membersOf(parameterTable, [2, 2]),
    protocol: pairProtocol(machine),
    schema: pairSchema,
    fixed: ['me', 'constants'],
    agreed,
    ...(machine.unchecked !== true && { userCode: { machineOf: () => machine, stateOf: (s) => s.machine } }),
    ...(limits && { versions: versionsOf(limits) }),
    cluster: (constants) => checked(pairCluster(machine, constants)),
    ...(api && { api }),
    health: ({ me, constants: { nodes }, queue, count, inputs = 0, usage }) => ({
      // The primary sets the quota, from the limits of both nodes.
      ...(api && usage && { memory: usage, leader: { view: '1', address: nodes[0] } }),
      members: nodes,
      quorum: 2,
      role: me === nodes[0] ? 'primary' : 'backup',
      applied: { value: count - inputs, unit: 'requests' },
      requests: count - inputs,
      owed: queue.length,
      figures: { applied_requests_total: [count - inputs, 'requests that this node has applied'] },
    }),
    asks,
    askArguments,
    clients: ({ nodes }) => ({ ...words, targets: nodes.slice(0, 1) }),
    audit: async () => ({ clientMessages: ['request'], requestsIn: () => 1 }),
    simulation: {
      nodes: [2, 2],
      parameters: (random) => ({ resendMs: random.int(5, 40), queueMax: random.pick([1, 2, 64]) }),
      liveUnder: networks.filter(({ crashes }) => !crashes),
    },
    explorations: {
      size: { what: 'nodes', min: 2, max: 2, default: 2 },
      model: (nodes) => ({
        constants: { nodes, parameters: { resendMs: 0, queueMax: 2, confirmResults: 1 } },
        clientPackets: asks.slice(0, 3).map((asked, i) => ({
          source: endPoint(`10.0.1.${i + 1}:9000`),
          target: nodes[0] as EndPoint,
          message: words.request(asked, 1),
        })),
        copyHistory: ({ log }) => ({ log: [...log] }),
      }),
    },
  });
};
