/** A counter that stays available in a partition (a grow-only CRDT). Try `npx ironkeel check ./examples/likes.ts`. */
import { messagesOf, S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

export const api = service({
  name: 'likes',
  init: 0,
  requests: {
    like: { apply: (total) => [total + 1, 'ok'] },
    total: { returns: S.nat, read: (total) => total },
  },
  linearizable: false,
});

export const likes = handlers({
  name: 'likes',
  nodes: [2, 5],
  api,
  messages: messagesOf({ gossip: { counts: S.list(S.nat, 5) } }),
  // The state holds one count for each node.
  init: ({ nodes }) => nodes.map(() => 0),
  onInput: (counts, input, request, { me, nodes, reply }) => {
    reply(request, input.tag === 'like' ? 'ok' : counts.reduce((sum, count) => sum + count));
    return counts.map((count, i) => (input.tag === 'like' && nodes[i] === me ? count + 1 : count));
  },
  onMessage: (counts, message) => counts.map((count, i) => Math.max(count, message.counts[i] ?? 0)),
  onStart: (counts, { setTimeout }) => {
    setTimeout(0);
    return counts;
  },
  onTimeout: (counts, { broadcast, setTimeout }) => {
    broadcast({ tag: 'gossip', counts });
    setTimeout(100);
    return counts;
  },
  eventually: { 'all nodes have the same counts': (nodes) => new Set([...nodes.values()].map(String)).size === 1 },
});
