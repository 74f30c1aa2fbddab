/** The link: it translates the protocol's packets to those of Booking.tla. It is trusted, so keep it short. */
import type { EndPoint, MonitorLink } from 'ironkeel/refinement';
import type { LinkTypes } from 'ironkeel/tla';
import { compiled } from './compiled.js';
import { protocol } from './protocol.js';

type Channels = {
  votes: { voter: EndPoint; seat: number; guest: string };
  tickets: { seat: number; guest: string };
};

type Variables = {
  voted: ReadonlyMap<number, readonly string[]>;
  tally: ReadonlyMap<number, readonly Channels['votes'][]>;
};

export const monitor: MonitorLink<LinkTypes<typeof protocol>> = {
  protocol,
  module: compiled,
  node: (me) => me,
  // These must satisfy the module's assumptions. The simulator checks those that it can evaluate.
  constants: ({ constants: { nodes } }) => ({
    Nodes: (node: EndPoint) => nodes.includes(node),
    Guests: (guest: unknown) => typeof guest === 'string',
    Quorums: { within: (test: (node: EndPoint) => boolean) => 2 * nodes.filter(test).length > nodes.length },
  }),
  // This runs for each packet that the node sends or receives.
  packet: ({ source, message: m }, linked) => {
    const carry = <C extends keyof Channels>(channel: C, element: Channels[C]) => linked.carry(channel, element);
    // Only a node has a monitor that checked the packet when it was sent.
    if (!linked.constants.nodes.includes(source)) return;
    if (m.tag === 'vote') carry('votes', { voter: source, seat: m.request.seat, guest: m.guest });
    if (m.tag === 'bookReply') carry('tickets', { seat: m.result.seat, guest: m.result.guest });
  },
  // The variables of a node in this state, for a monitor that has not seen its past.
  adopt: ({ voted, tally }): Variables => ({
    voted: new Map(Array.from(voted, ([seat, guest]) => [seat, [guest]])),
    tally: new Map(Array.from(tally, ([seat, votes]) => [seat, votes.map((vote) => ({ ...vote, seat }))])),
  }),
};
