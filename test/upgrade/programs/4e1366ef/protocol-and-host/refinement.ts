/** How the host code is tied to the protocol. The only file that knows both. */
import { type Component, type EndPoint, table } from 'ironkeel/refinement';
import { TicketHost } from './host.js';
import type { Node, Ring } from './protocol.js';

export const createHost = ({ nodes }: Ring, me: EndPoint): TicketHost => new TicketHost(nodes, me);

/** The state of the protocol that a host stands for, part by part. */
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

/** The inverse, for a node that comes back. */
export const restore = (host: TicketHost, { highest, given }: Node): void => {
  host.highest = highest;
  for (const [client, last] of given) host.given.set(client, last);
};
