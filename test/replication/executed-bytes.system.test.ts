/** A replica that catches up does not build all its large replies in one step. */
import { expect, it } from 'vitest';
import { judgedCluster } from './judged-cluster.js';

it.each(['ironrsm', 'raft'])('%s spreads a backlog of large replies over several steps', async (engine) => {
  const { ask, run, nodes, stopped, sent } = await judgedCluster(engine, {});
  const key = Buffer.from('page');
  ask({ tag: 'set', key, value: new Uint8Array(1_000_000), when: 'always' });
  run(500);
  const leader = sent.findLast(({ message }) => message.tag === 'reply')?.source;
  const { me, host } = nodes.find((node) => node.me !== leader) as never;
  const start = host.executor.opsComplete;
  stopped.add(me);
  for (let i = 0; i < 12; i++) {
    ask({ tag: 'get', key });
    run(200);
  }
  stopped.clear();
  const steps = Array.from({ length: 60 }, () => {
    const before = host.executor.opsComplete;
    run();
    return { executed: host.executor.opsComplete - before, wakeAtMs: host.wakeAtMs() };
  });
  expect(host.executor.opsComplete - start).toBeGreaterThanOrEqual(12);
  // Five replies of a megabyte exceed 4 MiB.
  expect(Math.max(...steps.map(({ executed }) => executed))).toBe(5);
  expect(steps.find(({ executed }) => executed === 5)?.wakeAtMs).toBe(0);
});
