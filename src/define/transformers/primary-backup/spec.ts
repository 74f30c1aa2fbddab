/** What clients may rely on: one state machine, which executes each request at most once. Trusted: read it. */
import { PersistentMap } from '../../../protocol/maps/persistent-map.js';
import { equalBytes } from '../../../spec/bytes.js';
import { holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { O } from '../../../spec/prelude.js';
import type { Service } from '../../../spec/service.js';
import type { StateMachine } from '../state-machine.js';
import { type Copy, copyAfter } from './copy.js';
import type { Entry, PairMessage } from './messages.js';

/** The single copy of the machine. */
export interface PairSpec<A> extends Copy<A> {
  /** Each client's highest executed seqno. */
  readonly highest: PersistentMap<EndPoint, number>;
  /** By position, from 1. */
  readonly replies: PersistentMap<number, Omit<Entry, 'timeMs'>>;
}

/** One step executes one request. */
export const pairService = <A>(
  machine: StateMachine<A>,
  primary: EndPoint,
): Service<PairSpec<A>, Entry, PairMessage> => ({
  name: machine.name,
  init: { machine: machine.initial, highest: PersistentMap.empty(), replies: PersistentMap.empty() },
  next: ({ highest, replies, ...before }, entry) => {
    const { client, seqno } = entry;
    if (seqno <= (highest.get(client) ?? -1)) return O.none;
    const [copy, reply] = copyAfter(machine, before, entry);
    if (reply === undefined) return O.some({ ...copy, highest, replies });
    return O.some({
      ...copy,
      highest: highest.set(client, seqno),
      replies: replies.set(replies.size + 1, { client, seqno, body: reply }),
    });
  },
  justifies: ({ replies }, { source, target, message }) => {
    if (source !== primary || message.tag !== 'reply') return holds;
    const reply = replies.get(message.index);
    return reply?.client === target && reply.seqno === message.seqno && equalBytes(reply.body, message.body)
      ? holds
      : violated('REPLY_UNJUSTIFIED', "a reply is the machine's reply to that request", { target, ...message });
  },
  asked: ({ client, seqno, body }, sent) =>
    sent.has({ source: client, target: primary, message: { tag: 'request', seqno, body } })
      ? holds
      : violated('EXECUTED_UNASKED', 'every executed request was sent by a client', { client, seqno }),
});
