/** Large pages within the memory budget, and locks through the loss of nodes. */
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { expectHealthy } from '../quota/processes.js';
import { asIn512MiB, peakMebibytes } from '../quota/resident.js';
import { patiently } from './client.js';
import { begin, post } from './json-client.js';
import { connect, gatewaysForTest, leaderOf, portOf } from './processes.js';

test.runIf(process.platform === 'linux')(
  "many clients read a page above the clients' memory, and two stalled ones cannot both keep it after a compaction",
  async ({ annotate }) => {
    const node = (await gatewaysForTest({ nodes: 1, execArgv: asIn512MiB, memoryBytesMax: 80 * 2 ** 20 })).node('r1');
    const port = portOf(node);
    const client = await connect(port);
    for (let i = 0; i < 70; i++) await client.call('KV/Put', { key: `k${i}`, value: Buffer.alloc(1_000_000, i) });
    const all = { key: btoa('k'), range_end: btoa('l') };
    const start = async () => (await once(begin(port, 'kv/range').end(JSON.stringify(all)), 'response'))[0];
    const lengthOfPage = async (): Promise<number> => {
      let length = 0;
      for await (const chunk of await start()) length += chunk.length;
      return length;
    };
    const events = (): unknown[] => node.log().map(({ event }) => event);
    // A single stalled reader may borrow spare memory.
    await Promise.all([start(), start()]);
    const [{ kvs }, ...lengths] = await Promise.all([
      client.call('KV/Range', { key: 'k', rangeEnd: 'l' }),
      ...Array.from({ length: 8 }, lengthOfPage),
    ]);
    expect(kvs).toHaveLength(70);
    expect(Math.min(...lengths)).toBeGreaterThan((70_000_000 * 4) / 3);

    // This compaction frees nothing that the stalled readers hold.
    await client.call('KV/Compact', { revision: 71 });
    await lengthOfPage();
    expect(events()).not.toContain('clientClosed');
    await post(port, 'kv/deleterange', all);
    await client.call('KV/Compact', { revision: (await client.call('KV/Put', { key: 'a' })).header?.revision });
    await expect.poll(events, patiently).toContain('clientClosed');
    expectHealthy([node]);
    expect(peakMebibytes(node)).toBeLessThan(512);
    await annotate(`peak: ${peakMebibytes(node)} MiB`);
  },
);

test.each(['ironrsm', 'raft'] as const)(
  'on %s, a lock has one owner through a failover, and probes report a lost quorum',
  async (system) => {
    const cluster = await gatewaysForTest({ system });
    await Promise.all(cluster.nodes.map((node) => connect(portOf(node))));
    const leader = await leaderOf(cluster);
    const followers = cluster.nodes.filter((node) => node !== leader);
    const [port = 0, other = 0] = followers.map(portOf);
    const lock = async (at: number) =>
      post(at, 'lock/lock', { name: btoa('q'), lease: (await post(at, 'lease/grant', { TTL: 600 })).ID });
    const count = async () => (await post(port, 'kv/range', { key: btoa('q/'), range_end: btoa('q0') })).count;
    const first = await lock(port);
    const turns: (readonly [from: number, to: number])[] = [];
    const callers = Array.from({ length: 50 }, async (_, i) => {
      const { key, header } = await lock(i % 2 ? port : other);
      turns.push([Number(header?.revision), Number((await post(port, 'lock/unlock', { key })).header?.revision)]);
    });
    const interrupted = lock(portOf(leader));
    await expect.poll(count, patiently).toBe('52');
    await leader.end('SIGTERM');
    expect(await interrupted).toMatchObject({ status: 503 });
    await expect.poll(count, patiently).toBe('51');
    expect(turns).toEqual([]);
    await post(port, 'lock/unlock', first);
    await Promise.all(callers);
    turns.sort(([a], [b]) => a - b);
    for (const [i, [from]] of turns.entries()) expect(from).toBeGreaterThanOrEqual(turns[i - 1]?.[1] ?? 0);

    await followers[1]?.end('SIGKILL');
    const statusOf = async (path: string): Promise<number> => (await fetch(`http://127.0.0.1:${port}${path}`)).status;
    await expect.poll(() => statusOf('/readyz'), patiently).toBe(503);
    expect(await statusOf('/livez')).toBe(200);
  },
);
