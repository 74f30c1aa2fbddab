/** A service with a table of players, which it keeps both in a map and in an array. */
import { PersistentMap, S, service } from 'ironkeel';

const player = S.struct({ id: S.nat, name: S.text(32), score: S.nat });
const playersOf = (count) => Array.from({ length: count }, (_, id) => ({ id, name: `Player ${id}`, score: 0 }));
const scored = (one) => ({ ...one, score: one.score + 1 });

const dayMs = 86_400_000;
const init = { byId: PersistentMap.empty(), list: [], reminders: 0, due: 0 };

const requests = {
  reset: {
    args: { inMap: S.nat, inArray: S.nat },
    apply: (state, { inMap, inArray }) => [
      { ...state, byId: PersistentMap.of(playersOf(inMap).map((one) => [one.id, one])), list: playersOf(inArray) },
      'ok',
    ],
  },
  scoreInMap: {
    args: { id: S.nat },
    returns: S.nat,
    apply: (state, { id }) => {
      const after = scored(state.byId.get(id));
      return [{ ...state, byId: state.byId.set(id, after) }, after.score];
    },
  },
  scoreInArray: {
    args: { id: S.nat },
    apply: (state, { id }) => [{ ...state, list: state.list.with(id, scored(state.list[id])) }, 'ok'],
  },
  score: { args: { id: S.nat }, returns: S.nat, read: ({ byId }, { id }) => byId.get(id)?.score ?? 0 },
  size: { returns: S.nat, read: ({ byId }) => byId.size },
  all: { returns: S.list(player, 100_000), read: ({ list }) => list },
  // Leaves exactly `count` timers pending, none of which fires during a run.
  remind: {
    args: { count: S.nat },
    timed: true,
    apply: (state, { count }, { schedule, cancel }) => {
      for (let i = state.reminders; i < count; i++) schedule(`reminder ${i}`, dayMs, { tag: 'fire' });
      for (let i = count; i < state.reminders; i++) cancel(`reminder ${i}`);
      return [{ ...state, reminders: count }, 'ok'];
    },
  },
  arm: {
    args: { count: S.nat },
    timed: true,
    apply: (state, { count }, { schedule }) => {
      for (let i = 0; i < count; i++) schedule(`due ${i}`, 0, { tag: 'fire' });
      return [{ ...state, due: count }, 'ok'];
    },
  },
  fire: { internal: true, apply: (state) => [{ ...state, due: state.due - 1 }, 'ok'] },
  due: { returns: S.nat, read: ({ due }) => due },
  announce: {
    args: { count: S.nat },
    apply: (state, { count }, { emit }) => {
      for (const one of playersOf(count)) emit('joined', one);
      return [state, 'ok'];
    },
  },
};

const migrate = (state) => ({ ...state, byId: PersistentMap.mapValues(state.byId, scored) });

/** Each version's migration changes every player. */
export const atVersion = (version) =>
  service({
    name: 'players',
    init,
    events: { joined: player },
    consumers: ['mail'],
    // Otherwise the events of a large size would still be there at the small one.
    retention: { eventsMs: 1000 },
    requests: { ...requests, version: { returns: S.nat, read: () => version } },
    ...(version > 1 && { upgrade: { from: atVersion(version - 1), migrate } }),
  });

export default atVersion(1);
