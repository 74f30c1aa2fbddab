/** Seat booking with a limit for each guest. The seats in the exit row are only for adults. */
import { PersistentMap, S, service } from 'ironkeel';

interface Booking {
  readonly guest: string;
  readonly age: number;
}
type Seats = PersistentMap<number, Booking>;

const seat = S.int(1, 300);
const guest = S.text(64);
const seatsPerGuest = 4;

const rowOf = (seat: number): number => Math.floor((seat - 1) / 6) + 1;
const isExitRow = (seat: number): boolean => rowOf(seat) === 23;
const countOf = (seats: Seats, guest: string): number => [...seats.values()].filter((b) => b.guest === guest).length;

export const api = service({
  name: 'seats',
  init: { seats: PersistentMap.empty() as Seats, free: 300 },
  requests: {
    book: {
      args: { seat, guest, age: S.int(0, 120) },
      apply: ({ seats, free }, { seat, guest, age }) => {
        if (seats.has(seat)) return { error: `seat ${seat} is taken` };
        if (countOf(seats, guest) >= seatsPerGuest) return { error: `${guest} has enough seats` };
        if (isExitRow(seat) && age < 16) return { error: 'the exit row is for adults' };
        return [{ seats: seats.set(seat, { guest, age }), free: free - 1 }, 'ok'];
      },
    },
    move: {
      args: { from: seat, to: seat },
      apply: (state, { from, to }) => {
        const booking = state.seats.get(from);
        if (booking === undefined) return { error: `seat ${from} is not booked` };
        if (state.seats.has(to)) return { error: `seat ${to} is taken` };
        if (isExitRow(to) && booking.age < 16) return { error: 'the exit row is for adults' };
        return [{ ...state, seats: state.seats.delete(from).set(to, booking) }, 'ok'];
      },
    },
    cancel: {
      args: { seat, guest },
      returns: S.boolean,
      apply: (state, { seat, guest }) => {
        if (state.seats.get(seat)?.guest !== guest) return [state, false];
        return [{ seats: state.seats.delete(seat), free: state.free + 1 }, true];
      },
    },
    who: { args: { seat }, returns: S.nullable(guest), read: ({ seats }, { seat }) => seats.get(seat)?.guest ?? null },
  },
  invariants: {
    'the free seats are counted': ({ seats, free }) => free + seats.size === 300,
    'no guest has too many seats': ({ seats }) =>
      [...seats.values()].every(({ guest }) => countOf(seats, guest) <= seatsPerGuest),
    'no child sits in the exit row': ({ seats }) => {
      for (const [seat, { age }] of seats) if (isExitRow(seat) && age < 16) return { seat, age };
      return true;
    },
  },
});

export default api;
