/** `snapshot save --config` on real nodes, and clusters that are restored from its backups. */
import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { DurableClusters, end, ironkv } from './durable-clusters.js';
import { StoreNode, takeLock } from './store-node.js';

let bench: Bench;
let clusters: DurableClusters;
beforeEach(() => {
  bench = new Bench();
  clusters = new DurableClusters(bench);
});
afterEach(() => bench.clean());

const at = (name: string): string => join(bench.folder, name);

const backUp = (cluster: string, name: string, ...flags: readonly string[]) =>
  bench.run('snapshot', 'save', '--config', clusters.configOf(cluster), ...flags, at(name));

const restored = async (cluster: string, system: string, backup: string): Promise<StoreNode> => {
  await clusters.add(cluster, 1, system);
  await clusters.restoreAll(cluster, 'a', [at(backup)]);
  return new StoreNode(bench, cluster, 'a').serving();
};

const newKey = async (name: string): Promise<string | undefined> =>
  /key: "?([^\s"]+)/.exec((await bench.run('keys', 'new', at(`${name}.key`))).stdout)?.[1];

it("backs up groups with an administrator's key only, and says what a minority may lack", async () => {
  const ports = await bench.ports(3);
  const [a, b, ops, app] = await Promise.all(['a', 'b', 'ops', 'app'].map(newKey));
  const nodes = [a, b].map((key, i) => ({ id: 'ab'[i], address: `127.0.0.1:${ports[i]}`, group: 'g1', key }));
  const access = { administrators: [`127.0.0.1:${ports[2]}`], keys: { administrators: { ops }, clients: { app } } };
  bench.file('old.yaml', JSON.stringify({ cluster: 'old', system: 'ironkv', nodes, ...access }));
  const start = (id: string) => new StoreNode(bench, 'old', id, ['--key', at(`${id}.key`)]).serving();
  const [first, second] = await Promise.all([start('a'), start('b')]);
  const expectLock = await takeLock(first);
  expect(await first.ask('SET', 'large', 'x'.repeat(60_000))).toBe('+OK');

  const refused = await backUp('old', 'backup', '--key', at('app.key'));
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringMatching(/Nothing was saved: .*keys.administrators/) });
  expect(readdirSync(bench.folder).filter((name) => name.startsWith('backup'))).toEqual([]);
  const asAdministrator = ['--key', at('ops.key')];
  expect(await backUp('old', 'backup', ...asAdministrator)).toMatchObject({ code: 0, stderr: '' });
  expect(await backUp('old', 'backup', ...asAdministrator)).toMatchObject({ code: 2 });
  await second.kill();
  const partial = await backUp('old', 'minority', ...asAdministrator, '--timeout', '2000');
  expect(partial).toMatchObject({ code: 4, stdout: expect.stringContaining('keys from "" on: may be stale') });
  await first.kill();
  const checked = await bench.run('snapshot', 'check', at('backup'), at('minority'), '--json');
  expect([checked.code, lastJson(checked.stdout).incomplete]).toMatchObject([4, [{ paths: [at('minority')] }]]);
  await clusters.add('partial', 1, ironkv);
  const restore = (...flags: string[]) => clusters.restore('partial', 'a', [at('minority'), ...flags]);
  expect(await restore()).toMatchObject({ code: 2, stderr: expect.stringContaining('pass --accept-loss') });
  expect(await restore('--accept-loss')).toMatchObject({ code: 0, stdout: expect.stringContaining('may be stale') });

  const node = await restored('new', ironkv, 'backup');
  await expectLock(node);
  expect(await node.ask('STRLEN', 'large')).toBe(':60000');
});

it.runIf(isCampaign).each(['raft', 'ironrsm', 'wormpaxos', 'ironkv'])(
  '%s keeps its Sentinel name through two restores, and a backup that is mixed or cut short changes nothing',
  async (name) => {
    const system = name === 'ironkv' ? ironkv : `system: ${name}\napplication: kv\n`;
    await clusters.add('first', 1, system);
    let node = await new StoreNode(bench, 'first', 'a').serving();
    const expectLock = await takeLock(node);
    for (const [from, to] of [
      ['first', 'second'],
      ['second', 'third'],
    ] as const) {
      expect(await backUp(from, from)).toMatchObject({ code: 0, stderr: '' });
      await node.kill();
      node = await restored(to, system, from);
    }
    expect(await clusters.restore('first', 'a', [at('second')])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('was also named "first"'),
    });
    await expectLock(node);
    expect(await node.ask('SENTINEL', 'get-master-addr-by-name', 'other')).toBe('*-1');
    expect(await node.ask('SENTINEL', 'get-master-addr-by-name', 'first')).toBe('*2');
    await node.kill();

    await clusters.add('fourth', 1, system);
    const expectRefusal = async (reason: string, ...backups: readonly string[]): Promise<void> => {
      const ended = await clusters.restore('fourth', 'a', backups.map(at));
      expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining(reason) });
      expect(existsSync(clusters.folderOf('fourth', 'a'))).toBe(false);
    };
    await expectRefusal('are from different clusters', 'first', 'second');
    cpSync(at('second/a.snapshot'), at('first/a.snapshot'));
    await expectRefusal('is from another backup', 'first');
    truncateSync(at('first/a.snapshot'), 100);
    await expectRefusal('damaged or truncated', 'first');
    rmSync(at('first/a.snapshot'));
    await expectRefusal('a.snapshot does not exist', 'first');
    rmSync(at('second/backup.json'));
    await expectRefusal('is not a complete backup', 'second');
  },
);

it.runIf(isCampaign)('leaves no copy after a signal, and removes abandoned drafts but not those in use', async () => {
  await clusters.add('old', 2, ironkv);
  await end((await clusters.serve('old', 'ab')).slice(1), 'SIGKILL');
  const named = (prefix: string): string[] => readdirSync(bench.folder).filter((name) => name.startsWith(prefix));
  const hasCopy = (prefix: string): boolean => named(prefix).some((draft) => existsSync(at(`${draft}/a.copy`)));
  mkdirSync(at('yesterday.ironkeel-partial-abc123/a.copy'), { recursive: true });
  const running = [];
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGKILL'] as const) {
    // Without a cut, the command copies one node while it waits for the other.
    const flags = ['--config', clusters.configOf('old'), '--timeout', '600000', '--accept-skew'];
    running.push({ signal, backup: bench.start('snapshot', 'save', ...flags, at(signal)) });
    await expect.poll(() => hasCopy(signal), { timeout: 60_000 }).toBe(true);
  }
  expect(named('yesterday')).toEqual([]);
  for (const { signal, backup } of running) {
    expect(hasCopy(signal)).toBe(true);
    expect(await end([backup], signal)).not.toEqual([0]);
    if (signal === 'SIGKILL') await expect.poll(() => named(signal), { timeout: 60_000 }).toEqual([]);
    else expect(named(signal)).toEqual([]);
  }
});
