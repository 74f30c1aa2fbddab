/** Version 1 of tally: every entry adds 1. */
import {
  actionsOf,
  defineSystem,
  E,
  type EndPoint,
  type Packet,
  PersistentMap,
  protocolOf,
  schema,
} from '../../../src/index.js';
import { type BaseMessage, type Constants, commonParts, isLeader, modelWith } from './shared.js';

export interface StateV1 {
  readonly me: EndPoint;
  readonly constants: Constants;
  /** Entries applied. */
  readonly position: number;
  readonly count: number;
  /** By client, its last request. */
  readonly seqnos: PersistentMap<EndPoint, number>;
  /** By node, the entries that it has acknowledged. */
  readonly acked: readonly number[];
  readonly resendAtMs: number;
}

const messages = schema<BaseMessage>((S) =>
  S.sum('tag')({
    add: S.struct({ tag: S.literal('add'), seqno: S.nat }),
    added: S.struct({ tag: S.literal('added'), seqno: S.nat, total: S.nat }),
    append: S.struct({ tag: S.literal('append'), position: S.nat }),
    ack: S.struct({ tag: S.literal('ack'), position: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({ tag: S.literal('status'), nonce: S.nat, position: S.nat, total: S.nat }),
  }),
);

const to = (s: StateV1, target: EndPoint, message: BaseMessage): Packet<BaseMessage> => ({
  source: s.me,
  target,
  message,
});

const nextEntries = (s: StateV1): readonly Packet<BaseMessage>[] =>
  s.constants.nodes.flatMap((node, i) => {
    const position = (s.acked[i] ?? 0) + 1;
    return i > 0 && position <= s.position ? [to(s, node, { tag: 'append', position })] : [];
  });

const applied = (s: StateV1): StateV1 => ({ ...s, position: s.position + 1, count: s.count + 1 });

const { on, at } = actionsOf<StateV1, BaseMessage>();

const protocol = protocolOf(
  'tally',
  (constants: Constants, me: EndPoint): StateV1 => ({
    me,
    constants,
    position: 0,
    count: 0,
    seqnos: PersistentMap.empty(),
    acked: constants.nodes.map(() => 0),
    resendAtMs: 0,
  }),
  {
    add: on('add', (s, { source, message: { seqno } }) => {
      if (!isLeader(s)) return undefined;
      const state = s.seqnos.get(source) === seqno ? s : { ...applied(s), seqnos: s.seqnos.set(source, seqno) };
      return { state, sends: [to(s, source, { tag: 'added', seqno, total: state.count })] };
    }),
    append: on('append', (s, { source, message }) => {
      if (source !== s.constants.nodes[0]) return undefined;
      const state = message.position === s.position + 1 ? applied(s) : s;
      return { state, sends: [to(s, source, { tag: 'ack', position: state.position })] };
    }),
    ack: on('ack', (s, { source, message }) => {
      const i = s.constants.nodes.indexOf(source);
      return i > 0 ? { state: { ...s, acked: s.acked.with(i, message.position) }, sends: [] } : undefined;
    }),
    status: on('statusRequest', (s, { source, message: { nonce } }) => ({
      state: s,
      sends: [to(s, source, { tag: 'status', nonce, position: s.position, total: s.count })],
    })),
    resend: at(
      (s) => (isLeader(s) && nextEntries(s).length > 0 ? s.resendAtMs : Infinity),
      (s, nowMs) => ({ state: { ...s, resendAtMs: nowMs + s.constants.parameters.resendMs }, sends: nextEntries(s) }),
    ),
  },
);

export const v1 = defineSystem({
  ...commonParts<BaseMessage>(),
  protocol,
  schema: messages,
  fixed: ['me', 'constants'],
  varying: [],
  cluster: () => modelWith<StateV1, BaseMessage>([]),
  snapshots: {
    holds: ({ count }) => `a total of ${count}`,
    restored: (initial, [first]) => E.right({ state: { ...initial, count: first?.state.count ?? 0 } }),
  },
  simulation: { nodes: [3, 3], parameters: () => ({}), liveUnder: [] },
});
