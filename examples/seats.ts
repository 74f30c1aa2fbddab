/** Seat booking, as a replicated service. Try `npx ironkeel check ./examples/seats.ts`. */
import { PersistentMap, S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';

const seat = S.int(1, 500);
const guest = S.text(64);

export const api = service({
  name: 'seats',
  init: PersistentMap.empty<number, string>(),
  requests: {
    book: {
      args: { seat, guest },
      apply: (seats, { seat, guest }) => {
        if (seats.has(seat)) return { error: `seat ${seat} is taken` };
        if ([...seats.values()].includes(guest)) return { error: `${guest} already has a seat` };
        return [seats.set(seat, guest), 'ok'];
      },
    },
    cancel: { args: { seat }, returns: S.boolean, apply: (seats, { seat }) => [seats.delete(seat), seats.has(seat)] },
    list: {
      returns: S.list(S.struct({ seat, guest }), 500),
      read: (seats) => [...seats].map(([seat, guest]) => ({ seat, guest })).sort((a, b) => a.seat - b.seat),
    },
  },
  invariants: { 'no guest has two seats': (seats) => new Set(seats.values()).size === seats.size },
});

// For `application: seats.ts` in a cluster configuration, which is the recommended form.
export default api;

/** For `system: seats.ts`: the same service on a fixed set of Raft nodes. */
export const seats = raft(api);
