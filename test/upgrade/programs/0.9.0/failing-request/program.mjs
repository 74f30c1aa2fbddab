import { S, service } from 'ironkeel';

// A request that depends on a random source fails alone, and the others go on.
export default service({
  name: 'dice',
  init: { sum: 0 },
  requests: {
    add: { args: { n: S.int(1, 6) }, returns: S.nat, apply: ({ sum }, { n }) => [{ sum: sum + n }, sum + n] },
    roll: { apply: ({ sum }) => [{ sum: sum + Math.ceil(1e9 * Math.random()) }, 'ok'] },
    sum: { returns: S.nat, read: ({ sum }) => sum },
  },
});
