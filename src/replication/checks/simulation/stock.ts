/** The service on which the evaluator's plants run. It has reads, refusals, timers, one that fails, and a migration. */
import { S } from '../../../network/codec/fields.js';
import type { AnyService } from '../../../services/api.js';
import { service } from '../../../services/service.js';

const first = service({
  name: 'stock',
  init: { items: 0, orders: 0 },
  requests: {
    add: { returns: S.nat, apply: (s) => [{ ...s, items: s.items + 1 }, s.items] },
    take: {
      returns: S.nat,
      apply: (s) => (s.items === 0 ? { error: 'sold out' } : [{ ...s, items: s.items - 1 }, s.items]),
    },
    count: { returns: S.nat, read: ({ items }) => items },
    order: {
      timed: true,
      apply: (s, _, { schedule }) => {
        schedule(`order ${s.orders}`, s.orders % 2 === 0 ? 10 : 400, { tag: 'deliver' });
        return [{ ...s, orders: s.orders + 1 }, 'ok'];
      },
    },
    deliver: {
      apply: (s) => {
        if (s.items % 2 === 1) throw new Error('the bug that version 2 fixes');
        return [{ ...s, items: s.items + 2 }, 'ok'];
      },
    },
  },
});

export const stock: AnyService = service({
  name: 'stock',
  init: { items: 0, orders: 0, deliveries: 0 },
  upgrade: { from: first, migrate: (s) => ({ ...s, deliveries: 0 }), keep: ['add', 'take', 'count', 'order'] },
  requests: {
    deliver: { apply: (s) => [{ ...s, items: s.items + 2, deliveries: s.deliveries + 1 }, 'ok'] },
  },
});

const firstShop = service({
  name: 'shop',
  init: { items: 0, orders: 0 },
  events: { sold: S.nat, refilled: S.nat },
  consumers: ['mail', 'books'],
  retention: { eventsMs: 50, keysMs: 100 },
  requests: {
    add: { apply: (s) => [{ ...s, items: s.items + 1 }, 'ok'] },
    buy: {
      returns: S.nat,
      apply: (s, _, { emit }) => {
        emit('sold', s.orders);
        return s.items === 0 ? { error: 'sold out' } : [{ items: s.items - 1, orders: s.orders + 1 }, s.orders];
      },
    },
    order: { timed: true, apply: (s, _, { schedule }) => [s, schedule('order', 10, { tag: 'refill' }) ?? 'ok'] },
    refill: { internal: true, apply: (s, _, { emit }) => [{ ...s, items: 2 }, emit('refilled', s.items) ?? 'ok'] },
  },
});

/** The service on which the plants of events and idempotency keys run. */
export const shop: AnyService = service({
  name: 'shop',
  init: firstShop.init,
  consumers: ['mail', 'audit'],
  upgrade: { from: firstShop, migrate: (s) => s, keep: ['add', 'buy', 'order', 'refill'] },
  requests: { me: { returns: S.nullable(S.text(64)), read: (_s, _args, { caller }) => caller } },
});
