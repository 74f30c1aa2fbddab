/** An election with a proof that each node checks at run time. README.md has the commands. */
import { checkedBy, defineSystem, membersOf, networks } from 'ironkeel';
import type { LinkTypes } from 'ironkeel/tla';
import { electionSchema } from './messages.js';
import { electionMonitor } from './monitor.js';
import { electionProtocol } from './protocol.js';
import { electionCluster } from './spec.js';

export const election = defineSystem({
  ...membersOf({}, [3, 7]),
  protocol: electionProtocol,
  schema: electionSchema,
  fixed: ['me', 'nodes'],
  host: () => import('./refinement.js'),
  cluster: electionCluster,
  monitor: electionMonitor,
  proofs: async () => {
    const { provedModule } = await import('ironkeel/tla');
    const file = new URL('Election.tla', import.meta.url);
    return [provedModule<LinkTypes<typeof electionProtocol>>(file, { invariant: 'Inv', safety: 'OneWinner' })];
  },
  asks: ['elect'],
  clients: ({ nodes }) => ({
    targets: nodes,
    request: (_, seqno) => ({ tag: 'elect', seqno }) as const,
    answer: (_, seqno, m) => (m.tag === 'won' && m.seqno === seqno ? m.term : undefined),
    // Terms are unique, but a later request may get a lower one, so the replies are not linearizable.
    ...checkedBy('none'),
    call: ({ message }) => (message.tag === 'elect' ? { op: 'elect', args: [] } : undefined),
  }),
  simulation: { nodes: [3, 5], parameters: () => ({}), liveUnder: networks },
});
