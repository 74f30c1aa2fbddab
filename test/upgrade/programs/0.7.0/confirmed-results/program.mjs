import { PersistentMap, S, service } from 'ironkeel';

// IronRSM confirms these results by default.
export default service({
  name: 'tickets',
  init: { sold: 0, seats: PersistentMap.empty() },
  requests: {
    sell: {
      args: { guest: S.text(16) },
      returns: S.nat,
      aborts: ['sold out'],
      apply: ({ sold, seats }, { guest }) =>
        sold >= 3 ? { error: 'sold out' } : [{ sold: sold + 1, seats: seats.set(sold + 1, guest) }, sold + 1],
    },
    sold: { returns: S.nat, read: ({ seats }) => seats.size },
  },
});
