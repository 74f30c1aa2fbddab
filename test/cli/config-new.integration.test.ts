/** `config new` and `config add`: their files, and the commands that they print. */
import { execSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { campaignOnly } from '../campaign-size.js';
import { end } from '../cluster/durable-clusters.js';
import { hasNamespaces, type Machine, PrivateNetwork } from '../cluster/private-network.js';
import { Bench, lastJson, type Running } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const three = ['a=db1:7001', 'b=db2:7001', 'c=db3'];
const at = (name: string): string => join(bench.folder, 'shop', name);
const read = (name: string): string => readFileSync(at(name), 'utf8');
const generate = (...words: readonly string[]) => bench.run('config', 'new', ...words, '--dir', at(''), '--json');
const add = (...words: readonly string[]) =>
  bench.run('config', 'add', ...words, '--config', at('cluster.yaml'), '--json');
const fileNames = (): string[] =>
  readdirSync(at(''), { recursive: true, encoding: 'utf8' }).filter((name) => statSync(at(name)).isFile());
const contents = (): object => Object.fromEntries(fileNames().map((name) => [name, read(name)]));

describe('config new', () => {
  it.each([[three], [['--kubernetes']], [['--compose', '--application', 'etcd']]])(
    'with %j keeps every secret in a private file that git ignores, and never overwrites',
    async (words) => {
      mkdirSync(at(''));
      bench.file('shop/.gitignore', 'node_modules\n!*.key');
      const { code, stdout } = await generate('shop', ...words);
      expect(code).toBe(0);
      expect(await bench.run('config', 'check', lastJson(stdout).config as string)).toMatchObject({
        code: 0,
        stderr: '',
      });
      const names = fileNames();
      const secret = names.filter((name) => /\.(key|password)$/.test(name) || read(name).includes('PRIVATE KEY'));
      const shown = [stdout, ...names.filter((name) => !secret.includes(name)).map(read)].join();
      const staged = execSync('git init -q; git add .; git ls-files; rm -r .git', { cwd: at(''), encoding: 'utf8' });
      expect(staged).toContain('cluster.yaml');
      for (const name of secret) {
        expect([name, statSync(at(name)).mode & 0o777]).toEqual([name, 0o600]);
        expect(shown).not.toContain(read(name).trim());
        expect(staged.split('\n')).not.toContain(name);
      }
      const before = contents();
      expect(await generate('other', ...words)).toMatchObject({
        code: 2,
        stderr: expect.stringContaining('cluster.yaml'),
      });
      expect(contents()).toEqual(before);
    },
  );

  it('writes nothing if one name is taken, even by a dangling link', async () => {
    mkdirSync(at(''));
    symlinkSync(join(bench.folder, 'elsewhere'), at('ca-key.pem'));
    expect((await generate('shop', ...three)).code).toBe(2);
    expect(readdirSync(at(''))).toEqual(['ca-key.pem']);
  });

  it.each([
    [['shop'], 'List the nodes'],
    [three, "the cluster's name"],
    [['shop', 'db1:7001'], 'ID=HOST:PORT'],
    [['shop', '../a=db1:7001'], 'The ID in'],
    [['shop', 'a=db1:70000'], 'address of node a'],
    [['shop', 'a=db1', 'a=db2'], 'given twice'],
    [['shop', 'a=db1', 'b=db1'], 'also used by'],
    [['shop', 'admin=db1'], 'another ID'],
    [['shop', 'ca=db1'], 'another ID'],
    [['shop', 'a=db1', '--system', 'paxos'], '--system takes'],
    [['Shop', '--kubernetes'], 'namespace'],
    [['shop', 'a=10.0.0.1', '--compose'], 'host name'],
    [['shop', '--kubernetes', '--application', 'counter'], 'only the stores'],
  ])('refuses %j, and writes nothing', async (words, advice) => {
    expect(await generate(...words)).toMatchObject({ code: 2, stderr: expect.stringContaining(advice) });
    expect(existsSync(at(''))).toBe(false);
  });

  it('forms groups for IronKV, and certifies each node under its own names', async () => {
    const nodes = [...'abcdefg'].map((id, i) => `${id}=10.0.0.${i + 1}:7100`);
    await generate('shop', ...nodes, '--system', 'ironkv', '--tls-name', 'kv.example.com');
    const config = parse(read('cluster.yaml')) as { nodes: { group: string }[]; administrators: string[] };
    expect(config.nodes.map(({ group }) => group).join(' ')).toBe('g1 g1 g1 g2 g2 g2 g2');
    expect(config.administrators[0]).toBe('10.0.0.1:7101');
    const certificate = new X509Certificate(read('b-cert.pem'));
    expect(certificate.verify(new X509Certificate(read('ca.pem')).publicKey)).toBe(true);
    expect(certificate.subjectAltName).toMatch(/^IP Address:10.0.0.2, DNS:kv.example.com, DNS:localhost/);
    expect(await add('h=10.0.0.9')).toMatchObject({ code: 2, stderr: expect.stringContaining('--group') });
  });

  it('gives a manifest the size, the image and the name of its cluster', async () => {
    await generate('123', '--kubernetes', '--replicas', '5', '--image', 'example.com/ironkeel:1');
    const objects = parseAllDocuments(read('kubernetes.yaml')).map((document) => document.toJS());
    expect(new Set(objects.map(({ metadata }) => metadata.namespace ?? metadata.name))).toEqual(new Set(['123']));
    expect(objects.find(({ kind }) => kind === 'StatefulSet').spec).toMatchObject({
      replicas: 5,
      template: { spec: { containers: [{ image: 'example.com/ironkeel:1' }] } },
    });
  });
});

it.each([
  ['a list of maps', 'nodes:\n  - id: a\n    address: db1:7001\n    key: KEY # first\n\n# the end\nkeys: {}'],
  ['a flow list', 'nodes: [{ id: a, address: db1:7001, key: KEY }] # the end\n'],
])('config add extends %s, keeps the other text, and changes nothing after a mistake', async (_, nodes) => {
  await generate('shop', 'a=db1');
  const key = JSON.stringify(parse(read('cluster.yaml')).nodes[0].key);
  bench.file('shop/cluster.yaml', `cluster: shop\nsystem: raft\napplication: kv\n${nodes.replace('KEY', key)}`);
  const before = contents();
  for (const taken of ['a=db2', 'b=db1', 'client=db2']) expect((await add(taken)).code).toBe(2);
  expect(contents()).toEqual(before);
  expect((await add('b=db2')).code).toBe(0);
  expect(parse(read('cluster.yaml')).nodes).toMatchObject([
    { id: 'a' },
    { id: 'b', address: 'db2:7001', joined: true },
  ]);
  expect(read('cluster.yaml')).toContain('# the end');
});

it('config add names the machines that may change the members', async () => {
  await generate('shop', ...three);
  const { stdout } = await bench.run('config', 'add', 'd=db4', '--config', at('cluster.yaml'));
  expect(stdout).toContain('Run this on db1 or db2 or db3, with a copy of admin.key');
  expect(stdout).not.toContain('module');
});

it('config add names the module that the new machine needs', async () => {
  const module = join(import.meta.dirname, '../service/tickets.mjs');
  expect(await generate('shop', ...three, '--application', module)).toMatchObject({ code: 0 });
  const { stdout } = await bench.run('config', 'add', 'd=db4', '--config', at('cluster.yaml'));
  expect(stdout).toContain(`Copy your module to the new machine, where cluster.yaml expects it at ${module},`);
});

const isInstalled = (program: string): boolean => spawnSync(program, ['--help']).error === undefined;

describe.skipIf(!hasNamespaces() || !isInstalled('redis-cli') || !isInstalled('etcdctl'))(
  'the printed commands',
  () => {
    it.each(['--application=etcd', ...campaignOnly('--system=ironkv', '--system=ironrsm', '--system=raft')])(
      'with %s start three machines that serve only clients with credentials, and replace one',
      { timeout: 240_000 },
      async (flag) => {
        const network = new PrivateNetwork(bench.folder);
        onTestFinished(() => network.close());
        network.publish(Object.fromEntries([1, 2, 3, 4].map((n) => [`db${n}`, `10.77.0.${n}`])));
        const machines: Machine[] = [];
        for (const n of [1, 2, 3, 4, 5]) machines.push(await network.machine(`10.77.0.${n}/24`));
        const home = (n: number): string => join(bench.folder, `db${n}`);
        const copy = (n: number, names: readonly string[]): void => {
          mkdirSync(home(n));
          for (const name of names) copyFileSync(at(name), join(home(n), name));
        };
        const start = (n: number, command: string): Running => {
          const under = [...(machines[n - 1] as Machine).under, 'env', '-C', home(n)];
          return bench.startWith({ under, env: { IRONKEEL_BOOTSTRAP: '' } }, command.split(' ').slice(1));
        };
        const outside = (command: string) => () =>
          machines[4]?.sh(`cd ${at('')}; NO_PROXY=db1,db4 ${command} 2>&1 || true`);
        const patiently = { timeout: 60_000, interval: 500 };

        const commands = lastJson((await generate('shop', ...three, flag)).stdout).commands as string[];
        for (const [i, scp] of commands.slice(0, 3).entries()) copy(i + 1, scp.split(' ').slice(2, -1));
        const [init = '', ...serves] = commands.slice(3, -1);
        const write = commands.at(-1) ?? '';
        expect(await start(2, init).ended).toMatchObject({ code: 2, stderr: expect.stringContaining('node "b"') });
        expect(existsSync(join(home(2), 'ironkeel-data'))).toBe(false);
        expect((await start(1, init).ended).code).toBe(0);
        const nodes = serves.map((serve, i) => start(i + 1, serve));
        await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
        await expect.poll(outside(write), patiently).toBe('OK\n');
        const anonymous = write
          .replace(/^REDISCLI_AUTH=\S+ \S+ /, '')
          .replace(/--cert .* put/, '--command-timeout 1s put');
        expect(outside(anonymous)()).toMatch(/NOAUTH|deadline exceeded/);
        for (const { stderr } of nodes) expect(stderr).not.toContain('trustNetwork');

        await end(nodes.slice(2), 'SIGKILL');
        const added = lastJson((await add('d=db4')).stdout) as { files: string[]; commands: string[] };
        copy(4, ['cluster.yaml', 'ca.pem', ...added.files]);
        copyFileSync(at('cluster.yaml'), join(home(1), 'cluster.yaml'));
        copyFileSync(at('admin.key'), join(home(1), 'admin.key'));
        const fourth = start(4, String(added.commands[0]));
        await expect.poll(() => fourth.stderr, patiently).toMatch(/"event":"(returning|waiting)"/);
        const replace = String(added.commands[1]).replace('add d', 'replace c d');
        const replaced = await start(1, replace).ended;
        expect(replaced.code, replaced.stderr).toBe(0);
        const get = write.replace('db1', 'db4').replace(/(set|put) greeting hello/, 'get greeting');
        await expect.poll(outside(get), patiently).toContain('hello');

        copyFileSync(at('backup.key'), join(home(4), 'backup.key'));
        const elsewhere = await bench.startWith({ under: machines[4]?.under }, [
          'member',
          'remove',
          'b',
          '--config',
          at('cluster.yaml'),
          '--key',
          at('admin.key'),
        ]).ended;
        expect(elsewhere).toMatchObject({ code: 2, stderr: expect.stringContaining('on a listed machine') });
        // A backup that waited for c would outlast the test.
        const save = 'ironkeel snapshot save --config cluster.yaml --key backup.key --timeout 5m --json backup';
        const saved = await start(4, save).ended;
        expect(lastJson(saved.stdout)).toMatchObject({ ok: true, skipped: [{ node: 'c', removed: true }] });
      },
    );
  },
);
