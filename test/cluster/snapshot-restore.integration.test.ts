/** Snapshots of nodes that work, and clusters that begin from them: real processes, each step judged. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CounterClient } from '../../src/replication/client/client.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { RsmClient } from '../../systems/ironrsm/index.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { counter, DurableClusters, end, ironkv } from './durable-clusters.js';
import { addressesIn, keyNamed, patient } from './kv-load.js';

let bench: Bench;
let clusters: DurableClusters;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
});
afterEach(() => bench.clean());

/** What the host code of a node counted by its end: 0 where the protocol acted in its place. */
const counted = ({ stderr }: Running, name: string): number => {
  const { host } = logLines(stderr).at(-1) as { readonly host: Readonly<Record<string, number>> };
  return host[name] ?? 0;
};

const openCounter = async (cluster: string) => {
  const opened = await RsmClient.open({ cluster, replicas: addressesIn(clusters.configOf(cluster)) });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const typed = new CounterClient(opened.right);
  const increment = async (): Promise<number> => {
    const count = await typed.increment({ timeoutMs: 60_000 });
    if (E.isLeft(count)) throw new Error(count.left.message);
    return count.right;
  };
  return { increment, close: () => opened.right.close() };
};

describe('an IronRSM cluster restored from snapshots', () => {
  it('has every write acknowledged before a save under load, and keeps serving across restarts', async () => {
    await clusters.add('old', 3, counter);
    const old = await clusters.serve('old', 'abc');
    const client = await openCounter('old');
    let answered = 0;
    let isLoaded = true;
    const asking = Array.from({ length: 8 }, async () => {
      while (isLoaded) answered = Math.max(answered, await client.increment());
    });
    await expect.poll(() => answered, { timeout: 30_000 }).toBeGreaterThan(300);
    const before = answered;
    const files = await clusters.save('old', 'bc');
    expect(answered).toBeGreaterThan(before);
    isLoaded = false;
    await Promise.all(asking);
    await client.close();
    await end(old, 'SIGKILL');

    await clusters.add('new', 2, counter);
    await clusters.restoreAll('new', 'ab', files);
    let nodes = await clusters.serve('new', 'ab');
    const next = await openCounter('new');
    const first = await next.increment();
    expect(first).toBeGreaterThan(before);
    expect(first).toBeLessThanOrEqual(answered + 9);
    const signals = ['SIGKILL' as const, ...campaignOnly('SIGTERM')];
    for (const signal of signals) {
      await end(nodes, signal);
      nodes = await clusters.serve('new', 'ab');
      await next.increment();
    }
    expect(await next.increment()).toBe(first + signals.length + 1);
    await next.close();
    expect(await end(nodes, 'SIGTERM')).toEqual([0, 0]);
    for (const node of nodes) expect(counted(node, 'operationsExecuted')).toBeGreaterThan(0);
  });
});

describe.runIf(isCampaign)('an IronKV cluster restored from snapshots', () => {
  it('has all keys, whichever host owned them', async () => {
    await clusters.add('old', 3, ironkv);
    const old = await clusters.serve('old', 'abc');
    const move = async (cluster: string, ...words: readonly string[]): Promise<void> => {
      const config = clusters.configOf(cluster);
      const moved = await bench.run('client', '--config', config, ...patient, 'shard', ...words);
      expect(moved).toMatchObject({ stdout: 'done\n' });
    };
    await move('old', 'key-030', 'key-060', 'b');
    await move('old', 'key-060', '', 'c');
    const open = async (cluster: string): Promise<KvStoreClient> => {
      const opened = await KvStoreClient.open({ cluster, hosts: addressesIn(clusters.configOf(cluster)) });
      if (E.isLeft(opened)) throw new Error(opened.left);
      return opened.right;
    };
    const client = await open('old');
    const answered = new Map<string, number>();
    let isLoaded = true;
    const asking = Array.from({ length: 10 }, async (_, worker) => {
      for (let n = worker; isLoaded; n = (n + 10) % 100) {
        const count = await client.increment(Buffer.from(keyNamed(n)), 1, { timeoutMs: 60_000 });
        if (E.isLeft(count)) throw new Error(count.left.message);
        answered.set(keyNamed(n), Number(count.right));
      }
    });
    await expect.poll(() => answered.get(keyNamed(99)) ?? 0, { timeout: 30_000 }).toBeGreaterThan(3);
    const before = new Map(answered);
    const files = await clusters.save('old', 'abc');
    isLoaded = false;
    await Promise.all(asking);
    await client.close();
    await end(old, 'SIGTERM');

    await clusters.add('new', 2, ironkv);
    await clusters.restoreAll('new', 'ab', files);
    let nodes = await clusters.serve('new', 'ab');
    const next = await open('new');
    const found = new Map<string, number>();
    for (const [key, count] of before) {
      const value = await next.get(Buffer.from(key), { timeoutMs: 60_000 });
      found.set(key, E.isRight(value) ? Number(Buffer.from(value.right ?? []).toString()) : 0);
      expect(found.get(key)).toBeGreaterThanOrEqual(count);
    }
    // The restore has kept b's range, which starts at key-030.
    await move('new', 'key-030', 'key-050', 'a');
    await move('new', 'key-050', '', 'b');
    await end(nodes, 'SIGKILL');
    nodes = await clusters.serve('new', 'ab');
    for (const [key, count] of found)
      expect(await next.increment(Buffer.from(key), 1, { timeoutMs: 60_000 })).toEqual(E.right(count + 1));
    await next.close();
    expect(await end(nodes, 'SIGTERM')).toEqual([0, 0]);
    expect(nodes.map((node) => counted(node, 'keys'))).toEqual([50, 50]);
  });
});
