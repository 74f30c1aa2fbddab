/** Calls through the HTTP port: their statuses, bad input, and the bounds of an overloaded port. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { Calls, callsMax } from '../../src/http/calls.js';
import { idleMsMax, pipelinedMax, sendingMsMax } from '../../src/http/connection.js';
import { bodyBytesMax } from '../../src/http/exchange.js';
import { S, service } from '../../src/index.js';
import { useEventLoop } from '../../src/network/event-loop.js';
import { EvaluatingNode } from '../service/evaluating-node.js';
import { openStream, patiently } from './client.js';
import { LocalPort } from './local-port.js';
import shop, { declaration } from './shop.mjs';

const head = (line: string, ...headers: readonly string[]): string =>
  [`${line} HTTP/1.1`, 'host: localhost', 'content-type: application/json', ...headers, '', ''].join('\r\n');

const purchase = (...headers: readonly string[]): string =>
  `${head('POST /requests/buy', 'content-length: 11', ...headers)}{"count":1}`;

describe('a call', () => {
  it('gets its result, or a problem with the status of its cause', async () => {
    const local = await LocalPort.open();
    expect(await local.call('/requests/buy', { count: 3 })).toMatchObject({ status: 200, text: '{"result":997}' });
    expect((await local.call('/requests/stock?shelf=1')).body).toEqual({ result: 997 });
    expect((await local.call('/requests/stock', '')).body).toEqual({ result: 997 });
    expect(await local.call('/requests/buy', { count: 998 })).toMatchObject({
      headers: { 'content-type': 'application/problem+json' },
      body: { status: 409, detail: 'too few', code: 'short', details: { left: '997' }, known: 'not executed' },
    });
    const refused = await local.call('/requests/annotate', { note: 'refuse' });
    expect(refused.body).toEqual({ title: 'Conflict', status: 409, detail: 'as asked', known: 'not executed' });
    const failed = await local.call('/requests/annotate', { note: 'throw' });
    expect(failed.body).toMatchObject({ status: 500, code: 'FAILED', known: 'not executed' });
    expect(failed.text).not.toContain('secret');
    local.node.change((store) => ({ ...store, limitBytes: 5000 }));
    const full = await local.call('/requests/annotate', { note: 'x'.repeat(9000) });
    expect(full.body).toMatchObject({ status: 507, code: 'QUOTA_FULL' });
  });

  it.each([
    ['/requests/buy', { count: 1 }, ['unavailable', 'unknown'], 504, 'unknown'],
    ['/requests/buy', { count: 1 }, ['unavailable'], 504, 'unknown'],
    ['/requests/buy', { count: 1 }, ['unavailable', 'executed'], 504, 'executed'],
    ['/requests/buy', { count: 1 }, ['unavailable', 'not executed'], 503, 'not executed'],
    ['/requests/buy', { count: 1 }, ['too large'], 413, 'not executed'],
    ['/requests/stock', undefined, ['unavailable', 'unknown'], 503, 'not executed'],
    ['/consumers/mail', { cursor: 0 }, ['unavailable', 'unknown'], 504, 'unknown'],
  ])('of %s with %j that ends as %j gets %i', async (path, body, failure, status, known) => {
    const local = await LocalPort.open();
    local.held = [];
    const reply = local.call(path, body);
    (await local.takeHeld(1))[0](...failure);
    expect((await reply).body).toMatchObject({ status, known });
  });

  it('with an Idempotency-Key executes once, whether or not the key is quoted', async () => {
    const local = await LocalPort.open();
    const buy = (count: number, key: string) => local.call('/requests/buy', { count }, { 'idempotency-key': key });
    const results = await Promise.all([buy(1, '"a\\\\b"'), buy(1, 'a\\b'), buy(1, '"a\\\\b"')]);
    expect(results.map(({ text }) => text)).toEqual(Array(3).fill('{"result":999}'));
    expect((await buy(2, 'a\\b')).body).toMatchObject({ status: 422, code: 'KEY_REUSED' });
    expect((await buy(1, 'other')).body).toEqual({ result: 998 });
  });

  it('waits while the node starts, and a stopping node answers those in flight', async () => {
    const local = await LocalPort.open({ isReady: false });
    local.held = [];
    const { received } = await local.raw(purchase() + purchase());
    await expect.poll(() => local.memory.bytes, patiently).toBeGreaterThan(0);
    expect(local.operations).toBe(0);
    local.port.release();
    const [first] = await local.takeHeld(1);
    const drained = local.port.drain();
    first();
    await drained;
    expect(await received).toMatch(/^HTTP\/1.1 200 .*Connection: close.*"result":999\}$/s);
    expect(local.operations).toBe(1);
  });

  it('follows the active version, and streams end when that changes', async () => {
    const local = await LocalPort.open();
    const stream = await openStream(`${local.url}/watch/stock`);
    await stream.reaches({ result: 1000 });
    const next = service({
      name: 'shop',
      version: 2,
      init: declaration.init,
      upgrade: { from: shop, migrate: (state) => state, keep: ['buy', 'stock'] },
      requests: { twice: { args: { n: S.nat }, returns: S.nat, read: (_, { n }) => 2 * n } },
    });
    local.node = new EvaluatingNode(next, { from: local.node, build: { id: 2, sinceMs: 2 } });
    expect((await local.call('/requests/twice?n=2')).body).toMatchObject({
      status: 503,
      detail: expect.stringContaining('not active yet'),
    });
    expect((await local.call('/openapi.json')).body.info.version).toBe('1');
    local.node.advance(5000);
    expect((await local.call('/requests/twice?n=2')).body).toEqual({ result: 4 });
    expect((await local.call('/requests/note')).status).toBe(404);
    expect((await local.call('/openapi.json')).body.info.version).toBe('2');
    await stream.ended;
  });

  it("is not sent if the leader's code would read its arguments differently", async () => {
    const local = await LocalPort.open();
    const layout = { 'buy/0': ['price', 'buy', 'int'] };
    local.node.change((store) => ({ ...store, code: { ...store.code, layout } }));
    expect((await local.call('/requests/buy', { count: 1 })).body.detail).toContain('"count" of "buy" would be read');
    expect(local.operations).toBe(0);
  });
});

describe('bad input gets a clear error, and reaches no node', () => {
  const buy = '/requests/buy';
  it.each(
    [
      [buy, '{"count":', {}, 400, 'not JSON'],
      [buy, Buffer.from('{"count":"\xff"}', 'latin1'), {}, 400, 'UTF-8'],
      [buy, `{"count":${'['.repeat(100_000)}`, {}, 400, 'deeper than 64'],
      [buy, '[1]', {}, 400, 'must be a JSON object'],
      [buy, {}, {}, 400, '"count" of buy must be a whole number from 1 to 5000'],
      [buy, { count: '1' }, {}, 400, '"count" of buy must be a whole number from 1 to 5000'],
      [buy, { count: 1, colour: 1 }, {}, 400, 'no argument "colour"'],
      [buy, '{"count":1,"__proto__":{}}', {}, 400, 'no argument "__proto__"'],
      [buy, { count: 1, tag: 'restock' }, {}, 400, 'no argument "tag"'],
      ['/requests/annotate', '{"note":"\\ud800"}', {}, 400, '"note" of annotate'],
      [buy, ' '.repeat(bodyBytesMax + 1), {}, 413, `exceeds ${bodyBytesMax}`],
      [buy, ' '.repeat(bodyBytesMax + 1), { 'transfer-encoding': 'chunked' }, 413, 'exceeds'],
      [buy, { count: 1 }, { 'content-type': 'text/plain' }, 415, 'application/json'],
      [buy, { count: 1 }, { 'content-type': 'text/plain; application/json' }, 415, 'application/json'],
      [buy, { count: 1 }, { 'content-encoding': 'gzip' }, 415, 'uncompressed'],
      [buy, { count: 1 }, { 'idempotency-key': '""' }, 400, 'Idempotency-Key'],
      [buy, { count: 1 }, { 'idempotency-key': 'k'.repeat(256) }, 400, '1 to 255'],
      [buy, { count: 1 }, { 'idempotency-key': ['a', 'b'] }, 400, 'one Idempotency-Key'],
      [buy, { count: 1 }, { padding: 'x'.repeat(17_000) }, 431, 'headers exceed'],
      [buy, { count: 1 }, { method: 'PUT' }, 405, 'only POST'],
      [`${buy}?count=1`, undefined, {}, 405, 'only POST'],
      [`${buy}?count=1`, {}, {}, 400, 'in the body'],
      ['/requests/stock?shelf=1&shelf=2', undefined, {}, 400, 'twice'],
      ['/requests/stock?shelf=%ff', undefined, {}, 400, 'percent-encoded'],
      ['/requests/stock?shelf=1.5', undefined, {}, 400, 'whole number'],
      ['/requests/restock', {}, {}, 404, 'no request "restock"'],
      ['/requests/constructor', {}, {}, 404, 'no request'],
      ['/watch/buy?count=1', undefined, {}, 404, 'not a read'],
      ['/events?after=-1', undefined, {}, 400, '"after"'],
      ['/events', undefined, { accept: 'text/event-stream', 'last-event-id': '1e3' }, 400, 'Last-Event-ID'],
      ['/consumers/mail', { cursor: 'x' }, {}, 400, '"cursor"'],
      ['/', undefined, {}, 404, '/openapi.json'],
    ].map((row) => [row[3], row[4], ...row]),
  )('%i: %s', async (status, words, path, body, headers) => {
    const local = await LocalPort.open();
    const { body: problem } = await local.call(path, body, headers);
    expect(problem).toMatchObject({ status, known: 'not executed', detail: expect.stringContaining(words) });
    await expect.poll(() => [local.operations, local.memory.bytes], patiently).toEqual([0, 0]);
  });

  it('text that is not HTTP, and a body that is refused before it is sent', async () => {
    const local = await LocalPort.open();
    expect(await (await local.raw('PING\r\n\r\n')).received).toMatch(/^HTTP\/1.1 400 .*not valid HTTP/s);
    const large = await local.raw(head('POST /requests/buy', 'content-length: 9000000', 'expect: 100-continue'));
    expect(await large.received).toMatch(/^HTTP\/1.1 413 /);
  });

  it('a slow sender, while an idle connection stays', async () => {
    let nowMs = 0;
    const every = (callback: () => void) => {
      const timer = setTimeout(callback, 2);
      return () => clearTimeout(timer);
    };
    useEventLoop({ nowMs: () => nowMs, setTimeout: every, setImmediate, nextTick: process.nextTick });
    onTestFinished(() => useEventLoop());
    const local = await LocalPort.open();
    const [idle, kept] = [await local.raw(purchase()), await local.raw(purchase())];
    await expect.poll(() => idle.soFar() + kept.soFar(), patiently).toMatch(/result.*result/s);
    kept.socket.write('POST /requ');
    const slow = [kept, await local.raw('POST /requ'), await local.raw(purchase().slice(0, -1))];
    await expect.poll(() => local.memory.bytes, patiently).toBe(10);
    await expect
      .poll(
        () => {
          nowMs = Math.min(nowMs + sendingMsMax / 4, idleMsMax - 1);
          return slow.every(({ socket }) => socket.closed);
        },
        { ...patiently, interval: 20 },
      )
      .toBe(true);
    for (const { received } of slow) expect(await received).toMatch(/HTTP\/1.1 408 .*too slowly/s);
    expect([idle.socket.closed, local.operations, local.memory.bytes]).toEqual([false, 2, 0]);
    nowMs = idleMsMax;
    expect(await idle.received).not.toContain('408');
  });
});

describe('an overloaded port', () => {
  it('refuses the calls beyond its bounds as not executed, also after their clients have gone', async () => {
    const local = await LocalPort.open({ memoryBytes: 2 ** 24 });
    local.held = [];
    const body = JSON.stringify({ note: 'x'.repeat(60_000) });
    const sent = Math.ceil(2 ** 21 / body.length);
    for (let i = 1; i <= sent; i++) {
      const { socket } = await local.raw(head('POST /requests/annotate', `content-length: ${body.length}`) + body);
      await expect.poll(() => local.operations, { ...patiently, interval: 1 }).toBe(i);
      socket.destroy();
    }
    expect(await local.call('/requests/buy', { count: 1 })).toMatchObject({
      headers: { 'retry-after': '1' },
      body: { status: 503, code: 'OVERLOADED', known: 'not executed' },
    });
    for (const fail of await local.takeHeld(sent)) fail('unavailable');
    expect((await local.call('/requests/buy', { count: 1 })).body).toEqual({ result: 999 });
    expect([local.figure('http_overloads_total'), local.figure('http_calls')]).toEqual([1, 0]);
  });

  it('counts small calls too', async () => {
    const local = await LocalPort.open();
    const calls = new Calls({ request: () => undefined }, local.memory.requests, () => undefined);
    const replies = [];
    for (let i = 0; i < callsMax + 2; i++) calls.send(new Uint8Array(8), 'write', ({ code }) => replies.push(code));
    expect(replies).toEqual(['OVERLOADED', 'OVERLOADED']);
  });

  it('serves a pipeline in order, and closes one that is too long', async () => {
    const local = await LocalPort.open();
    const { received } = await local.raw(purchase().repeat(2) + purchase('connection: close'));
    expect((await received).match(/"result":\d+/g)).toEqual([999, 998, 997].map((left) => `"result":${left}`));
    local.held = [];
    expect(await (await local.raw(head('GET /requests/stock').repeat(pipelinedMax + 1))).received).toBe('');
    await expect.poll(() => local.memory.bytes, patiently).toBe(0);
  });
});
