import { S, service } from 'ironkeel';

// Every call gets the state as a restart would give it: two copies of a shared object, holes, and no prototype.
export default service({
  name: 'shelves',
  init: { first: null, last: null, slots: new Array(8), counts: Object.create(null) },
  requests: {
    stock: {
      args: { item: S.text(16) },
      returns: S.nat,
      apply: ({ slots, counts }, { item }) => {
        const count = (counts[item] ?? 0) + 1;
        const entry = { item, count };
        const filled = Object.assign(slots.slice(), { [count % 8]: item });
        const counted = Object.assign(Object.create(null), counts, { [item]: count });
        return [{ first: entry, last: entry, slots: filled, counts: counted }, count];
      },
    },
    describe: {
      returns: S.text(64),
      read: ({ first, last, slots, counts }) => `${first === last} ${Object.keys(slots)} ${'toString' in counts}`,
    },
  },
});
