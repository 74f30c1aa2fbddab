/**
 * Compares a host's answer with the client's packet and with the host's records. This file is trusted, and throws to
 * refuse the step. A false refusal tells a client that a write which has been executed has failed.
 */
import type { Transition } from '../../../src/refinement/host/transition.js';
import type { Packet } from '../../../src/spec/packet.js';
import { type HostState, ironkvProtocol, ownerOf, type SessionEntry } from '../protocol/protocol.js';
import type { KvTypes } from '../refinement/types.js';
import { isRead, longestIn, textOfKey } from '../shared/commands.js';
import { hostsMax, type KvMessage, type Message, textOfSession, type WriteRecord } from '../shared/messages.js';

type Step = Transition<KvTypes>;
type Request = Message<'request'>;
type Answer = Message<'reply' | 'refused' | 'redirect'>;

const recordIn = (entry: SessionEntry | undefined, seqno: number): WriteRecord | undefined => {
  const records = entry?.records ?? [];
  let i = records.length - 1;
  while (i >= 0 && (records[i] as WriteRecord).seqno > seqno) i--;
  return i >= 0 && records[i]?.seqno === seqno ? records[i] : undefined;
};

const isExpired = ({ horizons }: HostState, { session: { number } }: Request): boolean =>
  number < (horizons[number % hostsMax] ?? 0);

/** `isNew` says that this host has not executed the request. */
const isTrue = (s: HostState, asked: Request, { reason, time }: Message<'refused'>, isNew: boolean): boolean => {
  const { keyBytesMax, valueBytesMax, sessionWindowMax } = s.constants.configuration.parameters;
  switch (reason) {
    case 'KEY_TOO_LONG':
      return longestIn(asked.command).keyBytes > keyBytesMax;
    case 'VALUE_TOO_LARGE':
      return longestIn(asked.command).valueBytes > valueBytesMax;
    case 'OUT_OF_WINDOW':
      return asked.seqno < asked.floor || asked.seqno - asked.floor >= sessionWindowMax;
    case 'SESSION_EXPIRED':
      return isNew && isExpired(s, asked);
    case 'TOO_LATE':
      return isNew && time >= asked.until;
    case 'OUT_OF_ORDER':
      return isNew && asked.ordered;
  }
};

const requestOf = ({ step }: Step, { target, message: m }: Packet<Answer>): Request => {
  if (step.tag !== 'request') throw new Error(`a ${m.tag} is not for a request`);
  const { source, message: asked } = step.packet;
  const isOfSession = m.session.number === asked.session.number && m.session.nonce === asked.session.nonce;
  if (target !== source || !isOfSession || m.seqno !== asked.seqno || m.time !== ironkvProtocol.reads(step))
    throw new Error(`a ${m.tag} names another client, request or time than its step`);
  return asked;
};

const checkOpened = ({ before, step, after }: Step, { target, message: m }: Packet<Message<'opened'>>): void => {
  const { number, nonce } = m.session;
  const count = (number - before.index) / hostsMax;
  const isUnused = Number.isInteger(count) && before.counts.opened <= count && count < after.counts.opened;
  if (step.tag !== 'open' || target !== step.packet.source || nonce !== step.packet.message.nonce || !isUnused)
    throw new Error('an opened session is not a new one for the client that asked');
};

/** Checks a packet that leaves. Returns the request if the packet is the reply to its execution in this step. */
export const executedFor = (transition: Step, packet: Packet<KvMessage>): Request | undefined => {
  const { before, after } = transition;
  const m = packet.message;
  if (m.tag === 'opened') checkOpened(transition, packet as Packet<typeof m>);
  if (m.tag !== 'reply' && m.tag !== 'refused' && m.tag !== 'redirect') return undefined;
  const asked = requestOf(transition, packet as Packet<Answer>);
  const session = isRead(asked.command) ? undefined : textOfSession(asked.session);
  const entry = session === undefined ? undefined : before.sessions.get(session);
  const record = recordIn(entry, asked.seqno);
  // Below the floor, an executed write has no record either.
  const isNew = record === undefined && asked.seqno >= (entry?.floor ?? 0);
  if (m.tag === 'refused') {
    if (!isTrue(before, asked, m, isNew)) throw new Error(`a request is refused with ${m.reason}, which is not true`);
  } else if (m.tag === 'redirect') {
    if (!isNew || ownerOf(before.map, textOfKey(asked.command.key)) === before.index)
      throw new Error('a request is redirected by the host that has its key or its record');
  } else if (record !== undefined) {
    if (m.outcome !== record.outcome) throw new Error('the reply to a retry is not the recorded one');
  } else {
    if (session === undefined) return asked;
    if (!isNew || m.time >= asked.until || isExpired(before, asked))
      throw new Error('a write is executed after its client may have given up');
    if (recordIn(after.sessions.get(session), asked.seqno)?.outcome !== m.outcome)
      throw new Error('the reply to a write is not recorded');
    return asked;
  }
  return undefined;
};
