/** Single-decree Paxos. It has no timers, because a client's retry starts a new ballot. */
import { joinSchemas, messagesOf, S, type TypeOf } from 'ironkeel';
import { actionsOf, type EndPoint, protocolOf } from 'ironkeel/protocol';
import { api, value } from './api.js';

const round = { request: S.struct({ client: S.endPoint, seqno: S.nat, value }), bal: S.nat };
export const schema = joinSchemas(
  api.messages,
  messagesOf({
    prepare: round,
    promise: { ...round, vbal: S.nat, vval: S.nullable(value) },
    proposal: { ...round, val: value },
    vote: { ...round, val: value },
  }),
);
type Message = TypeOf<typeof schema>;
type Received<Tag> = readonly (Extract<Message, { tag: Tag }> & { from: EndPoint })[];

const init = ({ nodes }: { nodes: readonly EndPoint[] }, me: EndPoint) => ({
  me,
  nodes,
  promised: 0,
  voteBal: 0,
  voteVal: null as string | null,
  ballot: 0,
  offered: 0,
  promises: [] as Received<'promise'>,
  votes: [] as Received<'vote'>,
});
type Node = ReturnType<typeof init>;

const send = (state: Node, targets: readonly EndPoint[], message: Message) => ({
  state,
  sends: targets.map((target) => ({ source: state.me, target, message })),
});
const { on } = actionsOf<Node, Message>();

export const protocol = protocolOf('register', init, {
  prepare: on('propose', (s, { source: client, message: { seqno, value } }) => {
    const bal =
      (Math.floor(Math.max(s.ballot, s.promised) / s.nodes.length) + 1) * s.nodes.length + s.nodes.indexOf(s.me);
    return send({ ...s, ballot: bal, promises: [], votes: [] }, s.nodes, {
      tag: 'prepare',
      request: { client, seqno, value },
      bal,
    });
  }),
  promise: on('prepare', (s, { source, message: m }) => {
    if (!s.nodes.includes(source) || m.bal <= s.promised) return undefined;
    return send({ ...s, promised: m.bal }, [source], { ...m, tag: 'promise', vbal: s.voteBal, vval: s.voteVal });
  }),
  offer: on('promise', (s, { source: from, message: m }) => {
    if (!s.nodes.includes(from) || m.bal !== s.ballot || m.bal <= s.offered) return undefined;
    const promises = [...s.promises.filter((p) => p.from !== from), { ...m, from }];
    if (2 * promises.length <= s.nodes.length) return { state: { ...s, promises }, sends: [] };
    const val = promises.reduce((a, b) => (b.vbal > a.vbal ? b : a)).vval ?? m.request.value;
    return send({ ...s, promises, offered: m.bal }, s.nodes, { tag: 'proposal', request: m.request, bal: m.bal, val });
  }),
  vote: on('proposal', (s, { source, message: m }) => {
    if (!s.nodes.includes(source) || m.bal < s.promised) return undefined;
    return send({ ...s, promised: m.bal, voteBal: m.bal, voteVal: m.val }, [source], { ...m, tag: 'vote' });
  }),
  decide: on('vote', (s, { source: from, message: m }) => {
    if (!s.nodes.includes(from) || m.bal !== s.ballot) return undefined;
    const votes = [...s.votes.filter((v) => v.from !== from), { ...m, from }];
    if (2 * votes.length <= s.nodes.length) return { state: { ...s, votes }, sends: [] };
    return send({ ...s, votes }, [m.request.client], { tag: 'proposeReply', seqno: m.request.seqno, result: m.val });
  }),
});
