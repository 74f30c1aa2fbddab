/** The protocol of a primary or a backup (README.md, "Actions"). */
import { type ActionProtocol, type ActionStep, actionsOf, uncheckedProtocolOf } from '../../protocol/actions.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import type { Successor } from '../../protocol/protocol.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { add, successor } from '../../spec/nat.js';
import type { Packet } from '../../spec/packet.js';
import type { StateMachine } from '../state-machine.js';
import { type Copy, copyAfter } from './copy.js';
import type { Entry, PairConstants, PairMessage, Reply } from './messages.js';

/** One node. `A` is the machine's state. */
export interface PairNode<A> extends Copy<A> {
  readonly me: EndPoint;
  readonly constants: PairConstants;
  readonly count: number;
  /** How many of the `count` entries were inputs of the runtime. Replies do not number those. */
  readonly inputs?: number;
  readonly timeMs: number;
  readonly last: PersistentMap<EndPoint, Reply>;
  /** The head is at the backup, or on its way there. */
  readonly queue: readonly Entry[];
  readonly resendAtMs: number;
}

const primaryOf = <A>(s: PairNode<A>): EndPoint => s.constants.nodes[0] as EndPoint;
const backupOf = <A>(s: PairNode<A>): EndPoint => s.constants.nodes[1] as EndPoint;

const to = <A>(s: PairNode<A>, target: EndPoint, message: PairMessage): Packet<PairMessage> => ({
  source: s.me,
  target,
  message,
});

/** Sends the head of the queue, if there is one. */
const replicating = <A>(s: PairNode<A>, nowMs: number): Successor<PairNode<A>, PairMessage> => {
  const [entry] = s.queue;
  if (entry === undefined) return { state: s, sends: [] };
  return {
    state: { ...s, resendAtMs: add(nowMs, s.constants.parameters.resendMs) },
    sends: [to(s, backupOf(s), { tag: 'replicate', index: successor(s.count), entry })],
  };
};

const applied = <A>(machine: StateMachine<A>, s: PairNode<A>, entry: Entry): PairNode<A> => {
  const { client, seqno, timeMs } = entry;
  const [copy, reply] = copyAfter(machine, s, entry);
  const count = successor(s.count);
  const { inputs = 0 } = s;
  if (reply === undefined) return { ...s, ...copy, count, timeMs, inputs: successor(inputs) };
  const last = s.last.set(client, { tag: 'reply', seqno, index: count - inputs, body: reply });
  return { ...s, ...copy, count, timeMs, last };
};

export const pairProtocol = <A>(
  machine: StateMachine<A>,
): ActionProtocol<PairConstants, PairNode<A>, PairMessage, ActionStep<PairMessage>> => {
  const { on, onAt, at } = actionsOf<PairNode<A>, PairMessage>();
  const init = (constants: PairConstants, me: EndPoint): PairNode<A> => ({
    me,
    constants,
    machine: machine.initial,
    count: 0,
    timeMs: 0,
    last: PersistentMap.empty(),
    queue: [],
    resendAtMs: 0,
  });
  const confirming = (state: PairNode<A>): Successor<PairNode<A>, PairMessage> => ({
    state,
    sends: [to(state, primaryOf(state), { tag: 'replicated', index: state.count })],
  });
  return uncheckedProtocolOf(`${machine.name}-primary-backup`, init, {
    enqueue: onAt('request', (s, { source: client, message: { seqno, body } }, nowMs) => {
      const newest = s.queue.findLast((entry) => entry.client === client) ?? s.last.get(client);
      if (s.me !== primaryOf(s) || seqno <= (newest?.seqno ?? -1)) return undefined;
      if (s.queue.length >= s.constants.parameters.queueMax) return undefined;
      const timeMs = Math.max(nowMs, s.queue.at(-1)?.timeMs ?? s.timeMs);
      const state = { ...s, queue: [...s.queue, { client, seqno, body, timeMs }] };
      return s.queue.length === 0 ? replicating(state, nowMs) : { state, sends: [] };
    }),
    replyAgain: on('request', (s, { source, message }) => {
      const last = s.last.get(source);
      return s.me === primaryOf(s) && last?.seqno === message.seqno
        ? { state: s, sends: [to(s, source, last)] }
        : undefined;
    }),
    resend: at((s) => (s.queue.length === 0 ? Infinity : s.resendAtMs), replicating),
    commit: onAt('replicated', (s, { source, message }, nowMs) => {
      const [entry, ...queue] = s.queue;
      if (entry === undefined || source !== backupOf(s) || message.index !== s.count + 1) return undefined;
      const { state, sends } = replicating({ ...applied(machine, s, entry), queue }, nowMs);
      const reply = state.last.get(entry.client);
      return { state, sends: reply === undefined ? sends : [to(s, entry.client, reply), ...sends] };
    }),
    store: on('replicate', (s, { source, message: { index, entry } }) =>
      s.me === backupOf(s) && source === primaryOf(s) && index === s.count + 1
        ? confirming(applied(machine, s, entry))
        : undefined,
    ),
    confirmAgain: on('replicate', (s, { source, message: { index } }) =>
      s.me === backupOf(s) && source === primaryOf(s) && index === s.count ? confirming(s) : undefined,
    ),
  }) as never;
};
