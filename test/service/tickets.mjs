/** A service that reads the clock and random sources. */
import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { PersistentMap, S, service } from 'ironkeel';

export default service({
  name: 'tickets',
  init: { open: PersistentMap.empty(), issued: 0, closed: 0, lastMs: 0 },
  requests: {
    open: {
      returns: S.text(40),
      apply: (s) => {
        const id = randomUUID();
        const ticket = { code: randomBytes(4).toString('hex'), seat: randomInt(50), luck: Math.random() };
        return [{ ...s, open: s.open.set(id, ticket), issued: s.issued + 1, lastMs: Date.now() }, id];
      },
    },
    close: {
      args: { id: S.text(40) },
      apply: (s, { id }) =>
        s.open.has(id) ? [{ ...s, open: s.open.delete(id), closed: s.closed + 1 }, 'ok'] : { error: 'no such ticket' },
    },
    count: { returns: S.nat, read: ({ open }) => open.size },
    age: { returns: S.text(80), read: ({ lastMs }) => `${new Date().toISOString()} ${lastMs} ${Math.random()}` },
  },
  invariants: { 'no ID is used twice': ({ open, issued, closed }) => open.size === issued - closed },
  transitions: { 'the clock never goes back': (before, after) => after.lastMs >= before.lastMs },
});
