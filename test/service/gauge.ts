/** A service to watch, and its next version. */
import { S, service } from 'ironkeel';

const gauge = service({
  name: 'gauge',
  init: 0,
  requests: {
    add: { args: { by: S.optional(S.float, 1) }, apply: (level, { by }) => [level + by, 'ok'] },
    level: { returns: S.float, read: (level) => level },
    below: {
      args: { limit: S.nat, note: S.optional(S.text(20_000)) },
      returns: S.float,
      read: (level, { limit }) => (level < limit ? level : { error: 'too high' }),
    },
  },
});

export default gauge;

export const timed = service({
  name: 'gauge',
  init: { level: 0 },
  upgrade: { from: gauge, migrate: (level) => ({ level: level * 100 }) },
  requests: {
    add: { args: { by: S.optional(S.float, 1) }, apply: ({ level }, { by }) => [{ level: level + by }, 'ok'] },
    level: { returns: S.float, read: ({ level }) => level },
    now: { timed: true, returns: S.nat, read: (_state, _args, { nowMs }) => nowMs },
    addLater: {
      timed: true,
      apply: (state, _, { schedule }) => {
        schedule('add', 100, { tag: 'add' });
        return [state, 'ok'];
      },
    },
  },
});
