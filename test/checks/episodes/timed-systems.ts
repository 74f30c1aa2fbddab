/** Small systems whose mistakes need time or a healed network. Fixtures replay on them. */
import { messagesOf, S } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

/** The first node grants leases, which the others trust for `trustMs`. The states hold only the start of a lease. */
export const lender = (trustMs: number, countsFrom: 'request' | 'grant' = 'request') =>
  handlers({
    name: 'lender',
    nodes: [3, 3],
    clocks: { driftMax: 0.01 },
    parameters: { leaseMs: [1000, 1000, 1000, 'The length of a lease'] },
    messages: messagesOf({ ask: { sent: S.nat }, grant: { sent: S.nat } }),
    init: () => ({ granted: -1000, held: -1000 }),
    onStart: (s, { me, nodes, setTimeout }) => {
      if (me !== nodes[0]) setTimeout(0);
      return s;
    },
    onTimeout: (s, { me, nodes: [first = me], nowMs, send, setTimeout }) => {
      send(first, { tag: 'ask', sent: nowMs });
      setTimeout(370);
      return s;
    },
    onMessage: (s, { tag, sent }, source, { nowMs, send, parameters }) => {
      if (tag === 'grant') return { ...s, held: countsFrom === 'request' ? sent : nowMs };
      if (nowMs <= s.granted + parameters.leaseMs) return undefined;
      send(source, { tag: 'grant', sent });
      return { ...s, granted: nowMs };
    },
    timedInvariants: {
      'one holder': (nodes, { clockOf }) =>
        [...nodes].filter(([node, s]) => clockOf(node) < s.held + trustMs).length < 2,
    },
  });

/** Each node greets the others once, and again every `periodMs` if that is given. */
export const greeter = (periodMs?: number, parts: object = {}) =>
  handlers({
    name: 'greeter',
    nodes: [3, 3],
    messages: messagesOf({ hello: {} }),
    init: ({ me }) => [me],
    onStart: (known, { broadcast, setTimeout }) => {
      broadcast({ tag: 'hello' });
      if (periodMs !== undefined) setTimeout(periodMs);
      return known;
    },
    onTimeout: (known, { broadcast, setTimeout }) => {
      broadcast({ tag: 'hello' });
      setTimeout(periodMs ?? 0);
      return known;
    },
    onMessage: (known, _, source) => (known.includes(source) ? undefined : [...known, source]),
    eventually: { acquainted: (nodes) => [...nodes.values()].every(({ length }) => length === 3) },
    ...parts,
  });
