/** The HTTP port on three real nodes: thousands of streams, a rolling deployment, and a reload of `dev`. */
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freeTcpPort } from '../../src/cli/dev/ports.js';
import { Bench, logLines } from '../cli/command-line.js';
import { Developer } from '../cli/dev/developer.js';
import { blocksIn } from '../package/read-document.js';
import { call, openStream } from './client.js';

const patiently = { timeout: 180_000, interval: 100 };
const shop = readFileSync(new URL('shop.mjs', import.meta.url), 'utf8');

const project = (): Bench => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  mkdirSync(join(bench.folder, 'node_modules'));
  symlinkSync(resolve('.'), join(bench.folder, 'node_modules/ironkeel'));
  bench.file('package.json', '{ "type": "module" }');
  return bench;
};

const startCluster = async (env = {}) => {
  const bench = project();
  bench.file('shop.mjs', shop);
  const config = await bench.cluster(3, 'system: ironrsm\napplication: ./shop.mjs\n');
  const ports = await Promise.all(Array.from({ length: 6 }, () => freeTcpPort('127.0.0.1', 0)));
  const start = (i: number) => {
    const place = ['--config', config, '--node', 'abc'[i], '--data-dir', join(bench.folder, 'abc'[i])];
    return bench.startWith({ env }, ['serve', ...place, '--http', `${ports[i]}`, '--metrics', `${ports[3 + i]}`]);
  };
  const nodes = [0, 1, 2].map(start);
  await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
  const metric = async (i: number, name: string): Promise<number> => {
    const text = await (await fetch(`http://127.0.0.1:${ports[3 + i]}/metrics`)).text();
    return Number(new RegExp(`^ironkeel_${name} (\\S+)`, 'm').exec(text)?.[1]);
  };
  return { bench, nodes, start, metric, ports, urls: ports.slice(0, 3).map((port) => `http://127.0.0.1:${port}`) };
};

it('5,000 streams get every change, while readers that never read are closed within the memory limit', async () => {
  const { nodes, metric, ports, urls } = await startCluster({ NODE_OPTIONS: '--max-old-space-size=512' });
  const open = async (path: string) => {
    const socket = connect(ports[1], '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    socket.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\naccept: text/event-stream\r\n\r\n`);
    await once(socket, 'readable');
    return socket;
  };
  const idleBytes = await metric(1, 'process_resident_bytes');
  // A thousand watches differ in their arguments, and a thousand streams follow events.
  const pathOf = (i: number): string => ['/events', `/watch/stock?shelf=${i}`][i % 5] ?? '/watch/stock';
  const tails = Array<string>(5000).fill('');
  const sockets = [];
  for (let from = 0; from < tails.length; from += 250)
    sockets.push(...(await Promise.all(Array.from({ length: 250 }, (_, i) => open(pathOf(from + i))))));
  for (const [i, socket] of sockets.entries())
    socket.on('data', (data) => {
      tails[i] = (tails[i] + data).slice(-200);
    });
  const fanOutMs = async (left: number): Promise<number> => {
    const startMs = performance.now();
    expect((await call(`${urls[1]}/requests/buy`, { count: 1 })).body).toEqual({ result: left });
    const isBehind = (tail: string, i: number): boolean =>
      !tail.includes(i % 5 === 0 ? `id: ${1000 - left}\n` : `{"result":${left}}`);
    await expect.poll(() => tails.filter(isBehind).length, { ...patiently, interval: 10 }).toBe(0);
    return Math.round(performance.now() - startMs);
  };
  const fanOuts = [await fanOutMs(999), await fanOutMs(998), await fanOutMs(997)];
  const openBytes = await metric(1, 'process_resident_bytes');

  // The followers of events leave, because 1,000 copies of each long note would only measure this process.
  for (const [i, socket] of sockets.entries()) if (i % 5 === 0) socket.destroy();
  await Promise.all(Array.from({ length: 40 }, (_, i) => open(i % 2 === 0 ? '/events' : '/watch/note')));
  await expect.poll(() => metric(1, 'http_streams'), patiently).toBe(4040);
  const prompt = await openStream(`${urls[1]}/events?after=3`);
  const callsMs = [];
  for (let i = 0; i < 200; i++) {
    const startMs = performance.now();
    expect((await call(`${urls[1]}/requests/annotate`, { note: String(i).padEnd(60_000) })).status).toBe(200);
    callsMs.push(Math.round(performance.now() - startMs));
  }
  await prompt.reaches({ id: 203 });
  expect(prompt.messages()).toHaveLength(200);
  const loadedBytes = await metric(1, 'process_resident_bytes');
  await expect.poll(() => metric(1, 'http_streams'), patiently).toBeLessThanOrEqual(4021);
  await call(`${urls[1]}/requests/buy`, { count: 7 });
  await expect.poll(() => tails.filter((tail) => tail.includes('{"result":990}')).length, patiently).toBe(4000);
  const mebibytes = [idleBytes, openBytes, loadedBytes].map((bytes) => Math.round(bytes / 2 ** 20));
  console.log({ fanOuts, medianCallMs: callsMs.toSorted((a, b) => a - b)[100], mebibytes });
  expect(loadedBytes).toBeLessThan(2 ** 30);
  expect(logLines(nodes[1].stderr).filter(({ level }) => level === 'error')).toEqual([]);
}, 600_000);

it('the ports follow a rolling deployment, during which each keyed write executes once', async () => {
  const { bench, nodes, start, urls } = await startCluster();
  const upgrade = `const v1 = service(declaration);
    export default service({ name: 'shop', version: 2, init: declaration.init,
      upgrade: { from: v1, migrate: (state) => state, keep: ['buy', 'stock'] },
      requests: { twice: { args: { n: S.nat }, returns: S.nat, read: (_, { n }) => 2 * n } } });`;
  bench.file('shop.mjs', shop.replace('export default service(declaration);', upgrade));
  let isDeploying = true;
  const results = [];
  const buyer = (async () => {
    for (let turn = 0; isDeploying && results.length < 900; turn++) {
      const headers = { 'idempotency-key': `k${results.length}` };
      const reply = await call(`${urls[turn % 3]}/requests/buy`, { count: 1 }, headers).catch(() => ({ status: 503 }));
      if (reply.status !== 503 && reply.status !== 504) results.push(reply.body.result);
      await new Promise((resume) => setTimeout(resume, 50));
    }
  })();
  for (const [i, node] of nodes.entries()) {
    if (i === 1) expect((await call(`${urls[0]}/requests/twice?n=2`)).status).toBe(503);
    const stream = await openStream(`${urls[i]}/watch/stock`);
    node.child.kill('SIGTERM');
    expect([(await node.ended).code, await stream.ended]).toMatchObject([0, { code: 'UNAVAILABLE' }]);
    await start(i).printed('"event":"ready"');
  }
  for (const url of urls) {
    await expect.poll(async () => (await call(`${url}/requests/twice?n=2`)).body, patiently).toEqual({ result: 4 });
    expect((await call(`${url}/openapi.json`)).body.info.version).toBe('2');
  }
  isDeploying = false;
  await buyer;
  expect(results).toEqual(results.map((_, i) => 999 - i));
}, 600_000);

it("the manual's commands give their output under dev, and the port follows a reload", async () => {
  const blocks = blocksIn(readFileSync('docs/http.md', 'utf8')).filter(({ heading }) => heading === 'Try it');
  const bench = project();
  bench.file('shop.ts', blocks[0].text);
  const [port] = await bench.ports(3);
  const developer = Developer.start(bench, 'shop.ts', '--port', String(port), '--http-origin', 'http://localhost:5173');
  // The tests' reservation holds the TCP port, so dev has to find another.
  const [, printed, url] = /HTTP +(curl (http:[^/]*..[^/]*).*)/.exec(await developer.read('Ready in'));
  const shell = (command: string): string =>
    execSync(command.replace(/http:\/\/127.0.0.1:750\d\b/, url), { stdio: 'pipe' }).toString();
  for (const [, command, output] of blocks[1].text.matchAll(/^\$ (.*)\n(.*)/gm)) expect(shell(command)).toBe(output);
  expect(shell(printed)).toBe('{"result":6}');
  const stream = await openStream(`${url}/watch/stock`, { origin: 'http://localhost:5173' });
  await stream.reaches({ result: 6 });
  developer.edit('shop.ts', 'stock: { returns', 'name: { returns: S.text(9), read: () => "shop" },\nstock: { returns');
  await stream.ended;
  await expect.poll(async () => (await call(`${url}/requests/name`)).body, patiently).toEqual({ result: 'shop' });
  expect((await call(`${url}/requests/stock`)).body).toEqual({ result: 6 });
  developer.press('q');
  await developer.command.ended;
}, 600_000);
