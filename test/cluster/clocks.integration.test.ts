/** TTLs on real nodes whose date is wrong, across restarts, reboots and restores, and the removal of expired keys. */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { DurableClusters, ironkv } from './durable-clusters.js';
import { patiently, StoreNode, takeLock } from './store-node.js';

let bench: Bench;
let clusters: DurableClusters;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
});
afterEach(() => bench.clean());

const ironrsm = 'system: ironrsm\napplication: kv\n';
const hourMs = 3_600_000;

/** A node whose machine's date is off by `dateErrorMs`. */
class Node extends StoreNode {
  constructor(cluster: string, id: string, dateErrorMs = 0, flags: readonly string[] = []) {
    const date = bench.file(`date${dateErrorMs}.cjs`, `const { now } = Date; Date.now = () => now() + ${dateErrorMs};`);
    super(bench, cluster, id, flags, { execArgv: ['--require', date], env: { IRONKEEL_BUNDLE: 'on' } });
  }
}

/** A node without `clock.json` cannot tell its restart from a reboot. */
const reboot = (cluster: string, id: string): void => rmSync(`${clusters.folderOf(cluster, id)}/clock.json`);

describe.each([{ name: 'IronRSM', system: ironrsm }, ...campaignOnly({ name: 'IronKV', system: ironkv })])(
  'one node of $name',
  ({ system }) => {
    it('keeps a lock through a restart at version 1, and through reboots, whatever the date is', async () => {
      await clusters.add('one', 1, system);
      const held = ['--hold-version', '1'];
      let node = await new Node('one', 'a', 0, held).serving();
      const expectLock = await takeLock(node);
      await node.kill();
      node = await new Node('one', 'a', hourMs).serving();
      await expectLock(node);
      await node.switched();
      for (const dateErrorMs of [hourMs, -hourMs]) {
        await expectLock(node);
        await node.kill();
        reboot('one', 'a');
        node = await new Node('one', 'a', dateErrorMs).serving();
      }
      await expectLock(node);
      await node.kill();
    });

    it('does not revive an expired key in a restore, and keeps the TTL of a live one', async () => {
      await clusters.add('old', 1, system);
      // At version 1 nothing removes the key, or moves the log's time.
      const old = await new Node('old', 'a', 0, ['--hold-version', '1']).serving();
      const expectLock = await takeLock(old);
      expect(await old.ask('SET', 'token', 'secret', 'PX', '2000')).toBe('+OK');
      await sleep(2100);
      const files = await clusters.save('old', 'a');
      await old.kill();
      await clusters.add('new', 1, system);
      await clusters.restoreAll('new', 'a', files);
      const restored = await new Node('new', 'a', hourMs).serving();
      expect(await restored.leftMs('token')).toBe(-2);
      expect(await restored.leftMs('lock')).toBeLessThan(598_000);
      await expectLock(restored);
      await restored.kill();
    });

    it('removes expired keys in bulk while no client writes', async () => {
      await clusters.add('one', 1, system);
      const node = await new Node('one', 'a').serving();
      const keys = Array.from({ length: 3000 }, (_, i) => `key${i}`);
      await node.askAll([['SET', 'stays', 'x', 'EX', '600'], ...keys.map((key) => ['SET', key, 'x', 'PX', '1500'])]);
      await expect.poll(() => node.ask('DBSIZE'), patiently).toBe(':1');
      expect(await node.ask('DEL', 'stays')).toBe(':1');
      expect(await node.askAll([['RANDOMKEY'], ['KEYS', '*']])).toEqual(['$-1', '*0']);
      await node.kill();
    });
  },
);

describe('IronRSM', () => {
  it.runIf(isCampaign)('answers RANDOMKEY in a few batches while expired keys are still stored', async () => {
    await clusters.add('one', 1, ironrsm);
    const node = await new Node('one', 'a', 0, ['--hold-version', '1']).serving();
    await node.askAll(Array.from({ length: 1000 }, (_, i) => ['SET', `key${i}`, 'x', 'PX', '1500']));
    await sleep(1600);
    const before = await node.metric('batches_executed_total');
    expect(await node.ask('RANDOMKEY')).toBe('$-1');
    expect((await node.metric('batches_executed_total')) - before).toBeLessThan(20);
  });

  it.runIf(isCampaign)(
    'keeps a lock when followers restart and reboot with a wrong date, and an idle cluster loses its leader',
    async () => {
      await clusters.add('three', 3, ironrsm);
      const nodes = await Promise.all([...'abc'].map((id) => new Node('three', id).serving()));
      await Promise.all(nodes.map((node) => node.switched()));
      const expectLock = await takeLock(nodes[0] as Node);
      const [first, second, third] = nodes as [Node, Node, Node];
      await second.kill();
      const restarted = await new Node('three', 'b', hourMs).serving();
      await third.kill();
      reboot('three', 'c');
      const rebooted = await new Node('three', 'c', hourMs).serving();
      await expectLock(rebooted);
      await first.kill();
      // No client asks, so only a missed tick can lead to the election.
      const before = await restarted.metric('batches_executed_total');
      await expect.poll(() => restarted.metric('batches_executed_total'), patiently).toBeGreaterThan(before + 1);
      await expectLock(restarted);
      await Promise.all([restarted.kill(), rebooted.kill()]);
    },
  );
});
