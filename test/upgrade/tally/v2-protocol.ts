/**
 * The protocol of tally's version 2. The leader appends a switch entry once all members support the version, and every
 * entry after that one adds 10. The state renames `count` to `sum`, and gains `switchedAt`.
 */
import {
  actionsOf,
  type EndPoint,
  type Packet,
  PersistentMap,
  protocolOf,
  schema,
  versionSource,
} from '../../../src/index.js';
import { type BaseMessage, type Constants, isLeader } from './shared.js';
import type { StateV1 } from './v1.js';

export interface StateV2 extends Omit<StateV1, 'count'> {
  readonly sum: number;
  /** The position of the switch entry; 0 before it is applied. */
  readonly switchedAt: number;
}

export type MessageV2 =
  | BaseMessage
  | { readonly tag: 'upgrade'; readonly version: number }
  | { readonly tag: 'appendSwitch'; readonly position: number };

/** New kinds go last: a kind is encoded by its index. */
export const messages = schema<MessageV2>((S) =>
  S.sum('tag')({
    add: S.struct({ tag: S.literal('add'), seqno: S.nat }),
    added: S.struct({ tag: S.literal('added'), seqno: S.nat, total: S.nat }),
    append: S.struct({ tag: S.literal('append'), position: S.nat }),
    ack: S.struct({ tag: S.literal('ack'), position: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({ tag: S.literal('status'), nonce: S.nat, position: S.nat, total: S.nat }),
    upgrade: S.struct({ tag: S.literal('upgrade'), version: S.nat }),
    appendSwitch: S.struct({ tag: S.literal('appendSwitch'), position: S.nat }),
  }),
);

/** Variants of the protocol. */
export interface Variant {
  /** The leader sends a new entry at once. Peers do not mind, but a WAL of version 1 lacks those packets. */
  readonly eager?: boolean;
  /** Bugs: any sender can trigger the switch; followers switch on their own input; the switch is forgotten. */
  readonly bug?: 'anySource' | 'outsideTheLog' | 'goesBack';
}

const to = (s: StateV2, target: EndPoint, message: MessageV2): Packet<MessageV2> => ({ source: s.me, target, message });

const nextEntries = (s: StateV2): readonly Packet<MessageV2>[] =>
  s.constants.nodes.flatMap((node, i) => {
    const position = (s.acked[i] ?? 0) + 1;
    const tag = position === s.switchedAt ? 'appendSwitch' : 'append';
    return i > 0 && position <= s.position ? [to(s, node, { tag, position })] : [];
  });

const applied = (s: StateV2): StateV2 => ({ ...s, position: s.position + 1, sum: s.sum + (s.switchedAt > 0 ? 10 : 1) });

const switched = (s: StateV2): StateV2 => ({ ...s, position: s.position + 1, switchedAt: s.position + 1 });

const { on, at } = actionsOf<StateV2, MessageV2>();

export const protocolV2 = ({ eager = false, bug }: Variant) =>
  protocolOf(
    'tally',
    (constants: Constants, me: EndPoint): StateV2 => ({
      me,
      constants,
      position: 0,
      sum: 0,
      switchedAt: 0,
      seqnos: PersistentMap.empty(),
      acked: constants.nodes.map(() => 0),
      resendAtMs: 0,
    }),
    {
      add: on('add', (s, { source, message: { seqno } }) => {
        if (!isLeader(s)) return undefined;
        const state = s.seqnos.get(source) === seqno ? s : { ...applied(s), seqnos: s.seqnos.set(source, seqno) };
        const reply = to(s, source, { tag: 'added', seqno, total: state.sum });
        return {
          state: bug === 'goesBack' ? { ...state, switchedAt: 0 } : state,
          sends: eager ? [reply, ...nextEntries(state)] : [reply],
        };
      }),
      upgrade: on('upgrade', (s, { source }) => {
        if ((source !== versionSource && bug !== 'anySource') || s.switchedAt > 0) return undefined;
        if (isLeader(s)) return { state: switched(s), sends: [] };
        return bug === 'outsideTheLog' ? { state: { ...s, switchedAt: s.position + 1 }, sends: [] } : undefined;
      }),
      append: on(['append', 'appendSwitch'], (s, { source, message }) => {
        if (source !== s.constants.nodes[0]) return undefined;
        const apply = message.tag === 'append' ? applied : switched;
        const state = message.position === s.position + 1 ? apply(s) : s;
        return { state, sends: [to(s, source, { tag: 'ack', position: state.position })] };
      }),
      ack: on('ack', (s, { source, message }) => {
        const i = s.constants.nodes.indexOf(source);
        return i > 0 ? { state: { ...s, acked: s.acked.with(i, message.position) }, sends: [] } : undefined;
      }),
      status: on('statusRequest', (s, { source, message: { nonce } }) => ({
        state: s,
        sends: [to(s, source, { tag: 'status', nonce, position: s.position, total: s.sum })],
      })),
      resend: at(
        (s) => (isLeader(s) && nextEntries(s).length > 0 ? s.resendAtMs : Infinity),
        (s, nowMs) => ({ state: { ...s, resendAtMs: nowMs + s.constants.parameters.resendMs }, sends: nextEntries(s) }),
      ),
    },
  );
