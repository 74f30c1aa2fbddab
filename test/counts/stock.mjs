/** A service with everything that can grow: two kinds of maps, timers and events. */
import { OrderedMap, PersistentMap, S, service } from 'ironkeel';

const yearMs = 365 * 86_400_000;
const id = S.nat;

const restock = ({ items, sorted }, { id }) => {
  const count = (items.get(`item ${id}`)?.count ?? 0) + 1;
  return [{ items: items.set(`item ${id}`, { count }), sorted: sorted.set(`item ${id}`, count) }, count];
};

export default service({
  name: 'stock',
  init: { items: PersistentMap.empty(), sorted: OrderedMap.empty() },
  events: { changed: S.nat },
  consumers: ['mail'],
  requests: {
    // One item in ten also gets a sorted entry, a pending timer and an event.
    fill: {
      args: { from: id, to: id },
      timed: true,
      apply: ({ items, sorted }, { from, to }, { emit, schedule }) => {
        for (let id = from; id < to; id++) {
          items = items.set(`item ${id}`, { count: 0 });
          if (id % 10 !== 0) continue;
          sorted = sorted.set(`item ${id}`, 0);
          schedule(`yearly ${id}`, yearMs, { tag: 'write', id });
          emit('changed', id);
        }
        return [{ items, sorted }, 'ok'];
      },
    },
    write: { args: { id }, returns: S.nat, apply: restock },
    read: { args: { id }, returns: S.nat, read: ({ items }, { id }) => items.get(`item ${id}`).count },
    later: {
      args: { id },
      timed: true,
      apply: (state, { id }, { schedule }) => {
        schedule(`soon ${id}`, 1, { tag: 'write', id });
        return [state, 'ok'];
      },
    },
    announce: {
      args: { id },
      apply: (state, { id }, { emit }) => {
        emit('changed', id);
        return [state, 'ok'];
      },
    },
    total: { returns: S.nat, read: ({ items }) => [...items.values()].reduce((sum, { count }) => sum + count, 0) },
  },
});
