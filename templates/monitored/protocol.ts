/** What a node does, as pure functions. Any node takes requests, and every node votes. */
import { joinSchemas, messagesOf, PersistentMap, S, type TypeOf } from 'ironkeel';
import { actionsOf, type EndPoint, protocolOf } from 'ironkeel/protocol';
import { api, ticket } from './api.js';

/** The messages carry the client's request, so nodes need no timers: a client retries if a packet is lost. */
const request = S.struct({ client: S.endPoint, seqno: S.nat, ...ticket });

/** `api.messages` has `book`, `bookReply` and `refused`. */
export const schema = joinSchemas(
  api.messages,
  messagesOf({ solicit: { request }, vote: { request, guest: ticket.guest } }),
);
type Message = TypeOf<typeof schema>;

export interface Constants {
  readonly nodes: readonly EndPoint[];
}

interface Vote {
  readonly voter: EndPoint;
  readonly seat: number;
  readonly guest: string;
}

export interface Node extends Constants {
  readonly me: EndPoint;
  /** For each seat, the guest that this node has voted for. */
  readonly voted: PersistentMap<number, string>;
  /** For each seat, the votes that this node has received. */
  readonly votes: PersistentMap<number, readonly Vote[]>;
}

const init = ({ nodes }: Constants, me: EndPoint): Node => ({
  me,
  nodes,
  voted: PersistentMap.empty(),
  votes: PersistentMap.empty(),
});

const to = (s: Node, target: EndPoint, message: Message) => ({ source: s.me, target, message });

// `on` takes a packet. `at` and `onAt` also read the clock. An action that returns `undefined` is not enabled.
const { on } = actionsOf<Node, Message>();

export const protocol = protocolOf('NAME', init, {
  ask: on('book', (s, { source: client, message: { seqno, seat, guest } }) => ({
    state: s,
    sends: s.nodes.map((node) => to(s, node, { tag: 'solicit', request: { client, seqno, seat, guest } })),
  })),
  cast: on('solicit', (s, { source, message: { request } }) => {
    if (!s.nodes.includes(source)) return undefined;
    const guest = s.voted.get(request.seat) ?? request.guest;
    const state = { ...s, voted: s.voted.set(request.seat, guest) };
    return { state, sends: [to(s, source, { tag: 'vote', request, guest })] };
  }),
  count: on('vote', (s, { source: voter, message }) => {
    if (!s.nodes.includes(voter)) return undefined;
    const { client, seqno, seat, guest } = message.request;
    const others = (s.votes.get(seat) ?? []).filter((vote) => vote.voter !== voter);
    const votes = [...others, { voter, seat, guest: message.guest }];
    const state = { ...s, votes: s.votes.set(seat, votes) };
    const inFavor = votes.filter((vote) => vote.guest === guest).length;
    if (2 * inFavor > s.nodes.length)
      return { state, sends: [to(s, client, { tag: 'bookReply', seqno, result: { seat, guest } })] };
    // Votes are final, so this guest can never get a majority.
    if (2 * (votes.length - inFavor) >= s.nodes.length)
      return { state, sends: [to(s, client, { tag: 'refused', seqno, error: 'unavailable' })] };
    return { state, sends: [] };
  }),
});
