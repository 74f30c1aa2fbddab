/** Every route with each kind of token, revocation, and web pages on an open port. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';
import { chromiumPath, Pages } from '../web/browser.js';
import { bearer, openStream, patiently } from './client.js';
import { LocalPort } from './local-port.js';

const limits = { all: undefined, reader: 'read', buyer: ['buy', 'stock'], mailer: ['mail'] };

/** Each token is its own name. */
const tokensOf = (table: object) =>
  new Map(Object.entries(table).map(([name, only]) => [name, { hashes: [hash('sha256', name)], only }]));

const tokens = tokensOf(limits);

/** For each route: its body, and the limited tokens that may use it. */
const routeRows = {
  'POST /requests/buy': [{ count: 1 }, 'buyer'],
  'POST /requests/annotate': [{ note: 'x' }, ''],
  'GET /requests/stock': [undefined, 'reader buyer'],
  'POST /requests/stock': [{}, 'reader buyer'],
  'GET /watch/stock': [undefined, 'reader buyer'],
  'GET /requests/note': [undefined, 'reader'],
  'POST /requests/note': [{}, 'reader'],
  'GET /watch/note': [undefined, 'reader'],
  'GET /requests/me': [undefined, 'reader'],
  'POST /requests/me': [{}, 'reader'],
  'GET /watch/me': [undefined, 'reader'],
  'GET /events': [undefined, 'mailer'],
  'GET /consumers/mail': [undefined, 'mailer'],
  'POST /consumers/mail': [{ cursor: 0 }, 'mailer'],
  'GET /consumers/warehouse': [undefined, ''],
  'POST /consumers/warehouse': [{ cursor: 0 }, ''],
  'GET /openapi.json': [undefined, 'reader buyer mailer'],
};

describe('a token', () => {
  it.each([...Object.keys(limits), 'unknown', ''])(
    '"%s" may use exactly its routes, which its document lists',
    async (token) => {
      const local = await LocalPort.open({ rules: { tokens } });
      const headers = token === '' ? {} : bearer(token);
      const allowed = Object.keys(routeRows).filter(
        (row) => token === 'all' || (token && routeRows[row][1].includes(token)),
      );
      for (const [row, [body]] of Object.entries(routeRows)) {
        const path = row.split(' ')[1];
        const before = local.operations;
        const replies = [
          ...(path.startsWith('/watch') ? [] : [await local.call(path, body, headers)]),
          ...(/^\/(watch|events)/.test(path) ? [await openStream(local.url + path, headers)] : []),
        ];
        const refusal = token in limits ? 403 : 401;
        for (const { status } of replies) expect.soft(status, row).toBe(allowed.includes(row) ? 200 : refusal);
        if (!allowed.includes(row)) expect.soft(local.operations, row).toBe(before);
      }
      if (!(token in limits)) return;
      const { paths } = (await local.call('/openapi.json', undefined, headers)).body;
      const listed = Object.entries(paths).flatMap(([path, methods]) =>
        Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
      );
      expect([...listed, 'GET /openapi.json'].toSorted()).toEqual(allowed.toSorted());
    },
  );

  it('is the caller, owns its idempotency keys, and counts only in its header', async () => {
    const local = await LocalPort.open({ rules: { tokens } });
    for (const token of ['all', 'reader'])
      await (await openStream(`${local.url}/watch/me`, bearer(token))).reaches({ result: token });
    const buy = (token: string) =>
      local.call('/requests/buy', { count: 1 }, { ...bearer(token), 'idempotency-key': 'k' });
    for (const [token, result] of [
      ['all', 999],
      ['buyer', 998],
      ['all', 999],
    ])
      expect((await buy(token)).body).toEqual({ result });
    expect(await local.call('/requests/stock?access_token=all')).toMatchObject({
      status: 401,
      headers: { 'www-authenticate': 'Bearer' },
    });
  });

  it('that is revoked or limited loses its streams and its unfinished requests, and the others keep theirs', async () => {
    const local = await LocalPort.open({ rules: { tokens } });
    const open = (path: string, token: string) => openStream(local.url + path, bearer(token));
    const [events, limited, kept] = [
      await open('/events', 'mailer'),
      await open('/watch/note', 'reader'),
      await open('/watch/stock', 'all'),
    ];
    const headers = 'host: a\r\nauthorization: Bearer buyer\r\ncontent-type: application/json\r\ncontent-length: 11';
    const unfinished = await local.raw(`POST /requests/buy HTTP/1.1\r\n${headers}\r\n\r\n{"count":`);
    await expect.poll(() => local.memory.bytes, patiently).toBe(9);
    local.port.setRules({ nodes: [], tokens: tokensOf({ all: undefined, reader: ['stock'] }) });
    unfinished.socket.end('5}');
    expect(await unfinished.received).toMatch(/^HTTP\/1.1 401 /);
    for (const stream of [events, limited]) expect(await stream.ended).toMatchObject({ status: 401 });
    await local.call('/requests/buy', { count: 1 }, bearer('all'));
    await kept.reaches({ result: 999 });
  });
});

describe('an open port', () => {
  const http = { origins: ['https://shop.example'], hosts: ['api.shop.example'] };

  it.each([
    [{ host: 'localhost:1' }, 200],
    [{ host: '[::1]:1' }, 200],
    [{ host: 'API.shop.example' }, 200],
    [{ origin: 'https://shop.example', 'sec-fetch-site': 'cross-site' }, 200],
    [{ 'sec-fetch-site': 'none' }, 200],
    [{ host: 'other.example' }, 403],
    [{ host: '127.0.0.1.other.example' }, 403],
    [{ host: 'localhost.other.example' }, 403],
    [{ origin: 'https://shop.example.other.example' }, 403],
    [{ origin: 'http://shop.example' }, 403],
    [{ origin: 'null' }, 403],
    [{ 'sec-fetch-site': 'cross-site' }, 403],
    [{ 'sec-fetch-site': 'same-site' }, 403],
  ])('answers %j with %i', async (headers, status) => {
    const local = await LocalPort.open({ rules: { http } });
    for (const body of [undefined, {}]) {
      const reply = await local.call('/requests/stock', body, headers);
      expect(reply.status).toBe(status);
      expect(reply.headers['access-control-allow-origin']).toBe(status === 200 ? headers.origin : undefined);
    }
  });
});

it.skipIf(chromiumPath === undefined)(
  'in Chromium, a listed page calls and follows, and a foreign page can neither read nor write',
  async () => {
    const site = createServer((_, response) =>
      response.setHeader('content-type', 'text/html').end('<main>shop</main>'),
    );
    await once(site.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void site.close().closeAllConnections());
    const [listed, foreign] = ['127.0.0.1', 'localhost'].map((host) => `http://${host}:${site.address().port}`);
    const open = await LocalPort.open({ rules: { http: { origins: [listed] } } });
    const secured = await LocalPort.open({ rules: { http: { origins: [listed] }, tokens } });
    const pages = await Pages.launch();
    onTestFinished(() => pages.close());
    const post = `{ method: 'POST', body: '{"count":1}', headers: { 'content-type': 'application/json', 'idempotency-key': crypto.randomUUID(), authorization: 'Bearer all' } }`;

    const page = await pages.open(listed);
    await page.evaluate(`window.seen = []; for (const path of ['/watch/stock', '/events'])
    new EventSource('${open.url}' + path).onmessage = ({ data, lastEventId }) => seen.push(lastEventId + data);`);
    const buy = (url: string) => page.evaluate(`fetch('${url}/requests/buy', ${post}).then((reply) => reply.json())`);
    expect(await buy(open.url)).toEqual({ result: 999 });
    const seen = () => page.evaluate('seen.join()');
    await expect.poll(seen, patiently).toMatch(/^(?=.*"result":999)(?=.*1\{"id":1,)/);
    open.port.setCutOff(true);
    await buy(open.url);
    await expect.poll(seen, patiently).toMatch(/^(?=.*"result":998)(?=.*2\{"id":2,)/);
    expect((await seen()).match(/"id":1,/g)).toHaveLength(1);
    expect(await buy(secured.url)).toEqual({ result: 999 });
    const streamed = await page.evaluate(`(async () => {
    const { body } = await fetch('${secured.url}/watch/me', { headers: { authorization: 'Bearer reader' } });
    for await (const text of body.pipeThrough(new TextDecoderStream())) if (text.includes('data:')) return text;
  })()`);
    expect(streamed).toContain('data: {"result":"reader"}');
    await page.close();

    const before = open.operations;
    const outcomes = await (await pages.open(foreign)).evaluate(`Promise.all([
    fetch('${open.url}/requests/stock').then((reply) => reply.text()),
    fetch('${open.url}/requests/buy', ${post}),
    fetch('${open.url}/requests/buy', { ...${post}, mode: 'no-cors' }).then(({ type }) => Promise.reject(type)),
    new Promise((onmessage, onerror) => Object.assign(new EventSource('${open.url}/events'), { onmessage, onerror })),
    new Promise((onload, onerror) =>
      document.body.append(Object.assign(document.createElement('script'), { src: '${open.url}/requests/stock', onload, onerror }))),
  ].map((attempt) => attempt.then(() => 'reached', () => 'refused')))`);
    expect([outcomes, open.operations]).toEqual([Array(5).fill('refused'), before]);
  },
);
