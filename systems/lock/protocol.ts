/**
 * The protocol of a lock node, after IronFleet (SOSP 2015, section 3.2). It adds retransmission: a granter resends its
 * grant until it knows that the grant arrived, so a lost packet does not stop the service.
 */
import { actionsOf, type StepOf, uncheckedProtocolOf } from '../../src/protocol/actions.js';
import type { Successor } from '../../src/protocol/protocol.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { add, successor } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import type { LockConfiguration, Parameters } from './configuration.js';
import type { LockMessage, Message } from './messages.js';

/** A node's constants: its address, its neighbors and the parameters. */
export interface Place {
  readonly me: EndPoint;
  readonly previous: EndPoint;
  readonly next: EndPoint;
  readonly parameters: Parameters;
}

/** A node's current role. */
export type Role =
  /** It does not hold the lock, and has no unacknowledged grant. */
  | { readonly tag: 'waiting' }
  /** It holds the lock, in its epoch, and may grant it from `grantAtMs` on. */
  | { readonly tag: 'holding'; readonly grantAtMs: number }
  /** It granted the lock to the next node for `epoch + 1`, and retransmits at `resendAtMs`. */
  | { readonly tag: 'granting'; readonly resendAtMs: number };

/** The state of one node. */
export interface Node {
  readonly place: Place;
  readonly role: Role;
  /** The last epoch in which this node held the lock; 0 before the first. */
  readonly epoch: number;
}

const initNode = ({ nodes, parameters }: LockConfiguration, me: EndPoint): Node => {
  const index = nodes.indexOf(me);
  const previous = nodes.at(index - 1);
  const next = nodes[(index + 1) % nodes.length];
  if (index < 0 || previous === undefined || next === undefined) throw new Error(`${me} is not a node of this lock`);
  return {
    place: { me, previous, next, parameters },
    role: index === 0 ? { tag: 'holding', grantAtMs: 0 } : { tag: 'waiting' },
    epoch: index === 0 ? 1 : 0,
  };
};

const packetTo = (s: Node, target: EndPoint, message: LockMessage): Packet<LockMessage> => ({
  source: s.place.me,
  target,
  message,
});

/** Grants the lock for `epoch + 1`. A retransmission is identical, so it leaves the set of sent packets unchanged. */
const granted = (s: Node, nowMs: number): Successor<Node, LockMessage> => {
  const role: Role = { tag: 'granting', resendAtMs: add(nowMs, s.place.parameters.resendMs) };
  return { state: { ...s, role }, sends: [packetTo(s, s.place.next, { tag: 'transfer', epoch: successor(s.epoch) })] };
};

// A grant at or below the node's epoch is a duplicate, and accepting it would create a second holder. Only the previous
// node may grant to this node.
const isNewGrant = (s: Node, { source, message }: Packet<Message<'transfer'>>): boolean =>
  source === s.place.previous && s.role.tag !== 'holding' && message.epoch > s.epoch;

const { on, onAt, at } = actionsOf<Node, LockMessage>();

/** The protocol against which every node is checked. */
export const lockProtocol = uncheckedProtocolOf('lock', initNode, {
  // Accepting also ends this node's retransmissions: the lock has come around, so its own grant arrived.
  accept: onAt('transfer', (s, packet, nowMs) => {
    if (!isNewGrant(s, packet)) return undefined;
    const { epoch } = packet.message;
    const role: Role = { tag: 'holding', grantAtMs: add(nowMs, s.place.parameters.holdMs) };
    return { state: { ...s, role, epoch }, sends: [packetTo(s, packet.source, { tag: 'locked', epoch })] };
  }),
  // Acknowledgements are sent only as replies, so they stop when the duplicates do. An earlier epoch needs none,
  // because the lock has since come around to its granter.
  answerAgain: on('transfer', (s, { source, message: { epoch } }) =>
    source === s.place.previous && epoch === s.epoch
      ? { state: s, sends: [packetTo(s, source, { tag: 'locked', epoch })] }
      : undefined,
  ),
  settle: on('locked', (s, { source, message: { epoch } }) =>
    source === s.place.next && s.role.tag === 'granting' && epoch === s.epoch + 1
      ? { state: { ...s, role: { tag: 'waiting' } }, sends: [] }
      : undefined,
  ),
  answerStatus: on('statusRequest', (s, { source, message: { nonce } }) => {
    const holds = s.role.tag === 'holding';
    return { state: s, sends: [packetTo(s, source, { tag: 'status', nonce, holds, epoch: s.epoch })] };
  }),
  grant: at(({ role }) => (role.tag === 'holding' ? role.grantAtMs : Infinity), granted),
  resend: at(({ role }) => (role.tag === 'granting' ? role.resendAtMs : Infinity), granted),
});

/** One step of a node. */
export type NodeStep = StepOf<typeof lockProtocol>;
