/** A service with a table of players, which it keeps both in a map and in an array. */
import { PersistentMap, S, service } from 'ironkeel';

const player = S.struct({ id: S.nat, name: S.text(32), score: S.nat });
const playersOf = (count) => Array.from({ length: count }, (_, id) => ({ id, name: `Player ${id}`, score: 0 }));
const scored = (one) => ({ ...one, score: one.score + 1 });

export default service({
  name: 'players',
  init: { byId: PersistentMap.empty(), list: [] },
  requests: {
    reset: {
      args: { inMap: S.nat, inArray: S.nat },
      apply: (_state, { inMap, inArray }) => [
        { byId: PersistentMap.of(playersOf(inMap).map((one) => [one.id, one])), list: playersOf(inArray) },
        'ok',
      ],
    },
    scoreInMap: {
      args: { id: S.nat },
      apply: (state, { id }) => [{ ...state, byId: state.byId.set(id, scored(state.byId.get(id))) }, 'ok'],
    },
    scoreInArray: {
      args: { id: S.nat },
      apply: (state, { id }) => [{ ...state, list: state.list.with(id, scored(state.list[id])) }, 'ok'],
    },
    score: { args: { id: S.nat }, returns: S.nat, read: ({ byId }, { id }) => byId.get(id)?.score ?? 0 },
    all: { returns: S.list(player, 100_000), read: ({ list }) => list },
  },
});
