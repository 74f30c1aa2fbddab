/** A service whose requests mostly schedule timers. */
import { S, service } from 'ironkeel';

export default service({
  name: 'alarms',
  init: 0,
  requests: {
    set: {
      timed: true,
      apply: (count, _, { schedule }) => {
        schedule(`alarm ${count}`, 600, { tag: 'ring' });
        return [count + 1, 'ok'];
      },
    },
    ring: { returns: S.nat, apply: (count) => [count + 1, count] },
  },
});
