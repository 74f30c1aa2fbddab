/** The coverage goals without which a campaign of any engine is vacuous. */
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { Packet } from '../../../spec/packet.js';
import type { ServiceReplica } from '../../protocol/state.js';
import type { ServiceMessage } from '../../shared/messages.js';

/** The names of the goals. */
export const serviceGoals = [
  'executed request',
  'state transfer',
  'session gave room to another',
  'session of a key that had its share ended',
  'no room for a session',
  'session closed',
  'client told that its session ended',
  'reply gone',
  'retry answered from what is kept',
  'repeated open answered with its session',
  'SEQNO_REUSED refused',
  'REQUEST_TOO_LARGE refused',
  'redirect',
  'read answered without the log',
] as const;

type Goal = (typeof serviceGoals)[number];

/** A protocol step of any engine. */
export interface EngineTransition {
  readonly before: ServiceReplica;
  readonly step: Tagged & { readonly packet?: Packet<Tagged> };
  readonly after: ServiceReplica;
  readonly sends: readonly Packet<Tagged>[];
}

/** The goal of a step that consumes a client's message. */
export const ofAnswer = ({ sends }: EngineTransition): Goal | undefined => {
  for (const { message } of sends as readonly Packet<ServiceMessage>[]) {
    if (message.tag === 'redirect') return 'redirect';
    if (message.tag === 'opened') return 'repeated open answered with its session';
    if (message.tag === 'reply') return 'retry answered from what is kept';
    if (message.tag === 'ended') return 'client told that its session ended';
    if (message.tag === 'refused' && message.reason === 'REPLY_GONE') return 'reply gone';
    if (message.tag === 'refused' && message.reason === 'SEQNO_REUSED') return 'SEQNO_REUSED refused';
    if (message.tag === 'refused' && message.reason === 'REQUEST_TOO_LARGE') return 'REQUEST_TOO_LARGE refused';
  }
  return undefined;
};

/** The goal of a step that executes a batch. */
export const ofSessions = ({ before, after, sends }: EngineTransition): Goal | undefined => {
  const [was, is] = [before.executor.machine.sessions, after.executor.machine.sessions];
  const { sessionsMax } = before.executor.machine.membership.limits;
  if (is.ended.next > was.ended.next)
    return was.live.size < sessionsMax ? 'session of a key that had its share ended' : 'session gave room to another';
  if (was.live.size + is.nextSession - was.nextSession > is.live.size) return 'session closed';
  if (sends.some(({ message }) => message.tag === 'noRoom')) return 'no room for a session';
  return before.executor.machine.app === after.executor.machine.app ? undefined : 'executed request';
};

/** The goal that a step reaches, if any. */
export const serviceReached = (t: EngineTransition): Goal | undefined => {
  if (t.step.tag === 'execute') return ofSessions(t);
  if (t.step.tag === 'answerReads') return 'read answered without the log';
  const consumed = t.step.packet?.message.tag;
  if (consumed === 'open' || consumed === 'request') return ofAnswer(t);
  return consumed === 'statePiece' && t.after.executor.opsComplete > t.before.executor.opsComplete
    ? 'state transfer'
    : undefined;
};
