/** A full store of 0.5.0 takes the same writes after an upgrade, and has more room after the protocol switch. */
import { expect, it } from 'vitest';
import { earlierBuild, releases, whyNoBuild } from '../../bench/upgrade/earlier-build.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { connect, portOf } from '../etcd/processes.js';
import { expectHealthy, patiently, startStore } from './processes.js';

const release = releases['0.5.0'];
const onRelease = it.skipIf(whyNoBuild(release) !== undefined).each(['ironrsm', 'raft']);
const value = 'v'.repeat(100);

const started = async (options: object) => {
  const cluster = await startStore({ nodes: 3, memoryBytesMax: 2 ** 16, bin: earlierBuild(release).bin, ...options });
  await expect
    .poll(
      () =>
        cluster
          .node('r1')
          .log()
          .some(({ event }) => event === 'quota'),
      patiently,
    )
    .toBe(true);
  const upgradeAll = async () => {
    await Promise.all(cluster.nodes.map((node) => node.end(node.id === 'r1' ? 'SIGKILL' : 'SIGTERM')));
    await Promise.all(cluster.nodes.map((node) => cluster.restart(node, { bin: undefined, holdVersion: 5 })));
  };
  const endHold = async (id: string) => {
    await cluster.node(id).end('SIGTERM');
    return cluster.restart(cluster.node(id), { bin: undefined, holdVersion: undefined });
  };
  return { cluster, upgradeAll, endHold };
};

onRelease('kv on %s', async (system) => {
  const { cluster, upgradeAll, endHold } = await started({ system, application: 'kv' });
  const set = (id: string, n: number) => redis(cluster.node(id), `SET key:${n} ${value} EX 9999`);
  let count = 0;
  while ((await set('r1', count)) === '+OK') count++;
  await upgradeAll();
  await expect.poll(() => redis(cluster.node('r1'), 'DBSIZE'), patiently).toBe(`:${count}`);
  for (const id of ['r1', 'r2', 'r3']) {
    expect(await set('r1', count)).toMatch(/^-OOM/);
    const node = await endHold(id);
    await expect.poll(() => redis(node, 'DBSIZE'), patiently).toBe(`:${count}`);
    for (const command of ['PERSIST key:0', 'EXPIRE key:0 9999', 'DEL key:1'])
      expect(await redis(node, command)).toBe(':1');
    expect([await set(id, 1), await set(id, 2)]).toEqual(['+OK', '+OK']);
  }
  await expect.poll(() => set('r1', count), patiently).toBe('+OK');
  expectHealthy(cluster.nodes);
});

onRelease('etcd on %s', async (system) => {
  const { cluster, upgradeAll, endHold } = await started({
    system,
    application: 'etcd',
    resp: false,
    serveFlags: () => ['--etcd', '0'],
  });
  let client = await connect(portOf(cluster.node('r1')));
  const put = async (key: string, times = 1) =>
    (await client.call('KV/Put', { key, value: value.repeat(times) })).error;
  // This leaves room for three more keys.
  for (let n = 100; n < 214; n++) expect(await put(String(n))).toBeUndefined();
  await upgradeAll();
  client = await connect(portOf(cluster.node('r1')));
  for (const id of ['r1', 'r2', 'r3']) {
    expect(await put('long', 100)).toContain('space exceeded');
    client = await connect(portOf(await endHold(id)));
    expect(await put(id)).toBeUndefined();
  }
  await expect.poll(() => put('long', 100), patiently).toBeUndefined();
  expectHealthy(cluster.nodes);
});
