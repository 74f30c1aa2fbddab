/**
 * Compares a host's answer with the client's packet and with the host's records. This file is trusted, and throws to
 * refuse the step. A false refusal tells a client that a write which has been executed has failed.
 */
import type { Transition } from '../../../src/refinement/host/transition.js';
import type { Packet } from '../../../src/spec/packet.js';
import { type HostState, ironkvProtocol, ownerOf, type SessionEntry } from '../protocol/protocol.js';
import { isRead, longestIn, type Outcome, textOfKey } from '../shared/commands.js';
import {
  type Body,
  hostsMax,
  type Knowledge,
  type KvMessage,
  type Message,
  textOfSession,
  type WriteRecord,
} from '../shared/messages.js';
import type { KvTypes } from './types.js';

type Step = Transition<KvTypes>;
type Request = Message<'request'>;
type Answer = Message<'reply' | 'refused' | 'redirect'>;

type Known = Pick<SessionEntry, 'floor' | 'next' | 'records'>;

const unknown: Known = { floor: 0, next: 0, records: [] };

const recordIn = ({ records }: Known, seqno: number): WriteRecord | undefined => {
  let i = records.length - 1;
  while (i >= 0 && (records[i] as WriteRecord).seqno > seqno) i--;
  return i >= 0 && records[i]?.seqno === seqno ? records[i] : undefined;
};

const isExpired = ({ horizons }: HostState, { session: { number } }: Request): boolean =>
  number < (horizons[number % hostsMax] ?? 0);

const isOutOfWindow = (s: HostState, { seqno, floor }: Request): boolean =>
  seqno < floor || seqno - floor >= s.constants.configuration.parameters.sessionWindowMax;

const isWithinLimits = (s: HostState, asked: Request): boolean => {
  const { keyBytesMax, valueBytesMax } = s.constants.configuration.parameters;
  const { keyBytes, valueBytes } = longestIn(asked.command);
  return keyBytes <= keyBytesMax && valueBytes <= valueBytesMax && !isOutOfWindow(s, asked);
};

/** The latest read may be executed again. */
const isInTurn = ({ seqno, floor, command }: Request, { next }: Known): boolean =>
  seqno === next || (seqno === floor && seqno > next) || (seqno + 1 === next && isRead(command));

const isOwner = (s: HostState, { command }: Request): boolean => ownerOf(s.map, textOfKey(command.key)) === s.index;

/** `fresh` is the session, unless this host may have executed the request, or another host could execute it. */
const isTrue = (s: HostState, asked: Request, m: Message<'refused'>, fresh: Known | undefined): boolean => {
  const { keyBytesMax, valueBytesMax } = s.constants.configuration.parameters;
  switch (m.reason) {
    case 'KEY_TOO_LONG':
      return longestIn(asked.command).keyBytes > keyBytesMax;
    case 'VALUE_TOO_LARGE':
      return longestIn(asked.command).valueBytes > valueBytesMax;
    case 'OUT_OF_WINDOW':
      return isOutOfWindow(s, asked);
    case 'SESSION_EXPIRED':
      return fresh !== undefined && isExpired(s, asked);
    case 'TOO_LATE':
      return fresh !== undefined && m.time >= asked.until;
    case 'OUT_OF_ORDER':
      return fresh !== undefined && asked.ordered && !isInTurn(asked, fresh);
    case 'PAUSED':
      return (
        fresh !== undefined &&
        s.keySnapshots?.entries.some(({ phase }) => phase === 'pause' || phase === 'drain') === true
      );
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

/** An execution takes its turn and forgets no record that a retry may need. `written` is the outcome of a write. */
const checkSession = (asked: Request, was: Known, is: Known, written: Outcome | undefined): void => {
  const { seqno, ordered } = asked;
  if (ordered && !(isInTurn(asked, was) && is.next === seqno + 1))
    throw new Error('an ordered request is executed out of turn');
  let dropped = 0;
  while ((was.records[dropped]?.seqno ?? Infinity) < is.floor) dropped++;
  const count = was.records.length - dropped + (written === undefined ? 0 : 1);
  if (is.floor < was.floor || is.records.length !== count || (written && recordIn(is, seqno)?.outcome !== written))
    throw new Error('the reply to a write is not recorded');
  for (const record of is.records)
    if (!(written && record.seqno === seqno) && record !== was.records[dropped++])
      throw new Error('the record of an earlier write has changed');
};

const hasBody = ({ unacked }: HostState, body: Body): boolean => [...unacked.values()].includes(body);

const checkRecordsSent = ({ before, after }: Step, body: Body): void => {
  if (!('sessions' in body) || hasBody(before, body)) return;
  const isOwn = ({ session, records }: Knowledge): boolean =>
    records === before.sessions.get(textOfSession(session))?.records;
  if (!body.sessions.every(isOwn) || !hasBody(after, body))
    throw new Error("a move carries other records than those of this host's sessions");
};

/**
 * A retry is answered from its record, so an invented record would acknowledge a write that was never executed. Each
 * record must come from an execution, here or on a peer. `executed` is the request that this step has executed.
 */
export const checkRecords = (transition: Step, executed: Request | undefined): void => {
  const { before, step, after, sends } = transition;
  for (const { message: m } of sends) if (m.tag === 'deliver') checkRecordsSent(transition, m.body);
  if (after.sessions === before.sessions) return;
  const changed = after.sessions.diff(before.sessions);
  const hasSession = executed !== undefined && (executed.ordered || !isRead(executed.command));
  if (hasSession && changed.length === 1 && changed[0] === textOfSession(executed.session)) return;
  const body = step.tag === 'deliver' ? step.packet.message.body : undefined;
  const told = new Map<string, readonly WriteRecord[]>();
  for (const { session, records } of body !== undefined && 'sessions' in body ? body.sessions : []) {
    const name = textOfSession(session);
    told.set(name, [...(told.get(name) ?? []), ...records]);
  }
  for (const name of changed) {
    const known = new Set([...(before.sessions.get(name) ?? unknown).records, ...(told.get(name) ?? [])]);
    if (after.sessions.get(name)?.records.some((record) => !known.has(record)))
      throw new Error('a session has the record of a write that no host has executed for it');
  }
};

/** Checks a packet that leaves. Returns the request if the packet is the reply to its execution in this step. */
export const executedFor = (transition: Step, packet: Packet<KvMessage>): Request | undefined => {
  const { before, after } = transition;
  const m = packet.message;
  if (m.tag === 'opened') checkOpened(transition, packet as Packet<typeof m>);
  if (m.tag !== 'reply' && m.tag !== 'refused' && m.tag !== 'redirect') return undefined;
  const asked = requestOf(transition, packet as Packet<Answer>);
  const writes = !isRead(asked.command);
  const session = writes || asked.ordered ? textOfSession(asked.session) : undefined;
  const entry = session === undefined ? unknown : (before.sessions.get(session) ?? unknown);
  const record = writes ? recordIn(entry, asked.seqno) : undefined;
  // Below the floor, an executed write has no record either.
  const isNew = record === undefined && asked.seqno >= entry.floor;
  if (m.tag === 'refused') {
    if (!isTrue(before, asked, m, isNew && isOwner(before, asked) ? entry : undefined))
      throw new Error(`a request is refused with ${m.reason}, which is not true`);
  } else if (m.tag === 'redirect') {
    if (!isNew || isOwner(before, asked))
      throw new Error('a request is redirected by the host that has its key or its record');
  } else if (record !== undefined) {
    if (m.outcome !== record.outcome) throw new Error('the reply to a retry is not the recorded one');
  } else {
    if (!isWithinLimits(before, asked)) throw new Error('a request is executed although it exceeds a limit');
    if (session === undefined) return asked;
    if (!isNew || m.time >= asked.until || isExpired(before, asked))
      throw new Error('a request is executed after its client may have given up');
    checkSession(asked, entry, after.sessions.get(session) ?? unknown, writes ? m.outcome : undefined);
    return asked;
  }
  return undefined;
};
