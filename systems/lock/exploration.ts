/**
 * A model of the lock for the model checker: all states of a small ring, up to a bound on the epoch.
 *
 * The model abstracts time away. Both periods are 0 and the clock always reads 0, so a node may grant or retransmit at
 * any moment. This is sound because the protocol uses time only to guard those two actions. Setting all times in a real
 * behavior to 0 gives a behavior of the model with the same epochs, roles and packets. A retransmission then changes
 * nothing, because its packet is already in the set of sent packets.
 */

import { leadsTo, noDeadlock, type StateProperty, sometimes } from '../../src/checks/explorer/index.js';
import type { ExploredCluster } from '../../src/checks/explorer/protocol-model.js';
import { endPoint } from '../../src/spec/endpoint.js';
import type { LockHistory } from './invariants.js';
import type { LockMessage } from './messages.js';
import type { Node } from './protocol.js';

export type LockState = ExploredCluster<Node, LockMessage, LockHistory>;

const isHeldIn =
  (epoch: number) =>
  ({ hosts }: LockState): boolean =>
    [...hosts.values()].some((node) => node.role.tag === 'holding' && node.epoch === epoch);

const isGrantedIn =
  (epoch: number) =>
  ({ history }: LockState): boolean =>
    history.holders.length >= epoch;

/** Every grant arrives, assuming that sent packets are eventually delivered. */
const grantsArrive = (epoch: number): StateProperty<LockState> =>
  leadsTo(
    `a grant of epoch ${epoch} leads to a holder in that epoch`,
    isGrantedIn(epoch),
    (s) => isHeldIn(epoch)(s) || isGrantedIn(epoch + 1)(s),
  );

/** A ring of `size` nodes in which the lock is granted up to `epochsMax` times, the first holder included. */
export const lockExploration = (size: number, epochsMax = 2 * size + 1) => {
  const nodes = Array.from({ length: size }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`));
  const constants = { nodes, parameters: { holdMs: 0, resendMs: 0, receiveMax: 1 } };
  const epochs = Array.from({ length: epochsMax - 1 }, (_, i) => i + 2);
  return {
    name: `lock with ${size} nodes up to epoch ${epochsMax}`,
    constants,
    hosts: nodes,
    // A client requests the first node's status.
    clientPackets: nodes.slice(0, 1).map((target) => ({
      source: endPoint('10.0.1.1:9000'),
      target,
      message: { tag: 'statusRequest', nonce: 0 } as const,
    })),
    showHost: ({ role, epoch }: Node) => ({ role: role.tag, epoch }),
    copyHistory: ({ holders }: LockHistory) => ({ holders: [...holders] }),
    within: ({ history }: LockState) => history.holders.length <= epochsMax,
    properties: [
      noDeadlock(),
      sometimes<LockState>('the lock went round the whole ring', ({ history }) => history.holders.length > size),
      ...epochs.map(grantsArrive),
    ],
  };
};
