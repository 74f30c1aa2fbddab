import { S, service } from 'ironkeel';

const name = S.text(16);
const release = { args: { name }, apply: (held, args) => [held.filter((one) => one.name !== args.name), 'ok'] };

const first = service({
  name: 'seats',
  init: [],
  requests: { hold: { args: { name }, apply: (held, args) => [[...held, args], 'ok'] }, release },
});

export default service({
  name: 'seats',
  init: [],
  upgrade: { from: first, migrate: (held) => held.map((one) => ({ ...one, seats: 1 })) },
  requests: {
    hold: {
      args: { name, seats: S.optional(S.int(1, 9), 1) },
      timed: true,
      apply: (held, args, { schedule }) => {
        schedule(args.name, 86_400_000, { tag: 'release', name: args.name });
        return [[...held, args], 'ok'];
      },
    },
    release,
    taken: { returns: S.nat, read: (held) => held.reduce((sum, { seats }) => sum + seats, 0) },
    // A bug that only fails its own request. The log holds the text of its exception.
    audit: {
      apply: () => {
        throw new Error('not implemented');
      },
    },
  },
});
