/** What clients may rely on. The checks compare the cluster's replies with this sequential code. */
import { PersistentMap, S, service } from 'ironkeel';

export const ticket = { seat: S.int(1, 1000), guest: S.text(64) };

export const api = service({
  name: 'NAME',
  init: PersistentMap.empty<number, string>(),
  requests: {
    book: {
      args: ticket,
      returns: S.struct(ticket),
      // Competing guests can split the votes, so the cluster may refuse even a seat that nobody has.
      aborts: ['unavailable'],
      apply: (guests, { seat, guest }) =>
        (guests.get(seat) ?? guest) === guest ? [guests.set(seat, guest), { seat, guest }] : { error: 'unavailable' },
    },
  },
});
