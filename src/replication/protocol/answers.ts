/** The answers that a replica computes from its executed state, without the log. */
import { countWork } from '../../platform/work.js';
import { budgetAfter } from '../shared/budgets.js';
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
const readOf = (s: ServiceReplica, value: Uint8Array): Uint8Array | null => {
  const { app: application } = s.constants.configuration;
  const { app } = s.executor.machine;
  const time = applicationTime(s.executor.machine);
  const replies: Uint8Array[] = [];
  let room: number = wireMax.valueBytes;
  const budget = budgetAfter(0, versionOf(s.executor.machine.membership));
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

/** The answer to a read. The engine must know that it has executed all that was committed when the read arrived. */
export const readAnswer = (
  s: ServiceReplica,
  { reader, number, value }: Pick<Read, 'reader' | 'number' | 'value'>,
): Message<'answer'> =>
  reportReading({ tag: 'answer', reader, number, value: readOf(s, value) }, { from: s.executor.machine, asked: value });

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
