/** Sentinel clients on real nodes: they keep their master while it is healthy, and leave it when it dies. */
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { ironkeel } from '../etcd/processes.js';
import { engineGateways } from './engine-gateways.js';
import { command, RawClient } from './raw-client.js';

const host = '127.0.0.1';
const patience = { timeout: 30_000 };

/** Like Jedis, it asks a sentinel for the master, and then adopts what that sentinel publishes. */
const listen = async (port: number, adopt: (port: number) => void): Promise<void> => {
  const link = new Redis({ host, port, retryStrategy: null, enableReadyCheck: false }).on('error', () => undefined);
  onTestFinished(() => link.disconnect());
  adopt(Number(((await link.call('SENTINEL', 'get-master-addr-by-name', 'test')) as string[])[1]));
  await link.on('message', (_, text) => adopt(Number(text.split(' ')[4]))).subscribe('+switch-master');
};

it.each([
  { system: 'raft', application: 'kv' },
  ...campaignOnly({ system: 'ironrsm', application: 'kv' }, { system: 'ironkv-replicated', groups: ['g', 'g', 'g'] }),
])('clients of $system change their master once, when it dies', async (settings) => {
  const cluster = await ProcessCluster.start({
    name: 'test',
    nodes: 3,
    resp: true,
    durable: true,
    keys: true,
    check: 'inline',
    ...settings,
  });
  onTestFinished(async () => void (await cluster.stop(0)));
  const masters: number[] = [];
  const adopt = (port: number): void => void (masters.at(-1) === port || masters.push(port));
  const sentinels = cluster.nodes.map(({ respPort = 0 }) => ({ host, port: respPort }));
  for (const { port } of sentinels) await listen(port, adopt);
  const io = new Redis({ name: 'test', sentinels, failoverDetector: true, maxRetriesPerRequest: null });
  const nodeRedis = createSentinel({ name: 'test', sentinelRootNodes: sentinels });
  for (const client of [io, nodeRedis]) client.on('error', () => undefined);
  onTestFinished(async () => {
    io.disconnect();
    await nodeRedis.destroy();
  });
  await nodeRedis.connect();

  const master = cluster.nodes.find(({ respPort }) => respPort === masters[0]);
  const standby = cluster.nodes.find((node) => node !== master);
  await standby.end('SIGKILL');
  await listen((await cluster.restart(standby)).respPort, adopt);
  expect([await io.incr('n'), await nodeRedis.incr('n')]).toEqual([1, 2]);
  expect(masters).toEqual([master.respPort]);

  await master.end('SIGKILL');
  await expect.poll(() => masters.length, patience).toBe(2);
  await expect.poll(() => nodeRedis.getMasterNode()?.port, patience).toBe(masters[1]);
  expect([await io.incr('n'), await nodeRedis.incr('n')]).toEqual([3, 4]);
  expect(masters).toHaveLength(2);
});

it.runIf(isCampaign)('a node that is removed from its group sends its clients away before it stops', async () => {
  const cluster = await ProcessCluster.start({
    name: 'test',
    system: 'ironkv-replicated',
    nodes: 2,
    groups: ['g', 'g'],
    administrators: 1,
    resp: true,
    keys: true,
    check: 'inline',
  });
  onTestFinished(async () => void (await cluster.stop(0)));
  const [stays, goes] = [cluster.node('r1'), cluster.node('r2')];
  const direct = new Redis({ host, port: goes.respPort ?? 0, retryStrategy: null }).on('error', () => undefined);
  onTestFinished(() => direct.disconnect());
  expect(await direct.incr('n')).toBe(1);
  const hasStopped = (): boolean => goes.log().some(({ event }) => event === 'stopping');
  const hadStoppedAtEnd = new Promise((resolve) => direct.on('end', () => resolve(hasStopped())));
  const flags = ['--config', cluster.configFile, '--key', cluster.administratorKey ?? '', '--timeout', '60000'];
  await ironkeel('member', 'remove', 'r2', ...flags);
  expect(await hadStoppedAtEnd).toBe(false);
  const io = new Redis({ name: 'test', sentinels: [{ host, port: stays.respPort ?? 0 }] }).on('error', () => undefined);
  onTestFinished(() => io.disconnect());
  expect(await io.incr('n')).toBe(2);
  await goes.exited;
  expect(goes.exit?.code).toBe(0);
});

it("subscribes only to Sentinel's channels, with the replies of Redis", async () => {
  const raw = new RawClient(await engineGateways.ironkv(2));
  onTestFinished(() => void raw.socket.destroy());
  const confirmed = (type: string, kind: string, name: string, count: number): string =>
    `${type}3\r\n$${kind.length}\r\n${kind}\r\n$${name.length}\r\n${name}\r\n:${count}\r\n`;
  const refuses = async (words: readonly string[], error: RegExp): Promise<void> => {
    raw.socket.write(command(...words));
    expect(await raw.line()).toMatch(error);
  };
  await refuses(['SUBSCRIBE', '+sdown', 'news'], /no pub\/sub/);
  await refuses(['PSUBSCRIBE', '__keyevent@0__:*'], /no pub\/sub/);
  await refuses(['SUBSCRIBE', ...Array(65).fill('+sdown')], /at most 64/);
  await raw.says(
    command('SUBSCRIBE', '+sdown', '-sdown'),
    confirmed('*', 'subscribe', '+sdown', 1) + confirmed('*', 'subscribe', '-sdown', 2),
  );
  await raw.says(command('PING'), '*2\r\n$4\r\npong\r\n$0\r\n\r\n');
  await refuses(['GET', 'k'], /Can't execute 'get'/);
  await raw.says(command('UNSUBSCRIBE', '+sdown'), confirmed('*', 'unsubscribe', '+sdown', 1));
  await raw.says(command('RESET') + command('PING'), '+RESET\r\n+PONG\r\n');
  raw.socket.write(command('HELLO', '3'));
  while (!(await raw.line()).includes('modules'));
  await raw.says(
    command('PSUBSCRIBE', '*') + command('GET', 'k'),
    `*0\r\n${confirmed('>', 'psubscribe', '*', 1)}_\r\n`,
  );
});
