/**
 * What the clients of `raft(stateMachine)` may rely on: one state machine, which executes each request at most once.
 * It is trusted: read it. The system `raft` refines the spec of `ironkeel/replication` instead.
 */
import {
  type EndPoint,
  equalBytes,
  holds,
  O,
  PersistentMap,
  type Service,
  versionSource,
  violated,
} from '../../src/protocol/index.js';
import type { Command, Executable, MachineMessage, Usage } from './shared/machine.js';

/** The single copy of the machine. */
export interface MachineSpec<A> {
  readonly app: A;
  readonly usage?: Usage;
  readonly time: number;
  /** The position of the last execution in the log. */
  readonly index: number;
  /** Each client's highest executed seqno. */
  readonly highest: PersistentMap<EndPoint, number>;
  /** The replies in the order of execution, from 1. */
  readonly replies: PersistentMap<number, Command>;
}

/** One step executes one request. */
export interface Execution extends Command {
  readonly index: number;
  readonly timeMs: number;
}

export const machineService = <A>(
  name: string,
  machine: Executable<A>,
  nodes: readonly EndPoint[],
): Service<MachineSpec<A>, Execution, MachineMessage> => ({
  name,
  init: { app: machine.initial, time: 0, index: 0, highest: PersistentMap.empty(), replies: PersistentMap.empty() },
  next: (s, { client, seqno, body, index, timeMs }) => {
    if (seqno <= (s.highest.get(client) ?? -1) || index <= s.index) return O.none;
    const limits = machine.serviceLimits;
    if (limits !== undefined && client === versionSource) {
      const usage = limits.configured(s.usage, s.app, seqno);
      return O.some({ ...s, index, ...(usage && { usage }) });
    }
    const time = Math.max(s.time, timeMs);
    const limited = s.usage && limits?.apply(s.usage, s.app, body, time);
    const { state: app, reply } = limited ?? machine.apply(s.app, body, time);
    const replies = s.replies.set(s.replies.size + 1, { client, seqno, body: reply });
    return O.some({
      app,
      time,
      index,
      highest: s.highest.set(client, seqno),
      replies,
      ...(limited && { usage: limited.usage }),
    });
  },
  justifies: ({ replies }, { source, target, message }) => {
    if (message.tag !== 'reply' || !nodes.includes(source)) return holds;
    const reply = replies.get(message.count);
    return reply?.client === target && reply.seqno === message.seqno && equalBytes(reply.body, message.body)
      ? holds
      : violated('REPLY_UNJUSTIFIED', "a reply is the machine's reply to that request", { target, ...message });
  },
  asked: ({ client, seqno, body }, sent) =>
    nodes.some((target) => sent.has({ source: client, target, message: { tag: 'request', seqno, body } }))
      ? holds
      : violated('EXECUTED_UNASKED', 'every executed request was sent by a client', { client, seqno }),
});
