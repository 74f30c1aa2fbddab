/** The spec, for the simulator: each term has one winner. */
import { type EndPoint, holds, O, type Packet, violated } from 'ironkeel/protocol';
import type { ClusterModel } from 'ironkeel/refinement';
import type { Message } from './messages.js';
import type { Constants, Node } from './protocol.js';

/** By term. */
type Winners = Readonly<Record<number, EndPoint>>;

/** A step of the spec: `node` wins `term` for the request `seqno` of `client`. */
export interface Win {
  readonly node: EndPoint;
  readonly term: number;
  readonly client: EndPoint;
  readonly seqno: number;
}

export const electionCluster = ({ nodes }: Constants): ClusterModel<Node, Message, object, Winners, Win> => {
  const winsIn = (packets: Iterable<Packet<Message>>): Win[] =>
    [...packets].flatMap(({ source: node, target: client, message: m }) =>
      m.tag === 'won' && nodes.includes(node) ? [{ node, term: m.term, client, seqno: m.seqno }] : [],
    );
  return {
    history: () => ({}),
    remember: () => undefined,
    invariants: [],
    refinement: {
      service: {
        name: 'election',
        init: {},
        next: (winners, { node, term }) => (term in winners ? O.none : O.some({ ...winners, [term]: node })),
        justifies: (winners, packet) =>
          winsIn([packet]).every(({ node, term }) => winners[term] === node)
            ? holds
            : violated('NOT_THE_WINNER', 'only the winner announces a term', { packet }),
        asked: ({ node, client, seqno }, sent) =>
          sent.has({ source: client, target: node, message: { tag: 'elect', seqno } })
            ? holds
            : violated('ELECTION_UNASKED', 'a client requested every election', { client, seqno }),
      },
      steps: (_, { sends }) => winsIn(sends),
      abstract: ({ sent }) => Object.fromEntries(winsIn(sent.tagged('won')).map(({ node, term }) => [term, node])),
    },
  };
};
