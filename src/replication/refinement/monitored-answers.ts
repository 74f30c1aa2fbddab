/**
 * A monitor's checks of what a replica tells its clients. They are trusted, and each throws to refuse the step. A false
 * refusal does as much harm as a false reply, because the client then repeats a request that has been executed.
 */
import { equalBytes } from '../../spec/bytes.js';
import type { Packet } from '../../spec/packet.js';
import { executionOf, readingOf } from '../protocol/execution-report.js';
import type { Machine } from '../protocol/machine.js';
import { doneOf } from '../protocol/sessions.js';
import type { Read, ServiceReplica } from '../protocol/state.js';
import { type Message, requestDigest, type ServiceMessage } from '../shared/messages.js';

type AnyPacket = Packet<{ readonly tag: string }>;

/** A protocol step of any engine. */
export interface ServiceStep {
  readonly before: ServiceReplica;
  readonly step: object;
  readonly after: ServiceReplica;
  readonly sends: readonly AnyPacket[];
}

const receivedIn = ({ step }: ServiceStep): Packet<ServiceMessage> | undefined =>
  (step as { readonly packet?: Packet<ServiceMessage> }).packet;

const settlesRequest = (s: ServiceReplica, asked: Message<'request'>, m: Message<'reply' | 'refused'>): boolean => {
  const { sessions, time } = s.executor.machine;
  const { requestBytesMax, sessionWindow } = s.constants.configuration.parameters;
  const live = sessions.live.get(asked.session);
  if (m.seqno !== asked.seqno || live?.token !== asked.token) return false;
  if (m.tag === 'refused' && m.reason === 'REQUEST_TOO_LARGE') return asked.value.length > requestBytesMax;
  const done = doneOf(sessions, asked.session, asked.seqno, sessionWindow);
  // Below the floor, an executed request has no record either.
  if (done === undefined)
    return m.tag === 'refused' && m.reason === 'TOO_LATE' && asked.until <= time && asked.seqno >= live.floor;
  const isRetry = done.digest === requestDigest(asked.value);
  if (m.tag === 'reply') return isRetry && done.reply !== null && equalBytes(done.reply, m.value);
  return isRetry ? m.reason === 'REPLY_GONE' && done.reply === null : m.reason === 'SEQNO_REUSED';
};

const hasEnded = ({ sessions }: Machine, { session, high }: Message<'ended'>): boolean =>
  session < sessions.nextSession && !sessions.live.has(session) && high === (sessions.highs.get(session) ?? null);

const isStatusOf = (s: ServiceReplica, m: Message<'status'>): boolean => {
  const { machine, opsComplete } = s.executor;
  const { members, awaited, limits } = machine.membership;
  const isMember = ({ address, key }: Message<'status'>['members'][number], i: number): boolean =>
    address === members[i]?.address && key === members[i].key;
  const hasMembers = m.members.length === members.length && m.members.every(isMember);
  const votes = members.some(({ address, life }) => address === s.constants.me && life === s.life);
  if (m.belongs !== votes || m.sessions !== machine.sessions.live.size) return false;
  return hasMembers && m.opsComplete === opsComplete && m.awaited === awaited && m.limits === limits;
};

/** Whether the executed state of `s` gives the answer `m` to `asked`. */
const followsFrom = (s: ServiceReplica, asked: ServiceMessage, m: ServiceMessage): boolean => {
  const { machine } = s.executor;
  if (m.tag === 'status') return asked.tag === 'statusRequest' && m.nonce === asked.nonce && isStatusOf(s, m);
  if (!('time' in m) || m.time !== machine.time) return false;
  if (m.tag === 'opened')
    return asked.tag === 'open' && m.token === asked.token && m.session === machine.sessions.tokens.get(m.token);
  if (m.tag === 'noRoom' || asked.tag !== 'request' || m.session !== asked.session) return false;
  return m.tag === 'ended' ? hasEnded(machine, m) : settlesRequest(s, asked, m);
};

/** A `redirect` is not among them. It only makes a client send the same request to another replica. */
const isAnswer = (tag: string): boolean =>
  tag === 'reply' || tag === 'opened' || tag === 'refused' || tag === 'ended' || tag === 'noRoom' || tag === 'status';

/** An answer must come from this step's execution, or follow from the executed state and the received packet. */
const checkSessionAnswer = (taken: ServiceStep, i: number, { target, message }: AnyPacket): void => {
  const { before, after } = taken;
  const answers = after.executor === before.executor ? undefined : executionOf(after.executor)?.answers;
  if (answers?.[i]?.message === message && answers[i].client === target) return;
  if (answers?.some((answer) => answer.message === message && answer.client === target) === true) return;
  const received = receivedIn(taken);
  if (received?.source !== target || !followsFrom(after, received.message, message as ServiceMessage))
    throw new Error(`the ${message.tag} for ${target} follows neither from an execution nor from the executed state`);
};

const checkReadAnswer = (s: ServiceReplica, read: Read | undefined, { target, message }: AnyPacket): void => {
  const m = message as Message<'answer'>;
  if (read?.client !== target || read.reader !== m.reader || read.number !== m.number)
    throw new Error('an answer is not for the oldest waiting read');
  const reading = readingOf(m);
  if (reading?.from !== s.executor.machine || reading.asked !== read.value)
    throw new Error('an answer is not the result of its read on the executed state');
};

/** Checks the packets for clients, and returns how many of the oldest waiting reads they answer. */
export const checkAnswers = (taken: ServiceStep): number => {
  const { before, after, sends } = taken;
  const { queue } = before.reads;
  let count = 0;
  for (let i = 0; i < sends.length; i++) {
    const packet = sends[i] as AnyPacket;
    if (isAnswer(packet.message.tag)) checkSessionAnswer(taken, i, packet);
    else if (packet.message.tag === 'answer') checkReadAnswer(after, queue.items.get(queue.first + count++), packet);
  }
  return count;
};

/** Whether the step has received `read`. */
export const isReceivedRead = (read: Read, taken: ServiceStep): boolean => {
  const { source, message: m } = receivedIn(taken) ?? {};
  const isNamed = m?.tag === 'read' && m.reader === read.reader && m.number === read.number;
  return isNamed && source === read.client && equalBytes(m.value, read.value);
};
