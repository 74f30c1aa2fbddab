/** The link: it translates the protocol's packets to those of Election.tla. */
import type { EndPoint, MonitorLink } from 'ironkeel/refinement';
import type { LinkTypes } from 'ironkeel/tla';
import { compiled } from './compiled.js';
import { electionProtocol } from './protocol.js';

export const electionMonitor: MonitorLink<LinkTypes<typeof electionProtocol>> = {
  protocol: electionProtocol,
  module: compiled,
  node: (me) => me,
  constants: ({ constants: { nodes } }) => ({
    Nodes: (node: EndPoint) => nodes.includes(node),
    // The proof assumes that any two quorums intersect. The simulator checks that.
    Quorums: { within: (test: (node: EndPoint) => boolean) => 2 * nodes.filter(test).length > nodes.length },
  }),
  packet: ({ source, target, message: m }, linked) => {
    // Only a node has a monitor that checked the packet when it was sent.
    if (!linked.constants.nodes.includes(source)) return;
    if (m.tag === 'vote') linked.carry('votes', { voter: source, candidate: target, term: m.term });
    if (m.tag === 'won') linked.carry('wins', { node: source, term: m.term });
  },
  waitsForDisk: () => true,
  adopt: ({ me, voted, bid }) => ({
    voted,
    tally: bid?.voters.map((voter) => ({ voter, candidate: me, term: bid.term })) ?? [],
  }),
};
