/**
 * The invariants that make the lock safe, weakest first. They follow the proof of IronFleet's lock (SOSP 2015, section
 * 3.3).
 */
import {
  type Change,
  type Cluster,
  type ClusterInvariant,
  type ClusterModel,
  type Evidence,
  everyHost,
  everyPacket,
  everyStep,
  ofHistory,
} from '../../src/refinement/cluster/cluster.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import type { LockConfiguration } from './configuration.js';
import type { LockMessage } from './messages.js';
import type { Node } from './protocol.js';
import { type Grant, type LockSpec, lockService } from './spec.js';

/** Ghost state: the holder in epoch `e` is `holders[e - 1]`. A grant counts as soon as it is sent. */
export interface LockHistory {
  readonly holders: EndPoint[];
}

export type LockCluster = Cluster<Node, LockMessage, LockHistory>;
type LockInvariant = ClusterInvariant<Node, LockMessage, LockHistory>;

const source = 'IronFleet, SOSP 2015: the invariants of the lock';

/** The grants among `packets`, excluding those from unauthorized senders. */
const grantsIn = (
  packets: readonly Packet<LockMessage>[],
  nodes: { has(host: EndPoint): boolean },
): readonly { readonly epoch: number; readonly holder: EndPoint }[] =>
  packets.flatMap(({ source: granter, target, message }) =>
    message.tag === 'transfer' && nodes.has(granter) ? [{ epoch: message.epoch, holder: target }] : [],
  );

/** Appends a change's grant of the next epoch to the history. The invariants check grants of other epochs. */
const remember = ({ holders }: LockHistory, change: Change<Node, LockMessage>, { hosts }: LockCluster): void => {
  for (const { epoch, holder } of grantsIn(change.sends, hosts)) if (epoch === holders.length + 1) holders.push(holder);
};

const epochsGrow: LockInvariant = everyStep('the epoch of a node never goes back', source, (before, after) =>
  after.epoch >= before.epoch ? undefined : { node: after.place.me, before: before.epoch, after: after.epoch },
);

const epochsWereGranted: LockInvariant = everyHost(
  'a node is in an epoch that was granted to it, or in none',
  source,
  ({ epoch }, node, { history }) =>
    epoch === 0 || history.holders[epoch - 1] === node ? undefined : { node, epoch, holders: history.holders.length },
);

const transfersFollowHistory: LockInvariant = everyPacket(
  'the epoch of a transfer is that of its target in the history, and its source held the lock before',
  source,
  'transfer',
  ({ source: granter, target, message }, { hosts, history }) => {
    if (!hosts.has(granter)) return undefined;
    const [before, after] = [history.holders[message.epoch - 2], history.holders[message.epoch - 1]];
    return before === granter && after === target
      ? undefined
      : { granter, target, epoch: message.epoch, before, after };
  },
);

const lockedFollowsHistory: LockInvariant = everyPacket(
  'a locked message names an epoch in which its sender held the lock',
  source,
  'locked',
  ({ source: node, message }, { hosts, history }) => {
    const holder = history.holders[message.epoch - 1];
    return !hosts.has(node) || holder === node ? undefined : { node, epoch: message.epoch, holder };
  },
);

const lastMayHold: LockInvariant = everyHost(
  'only the last node of the history may hold the lock, in the epoch that is the length of the history',
  source,
  ({ role, epoch }, node, { history: { holders } }) =>
    role.tag !== 'holding' || (epoch === holders.length && holders.at(-1) === node)
      ? undefined
      : { node, epoch, holders: holders.length, last: holders.at(-1) },
);

/** Mutual exclusion. While a grant is in flight, no node holds the lock. */
const atMostOneHolder: LockInvariant = ofHistory(
  'at most one node holds the lock',
  'IronFleet, SOSP 2015, section 2',
  ({ hosts }) => {
    const holders = [...hosts].filter(([, node]) => node.role.tag === 'holding').map(([host]) => host);
    return holders.length <= 1 ? undefined : { holders };
  },
);

/** The guarantee that retransmission adds. In IronFleet's lock, a lost grant stops the ring for good. */
const lockIsNeverLost: LockInvariant = ofHistory(
  'the last node of the history holds the lock, or its granter still sends the grant',
  'retransmission (README.md)',
  ({ hosts, history: { holders } }): Evidence => {
    const epoch = holders.length;
    const [granter, last] = [hosts.get(holders.at(-2) as EndPoint), hosts.get(holders.at(-1) as EndPoint)];
    const arrived = last?.epoch === epoch && last.role.tag === 'holding';
    const onItsWay = granter?.epoch === epoch - 1 && granter.role.tag === 'granting';
    return arrived || onItsWay ? undefined : { epoch, granter, last };
  },
);

/** All invariants of the lock, weakest first. */
export const lockInvariants: readonly LockInvariant[] = [
  epochsGrow,
  epochsWereGranted,
  transfersFollowHistory,
  lockedFollowsHistory,
  lastMayHold,
  atMostOneHolder,
  lockIsNeverLost,
];

/** The cluster-level checks: ghost history, invariants, and refinement of the spec. */
export const lockCluster = ({
  nodes,
}: LockConfiguration): ClusterModel<Node, LockMessage, LockHistory, LockSpec, Grant> => ({
  history: () => ({ holders: nodes.slice(0, 1) }),
  remember,
  invariants: lockInvariants,
  refinement: {
    service: lockService(nodes),
    // The lock changes hands when a grant is first sent; every other step is a stutter.
    steps: ({ hosts }, change) => grantsIn(change.sends, hosts).map(({ holder }) => ({ holder })),
    abstract: ({ hosts, sent }) => {
      const history: EndPoint[] = nodes.slice(0, 1);
      for (const { epoch, holder } of grantsIn(sent.tagged('transfer'), hosts)) history[epoch - 1] = holder;
      return { history };
    },
  },
});
