/** The answers that a replica computes from its executed state, without the log. */
import type { Budget } from '../../key-value/budget.js';
import { countWork } from '../../platform/work.js';
import { budgetAfter, chargeOfRead } from '../shared/budgets.js';
import {
  applicationTime,
  joined,
  type Message,
  parted,
  partHeaderBytes,
  versionOf,
  wireMax,
} from '../shared/messages.js';
import { reportReading } from './execution-report.js';
import { isMember } from './members.js';
import type { Read, ServiceReplica } from './state.js';

/**
 * Evaluates read-only operations. Returns null if one changes the state, if one depends on the time (which only the log
 * advances), or if they exceed their budget or the size of a message.
 */
const readOf = (s: ServiceReplica, value: Uint8Array, budget: Budget): Uint8Array | null => {
  const { app: application } = s.constants.configuration;
  const { app } = s.executor.machine;
  const time = applicationTime(s.executor.machine);
  const replies: Uint8Array[] = [];
  let room: number = wireMax.valueBytes;
  for (const operation of parted(value)) {
    const { spentBytes } = budget;
    const { state, reply, timeless } = application.apply(app, operation, time, budget);
    countWork(Math.max(budget.spentBytes - spentBytes, reply.length));
    room -= reply.length + partHeaderBytes;
    const isOfNow = !(timeless ?? application.takesTime !== true);
    if (state !== app || isOfNow || room < 0 || budget.isExceeded) return null;
    replies.push(reply);
  }
  return joined(replies);
};

type AskedRead = Pick<Read, 'reader' | 'number' | 'value'>;

/** Like `readAnswer`, with the bytes that the read counts toward one action's limit. */
export const chargedAnswer = (
  s: ServiceReplica,
  { reader, number, value: asked }: AskedRead,
): { readonly answer: Message<'answer'>; readonly bytes: number } => {
  const { machine } = s.executor;
  const version = versionOf(machine.membership);
  const budget = budgetAfter(0, version);
  const value = readOf(s, asked, budget);
  const answer = reportReading({ tag: 'answer' as const, reader, number, value }, { from: machine, asked });
  return { answer, bytes: chargeOfRead(budget, value, version) };
};

/** The answer to a read. The engine must know that it has executed all that was committed when the read arrived. */
export const readAnswer = (s: ServiceReplica, read: AskedRead): Message<'answer'> => chargedAnswer(s, read).answer;

/** The answer to a `statusRequest`. */
export const statusOf = (
  s: ServiceReplica,
  nonce: number,
  { view, leading, truncationPoint }: Pick<Message<'status'>, 'view' | 'leading' | 'truncationPoint'>,
): Message<'status'> => {
  const { opsComplete, machine } = s.executor;
  const { members, awaited, limits } = machine.membership;
  return {
    tag: 'status',
    nonce,
    view,
    leading,
    opsComplete,
    truncationPoint,
    sessions: machine.sessions.live.size,
    belongs: isMember(s),
    members: members.map(({ address, key }) => ({ address, key })),
    awaited,
    limits,
  };
};
