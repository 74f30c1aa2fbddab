/**
 * The protocol of one node, primary or backup (README.md, "Actions"), after Verdi's primary-backup transformer (PLDI
 * 2015).
 */
import { actionsOf, uncheckedProtocolOf } from '../../src/protocol/actions.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';
import type { Successor } from '../../src/protocol/protocol.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { add, successor } from '../../src/spec/nat.js';
import type { Packet } from '../../src/spec/packet.js';
import type { Configuration } from './configuration.js';
import type { CounterMessage } from './messages.js';

export interface Node {
  readonly me: EndPoint;
  readonly constants: Configuration;
  readonly count: number;
  /** By client its last executed increment. */
  readonly last: PersistentMap<EndPoint, { readonly seqno: number; readonly count: number }>;
  /** The request on its way to the backup. */
  readonly pending: { readonly client: EndPoint; readonly seqno: number; readonly resendAtMs: number } | undefined;
}

const isPrimary = (s: Node): boolean => s.me === s.constants.nodes[0];
const to = (s: Node, target: EndPoint, message: CounterMessage): Packet<CounterMessage> => ({
  source: s.me,
  target,
  message,
});

const executed = (s: Node, client: EndPoint, seqno: number): Node => {
  const count = successor(s.count);
  return { ...s, count, last: s.last.set(client, { seqno, count }) };
};

const replicating = (s: Node, client: EndPoint, seqno: number, nowMs: number): Successor<Node, CounterMessage> => {
  const pending = { client, seqno, resendAtMs: add(nowMs, s.constants.parameters.resendMs) };
  const message = { tag: 'replicate', count: successor(s.count), client, seqno } as const;
  return { state: { ...s, pending }, sends: [to(s, s.constants.nodes[1] as EndPoint, message)] };
};

const { on, onAt, at } = actionsOf<Node, CounterMessage>();

export const counterProtocol = uncheckedProtocolOf(
  'primary-backup',
  (constants: Configuration, me: EndPoint): Node => ({
    me,
    constants,
    count: 0,
    last: PersistentMap.empty(),
    pending: undefined,
  }),
  {
    propose: onAt('increment', (s, { source, message: { seqno } }, nowMs) =>
      isPrimary(s) && s.pending === undefined && seqno > (s.last.get(source)?.seqno ?? -1)
        ? replicating(s, source, seqno, nowMs)
        : undefined,
    ),
    answerAgain: on('increment', (s, { source, message }) => {
      const last = s.last.get(source);
      return isPrimary(s) && last?.seqno === message.seqno
        ? { state: s, sends: [to(s, source, { tag: 'incremented', ...last })] }
        : undefined;
    }),
    answerRead: on('read', (s, { source, message: { seqno } }) =>
      isPrimary(s) ? { state: s, sends: [to(s, source, { tag: 'value', seqno, count: s.count })] } : undefined,
    ),
    resend: at(
      ({ pending }) => pending?.resendAtMs ?? Infinity,
      (s, nowMs) => s.pending && replicating(s, s.pending.client, s.pending.seqno, nowMs),
    ),
    commit: on('replicated', (s, { source, message }) => {
      if (source !== s.constants.nodes[1] || s.pending === undefined || message.count !== s.count + 1) return undefined;
      const { client, seqno } = s.pending;
      const state = { ...executed(s, client, seqno), pending: undefined };
      return { state, sends: [to(s, client, { tag: 'incremented', seqno, count: state.count })] };
    }),
    store: on('replicate', (s, { source, message }) => {
      if (isPrimary(s) || source !== s.constants.nodes[0] || message.count !== s.count + 1) return undefined;
      const state = executed(s, message.client, message.seqno);
      return { state, sends: [to(s, source, { tag: 'replicated', count: state.count })] };
    }),
    confirmAgain: on('replicate', (s, { source, message: { count } }) =>
      !isPrimary(s) && source === s.constants.nodes[0] && count === s.count
        ? { state: s, sends: [to(s, source, { tag: 'replicated', count })] }
        : undefined,
    ),
  },
);
