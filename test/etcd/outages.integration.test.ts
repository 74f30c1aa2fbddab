/** Outages and the operator's settings on real processes. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { portOf as udpPortOf } from '../../src/spec/endpoint.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { campaignOnly } from '../campaign-size.js';
import { expectHealthy, startStore } from '../quota/processes.js';
import { command, RawClient } from '../redis/raw-client.js';
import { patiently } from './client.js';
import { connect, gatewaysForTest, ironkeel, portOf, scratch, tcpPorts } from './processes.js';

test.each([['ironrsm', 'host'] as const, ...campaignOnly(['raft', 'host'] as const, ['raft', 'protocol'] as const)])(
  'the %s %s keeps a lease through a restart, compacts by itself, and is restored at a higher revision',
  async (system, run) => {
    const urls = ['https://etcd.example:2379', 'http://[::1]:2379'];
    const flags = [
      '--etcd',
      '0',
      '--etcd-advertise-client-urls',
      urls.join(),
      '--etcd-auto-compaction-retention',
      '1s',
    ];
    const old = await gatewaysForTest({ system, run, nodes: 1, serveFlags: () => flags });
    let client = await connect(portOf(old.node('r1')));
    const count = async (revision = 0): Promise<unknown> => {
      const { error, kvs = [] } = await client.call('KV/Range', { key: 'k', revision });
      return error ?? kvs.length;
    };
    await client.call('Lease/LeaseGrant', { ID: 7, TTL: 3 });
    await client.call('KV/Put', { key: 'k', lease: 7 });
    await old.node('r1').end('SIGKILL');
    await sleep(3000);
    client = await connect(portOf(await old.restart(old.node('r1'))));
    await expect
      .poll(async () => Number((await client.call('Lease/LeaseTimeToLive', { ID: 7 })).TTL), patiently)
      .toBeGreaterThan(0);
    expect((await client.call('Cluster/MemberList', {})).members).toMatchObject([{ clientURLs: urls }]);
    await expect.poll(() => count(1), patiently).toContain('compacted');
    await client.call('KV/Put', { key: 'k' });
    expectHealthy(old.nodes);

    const snapshot = join(scratch(), 'r1.snapshot');
    await ironkeel('snapshot', 'save', '--data-dir', old.dataDirOf(old.node('r1')) ?? '', snapshot);
    const restored = await gatewaysForTest({
      system,
      nodes: 1,
      name: 'restored',
      prepare: async ({ configFile, id, dataDir = '' }) => {
        const restore = (...words: string[]) =>
          ironkeel('snapshot', 'restore', snapshot, '--config', configFile, '--node', id, '--data-dir', ...words);
        expect(await restore(dataDir)).toMatchObject({
          stdout: expect.stringContaining('raise its revision to the date'),
        });
      },
    });
    client = await connect(portOf(restored.node('r1')));
    const watch = (startRevision: unknown) =>
      client.stream().ask({ createRequest: { key: 'k', startRevision } }, (reply) => reply.canceled ?? reply.events);
    const revision = Number((await watch(20)).compactRevision);
    expect([revision > 1e15, await count()]).toEqual([true, 1]);
    await client.call('KV/Put', { key: 'k' });
    expect((await watch(revision)).events?.map(({ kv }) => Number(kv.modRevision))).toEqual([revision + 1]);
    expectHealthy(restored.nodes);
  },
);

test.each(campaignOnly('raft'))('a %s node without a link to its leader sends Redis clients away', async (system) => {
  const file = join(scratch(), 'partition.json');
  const hook = `${new URL('../../dist/src/cli/dev/partition-hook.js', import.meta.url)}?${new URLSearchParams({ file })}`;
  const ports = await tcpPorts(3);
  const cluster = await startStore({
    ...{ system, application: 'kv', nodes: 3, execArgv: ['--import', hook] },
    parameters: { electionTimeoutMs: 2000 },
    serveFlags: (index) => ['--metrics', String(ports[index])],
  });
  const cut = (...indices: number[]): void => {
    const members = cluster.replicas.filter((_, i) => indices.includes(i)).map(udpPortOf);
    writeFileSync(`${file}.new`, JSON.stringify({ members, isolated: members }));
    renameSync(`${file}.new`, file);
  };
  const readiness = async (): Promise<string> => (await fetch(`http://127.0.0.1:${ports[2]}/readyz`)).text();
  const redis = (): RawClient => {
    const client = new RawClient((cluster.nodes[2] as NodeProcess).respPort ?? 0);
    onTestFinished(() => void client.socket.destroy());
    return client;
  };
  await expect.poll(readiness, patiently).toBe('ready\n');
  const client = redis();
  await client.says(command('SET', 'k', 'v'), '+OK\r\n');
  // The first node leads a new cluster.
  cut(0, 2);
  await client.rest();
  expect(await readiness()).toContain('no leader');
  await redis().says(command('ROLE'), '*5\r\n$5\r\nslave');
  await redis().says(command('SET', 'k', 'w'), '-LOADING the node is cut off');
  cut();
  await expect.poll(readiness, patiently).toBe('ready\n');
  await redis().says(command('ROLE'), '*3\r\n$6\r\nmaster');
});
