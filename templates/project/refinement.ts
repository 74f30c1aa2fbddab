/** Connects the host to the protocol. This is the only file that imports both. */
import { type Component, type EndPoint, table } from 'ironkeel/refinement';
import { TicketHost } from './host.js';
import type { Node, Ring } from './protocol.js';

export const createHost = ({ nodes }: Ring, me: EndPoint): TicketHost => new TicketHost(nodes, me);

/** The abstraction function: each component pairs a part of the host's state with a part of the protocol's state. */
export const components: readonly Component<TicketHost, Node>[] = [
  { kind: 'whole', name: 'me', host: (h) => h.me, protocol: (s) => s.me },
  { kind: 'whole', name: 'nodes', host: (h) => h.nodes, protocol: (s) => s.nodes },
  { kind: 'whole', name: 'highest', host: (h) => h.highest, protocol: (s) => s.highest },
  table(
    'given',
    (h) => h.given,
    (s) => s.given,
  ),
];

/** The inverse of the abstraction function: loads the recovered protocol state into a new host after a restart. */
export const restore = (host: TicketHost, { highest, given }: Node): void => {
  host.highest = highest;
  for (const [client, last] of given) host.given.set(client, last);
};
