/** The engines on a grid of links. A run fails on a failed call, an election or needless copies. */
import { describe, expect, it } from 'vitest';
import { runOnLink } from './link-runs.js';

const grid = [2, 30, 150].flatMap((rtt) =>
  [20, 1000].flatMap((mbit) => [0, 1].flatMap((loss) => [100, 1e6].map((bytes) => ({ rtt, mbit, loss, bytes })))),
);

describe.each(['ironrsm', 'raft'])('%s', (system) => {
  it.each(grid)(
    'carries $bytes bytes at $rtt ms, $mbit Mbit/s and $loss percent loss',
    async ({ rtt, mbit, loss, bytes }) => {
      const { found, linkCosts } = await runOnLink(system, `rtt=${rtt},mbit=${mbit},loss=${loss},bytes=${bytes}`);
      expect(found).toBeUndefined();
      expect(linkCosts).toMatchObject({ elections: 0, failedCalls: 0 });
      if (bytes > 100) expect(linkCosts?.wirePerByte).toBeLessThanOrEqual(1.5);
    },
  );
});
