/** IronKV from the command line under a load that takes a while to balance. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { keyNamed, kvCluster, load, longPeriods, rangesOf, rebalance } from './kv-load.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe('a cluster of IronKV under load', () => {
  it('keeps a hot key in place, moves the keys around it, and then stays stable', async () => {
    const config = await kvCluster(bench, 3, longPeriods);
    const nodes = await bench.serveAll(config, ['a', 'b', 'c']);
    const stop = await load(config, (n) => (n % 40 < 28 ? keyNamed(50) : keyNamed((n * 7) % 100)));
    const moves: number[] = [];
    for (let round = 0; round < 4; round++) {
      moves.push(Number((await rebalance(bench, config, '--periods', '2')).applied));
      const hot = (await rangesOf(bench, config)).find(
        ({ lo, hi }) => lo <= keyNamed(50) && (hi === null || keyNamed(50) < hi),
      );
      expect(hot?.host).toBe('a');
    }
    expect(moves[0]).toBeGreaterThan(0);
    expect(moves.at(-1)).toBe(0);
    // Who does not answer is left out of the plan.
    await stop();
    nodes[2]?.child.kill('SIGKILL');
    await nodes[2]?.ended;
    const without = await rebalance(bench, config, '--periods', '1');
    expect(without).toMatchObject({ silent: ['c'], hosts: [{ id: 'a' }, { id: 'b' }] });
    expect(without.stderr).toBe('ironkeel: the plan leaves out c, which did not answer.\n');
  });
});
