/** The etcd port's transports, probes, locks and elections, on one node. */
import { once } from 'node:events';
import { connect as connectHttp2, constants, type OutgoingHttpHeaders } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { isCampaign } from '../campaign-size.js';
import { patiently } from './client.js';
import { begin, follow, post, replyTo } from './json-client.js';
import { connect, etcdctl, isInstalled, portOf, startGateways } from './processes.js';

let cluster: ProcessCluster;
let port = 0;

const get = (path: string): Promise<Response> => fetch(`http://127.0.0.1:${port}${path}`);
const revision = async (): Promise<unknown> => (await post(port, 'kv/range', { key: 'AA==' })).header?.revision;
const grant = async (): Promise<unknown> => (await post(port, 'lease/grant', { TTL: 600 })).ID;

beforeAll(async () => {
  cluster = await startGateways({ nodes: 1 });
  port = portOf(cluster.node('r1'));
  await vi.waitUntil(async () => (await get('/readyz')).ok, patiently);
});

afterAll(async () => expect((await cluster.stop(60_000))[0]?.exit.code).toBe(0));

describe('JSON', () => {
  test('each response of a watch is one HTTP chunk, however large it is', async () => {
    const success = [...'abc'].map((key) => ({
      request_put: { key: btoa(`chunk/${key}`), value: 'A'.repeat(400_000) },
    }));
    const { header } = await post(port, 'kv/txn', { success });
    const watch = { key: btoa('chunk/'), range_end: btoa('chunk0'), start_revision: header?.revision };
    const body = JSON.stringify({ create_request: watch });
    let received = '';
    const socket = connectTcp(port, '127.0.0.1').on('data', (data) => {
      received += data;
    });
    onTestFinished(() => void socket.destroy());
    socket.write(`POST /v3/watch HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await vi.waitUntil(() => received.length > 1_200_000 && received.endsWith('\n\r\n'), patiently);
    const chunks = (received.split('\r\n\r\n')[1] ?? '').split('\r\n').filter((_, i) => i % 2 === 1);
    expect(chunks.map((chunk) => JSON.parse(chunk).result.events?.length)).toEqual([undefined, 3]);
  });

  test('bad requests and web pages get their errors, and change nothing', async () => {
    const before = await revision();
    const cases: readonly (readonly [string, number, string])[] = [
      ['"value":"no base64"', 400, 'illegal base64 data at input byte 2'],
      ['"value":"YWFhY"', 400, 'illegal base64 data at input byte 4'],
      ['"value":"YQ="', 400, 'illegal base64 data at input byte 2'],
      ['"value":"+/-_"', 400, 'illegal base64 data at input byte 0'],
      ['"value":1234567890123456', 400, 'illegal base64'],
      ['"value":', 400, 'malformed JSON'],
      ['1234567890123456:1', 400, 'malformed JSON'],
      ['"lease":9223372036854775808', 400, '"lease" must be a decimal integer'],
      ['"lease":1.5', 400, '"lease" must be a decimal integer'],
      ['"prev_kv":"yes"', 400, '"prev_kv" must be true or false'],
      ['"x":1}{', 400, 'one request'],
      [`"x":${'['.repeat(100_000)}`, 400, 'at most 400 levels'],
      [`"x":[${'{},'.repeat(100_000)}1]`, 400, 'at most 100000 values'],
      [`"value":"${'A'.repeat(2 ** 21)}"`, 400, 'etcdserver: request is too large'],
      [`"value":"${'A'.repeat(2 ** 22)}"`, 429, 'at most 3 MiB'],
    ];
    for (const [rest, status, error] of cases)
      expect(await post(port, 'kv/put', `{"key":"YQ==",${rest}}`)).toMatchObject({
        status,
        error: expect.stringContaining(error),
      });
    for (const origin of ['https://example.com', 'null', `http://127.0.0.1:${port}`])
      expect(await post(port, 'kv/put', { key: 'YQ==' }, { origin })).toMatchObject({ status: 403 });
    expect((await get('/v3/lease/grant')).status).toBe(405);
    expect(await post(port, 'constructor')).toMatchObject({ status: 404 });
    expect(await post(port, 'auth/enable')).toMatchObject({ status: 501, code: 12 });
    expect(await post(port, 'watch', '[')).toMatchObject({ status: 400, error: { code: 3, grpc_code: 3 } });
    expect(await revision()).toBe(before);
  });

  test.runIf(isCampaign)('a body that never ends is refused, even after a whole request', async () => {
    const before = await revision();
    const replies = ['{"key":', '{"key":"YQ=="}'].map(async (start) => {
      const request = begin(port, 'kv/put');
      request.write(start);
      const timer = setInterval(() => request.write(' '), 100);
      onTestFinished(() => clearInterval(timer));
      const reply = await replyTo(request);
      await vi.waitUntil(() => request.socket?.destroyed, patiently);
      return reply;
    });
    expect(await Promise.all(replies)).toMatchObject([{ status: 408 }, { status: 408 }]);
    expect(await revision()).toBe(before);
  });

  test('base64 may be URL-safe, and may lack its padding', async () => {
    await post(port, 'kv/put', { key: 'YjY0-_8', value: 'YQ' });
    expect((await post(port, 'kv/range', { key: 'YjY0+/8=' })).kvs).toMatchObject([{ value: 'YQ==' }]);
  });

  test('pipelined requests run in order', async () => {
    const request = (path: string, connection: string): string =>
      `POST /v3beta/kv/${path} HTTP/1.1\r\nhost: a\r\nconnection: ${connection}\r\ncontent-length: 14\r\n\r\n{"key":"cGlw"}`;
    const socket = connectTcp(port, '127.0.0.1');
    socket.write(request('put', 'keep-alive').repeat(3) + request('range', 'close'));
    expect(await text(socket)).toContain('"version":"3"');
  });

  test('a response of many slices arrives whole, also inside a transaction or a watch', async () => {
    const range = { key: btoa('big/'), range_end: btoa('big0') };
    const kvs = [1, 2, 3, 4].map((i) => ({ key: btoa(`big/${i}`), value: btoa(String(i).repeat(400_000 + i)) }));
    for (const kv of kvs) await post(port, 'kv/put', kv);
    const success = [{ request_txn: { success: [{ request_range: range }] } }, { request_range: range }];
    const response_range = { kvs, count: '4' };
    expect(await post(port, 'kv/txn', { success })).toMatchObject({
      responses: [{ response_txn: { responses: [{ response_range }] } }, { response_range }],
    });
    const overGrpc = await (await connect(port)).call('KV/Range', { key: 'big/', rangeEnd: 'big0' });
    expect(overGrpc.kvs?.map(({ value = '' }) => btoa(value))).toEqual(kvs.map(({ value }) => value));
    const { header } = await post(port, 'kv/deleterange', range);
    const lines = follow(port, 'watch', {
      create_request: { ...range, start_revision: header?.revision, prev_kv: true },
    });
    await expect.poll(() => lines.length, patiently).toBe(2);
    expect(lines[1]?.events).toMatchObject(kvs.map((prev_kv) => ({ type: 'DELETE', prev_kv })));
  });

  test('probes and maintenance calls succeed', async () => {
    for (const path of ['/livez', '/livez/serializable_read', '/readyz', '/readyz/data_corruption'])
      expect(await (await get(path)).text()).toBe('ok\n');
    expect(await (await get('/readyz/non_learner?verbose')).text()).toBe('[+]non_learner ok\nok\n');
    expect(await (await get('/readyz?verbose&exclude=serializable_read&exclude=data_corruption')).text()).toBe(
      '[+]linearizable_read ok\n[+]non_learner ok\nok\n',
    );
    expect((await get('/livez/non_learner')).status).toBe(404);
    for (const path of [
      'maintenance/defragment',
      'maintenance/status',
      'maintenance/alarm',
      'auth/status',
      'kv/lease/leases',
    ])
      expect(await post(port, path)).toMatchObject({ status: 200 });
  });
});

describe('gRPC', () => {
  const framed = (message: Iterable<number>, flag = 0): Buffer => {
    const bytes = Buffer.of(flag, 0, 0, 0, 0, ...message);
    bytes.writeUInt32BE(bytes.length - 5, 1);
    return bytes;
  };
  const dial = () => {
    const session = connectHttp2(`http://127.0.0.1:${port}`);
    onTestFinished(() => session.destroy());
    return (path: string, headers: OutgoingHttpHeaders = {}) =>
      session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', ...headers });
  };
  const [check, watch] = ['/grpc.health.v1.Health/Check', '/etcdserverpb.Watch/Watch'];

  test('framing, compression, deadlines and health follow the protocol', async () => {
    const open = dial();
    const gzip = { 'grpc-encoding': 'gzip' };
    const cases: readonly (readonly [string, Buffer, OutgoingHttpHeaders, string | number])[] = [
      [check, framed(gzipSync(''), 1), gzip, '0'],
      [check, framed(gzipSync(Buffer.alloc(2 ** 22)), 1), gzip, '8'],
      [check, framed([1], 1), gzip, '13'],
      [check, framed([1], 1), { 'grpc-encoding': 'snappy' }, '12'],
      [check, framed([10, 1, 97]), {}, '5'],
      [check, Buffer.alloc(0), {}, '13'],
      [check, Buffer.alloc(4), {}, '13'],
      [check, Buffer.alloc(10), {}, '3'],
      [check, framed([]), { 'grpc-timeout': 'soon' }, '3'],
      [check, framed([]), { 'grpc-timeout': '99999999H' }, '0'],
      [watch, framed([10, 0]), { 'grpc-timeout': '20m' }, '4'],
      ['/absent', framed([]), {}, '12'],
      [check, framed([]), { ':method': 'PUT' }, 405],
      [check, framed([]), { 'content-type': 'text/plain' }, 415],
      ['/v3/lease/leases', Buffer.from('{}'), { 'content-type': 'application/json' }, 200],
    ];
    for (const [path, body, headers, status] of cases) {
      const seen: OutgoingHttpHeaders = {};
      const note = (more: object): object => Object.assign(seen, more);
      await buffer(open(path, headers).on('response', note).on('trailers', note).end(body));
      expect(seen['grpc-status'] ?? seen[':status'], JSON.stringify([path, headers])).toBe(status);
    }
    for (const path of [check, '/grpc.health.v1.Health/Watch'])
      expect(await once(open(path).end(framed([])), 'data')).toEqual([framed([8, 1])]);
  });

  test('a watch survives 1,500 canceled streams on its connection', async () => {
    const open = dial();
    const start = async () => {
      const stream = open(watch);
      stream.write(framed([10, 3, 10, 1, 119]));
      await once(stream, 'data');
      return stream;
    };
    const kept = await start();
    const others = await Promise.all(Array.from({ length: 1500 }, start));
    await Promise.all(
      others.map((stream) => new Promise<void>((done) => stream.close(constants.NGHTTP2_CANCEL, done))),
    );
    const [[event]] = await Promise.all([
      once(kept, 'data'),
      post(port, 'kv/put', { key: btoa('w'), value: btoa('alive') }),
    ]);
    expect(String(event)).toContain('alive');
  });
});

describe('locks and elections', () => {
  /** Waits until the keys of a queue have these versions, oldest key first. */
  const queued = (name: string, ...versions: readonly number[]): Promise<void> => {
    const range = { key: btoa(`${name}/`), range_end: btoa(`${name}0`), sort_target: 'CREATE' };
    const read = async () => (await post(port, 'kv/range', range)).kvs?.map(({ version }) => Number(version));
    return expect.poll(read, patiently).toEqual(versions);
  };
  const lock = (name: string, lease: unknown) =>
    begin(port, 'lock/lock').end(JSON.stringify({ name: btoa(name), lease }));

  test('a caller that disconnects or loses its lease leaves the queue, and no waiter overtakes the owner', async () => {
    const { key } = await replyTo(lock('a', await grant()));
    const [leaver, ID] = [lock('a', await grant()), await grant()];
    const expired = replyTo(lock('a', ID));
    await queued('a', 1, 1, 1);
    const last = replyTo(lock('a', await grant()));
    await queued('a', 1, 1, 1, 1);
    leaver.destroy();
    await post(port, 'lease/revoke', { ID });
    expect(await expired).toMatchObject({ error: 'mutex: session is expired' });
    await queued('a', 1, 1);
    const { header } = await post(port, 'lock/unlock', { key });
    expect((await last).header?.revision).toBe(header?.revision);
  });

  test("an abandoned attempt does not remove the key of the same caller's next one", async () => {
    const [{ key }, lease, other] = [await replyTo(lock('b', 0)), await grant(), await grant()];
    const abandoned = lock('b', lease);
    await queued('b', 1, 1);
    const again = replyTo(lock('b', lease));
    const leavers = [lock('b', other), lock('b', other)];
    await queued('b', 1, 2, 2);
    for (const attempt of [abandoned, ...leavers]) attempt.destroy();
    await queued('b', 1, 2);
    await post(port, 'lock/unlock', { key });
    expect(await again).toMatchObject({ status: 200 });
  });

  test.skipIf(!isInstalled('etcdctl'))("the service waits for a client library's lock", async () => {
    const holder = etcdctl(port, '--user app:unused lock c --ttl 600');
    await queued('c', 1);
    const next = replyTo(lock('c', await grant()));
    await queued('c', 1, 1);
    const before = Number(await revision());
    holder.child.kill('SIGINT');
    expect(Number((await next).header?.revision)).toBeGreaterThan(before);
  });

  test('an observer sees each value of each leader', async () => {
    const name = btoa('d');
    const seen = follow(port, 'election/observe', { name });
    const { leader } = await post(port, 'election/campaign', { name, lease: await grant(), value: 'AAAA' });
    await expect.poll(() => seen.length, patiently).toBe(1);
    const second = post(port, 'election/campaign', { name, lease: await grant(), value: 'CCCC' });
    await Promise.all([1, 2, 3].map(() => post(port, 'election/proclaim', { leader, value: 'BBBB' })));
    await post(port, 'election/resign', { leader });
    await second;
    await expect
      .poll(() => seen, patiently)
      .toMatchObject([...'ABBBC'].map((letter) => ({ kv: { value: letter.repeat(4) } })));
  });
});
