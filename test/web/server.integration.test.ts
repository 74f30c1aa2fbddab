/** Who may read from the web server, and who may act. */
import { request } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { listen, type WebFlags } from '../../src/cli/web-port.js';
import { htmlReply, type Routes, type WebServer } from '../../src/web/server.js';

let server: WebServer | undefined;
let presses = 0;

const reading: Routes = {
  'GET /': () => htmlReply('page'),
  'GET /broken': () => {
    throw new Error('it broke');
  },
};
const acting: Routes = { ...reading, 'POST /action': () => htmlReply(String(++presses)) };

const start = async (routes: Routes, isPrivate = false, flags: WebFlags = {}): Promise<URL> => {
  server = await listen(flags, { isPrivate, routes });
  return new URL(server.url);
};

/** `fetch` does not let a caller set Host. */
const statusOf = (
  { port }: URL,
  path: string,
  headers: Record<string, string> = {},
  method = 'GET',
): Promise<unknown> =>
  new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, headers, method }, (response) => resolve(response.resume().statusCode))
      .on('error', reject)
      .end();
  });

afterEach(() => server?.close());

describe('the web server', () => {
  it('listens on loopback by default, and forbids framing', async () => {
    const url = await start(reading);
    expect(url.href).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
    const response = await fetch(url);
    expect(await response.text()).toBe('page');
    expect(response.headers.get('content-security-policy')).toContain("frame-ancestors 'none'");
  });

  it('answers only to its own names', async () => {
    const url = await start(reading);
    // A tunnel changes the port.
    for (const host of ['localhost:9', '127.0.0.1', '[::1]:80']) expect(await statusOf(url, '/', { host })).toBe(200);
    for (const host of ['other.example', 'localhost.example', '127.0.0.1.example', '['])
      expect(await statusOf(url, '/', { host })).toBe(403);
  });

  it('refuses requests from the pages of another origin, even with the token', async () => {
    const url = await start(acting);
    const before = presses;
    for (const origin of ['http://other.example', 'http://127.0.0.1:1', 'null'])
      expect(await statusOf(url, `/action${url.search}`, { origin }, 'POST')).toBe(403);
    expect(presses).toBe(before);
    expect(await statusOf(url, `/action${url.search}`, { origin: url.origin }, 'POST')).toBe(200);
  });

  it('needs the token for an action, but not for reading', async () => {
    const url = await start(acting);
    const before = presses;
    expect(await statusOf(url, '/')).toBe(200);
    for (const query of ['', '?token=', '?token=wrong'])
      expect(await statusOf(url, `/action${query}`, {}, 'POST')).toBe(403);
    expect(await statusOf(url, `/action${url.search}`)).toBe(404);
    expect(presses).toBe(before);
  });

  it.each<[string, boolean, WebFlags]>([
    ['its data is private', true, {}],
    ['other machines can reach it', false, { listen: { host: '0.0.0.0', port: 0 } }],
    ['it is behind a proxy', false, { allowHost: ['Dashboard.example'] }],
  ])('needs the token for reading if %s', async (_, isPrivate, flags) => {
    const url = await start(reading, isPrivate, flags);
    expect(await statusOf(url, '/')).toBe(403);
    expect(await statusOf(url, `/${url.search}`)).toBe(200);
    expect(await statusOf(url, `/${url.search}`, { host: 'dashboard.example' })).toBe(flags.allowHost ? 200 : 403);
  });

  it('survives unknown paths and a route that throws', async () => {
    const url = await start(reading);
    for (const path of ['/../package.json', '//', '/%']) expect(await statusOf(url, path)).toBe(404);
    expect(await statusOf(url, '/broken')).toBe(500);
    expect(await statusOf(url, '/')).toBe(200);
  });

  it('names the flag if its port is taken', async () => {
    const { port } = await start(reading);
    const again = listen({ listen: { host: '127.0.0.1', port: Number(port) } }, { isPrivate: false, routes: reading });
    await expect(again).rejects.toThrow(/Cannot listen on 127.0.0.1:\d+ \(EADDRINUSE\).*--listen/);
  });
});
