/** A lease, after Gray and Cheriton (SOSP 1989). README.md has the commands. */
import { defineSystem } from 'ironkeel';
import type { EndPoint } from 'ironkeel/protocol';
import type { ServiceRefinement } from 'ironkeel/refinement';
import { type Constants, type Message, messages } from './messages.js';
import { type Node, protocol } from './protocol.js';
import { leaseService } from './spec.js';

const refinementOf = (grantor: EndPoint): ServiceRefinement<Node, Message, null, readonly EndPoint[], EndPoint> => ({
  service: leaseService(grantor),
  steps: (_, { before, after }) => (after?.owner && after.token !== before?.token ? [after.owner] : []),
  abstract: ({ sent }) => {
    const owners: EndPoint[] = [];
    for (const { target, message } of sent.from(grantor))
      if (message.tag === 'grant') owners[message.token - 1] = target;
    return owners;
  },
});

export const lease = defineSystem({
  nodes: [3, 5],
  parameters: {
    leaseMs: [400, 200, 5000, 'The length of a lease'],
    retryMs: [25, 10, 100, 'The time between two requests of a worker'],
  },
  protocol,
  schema: messages,
  fixed: ['nodes', 'parameters', 'me', 'grantor'],
  host: () => import('./host.js'),
  cluster: ({ nodes }: Constants) => ({ refinement: refinementOf(nodes[0] as EndPoint) }),
  clocks: { driftMax: 0.1 },
  timedInvariants: {
    'two holders never overlap': (nodes, { clockOf }) =>
      [...nodes].filter(([node, state]) => clockOf(node) < state.heldUntilMs).length <= 1,
  },
  eventually: {
    'a worker has the latest token': (nodes) =>
      [...nodes.values()].some(({ owner, token }) => owner !== null && nodes.get(owner)?.token === token),
  },
});
