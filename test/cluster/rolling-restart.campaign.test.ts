/** Replicas in memory that are killed and started again, one after the other: nothing that was answered is lost. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const key = Buffer.from('n');

const killed = async (node: Running | undefined): Promise<void> => {
  node?.child.kill('SIGKILL');
  await node?.ended;
};

describe('an in-memory cluster', () => {
  it('lets each killed node rejoin, and keeps acknowledged writes', { timeout: 60_000 }, async () => {
    const config = await bench.cluster(3);
    const ids = ['a', 'b', 'c'];
    const nodes = [...(await bench.serveAll(config, ids))];
    const replicas = nodes.map(({ stderr }) => endPoint(/127\.0\.0\.1:\d+/.exec(stderr)?.[0] ?? ''));
    const opened = await RsmClient.open({ cluster: 'test', replicas });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const kv = new KvClient(opened.right);
    let count = 0;
    const increment = async (): Promise<void> => {
      expect(await kv.incr(key, { timeoutMs: 15_000 })).toEqual(E.right(++count));
    };
    for (const [i, id] of ids.entries()) {
      await increment();
      await killed(nodes[i]);
      const again = bench.startNode(config, id);
      nodes[i] = again;
      await increment();
      await again.printed('"event":"ready"');
      expect(again.stderr).toContain('"event":"returning"');
    }
    await increment();
    expect(count).toBe(7);
    await opened.right.close();
  });

  it('lets no node rejoin if a majority lost its state at once, and status reports it', {
    timeout: 60_000,
  }, async () => {
    const config = await bench.cluster(3);
    const nodes = await bench.serveAll(config, ['a', 'b', 'c']);
    await Promise.all([killed(nodes[1]), killed(nodes[2])]);
    const again = ['b', 'c'].map((id) => bench.startNode(config, id));
    await Promise.all(again.map((node) => node.printed('"event":"returning"')));
    const status = await bench.run('status', '--config', config);
    expect(status.code).toBe(4);
    expect(status.stderr).toContain(
      'no quorum: 3 of 3 nodes answered, of which 2 lost their state and must rejoin first',
    );
  });
});
