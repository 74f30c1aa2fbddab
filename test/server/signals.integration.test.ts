/** The metrics of certificates, backups, logins and a service's requests, on real nodes. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { issue } from '../../src/cli/commands/config/certificates.js';
import { connect } from '../../src/index.js';
import { campaignOnly } from '../campaign-size.js';
import { Bench, type Running } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const patiently = { timeout: 30_000, interval: 100 };
const at = (name: string): string => join(bench.folder, name);
const read = (name: string): string => readFileSync(at(name), 'utf8');
const portOf = (node: Running, name: string): number => Number(new RegExp(`"${name}":(\\d+)`).exec(node.stderr)?.[1]);
const page = async (node: Running, path: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${portOf(node, 'metrics","port')}/${path}`)).text();
const metric = async (node: Running, start: string): Promise<number> =>
  Number(
    (await page(node, 'metrics'))
      .split('\n')
      .find((line) => line.startsWith(`ironkeel_${start}`))
      ?.split(' ')[1],
  );

const generate = async (...flags: readonly string[]): Promise<string> => {
  const [port] = await bench.ports(1);
  await bench.run('config', 'new', 'shop', `a=localhost:${port}`, '--dir', bench.folder, ...flags);
  return at('cluster.yaml');
};

/** Replaces node a's certificate with one for `host`, as if it had been issued `agoMs` earlier. */
const certify = async (host: string, agoMs = 0): Promise<void> => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - agoMs);
  const { cert, key } = await issue({ cert: read('ca.pem'), key: read('ca-key.pem') }, 'a', [host]).finally(() =>
    now.mockRestore(),
  );
  writeFileSync(at('a-cert.pem'), cert);
  writeFileSync(at('a-key.pem'), key);
};

const tlsFlags = (port: string): string[] => [
  `--${port}`,
  '0',
  `--${port}-cert`,
  at('a-cert.pem'),
  `--${port}-key`,
  at('a-key.pem'),
];

it('a secured node shows its certificate, refused logins and backups, and names a certified master', async () => {
  const config = await generate();
  await certify('localhost', 4000 * 86_400_000);
  const node = bench.start(
    'serve',
    '--config',
    config,
    '--node',
    'a',
    '--data-dir',
    at('data'),
    '--metrics',
    '0',
    ...tlsFlags('resp'),
  );
  await node.printed('"event":"ready"');
  const end = () => metric(node, 'certificate_expiry_timestamp_seconds{port="redis",role="server"');
  expect(await end()).toBeLessThan(Date.now() / 1000);
  expect(await page(node, 'readyz')).toContain('has expired');
  await certify('localhost');
  await expect.poll(end, patiently).toBeGreaterThan(Date.now() / 1000);
  expect(await page(node, 'readyz')).toBe('ready\n');

  const socket = connectTls({
    host: '127.0.0.1',
    servername: 'localhost',
    port: portOf(node, 'resp'),
    ca: read('ca.pem'),
  });
  socket.write(
    `AUTH no\r\nAUTH who no\r\nAUTH ${read('redis.password')}\r\nSENTINEL get-master-addr-by-name shop\r\nQUIT\r\n`,
  );
  expect((await socket.toArray()).join('')).toContain('\r\nlocalhost\r\n');
  expect(await metric(node, 'logins_refused_total{credential="password"}')).toBe(2);

  const save = (key: string, ...flags: readonly string[]) =>
    bench.run('snapshot', 'save', '--config', config, '--key', at(key), '--keep', '2', at('backups'), ...flags);
  await bench.run('keys', 'new', at('unlisted.key'));
  for (const key of ['unlisted.key', 'client.key']) expect((await save(key)).code).toBe(2);
  expect(await metric(node, 'logins_refused_total{credential="key"}')).toBeGreaterThan(0);
  expect(await metric(node, 'backup_timestamp_seconds')).toBe(0);
  for (let i = 0; i < 3; i++) expect(await save('backup.key')).toMatchObject({ code: 0, stderr: '' });
  expect(await metric(node, 'backup_timestamp_seconds')).toBeGreaterThan(0);
  const kept = readdirSync(at('backups'));
  expect(kept).toHaveLength(2);
  await expect
    .poll(async () => (await save('backup.key', '--if-older-than', '1h')).stdout, patiently)
    .toContain('recent enough');
  expect((await bench.run('snapshot', 'check', at(`backups/${readdirSync(at('backups'))[0]}`))).code).toBe(0);
}, 120_000);

it('an etcd node counts a client without a certificate, and logs invalid headers', async () => {
  const config = await generate('--application', 'etcd');
  const node = await bench.serve(config, 'a', '--metrics', '0', ...tlsFlags('etcd'), '--etcd-ca', at('ca.pem'));
  const open = (credentials: object) => {
    const session = connectHttp2(`https://127.0.0.1:${portOf(node, 'etcd')}`, { ca: read('ca.pem'), ...credentials });
    onTestFinished(() => session.destroy());
    return session.on('error', () => undefined);
  };
  open({});
  await expect.poll(() => metric(node, 'logins_refused_total{credential="certificate"}'), patiently).toBe(1);
  expect(await metric(node, 'certificate_expiry_timestamp_seconds{port="etcd",role="authority"')).toBeGreaterThan(0);
  const session = open({ cert: read('client-cert.pem'), key: read('client-key.pem') });
  session.request({ ':authority': '#initially=[127.0.0.1:2379]' }).on('error', () => undefined);
  await expect.poll(() => node.stderr, patiently).toContain('"event":"invalidHeaders"');
}, 120_000);

const entry = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
const raft = fileURLToPath(new URL('../../dist/systems/raft/index.js', import.meta.url));
const wrapped = `import { raft } from ${JSON.stringify(raft)};
import api from './till.mjs';
export default raft(api);
`;
const service = `import { S, service } from ${JSON.stringify(entry)};
const api = service({ name: 'till', init: 0, requests: {
  pay: { args: { sum: S.nat }, apply: (total, { sum }) => {
    if (sum === 13) throw new Error('unlucky');
    return sum === 0 ? { error: 'nothing to pay' } : [total + sum, 'ok'];
  } },
  total: { returns: S.nat, read: (total) => total },
} });
export default api;
`;

it.each(['ironrsm', ...campaignOnly('raft', 'wormpaxos', 'raft(api)')])(
  '%s counts each request of a service once, by name and outcome',
  { timeout: 120_000 },
  async (engine) => {
    const module = bench.file('till.mjs', service);
    const config = await bench.cluster(
      1,
      engine === 'raft(api)'
        ? `system: ${bench.file('system.mjs', wrapped)}\n`
        : `system: ${engine}\napplication: ${module}\n`,
    );
    const node = await bench.serve(config, 'a', '--metrics', '0');
    const client = await connect(config);
    onTestFinished(() => client.close());
    for (const sum of [5, 5, 5, 0, 0, ...Array(33).fill(13)]) await client.tryCall('pay', sum);
    await client.call('total');
    const counts = ['ok', 'refused', 'failed'].map((outcome) =>
      metric(node, `service_requests_total{request="pay",outcome="${outcome}"}`),
    );
    expect(await Promise.all(counts)).toEqual([3, 2, 33]);
    expect(await metric(node, 'service_request_seconds_count{request="total"}')).toBe(1);
  },
);

it("connect refuses a configuration whose application's module is missing, unless it is told to do without", async () => {
  const config = await bench.cluster(1, 'system: ironrsm\napplication: ./missing.mjs\n');
  await expect(connect(config)).rejects.toThrow('missing.mjs does not exist');
  await (await connect(config, { api: null })).close();
});
