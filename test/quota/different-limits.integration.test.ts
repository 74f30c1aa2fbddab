/** Nodes with different memory limits, on real processes. */
import { expect, it } from 'vitest';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { command } from '../../src/vitest/contract/command.js';
import { redis } from '../../src/vitest/contract/redis.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { expectHealthy, patiently, refuses, startStore } from './processes.js';
import { asIn512MiB } from './resident.js';

const restarted = async (cluster: ProcessCluster, id: string, memoryBytesMax: number): Promise<NodeProcess> => {
  await cluster.node(id).end('SIGKILL');
  return cluster.restart(cluster.node(id), { memoryBytesMax });
};

it('follows the smallest replica, which replays its WAL alike under any limit', async () => {
  const cluster = await startStore({ system: 'ironrsm', application: 'kv', nodes: 2 });
  expect(await redis(cluster.node('r1'), 'SETRANGE large 99999 x')).toBe(':100000');
  const small = await restarted(cluster, 'r2', 70_000);
  await refuses(cluster.node('r1'), 'probe', 1);
  expect(await redis(small, 'SET refused 1')).toMatch(/^-OOM /);
  expect([await redis(small, 'STRLEN large'), await redis(small, 'EXPIRE large 600')]).toEqual([':100000', ':1']);
  const large = await restarted(cluster, 'r2', 200_000);
  await expect.poll(() => redis(large, 'SET accepted 1'), patiently).toBe('+OK');
  expect(await redis(large, 'EXISTS refused')).toBe(':0');
  expectHealthy(cluster.nodes);
});

it.each([
  { system: 'ironkv', groups: undefined, recipient: 'r2' },
  ...campaignOnly({ system: 'ironkv-replicated', groups: ['g1', 'g2'], recipient: 'g2' }),
])('$system ends a move to a full host, and keeps all keys available', async ({ recipient, ...options }) => {
  const cluster = await startStore({ ...options, nodes: 2, memoryBytesMax: 100_000 });
  const node = cluster.node('r1');
  const move = (lo: string, hi: string) =>
    command('client', '--config', cluster.configFile, 'shard', lo, hi, recipient);
  await move('x', 'y');
  await refuses(node, 'x', 100_000);
  const keys = ['a1', 'a2', 'a3', 'x1', 'x2'];
  for (const key of keys) expect(await redis(node, `SETRANGE ${key} 29999 x`)).toBe(':30000');
  await expect(move('a', 'b')).rejects.toThrow('memory quota');
  for (const key of keys) expect(await redis(node, `STRLEN ${key}`)).toBe(':30000');
  expect(await redis(node, 'SET x3 room')).toBe('+OK');
  expect(await redis(node, 'DEL x1 x2')).toBe(':2');
  await move('a', 'b');
  expectHealthy(cluster.nodes);
});

it.runIf(isCampaign)('raises the default quota only with protocol version 6, which ends rollbacks', async () => {
  const cluster = await startStore({
    system: 'raft',
    application: 'kv',
    nodes: 1,
    holdVersion: 5,
    execArgv: asIn512MiB,
  });
  const mebibytes = (): number => {
    const log = cluster.node('r1').log();
    return Math.floor(Number(log.findLast(({ event }) => event === 'quota')?.limitBytes) / 2 ** 20);
  };
  await expect.poll(mebibytes, patiently).toBe(41);
  await cluster.node('r1').end('SIGTERM');
  await cluster.restart(cluster.node('r1'), { holdVersion: undefined });
  await expect.poll(mebibytes, patiently).toBeGreaterThan(41);
});
