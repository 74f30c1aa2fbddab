/** Part of the first release's lock, copied as a user's system. */
import type { EndPoint, Packet, ProtocolHost, Successor } from 'ironkeel';
import { add, O, successor } from 'ironkeel';
import type { LockConfiguration, Parameters } from './configuration.js';
import type { LockMessage } from './messages.js';

export interface Place {
  readonly me: EndPoint;
  readonly previous: EndPoint;
  readonly next: EndPoint;
  readonly parameters: Parameters;
}

export type Role =
  | { readonly tag: 'waiting' }
  | { readonly tag: 'holding'; readonly grantAtMs: number }
  | { readonly tag: 'granting'; readonly resendAtMs: number };

export interface Node {
  readonly place: Place;
  readonly role: Role;
  readonly epoch: number;
}

export type NodeStep =
  | { readonly tag: 'grant'; readonly timeMs: number }
  | { readonly tag: 'resend'; readonly timeMs: number }
  | { readonly tag: 'accept'; readonly packet: Packet<LockMessage>; readonly timeMs: number }
  | { readonly tag: 'answerAgain'; readonly packet: Packet<LockMessage> }
  | { readonly tag: 'settle'; readonly packet: Packet<LockMessage> }
  | { readonly tag: 'answerStatus'; readonly packet: Packet<LockMessage> }
  | { readonly tag: 'ignore'; readonly packet: Packet<LockMessage> };

type Next = O.Option<Successor<Node, LockMessage>>;

const initNode = ({ nodes, parameters }: LockConfiguration, me: EndPoint): Node => {
  const index = nodes.indexOf(me);
  const previous = nodes.at(index - 1);
  const next = nodes[(index + 1) % nodes.length];
  if (index < 0 || previous === undefined || next === undefined) throw new Error(`${me} is no node of this lock`);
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

const transfer = (s: Node): Packet<LockMessage> =>
  packetTo(s, s.place.next, { tag: 'transfer', epoch: successor(s.epoch) });

const granting = (s: Node, timeMs: number): Role => ({
  tag: 'granting',
  resendAtMs: add(timeMs, s.place.parameters.resendMs),
});

const grant = (s: Node, timeMs: number): Next => {
  if (s.role.tag !== 'holding' || timeMs < s.role.grantAtMs) return O.none;
  return O.some({ state: { ...s, role: granting(s, timeMs) }, sends: [transfer(s)] });
};

const resend = (s: Node, timeMs: number): Next => {
  if (s.role.tag !== 'granting' || timeMs < s.role.resendAtMs) return O.none;
  return O.some({ state: { ...s, role: granting(s, timeMs) }, sends: [transfer(s)] });
};

const isNewGrant = (s: Node, { source, message }: Packet<LockMessage>): boolean =>
  message.tag === 'transfer' && source === s.place.previous && s.role.tag !== 'holding' && message.epoch > s.epoch;

const isOldGrant = (s: Node, { source, message }: Packet<LockMessage>): boolean =>
  message.tag === 'transfer' && source === s.place.previous && message.epoch === s.epoch;

const isSettlement = (s: Node, { source, message }: Packet<LockMessage>): boolean =>
  message.tag === 'locked' && source === s.place.next && s.role.tag === 'granting' && message.epoch === s.epoch + 1;

const accept = (s: Node, packet: Packet<LockMessage>, timeMs: number): Next => {
  if (!isNewGrant(s, packet) || packet.message.tag !== 'transfer') return O.none;
  const { epoch } = packet.message;
  const role: Role = { tag: 'holding', grantAtMs: add(timeMs, s.place.parameters.holdMs) };
  return O.some({ state: { ...s, role, epoch }, sends: [packetTo(s, packet.source, { tag: 'locked', epoch })] });
};

const answerAgain = (s: Node, packet: Packet<LockMessage>): Next => {
  if (!isOldGrant(s, packet)) return O.none;
  return O.some({ state: s, sends: [packetTo(s, packet.source, { tag: 'locked', epoch: s.epoch })] });
};

const settle = (s: Node, packet: Packet<LockMessage>): Next => {
  if (!isSettlement(s, packet)) return O.none;
  return O.some({ state: { ...s, role: { tag: 'waiting' } }, sends: [] });
};

const answerStatus = (s: Node, { source, message }: Packet<LockMessage>): Next => {
  if (message.tag !== 'statusRequest') return O.none;
  const answer: LockMessage = { tag: 'status', nonce: message.nonce, holds: s.role.tag === 'holding', epoch: s.epoch };
  return O.some({ state: s, sends: [packetTo(s, source, answer)] });
};

const ignore = (s: Node, packet: Packet<LockMessage>): Next => {
  const useful =
    isNewGrant(s, packet) || isOldGrant(s, packet) || isSettlement(s, packet) || packet.message.tag === 'statusRequest';
  return useful ? O.none : O.some({ state: s, sends: [] });
};

const nodeStep = (s: Node, step: NodeStep): Next => {
  if ('packet' in step && step.packet.target !== s.place.me) return O.none;
  switch (step.tag) {
    case 'grant':
      return grant(s, step.timeMs);
    case 'resend':
      return resend(s, step.timeMs);
    case 'accept':
      return accept(s, step.packet, step.timeMs);
    case 'answerAgain':
      return answerAgain(s, step.packet);
    case 'settle':
      return settle(s, step.packet);
    case 'answerStatus':
      return answerStatus(s, step.packet);
    case 'ignore':
      return ignore(s, step.packet);
  }
};

export const lockProtocol: ProtocolHost<LockConfiguration, Node, LockMessage, NodeStep> = {
  name: 'lock',
  init: initNode,
  step: nodeStep,
  consumes: (step) => ('packet' in step ? step.packet : undefined),
  reads: (step) => ('timeMs' in step ? step.timeMs : undefined),
};
