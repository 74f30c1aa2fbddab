/** The protocol of one node, which is both a candidate and a voter. */
import { actionsOf, type EndPoint, protocolOf } from 'ironkeel/protocol';
import type { Message } from './messages.js';

export interface Constants {
  readonly nodes: readonly EndPoint[];
}

/** The node's latest candidacy, and the request that started it. */
export interface Bid {
  readonly term: number;
  readonly client: EndPoint;
  readonly seqno: number;
  readonly voters: readonly EndPoint[];
}

export interface Node extends Constants {
  readonly me: EndPoint;
  /** The highest term in which this node has voted. */
  readonly voted: number;
  readonly bid: Bid | null;
}

const { on } = actionsOf<Node, Message>();

export const electionProtocol = protocolOf(
  'election',
  ({ nodes }: Constants, me: EndPoint): Node => ({ me, nodes, voted: 0, bid: null }),
  {
    stand: on('elect', (s, { source: client, message: { seqno } }) => {
      const term = Math.max(s.voted, s.bid?.term ?? 0) + 1;
      const sends = s.nodes.map((target) => ({ source: s.me, target, message: { tag: 'solicit', term } as const }));
      return { state: { ...s, bid: { term, client, seqno, voters: [] } }, sends };
    }),
    cast: on('solicit', (s, { source, message: { term } }) => {
      if (!s.nodes.includes(source) || term <= s.voted) return undefined;
      const vote = { source: s.me, target: source, message: { tag: 'vote', term } } as const;
      return { state: { ...s, voted: term }, sends: [vote] };
    }),
    count: on('vote', (s, { source, message: { term } }) => {
      if (!s.nodes.includes(source) || s.bid?.term !== term || s.bid.voters.includes(source)) return undefined;
      const { client, seqno, voters } = s.bid;
      const state = { ...s, bid: { ...s.bid, voters: [...voters, source] } };
      const won = { source: s.me, target: client, message: { tag: 'won', term, seqno } } as const;
      return { state, sends: voters.length === Math.floor(s.nodes.length / 2) ? [won] : [] };
    }),
  },
);
