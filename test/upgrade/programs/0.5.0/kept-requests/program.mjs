import { S, service } from 'ironkeel';

const first = service({
  name: 'stock',
  init: { count: 0 },
  requests: {
    add: {
      args: { items: S.optional(S.int(1, 9), 1) },
      apply: (stock, { items }) => [{ ...stock, count: Math.min(1000, stock.count + items) }, 'ok'],
    },
    count: { returns: S.nat, read: ({ count }) => count },
  },
});

const migrate = (stock) => ({ ...stock, sold: 0 });

export default service({
  name: 'stock',
  init: migrate(first.init),
  upgrade: { from: first, migrate, keep: ['add', 'count'] },
  requests: {
    sell: {
      returns: S.nat,
      apply: ({ count, sold }) => [{ count: Math.max(0, count - 1), sold: Math.min(1000, sold + 1) }, sold],
    },
  },
});
