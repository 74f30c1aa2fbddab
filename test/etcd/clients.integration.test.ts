/** etcd's own clients, and bad input, against a Raft cluster. */
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { nested } from '../../src/etcd/api/protobuf.js';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { isCampaign } from '../campaign-size.js';
import { expectHealthy } from '../quota/processes.js';
import { patiently } from './client.js';
import { connect, etcdctl, ironkeel, isInstalled, portOf, startGateways } from './processes.js';

let cluster: ProcessCluster;
let [a, b] = [0, 0];

beforeAll(async () => {
  cluster = await startGateways({ system: 'raft' });
  [a = 0, b = 0] = cluster.nodes.map(portOf);
  for (const node of cluster.nodes)
    await vi.waitUntil(async () => (await fetch(`http://127.0.0.1:${portOf(node)}/health`)).ok, patiently);
});

afterAll(async () => {
  const reports = await cluster.stop(60_000);
  expect(reports.map(({ exit }) => exit.code)).toEqual([0, 0, 0]);
});

describe.skipIf(!isInstalled('etcdctl'))('etcdctl', () => {
  const run = (words: string, input?: string): Promise<string> => etcdctl(a, words, input).ended;

  test('gets, puts, deletes, runs transactions, watches and compacts', async () => {
    const { revision } = JSON.parse(await run('put ctl/a 1 -w json')).header;
    const watch = etcdctl(b, `watch --prefix ctl/ --rev ${revision}`);
    expect(await run('txn', 'value("ctl/a") = "1"\n\nput ctl/b 2\n\n\n')).toBe('SUCCESS\n\nOK\n');
    expect(await etcdctl(b, 'get --prefix ctl/').ended).toBe('ctl/a\n1\nctl/b\n2\n');
    expect(await run('del ctl/a')).toBe('1\n');
    await expect.poll(watch.output, patiently).toBe('PUT\nctl/a\n1\nPUT\nctl/b\n2\nDELETE\nctl/a\n\n');
    expect(await run(`compaction ${revision + 1}`)).toBe(`compacted revision ${revision + 1}\n`);
    for (const command of ['get', 'watch'])
      expect(await run(`${command} ctl/a --rev ${revision}`)).toContain('required revision has been compacted');
  });

  test('grants, renews, lists and revokes leases', async () => {
    const [, id] = (await run('lease grant 600')).split(' ');
    await run(`put leased x --lease ${id}`);
    expect(await run(`lease keep-alive --once ${id}`)).toContain('keepalived with TTL(600)');
    expect(await run(`lease timetolive --keys ${id}`)).toContain('attached keys([leased])');
    expect(await run('lease list')).toContain(id);
    expect(await run(`lease revoke ${id}`)).toContain('revoked');
    expect(await run('get leased')).toBe('');
  });

  test.each([
    ['lock', ' --ttl 600'],
    ['elect', ' proposal'],
  ])('%s admits the second client only after the first', async (command, rest) => {
    const first = etcdctl(a, `${command} ${command}${rest}`);
    await expect.poll(first.output, patiently).toContain(`${command}/`);
    const second = etcdctl(b, `${command} ${command}${rest}`);
    await expect.poll(() => run(`get --prefix ${command}/ -w json`), patiently).toContain('"count":2');
    expect(second.output()).toBe('');
    first.child.kill('SIGINT');
    await expect.poll(second.output, patiently).toContain(`${command}/`);
    second.child.kill('SIGINT');
    await second.ended;
  });

  test('finds all members, and learns which command replaces an unsupported one', async () => {
    await expect
      .poll(async () => (await run('member list')).match(/started, r\d, udp:\S+ http:/g), patiently)
      .toHaveLength(3);
    expect((await run('endpoint health --cluster')).match(/is healthy/g)).toHaveLength(3);
    expect(await run('member remove 1')).toMatch(/Unimplemented.*ironkeel member remove/);
  });
});

test('the npm client etcd3 watches, locks, elects and runs transactions', async () => {
  const client = new Etcd3({
    hosts: [a, b].map((port) => `127.0.0.1:${port}`),
    grpcOptions: { 'grpc.enable_http_proxy': 0 },
  });
  onTestFinished(() => client.close());
  const seen: string[] = [];
  const watcher = await client.watch().prefix('npm/').create();
  watcher.on('put', ({ value }) => seen.push(String(value)));
  await client
    .lock('npm-lock')
    .ttl(600)
    .do(async () => {
      await expect(client.lock('npm-lock').acquire()).rejects.toThrow('Failed to acquire');
      await client.put('npm/n').value(1);
    });
  await client.stm().transact(async (tx) => tx.put('npm/n').value(Number(await tx.get('npm/n')) + 1));
  await expect.poll(() => seen, patiently).toEqual(['1', '2']);
  const election = client.election('npm', 600);
  const campaign = await election.campaign('me').wait();
  const observer = await election.observe();
  expect(observer.leader()).toBe('me');
  await observer.cancel();
  const { stdout } = await ironkeel('status', '--config', cluster.configFile);
  expect(stdout).toMatch(/revision +leases +watchers/);
  await campaign.resign();
  await watcher.cancel();
});

test('a lease ends on an idle cluster, and its key goes with it', async () => {
  const client = await connect(a);
  const stream = (await connect(b)).stream();
  await stream.ask({ createRequest: { key: 'short' } });
  const attach = async () =>
    client.call('KV/Put', { key: 'short', lease: (await client.call('Lease/LeaseGrant', { TTL: 1 })).ID });
  await expect.poll(attach, patiently).not.toHaveProperty('error');
  await expect.poll(() => stream.events.at(-1)?.type, patiently).toBe(1);
});

test('bad requests get their errors, and change nothing', async () => {
  const client = await connect(a);
  const largest = { key: 'largest', value: Buffer.alloc(1.5 * 2 ** 20 - 20) };
  await expect.poll(() => client.call('KV/Put', largest), patiently).not.toHaveProperty('error');
  const { header } = await client.call('KV/Range', { key: 'k' });
  const puts = (count: number, prefix = '') =>
    Array.from({ length: count }, (_, i) => ({ requestPut: { key: `${prefix}/${i}` } }));
  let deep = Buffer.alloc(0);
  for (let i = 0; i < 1000; i++) deep = Buffer.concat(nested(2, nested(4, [deep])));
  const wide = Array.from({ length: 64 }, (_, i) => ({ requestTxn: { success: puts(64, String(i)) } }));
  const tooMany = '3 etcdserver: too many operations in txn request';
  const cases: readonly (readonly [string, object, string])[] = [
    ['KV/Put', { key: 'k', value: Buffer.alloc(1.5 * 2 ** 20) }, '3 etcdserver: request is too large'],
    ['KV/Put', { key: 'k', value: Buffer.alloc(3 * 2 ** 20) }, '8 Received message larger than max'],
    ['KV/Txn', { success: puts(129) }, tooMany],
    ['KV/Txn', deep, tooMany],
    ['KV/Txn', { success: wide }, tooMany],
    [
      'KV/Txn',
      { success: [...puts(1), ...Array(6).fill({ requestRange: { key: 'largest' } })] },
      '8 ironkeel: the response would exceed 8 MiB',
    ],
    [
      'KV/Range',
      { key: 'k', revision: '9223372036854775807' },
      '11 etcdserver: mvcc: required revision is a future revision',
    ],
    ['KV/Range', Buffer.from('0a016b3009', 'hex'), '3 etcdserver: invalid sort option'],
    ['KV/Put', Buffer.from('0a7f00', 'hex'), '13 grpc: error unmarshalling request'],
    ['Lease/LeaseGrant', Buffer.from('ff', 'hex'), '13 grpc: error unmarshalling request'],
    ['Auth/AuthEnable', {}, '12 ironkeel: AuthEnable is not supported'],
  ];
  for (const [name, request, error] of cases) expect((await client.call(name, request)).error).toContain(error);
  for (const name of ['Watch/Watch', 'Lease/LeaseKeepAlive'])
    expect((await client.stream(name).ask(Buffer.of(0xff))).error).toMatch(/^13 /);
  expect((await client.call('KV/Range', { key: 'k' })).header?.revision).toBe(header?.revision);
  expect(await client.call('KV/Txn', { success: puts(128) })).toMatchObject({ succeeded: true });
  expect(await (await fetch(`http://127.0.0.1:${a}/version`)).json()).toMatchObject({ etcdcluster: '3.7.0' });
  expectHealthy(cluster.nodes);
});

test.runIf(isCampaign)('a stream beyond the limit is refused, until another one ends', async () => {
  const client = await connect(a);
  const create = { createRequest: { key: 'k' } };
  const first = client.stream();
  await first.ask(create);
  for (let i = 0; i < 99; i++) await Promise.all(Array.from({ length: 101 }, () => client.stream().ask(create)));
  expect((await client.stream().ask(create)).error).toBe(
    '8 ironkeel: this node has reached its limit of 10000 streams',
  );
  first.call.cancel();
  await expect.poll(() => client.stream().ask(create), patiently).toMatchObject({ created: true });
});
