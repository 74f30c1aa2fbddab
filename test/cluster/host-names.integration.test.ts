/** Clusters of real processes on `localhost` and on IPv6 loopback. No other name is resolved. */
import { appendFileSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { gatewayAddressOf } from '../../src/network/ports/address.js';
import { isCampaign } from '../campaign-size.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
const ready = '"event":"ready"';
const rsm = 'system: ironrsm\napplication: kv\n';

const port = async (): Promise<number> => (await bench.ports(1))[0] as number;

const newKey = async (name: string): Promise<string> =>
  (await bench.run('keys', 'new', join(bench.folder, `${name}.key`))).stdout.trim();

const start = (config: string, id: string, ...flags: readonly string[]): Running =>
  bench.start(
    'serve',
    '--config',
    config,
    '--node',
    id,
    '--data-dir',
    join(bench.folder, id),
    '--trace-dir',
    bench.folder,
    ...flags,
  );

const run = (config: string, ...words: readonly string[]) =>
  bench.run(...words, '--config', config, '--timeout', '30000');

/** A number in a node's log line. */
const logged = ({ stderr }: Running, event: string, field: string): number =>
  Number(logLines(stderr).find((line) => line.event === event)?.[field]);

/** The first bytes of a gateway's reply to an inline command. */
const askGateway = (host: string, at: number, command: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = connect(at, host).on('error', reject);
    socket.once('data', (data) => resolve(String(data))).once('data', () => socket.destroy());
    socket.write(`${command}\r\n`);
  });

it.each([
  ['6379', { host: '127.0.0.1', port: 6379 }],
  ['Cache.example:0', { host: 'cache.example', port: 0 }],
  ['[::]:6379', { host: '::', port: 6379 }],
  ...['::1:6379', '[::1]', 'localhost', ':6379', '10.0.0.256:1', 'a:65536'].map((text) => [text, undefined] as const),
])('the listening address %s is %j', (text, address) => {
  expect(gatewayAddressOf(text)).toEqual(address);
});

it('IronRSM on an IPv4 address takes in a node with a name', async () => {
  const first = await port();
  const head = `cluster: test\n${rsm}administrators: ["localhost:${await port()}"]\n`;
  const config = bench.file('cluster.yaml', `${head}nodes:\n  - { id: a, address: "127.0.0.1:${first}" }\n`);
  const alone = start(config, 'a');
  await alone.printed(ready);
  expect(await run(config, 'client', 'set', 'k', 'v')).toMatchObject({ code: 0, stderr: '' });
  appendFileSync(config, `  - { id: b, address: "localhost:${await port()}", joined: true }\n`);
  alone.child.kill('SIGTERM');
  await alone.ended;
  // Node a's own copy does not list b: it learns the name from the log.
  await start(bench.file('a.yaml', `${head}nodes:\n  - { id: a, address: "127.0.0.1:${first}" }\n`), 'a').printed(
    ready,
  );
  const joining = start(config, 'b', '--join', '--resp', 'localhost:0', '--metrics', 'localhost:0');
  await joining.printed('"event":"returning"');
  await vi.waitFor(async () => expect(await run(config, 'member', 'add', 'b')).toMatchObject({ code: 0 }), {
    timeout: 60_000,
    interval: 500,
  });
  await joining.printed(ready);
  await vi.waitFor(
    async () => expect(await askGateway('localhost', logged(joining, 'ready', 'resp'), 'GET k')).toBe('$1\r\nv\r\n'),
    {
      timeout: 30_000,
    },
  );
  expect((await fetch(`http://localhost:${logged(joining, 'metrics', 'port')}/livez`)).status).toBe(200);
  appendFileSync(config, `  - { id: c, address: "localhost:${first}", joined: true }\n`);
  expect(await run(config, 'member', 'add', 'c')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(`and node c (localhost:${first}) both resolve to 127.0.0.1:${first}`),
  });
});

it.runIf(isCampaign).skipIf(!hasIpv6)(
  'IronKV with keys moves a range over IPv6, restarts, and passes the audit (needs ::1)',
  async () => {
    const nodes = [];
    for (const id of ['a', 'b'])
      nodes.push(`  - { id: ${id}, address: "[::1]:${await port()}", ${await newKey(id)} }\n`);
    const rights = `administrators: ["[::1]:${await port()}"]\nkeys: { clients: any, administrators: { ${(await newKey('ops')).replace('key', 'ops')} } }\n`;
    const config = bench.file('cluster.yaml', `cluster: test\nsystem: ironkv\n${rights}nodes:\n${nodes.join('')}`);
    const [journals, resp] = [join(bench.folder, 'journals'), await port()];
    const running = ['a', 'b'].map((id) => start(config, id, '--journal', journals));
    await Promise.all(running.map((node) => node.printed(ready)));
    expect(await run(config, 'client', 'set', 'k', 'v')).toMatchObject({ code: 0, stderr: '' });
    expect(await run(config, 'client', '--key', join(bench.folder, 'ops.key'), 'shard', 'a', 'z', 'b')).toMatchObject({
      code: 0,
    });
    for (const node of running) node.child.kill('SIGTERM');
    await Promise.all(running.map((node) => node.ended));
    expect(await bench.run('audit', journals)).toMatchObject({ code: 0 });
    await Promise.all(
      [start(config, 'a', '--resp', `[::1]:${resp}`), start(config, 'b')].map((node) => node.printed(ready)),
    );
    expect(await askGateway('::1', resp, 'GET k')).toBe('$1\r\nv\r\n');
  },
);

it('a client may use a name for an IronKV cluster of IP addresses', async () => {
  const config = await bench.cluster(1, 'system: ironkv\n');
  await bench.serve(config, 'a');
  const named = bench.file('named.yaml', readFileSync(config, 'utf8').replace('127.0.0.1', 'localhost'));
  expect(await run(named, 'client', 'set', 'k', 'v')).toMatchObject({ code: 0, stderr: '' });
  expect(await run(named, 'status')).toMatchObject({ code: 0, stderr: '' });
});

it('a new cluster in which two nodes resolve to one address does not start', async () => {
  const at = await port();
  const nodes = `nodes: [{ id: a, address: "localhost:${at}" }, { id: b, address: "127.0.0.1:${at}" }]\n`;
  const config = bench.file('cluster.yaml', `cluster: test\n${rsm}${nodes}`);
  expect(await start(config, 'b').ended).toMatchObject({
    code: 2,
    stderr: `ironkeel: The node "b" cannot start: node a (localhost:${at}) and node b (127.0.0.1:${at}) both resolve to 127.0.0.1:${at}: give one of them another port or host in the cluster configuration, or correct the DNS records.\n`,
  });
});

it('a host name other than localhost needs keys or --trust-network', async () => {
  const config = bench.file(
    'cluster.yaml',
    `cluster: test\n${rsm}nodes: [{ id: a, address: "node-a.invalid:7001" }]\n`,
  );
  expect(await bench.run('serve', '--config', config, '--node', 'a', '--in-memory')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('node-a.invalid is not a loopback address'),
  });
});
