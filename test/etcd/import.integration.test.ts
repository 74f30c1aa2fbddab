/** `snapshot restore` on the file of a real etcd, and on files that it must refuse. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';
import { Random } from '../../src/platform/random.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { patiently, type TestClient } from './client.js';
import { connect, etcdctl, gatewaysForTest, isInstalled, portOf, startEtcd, tcpPorts } from './processes.js';
import { RandomCalls } from './random-calls.js';
import { databaseOf, withHash } from './snapshot-writer.js';

const everything = { key: '\0', rangeEnd: '\0' };

const newBench = (): Bench => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  return bench;
};

const restore = (bench: Bench, config: string, id: string, ...words: string[]) =>
  bench.run('snapshot', 'restore', '--config', config, '--node', id, '--data-dir', join(bench.folder, id), ...words);

/** Random calls with a compaction in their middle. The last write puts the key `held`. */
const fill = async (etcd: TestClient): Promise<void> => {
  const calls = new RandomCalls(new Random(1));
  for (let i = 0; i < 200; i++) {
    const [name, request] = calls.next();
    if (name !== 'KV/Compact')
      calls.revision = Number((await etcd.call(name, request)).header?.revision ?? calls.revision);
    if (i === 100) await etcd.call('KV/Compact', { revision: calls.revision, physical: true });
  }
  await etcd.call('Auth/RoleAdd', { name: 'reader' });
  await etcd.call('Lease/LeaseGrant', { ID: '9007199254740993', TTL: 5000 });
  await etcd.call('KV/Put', { key: 'held', value: 'v'.repeat(20_000), lease: '9007199254740993' });
};

const historyOf = async (client: TestClient, from: number, to: number): Promise<unknown> => {
  const revisions = Array.from({ length: to - from + 3 }, (_, i) => from - 1 + i);
  const reads = await Promise.all(revisions.map((revision) => client.call('KV/Range', { ...everything, revision })));
  const watch = client.stream();
  await watch.ask({ createRequest: { ...everything, startRevision: from + 1, prevKv: true } });
  await expect.poll(() => watch.events.at(-1)?.kv.key, patiently).toBe('held');
  return [reads.map(({ kvs, count, error }) => ({ kvs, count, error })), watch.events];
};

// The guide's test imports into Raft.
test.skipIf(!isInstalled('etcd') || !isInstalled('etcdctl')).each(sized(['ironrsm'], ['ironrsm', 'raft']))(
  'every node of %s has the revisions, events and leases of an imported etcd',
  async (system) => {
    const bench = newBench();
    const port = await startEtcd();
    const etcd = await connect(port);
    await fill(etcd);
    const file = join(bench.folder, 'etcd.db');
    await etcdctl(port, `snapshot save ${file}`).ended;
    const config = await bench.cluster(2, `system: ${system}\napplication: etcd\n`);
    expect((await restore(bench, config, 'a', file, '--bump-revision=0')).stdout).toContain(
      'Left out: 1 member, 0 users, 1 role, 0 alarms.',
    );
    const { oldestRevision, revision } = JSON.parse(
      (await restore(bench, config, 'b', file, '--bump-revision=0', '--json')).stdout,
    ).imported;
    expect(oldestRevision).toBeGreaterThan(2);
    const ports = await tcpPorts(2);
    for (const [i, id] of ['a', 'b'].entries())
      bench.start(
        'serve',
        '--config',
        config,
        '--node',
        id,
        '--data-dir',
        join(bench.folder, id),
        '--etcd',
        `${ports[i]}`,
      );
    const [a, b] = (await Promise.all(ports.map(connect))) as [TestClient, TestClient];
    const expected = await historyOf(etcd, oldestRevision, revision);
    for (const node of [a, b]) expect(await historyOf(node, oldestRevision, revision)).toEqual(expected);
    const lease = { ID: '9007199254740993', keys: true };
    expect(await a.call('Lease/LeaseTimeToLive', lease)).toMatchObject({ grantedTTL: '5000', keys: ['held'] });
    expect((await a.call('Lease/LeaseRevoke', lease)).header?.revision).toBe(`${revision + 1}`);
    expect(Object.keys(await b.call('KV/Range', { key: 'held' }))).toEqual(['header']);
  },
  180_000,
);

test.runIf(isCampaign).skipIf(!isInstalled('etcdctl'))(
  "etcd's clients get exact revisions from an import into Raft, whose revision is the date and survives a kill",
  async () => {
    const bench = newBench();
    const file = join(bench.folder, 'etcd.db');
    writeFileSync(file, withHash(databaseOf({ key: [], meta: [] })));
    const earliest = Date.now() * 1000;
    const cluster = await gatewaysForTest({
      system: 'raft',
      nodes: sized(1, 3),
      prepare: async ({ configFile: config, id, dataDir = '' }) => {
        const restored = await bench.run(
          'snapshot',
          'restore',
          file,
          '--config',
          config,
          '--node',
          id,
          '--data-dir',
          dataDir,
        );
        expect(restored).toMatchObject({ code: 0 });
      },
    });
    const port = portOf(cluster.node('r1'));
    await connect(port);
    const client = new Etcd3({ hosts: `127.0.0.1:${port}`, grpcOptions: { 'grpc.enable_http_proxy': 0 } });
    onTestFinished(() => client.close());
    const first = Number((await client.put('n').value(1)).header.revision);
    expect(first).toBeGreaterThan(earliest);
    await client.stm().transact(async (tx) => tx.put('n').value(Number(await tx.get('n')) + 1));
    const seen: number[] = [];
    const watcher = await client.watch().key('n').startRevision(`${first}`).create();
    watcher.on('put', (kv) => seen.push(Number(kv.mod_revision)));
    await client.lock('lock').do(async () => void (await client.put('n').value(3)));
    await expect.poll(() => seen.at(-1), patiently).toBe(first + 3);
    await watcher.cancel();
    const campaign = await client.election('election', 600).campaign('me').wait();
    await campaign.resign();

    const run = (words: string, input?: string): Promise<string> => etcdctl(port, words, input).ended;
    expect(await run(`get n --rev ${first + 1}`)).toBe('n\n2\n');
    expect(await run('txn', `mod("n") = "${first + 3}"\n\nput n 4\n\n\n`)).toBe('SUCCESS\n\nOK\n');
    const token = Number(await run('lock lock printenv ETCD_LOCK_REV'));
    expect(token).toBeGreaterThan(first + 3);
    expect(await run('watch n --rev 2')).toContain('required revision has been compacted');
    expect(await run(`compaction ${token}`)).toBe(`compacted revision ${token}\n`);

    await cluster.node('r1').end('SIGKILL');
    const restarted = await connect(portOf(await cluster.restart(cluster.node('r1'))));
    const next = Number((await restarted.call('KV/Put', { key: 'n' })).header?.revision);
    expect([token + 2, token + 3]).toContain(next);
  },
  120_000,
);

test.skipIf(!isInstalled('etcd'))(
  "a copy of etcd's own database is imported only with --skip-hash-check, and only if it is whole",
  async () => {
    const bench = newBench();
    const etcd = await connect(await startEtcd(join(bench.folder, 'etcd')));
    const config = await bench.cluster(1, 'system: raft\napplication: etcd\n');
    const file = join(bench.folder, 'db');
    const checked = async (): Promise<string> => {
      writeFileSync(file, readFileSync(join(bench.folder, 'etcd/member/snap/db')));
      return (await bench.run('snapshot', 'check', '--skip-hash-check', file)).stdout;
    };
    // Transactions write the two meta pages in turn.
    for (const revision of [2, 3, 4]) {
      await etcd.call('KV/Put', { key: `k${revision}`, value: 'v'.repeat(5000) });
      await expect.poll(checked, patiently).toContain(`revision ${revision},`);
    }
    const whole = readFileSync(file);
    const pageBytes = whole.readUInt32LE(24);
    for (const [bytes, flags, message] of [
      [whole, [], 'pass --skip-hash-check'],
      [whole.subarray(0, 3 * pageBytes), ['--skip-hash-check'], 'but should have'],
      [Buffer.from(whole).fill(0xff, pageBytes + 32, pageBytes + 40), ['--skip-hash-check'], 'a meta page'],
      [Buffer.from(whole).fill(0xff, 2 * pageBytes), ['--skip-hash-check'], 'is a damaged'],
    ] as const) {
      writeFileSync(file, bytes);
      const refusal = { code: 2, stderr: expect.stringContaining(message) };
      expect(await restore(bench, config, 'a', file, ...flags)).toMatchObject(refusal);
      expect(existsSync(join(bench.folder, 'a'))).toBe(false);
    }
    writeFileSync(file, whole);
    expect(await restore(bench, config, 'a', file, '--skip-hash-check')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('Imported 3 keys and 0 leases at revision 4'),
      stderr: expect.stringContaining("only etcd's WAL had"),
    });
  },
  120_000,
);

test('a refused import exits with 2, says why, and creates no directory', async () => {
  const bench = newBench();
  const whole = join(bench.folder, 'whole.db');
  const cut = join(bench.folder, 'cut.db');
  const bytes = withHash(databaseOf({ key: [], meta: [] }));
  writeFileSync(whole, bytes);
  writeFileSync(cut, bytes.subarray(0, 1000));
  for (const [application, files, message] of [
    ['etcd', [cut], 'it has 1000 bytes'],
    ['etcd', [whole, whole], 'Pass it alone'],
    ['kv', [whole], '"application: etcd"'],
  ] as const) {
    const config = await bench.cluster(1, `system: raft\napplication: ${application}\n`);
    expect(await restore(bench, config, 'a', ...files)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(message),
    });
    expect(existsSync(join(bench.folder, 'a'))).toBe(false);
  }
  expect(await bench.run('snapshot', 'check', whole)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('intact'),
  });
  expect((await bench.run('snapshot', 'check', cut)).code).toBe(2);
});

test.each([
  ['authentication', { auth: [[Buffer.from('authEnabled'), Buffer.of(1)]] }, '--drop-auth'],
  ['a CORRUPT alarm', { alarm: [[Buffer.of(8, 1, 16, 2), Buffer.of()]] }, '--accept-loss'],
] as const)('an etcd with %s is imported only with the flag that accepts it', async (_, buckets, flag) => {
  const bench = newBench();
  const file = join(bench.folder, 'etcd.db');
  writeFileSync(file, withHash(databaseOf({ key: [], meta: [], ...buckets })));
  const config = await bench.cluster(1, 'system: raft\napplication: etcd\n');
  expect(await restore(bench, config, 'a', file)).toMatchObject({ code: 2, stderr: expect.stringContaining(flag) });
  expect(existsSync(join(bench.folder, 'a'))).toBe(false);
  const imported = { code: 0, stdout: expect.stringContaining('raise its revision to the date') };
  expect(await restore(bench, config, 'a', file, flag)).toMatchObject(imported);
});
