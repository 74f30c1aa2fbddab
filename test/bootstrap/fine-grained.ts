/**
 * The birth of a cluster without joined steps: every packet ever sent may be delivered at any time, each by itself, and
 * every number is drawn anew. What it can reach must be what the joined steps of the model can reach.
 */
import { type Cluster, nameOf } from '../../src/checks/bootstrap/cluster.js';
import type { ActionModel } from '../../src/checks/explorer/index.js';
import type { BootstrapMessage } from '../../src/node/bootstrap/messages.js';
import { bootstrapProtocol, type Member, type MemberStep } from '../../src/node/bootstrap/protocol.js';
import { equalValues } from '../../src/refinement/values/index.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { O } from '../../src/spec/prelude.js';
import { members as endPoints } from './members.js';

/** A state of the cluster, packet by packet. */
export interface FineState extends Pick<Cluster, 'members' | 'acted' | 'losses'> {
  readonly sent: readonly Packet<BootstrapMessage>[];
  /** The last number that was drawn for a question or a birth. Lives are counted for each member. */
  readonly drawn: number;
}

/** What is compared: in which life each member is, what it takes part in or why it does not, and who ever took part. */
export const projection = ({ members, acted, losses }: Pick<Cluster, 'members' | 'acted' | 'losses'>): string => {
  const one = (m: Member) => [
    m.life,
    nameOf(m),
    m.refused?.reason,
    m.birth === null && m.refused === null ? m.found : null,
  ];
  return JSON.stringify([losses, members.map(one), acted]);
};

/** Numbers of questions and births, by the order in which members name them, then packets. */
const keyOf = ({ members, sent, acted, losses }: FineState): string => {
  const names = new Map([[0, 0]]);
  const numbered = (n: number): number => names.get(n) ?? names.set(n, names.size).size - 1;
  const parts = members.map((m) => [
    [m.life, numbered(m.question), numbered(m.answered), m.asked.map(numbered), m.heard.map((of) => of?.life), m.found],
    [m.birth === null ? null : [numbered(m.birth.id), m.birth.lives], m.joined, m.begun, m.refused],
  ]);
  const packets = sent.map(({ target, message: m }) => {
    if (m.tag === 'ask') return [target, names.get(m.question) ?? '?', m.life];
    if (m.tag !== 'answer') return [target, m];
    return [target, names.get(m.question) ?? '?', m.life, m.birth && [names.get(m.birth.id) ?? '?', m.birth.lives]];
  });
  return JSON.stringify([losses, acted, parts, [...new Set(packets.map((packet) => JSON.stringify(packet)))].sort()]);
};

/** `packet`: its place among those sent. */
type FineStep =
  | { readonly tag: 'process'; readonly member: number; readonly packet: number }
  | { readonly tag: 'ask' | 'found' | 'begin' | 'forget'; readonly member: number };

/** `size` members with up to `lossesMax` losses of a memory and `drawnMax` numbers for questions and births. */
export const fineGrained = (size: number, lossesMax: number, drawnMax: number): ActionModel<FineState, FineStep> => {
  const cluster = endPoints.slice(0, size);
  const started = (me: EndPoint, life: number, question: number): Member =>
    bootstrapProtocol.init(
      {
        ...{ members: cluster, terms: [], oldest: 1, newest: 1, askPeriodMs: 0, life, birth: null, question },
        ...{ returns: false, forgotten: false },
      },
      me,
    );
  const take = (s: FineState, i: number, step: MemberStep): FineState | undefined => {
    const taken = O.toUndefined(bootstrapProtocol.step(s.members[i] as Member, step));
    if (taken === undefined) return undefined;
    const isNew = (packet: Packet<BootstrapMessage>): boolean => !s.sent.some((one) => equalValues(one, packet));
    const sent = [...s.sent, ...taken.sends.filter(isNew)];
    const act = `${nameOf(taken.state)}:${i}`;
    const acted = taken.state.birth === null || s.acted.includes(act) ? s.acted : [...s.acted, act].sort();
    const drawn = 'drawn' in step && step.drawn !== null ? step.drawn : s.drawn;
    return { ...s, members: s.members.with(i, taken.state), sent, acted, drawn };
  };
  return {
    name: 'the birth of a cluster, packet by packet',
    init: () => [
      { members: cluster.map((me, i) => started(me, 1, i + 1)), sent: [], acted: [], losses: 0, drawn: size },
    ],
    *actions({ members, sent }) {
      for (const member of members.keys()) {
        for (const tag of ['ask', 'found', 'begin', 'forget'] as const) yield { tag, member };
      }
      for (const [packet, { target }] of sent.entries()) {
        yield { tag: 'process', member: cluster.indexOf(target), packet };
      }
    },
    next: (s, action) => {
      const drawn = s.drawn + 1;
      const { tag, member: i } = action;
      if (tag === 'process') {
        const step = { tag, packet: s.sent[action.packet] as Packet<BootstrapMessage> };
        return take(s, i, { ...step, drawn: null }) ?? take(s, i, { ...step, drawn });
      }
      if (tag === 'ask') return take(s, i, { tag, timeMs: 0 });
      if (tag !== 'forget') return take(s, i, tag === 'found' ? { tag, drawn } : { tag });
      const { me, life } = s.members[i] as Member;
      return { ...s, members: s.members.with(i, started(me, life + 1, drawn)), losses: s.losses + 1, drawn };
    },
    key: keyOf,
    within: ({ losses, drawn }) => losses <= lossesMax && drawn <= drawnMax,
    properties: [],
  };
};
