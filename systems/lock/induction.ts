/**
 * Checks that the lock's invariants, with the lemmas below, are inductive: every step preserves them from every state
 * that satisfies them, reachable or not. The check covers a small ring, all epochs up to a bound, and all subsets of
 * the packets that the invariants allow. Time is abstracted as in exploration.ts.
 */

import {
  type ActionModel,
  always,
  type InductionResult,
  judgeInduction,
  type StateProperty,
} from '../../src/checks/explorer/index.js';
import type { HostStep } from '../../src/checks/explorer/protocol-model.js';
import { packetKeyBy } from '../../src/protocol/global-state.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import { violated } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { E } from '../../src/spec/prelude.js';
import type { LockState } from './exploration.js';
import { type LockMessage, lockCodec } from './messages.js';
import type { Node, Role } from './protocol.js';

type Always = Extract<StateProperty<LockState>, { kind: 'always' }>;

const lemma = (name: string, holds: (state: LockState) => boolean): Always => ({
  kind: 'always',
  name,
  holds: (state) => holds(state) || violated('INVARIANT', name),
});

const epochOf = ({ hosts }: LockState, node: EndPoint): number => hosts.get(node)?.epoch ?? 0;

const ring = lemma('the history goes round the ring', ({ hosts, history: { holders } }) =>
  holders.every((holder, i) => i === 0 || hosts.get(holders[i - 1] as EndPoint)?.place.next === holder),
);

/** The lemmas that make the invariants inductive. */
const lemmas: readonly Always[] = [
  ring,
  // Otherwise a node could accept a delayed grant of an earlier epoch.
  lemma('a node was at least in every epoch that was granted to it, except the last', (s) =>
    s.history.holders.every((holder, i) => i === s.history.holders.length - 1 || epochOf(s, holder) >= i + 1),
  ),
  // Otherwise a granter could stop sending before its grant arrived.
  lemma('a node that acknowledged a grant has reached its epoch', (s) =>
    [...s.sent.values()].every(
      ({ source, message }) => message.tag !== 'locked' || epochOf(s, source) >= message.epoch,
    ),
  ),
  // Otherwise a node could retransmit a grant that it never made.
  lemma('a granter held the lock before', ({ hosts }) =>
    [...hosts.values()].every(({ epoch, role }) => epoch > 0 || role.tag !== 'granting'),
  ),
  lemma('the node in the last epoch holds the lock', ({ hosts, history: { holders } }) =>
    [...hosts.values()].every(({ epoch, role }) => epoch !== holders.length || role.tag === 'holding'),
  ),
];

const roles: readonly Role[] = [
  { tag: 'waiting' },
  { tag: 'holding', grantAtMs: 0 },
  { tag: 'granting', resendAtMs: 0 },
];

/** The Cartesian product. */
function* product<T>(lists: readonly (readonly T[])[]): Iterable<readonly T[]> {
  const [first, ...rest] = lists;
  if (first === undefined) yield [];
  else for (const tail of product(rest)) for (const item of first) yield [item, ...tail];
}

const keyOf = packetKeyBy<LockMessage>(lockCodec.encode);

const sentOf = (packets: readonly Packet<LockMessage>[]): LockState['sent'] =>
  PersistentMap.of(packets.map((packet): [string, Packet<LockMessage>] => [keyOf(packet), packet]));

/** Every grant and every answer between neighbours. */
const packetsOf = (nodes: readonly Node[], epochsMax: number): readonly Packet<LockMessage>[] =>
  nodes.flatMap(({ place: { me, next, previous } }) =>
    Array.from({ length: epochsMax + 1 }, (_, epoch): readonly Packet<LockMessage>[] => [
      { source: me, target: next, message: { tag: 'transfer', epoch } },
      { source: me, target: previous, message: { tag: 'locked', epoch } },
    ]).flat(),
  );

/** Enumerates histories, node states and packets. Prunes combinations that violate the invariants early. */
function* domain(
  initial: LockState,
  epochsMax: number,
  isHistory: (holders: readonly EndPoint[]) => boolean,
  allowed: (state: LockState) => boolean,
): Iterable<LockState> {
  const nodes = [...initial.hosts.values()];
  const names = [...initial.hosts.keys()];
  const none = sentOf([]);
  const packets = packetsOf(nodes, epochsMax);
  for (let length = 1; length <= epochsMax; length++) {
    const states = nodes.map((node) =>
      roles.flatMap((role) => Array.from({ length: length + 1 }, (_, epoch): Node => ({ ...node, role, epoch }))),
    );
    for (const holders of product(Array.from({ length }, () => names))) {
      if (!isHistory(holders)) continue;
      for (const chosen of product(states)) {
        const hosts = PersistentMap.of(chosen.map((node): [EndPoint, Node] => [node.place.me, node]));
        const silent: LockState = { hosts, sent: none, history: { holders: [...holders] } };
        if (!allowed(silent)) continue;
        const fitting = packets.filter((packet) => allowed({ ...silent, sent: sentOf([packet]) }));
        for (const sent of product(fitting.map((packet) => [[], [packet]]))) {
          yield { ...silent, sent: sentOf(sent.flat()) };
        }
      }
    }
  }
}

const isTrue = ({ holds }: Always, state: LockState): boolean => {
  const verdict = holds(state);
  return typeof verdict === 'boolean' ? verdict : E.isRight(verdict);
};

/** Checks that the invariants and lemmas are inductive on the ring of `model`, with up to `epochsMax` epochs. */
export const lockInduction = <Step>(
  model: ActionModel<LockState, HostStep<Step>>,
  epochsMax: number,
  withLemmas = true,
): InductionResult => {
  const stated = model.properties.filter((p): p is Always => p.kind === 'always');
  // The service state is derived from the sent grants, any of which the domain may omit.
  const protocol = stated.filter(({ name }) => name !== 'every packet sent is justified by the service');
  const invariants = [...protocol, ...(withLemmas ? lemmas : [])];
  const [initial] = [...model.init()] as [LockState];
  const allowed = (state: LockState): boolean => invariants.every((invariant) => isTrue(invariant, state));
  const isHistory = (holders: readonly EndPoint[]): boolean =>
    !withLemmas || isTrue(ring, { ...initial, history: { holders: [...holders] } });
  return judgeInduction({ model, invariants, states: domain(initial, epochsMax, isHistory, allowed) });
};

/** The lemmas as model checker properties, since they must also hold in every reachable state. */
export const lockLemmas: readonly StateProperty<LockState>[] = lemmas.map(({ name, holds }) => always(name, holds));
