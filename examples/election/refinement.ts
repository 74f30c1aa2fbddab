/** Connects the host to the protocol. */
import type { Component, EndPoint } from 'ironkeel/refinement';
import { ElectionHost } from './host.js';
import type { Constants, Node } from './protocol.js';

export const createHost = ({ nodes }: Constants, me: EndPoint): ElectionHost => new ElectionHost(nodes, me);

export const components: readonly Component<ElectionHost, Node>[] = [
  { kind: 'whole', name: 'me', host: (h) => h.me, protocol: (s) => s.me },
  { kind: 'whole', name: 'nodes', host: (h) => h.nodes, protocol: (s) => s.nodes },
  { kind: 'whole', name: 'voted', host: (h) => h.voted, protocol: (s) => s.voted },
  { kind: 'whole', name: 'bid', host: (h) => h.bid, protocol: (s) => s.bid },
];

export const restore = (host: ElectionHost, { voted, bid }: Node): void => {
  host.voted = voted;
  host.bid = bid && { ...bid, voters: [...bid.voters] };
};
