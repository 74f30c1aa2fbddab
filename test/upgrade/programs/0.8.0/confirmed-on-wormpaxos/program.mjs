import { S, service } from 'ironkeel';

// WormPaxos confirms these results by default.
export default service({
  name: 'readings',
  init: { latest: [] },
  requests: {
    record: {
      args: { value: S.int(0, 100) },
      returns: S.nat,
      apply: ({ latest }, { value }) => [{ latest: [...latest.slice(-2), value + latest.length] }, latest.length],
    },
    sum: { returns: S.nat, read: ({ latest }) => latest.reduce((sum, value) => sum + value, 0) },
  },
});
