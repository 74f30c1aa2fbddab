/** Every Redis command and etcd call with a read-only credential, and the end of a revoked credential's connections. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { request } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { credentials } from '@grpc/grpc-js';
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { unimplemented } from '../../src/etcd/api/unimplemented.js';
import { Services } from '../../src/etcd/server/services.js';
import { type GatewayTls, gatewayTls } from '../../src/network/ports/tls.js';
import { commandTable } from '../../src/redis/dispatch.js';
import { E } from '../../src/spec/prelude.js';
import { TestClient } from '../etcd/client.js';
import { patiently, SecuredNode } from './secured-node.js';

const linesOf = (text: string): readonly string[] => text.trim().split(/\s*[,\n]\s*/);

/** A command with subcommands needs a row for each. */
const redisRows = {
  allowed: linesOf(`
    get k, digest k, strlen k, getrange k 0 1, substr k 0 1, ttl k, pttl k, expiretime k, pexpiretime k, type k
    exists k, touch k, mget k j, dump k, dbsize, keys *, scan 0, randomkey, watch k, unwatch, multi, discard, exec
    eval return 0, eval_ro return 0, evalsha 0 0, evalsha_ro 0 0
    script load return, script exists 0, script debug no, script help
    ping, echo x, auth wrong, select 0, hello 2, reset, quit, info, role, time, wait 0 0, cluster info, readonly
    readwrite, config get save, config help, command count, command list, command info get, command docs get
    command getkeys get k, command help, client setname x, client getname, client id, client setinfo lib-name x
    client info, client no-evict off, client no-touch off, client tracking off, client reply on, client help
    sentinel masters, subscribe x, psubscribe x, unsubscribe, punsubscribe`),
  refused: linesOf(`
    set k 2, setnx j 2, setex k 9 2, psetex k 9 2, getset k 2, getdel k, delex k, getex k ex 9, append k 2
    setrange k 0 2, incr k, decr k, incrby k 2, decrby k 2, incrbyfloat k 2, expire k 9, pexpire k 9, expireat k 9
    pexpireat k 9, persist k, del k, unlink k, mset k 2, msetnx j 2, rename k j, renamenx k j, copy k j
    restore j 0 x, restore-asking j 0 x, flushall, flushdb, script flush, script kill`),
};

it('the table has a row for every Redis command and subcommand', () => {
  const rows = Object.values(redisRows).flat();
  const names = [...commandTable].flatMap(([name, command]) =>
    'subcommands' in command ? [...(command.subcommands?.keys() ?? [])].map((word) => `${name} ${word}`) : [name],
  );
  expect(names.filter((name) => !rows.some((row) => `${row} `.startsWith(`${name} `)))).toEqual([]);
});

it('a read-only Redis user changes nothing, and a reload ends the connections of an old password', async () => {
  const node = new SecuredNode();
  await node.generate();
  const port = await node.serve('resp');
  // The only user that may flush gets the limit, which must win.
  await node.change('add password admin --only read');
  const tls = { host: '127.0.0.1', port, ca: node.read('ca.pem') };
  const asReader = async (...lines: readonly string[]): Promise<string> => {
    const socket = connectTls(tls);
    socket.write([`auth admin ${node.read('admin.password')}`, ...lines, 'quit', ''].join('\r\n'));
    return (await socket.toArray()).join('');
  };
  const open = (file: string, username = 'default'): Redis => {
    const client = new Redis({ ...tls, tls, username, password: node.read(file), retryStrategy: () => null });
    onTestFinished(() => client.disconnect());
    return client.on('error', () => undefined);
  };
  const writer = open('redis.password');
  await writer.set('k', '1');

  for (const row of redisRows.allowed) expect(await asReader(row), row).toMatch(/^\+OK\r\n(?!-NOPERM|-ERR unknown)/);
  for (const row of redisRows.refused) {
    expect(await asReader(row), row).toContain('-NOPERM this user is read-only');
    expect(await asReader('multi', row, 'exec'), row).toMatch(/-NOPERM.*-EXECABORT/s);
    const words = row.replace(/\S+/g, "'$&'").replaceAll(' ', ',');
    for (const start of ['', '#!lua\\n']) {
      const script = `eval "${start}return redis.call(${words})" 2 k j`;
      for (const lines of [[script], ['multi', script, 'exec']])
        expect(await asReader(...lines), row).toMatch(/-ERR .*not allowed from/);
    }
  }
  expect(await asReader(`eval "return redis.call('get','k')" 1 k`)).toContain('$1\r\n1\r\n');
  const mayRun = (words: string): string => `return redis.acl_check_cmd(${words}) and 'yes' or 'no'`;
  expect(await asReader(`eval "${mayRun("'set','k','2'")}" 0`)).toContain('$2\r\nno\r\n');
  expect(await asReader(`eval "${mayRun("'get','k'")}" 0`)).toContain('yes');
  expect(await writer.call('eval_ro', mayRun("'set','k','2'"), 0)).toBe('yes');
  expect([await writer.keys('*'), await writer.get('k'), await writer.ttl('k')]).toEqual([['k'], '1', -1]);

  await node.change('renew password default');
  const fresh = open('redis.password');
  expect([await writer.incr('k'), await fresh.incr('k')]).toEqual([2, 3]);

  const good = node.read('cluster.yaml');
  for (const mistake of [good.replace(/^users:.*\n/m, ''), good.replace('only: read', 'only: reed')]) {
    node.bench.file('cluster.yaml', mistake);
    expect(await node.reload()).toMatch(/reloadRefused.*Nothing was changed.*users/);
  }
  expect(await writer.incr('k')).toBe(4);
  node.bench.file('cluster.yaml', good);

  const reader = open('admin.password', 'admin');
  expect(await reader.get('k')).toBe('4');
  await node.credential('revoke password admin');
  await node.change('retire password default');
  await expect.poll(() => [writer.status, reader.status], patiently).toEqual(['end', 'end']);
  await expect(open('previous/redis.password').get('k')).rejects.toThrow();
  expect(await fresh.incr('k')).toBe(5);
}, 120_000);

it('the outcome of a reload says whether the TLS files were applied', async () => {
  const node = new SecuredNode();
  await node.generate();
  await node.serve('resp');
  await node.credential('renew certificate a');
  expect(await node.reload()).toContain("Changed: the Redis port's TLS files.");
  expect(await node.reload()).toContain('None of them has changed."');
  node.bench.file('a-key.pem', node.read('previous/a-key.pem'));
  await node.credential('renew password default');
  expect(await node.reload()).toContain('Changed: users. The Redis port keeps its previous TLS files');
  expect(node.log).toMatch(/"level":"warn".*"event":"reloaded"/);
}, 120_000);

const ofEtcd = (text: string): readonly string[] => linesOf(text).map((name) => `/etcdserverpb.${name}`);

const etcdRows = {
  allowed: [
    ...ofEtcd(`
      KV/Range, KV/RangeStream, KV/Txn, Watch/Watch, Lease/LeaseTimeToLive, Lease/LeaseLeases, Maintenance/Status
      Maintenance/Alarm, Cluster/MemberList, Auth/AuthStatus, Auth/Authenticate`),
    ...linesOf(`
      /v3electionpb.Election/Leader, /v3electionpb.Election/Observe
      /grpc.health.v1.Health/Check, /grpc.health.v1.Health/Watch`),
  ],
  refused: [
    ...ofEtcd(`
      KV/Put, KV/DeleteRange, KV/Compact, Lease/LeaseGrant, Lease/LeaseRevoke, Lease/LeaseKeepAlive
      Maintenance/Defragment`),
    ...linesOf(`
      /v3lockpb.Lock/Lock, /v3lockpb.Lock/Unlock
      /v3electionpb.Election/Campaign, /v3electionpb.Election/Proclaim, /v3electionpb.Election/Resign`),
    ...unimplemented.map(({ name }) => `/etcdserverpb.${name}`),
  ],
};

it('the table has a row for every etcd call', () => {
  const { paths } = new Services(undefined as never, undefined as never, () => undefined);
  expect(Object.values(etcdRows).flat().toSorted()).toEqual(paths.toSorted());
});

const permissionDenied = '7';
const deadlineExceeded = '4';

/** The status of a call with an empty request. A call that would stay open ends at its deadline. */
const statusOf = (session: ClientHttp2Session, path: string): Promise<unknown> =>
  new Promise((resolve) => {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', 'grpc-timeout': '300m' };
    const onHeaders = ({ 'grpc-status': status }: NodeJS.Dict<unknown>) => status !== undefined && resolve(status);
    session.request(headers).on('response', onHeaders).on('trailers', onHeaders).resume().end(Buffer.alloc(5));
  });

it('a read-only etcd client changes nothing, and a revocation ends connections and watches', async () => {
  const node = new SecuredNode();
  await node.generate('--application', 'etcd');
  const port = await node.serve('etcd');
  const filesOf = (name: string) => ({
    ca: node.read('ca.pem'),
    key: node.read(`${name}-key.pem`),
    cert: node.read(`${name}-cert.pem`),
  });
  const clientOf = (name: string): TestClient => {
    const { ca, key, cert } = filesOf(name);
    return new TestClient(port, credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert)));
  };
  const post = (name: string, path: string, body: object): Promise<number | string | undefined> =>
    new Promise((resolve) =>
      request({ host: '127.0.0.1', port, path, method: 'POST', agent: false, ...filesOf(name) })
        .on('response', (response) => resolve(response.resume().statusCode))
        .on('error', () => resolve('refused'))
        .end(JSON.stringify(body)),
    );
  const get = (name: string) => post(name, '/v3/kv/range', { key: btoa('k') });

  // A node that does not know the limit, such as one of an earlier release, refuses the certificate.
  await node.credential('add certificate reader --only read');
  expect(await get('reader')).toBe('refused');
  await node.reload();
  expect(await get('reader')).toBe(200);
  expect(await post('reader', '/v3/kv/put', { key: btoa('k') })).toBe(403);

  const session = connectHttp2(`https://127.0.0.1:${port}`, filesOf('reader')).on('error', () => undefined);
  onTestFinished(() => session.destroy());
  for (const path of etcdRows.refused) expect(await statusOf(session, path), path).toBe(permissionDenied);
  for (const path of etcdRows.allowed) expect(await statusOf(session, path), path).not.toBe(permissionDenied);
  expect(await statusOf(session, '/grpc.health.v1.Health/Watch')).toBe(deadlineExceeded);

  const [writer, reader] = [clientOf('client'), clientOf('reader')];
  const { header } = await writer.call('KV/Put', { key: 'k', value: '1' });
  const put = { requestPut: { key: 'k', value: '2' } };
  for (const [name, body] of [
    ['KV/Txn', { success: [put] }],
    ['KV/Txn', { failure: [{ requestDeleteRange: { key: 'k' } }] }],
    ['KV/Txn', { success: [{ requestTxn: { success: [put] } }] }],
    ['KV/Txn', { success: [{ requestPut: { key: 'k', value: 'x'.repeat(300_000) } }] }],
    ['Maintenance/Alarm', { action: 1, alarm: 1 }],
  ] as const)
    expect(await reader.call(name, body)).toEqual({ error: '7 etcdserver: permission denied' });
  const read = await reader.call('KV/Txn', { success: [{ requestRange: { key: 'k' } }] });
  expect(read).toMatchObject({ header: { revision: header?.revision }, succeeded: true });

  const watchOf = async (client: TestClient) => {
    const stream = client.stream();
    await stream.ask({ createRequest: { key: 'k' } });
    return () => stream.replies.some(({ error }) => error !== undefined);
  };
  const [hasReaderEnded, hasWriterEnded] = [await watchOf(reader), await watchOf(writer)];
  await node.change('renew certificate reader');
  expect([await get('previous/reader'), await get('reader')]).toEqual([200, 200]);
  await node.change('retire certificate reader');
  await expect.poll(hasReaderEnded, patiently).toBe(true);
  expect([await get('previous/reader'), await get('reader'), hasWriterEnded()]).toEqual(['refused', 200, false]);

  for (const verb of ['renew', 'switch']) await node.change(`${verb} authority`);
  const hasNewEnded = await watchOf(clientOf('client'));
  expect([await get('previous/client'), await get('previous/reader'), hasWriterEnded()]).toEqual([200, 200, false]);
  await node.change('retire authority');
  await expect.poll(hasWriterEnded, patiently).toBe(true);
  expect([await get('previous/client'), await get('previous/reader')]).toEqual(['refused', 'refused']);
  expect([await post('reader', '/v3/kv/put', { key: btoa('k') }), hasNewEnded()]).toEqual([403, false]);
  await node.change('revoke certificate client');
  await expect.poll(hasNewEnded, patiently).toBe(true);
}, 120_000);

it('a port that cannot limit its clients refuses a read-only certificate', async () => {
  const node = new SecuredNode();
  await node.generate('--application', 'etcd');
  await node.credential('add certificate reader --only read');
  const file = (name: string) => ({ flag: name, path: node.at(name) });
  const files = { certificate: file('a-cert.pem'), key: file('a-key.pem'), clientAuthorities: file('ca.pem') };
  const failures: string[] = [];
  const tls = E.toUnion(gatewayTls(files, { advice: '' }, (reason) => failures.push(reason))) as GatewayTls;
  tls.setRules(parse(node.read('cluster.yaml')).certificates);
  const server = createServer(tls.handshake((socket) => socket.end())).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const own = { ca: node.read('ca.pem'), key: node.read('reader-key.pem'), cert: node.read('reader-cert.pem') };
  connectTls({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, ...own })
    .on('error', () => undefined)
    .resume();
  await expect.poll(() => failures.join(), patiently).toContain('certificate was rejected');
});
