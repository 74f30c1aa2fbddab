/** The files that derive from a deployment's record, and the commands that change them. */
import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { FileChanges } from '../../src/cli/commands/config/file-changes.js';
import { decodeText, encodeText } from '../../src/platform/text/decode.js';
import { compose, kubernetes } from '../cluster/example-deployment.js';
import { Bench } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const record = 'ironkeel-deployment.yaml';
const at = (name: string): string => join(bench.folder, 'My Shop', name);
const read = (name: string): string => fs.readFileSync(at(name), 'utf8');
const edit = (name: string, from: string | RegExp, to: string): void =>
  fs.writeFileSync(at(name), read(name).replace(from, to));
const create = async (...words: readonly string[]): Promise<void> =>
  expect(await bench.run('config', 'new', ...words, '--dir', at(''))).toMatchObject({ code: 0 });
const config = (...words: readonly string[]) =>
  bench.run('config', ...words, '--config', at(fs.existsSync(at('config')) ? 'config/cluster.yaml' : 'cluster.yaml'));
const contents = (): object => {
  const names = fs.readdirSync(at(''), { recursive: true, encoding: 'utf8' });
  return Object.fromEntries(names.map((name) => [name, fs.statSync(at(name)).isFile() && read(name)]));
};
const objects = () => parseAllDocuments(read('kubernetes.yaml')).map((document) => document.toJS());
const covers = (file: string, host: string): boolean => new X509Certificate(read(file)).checkHost(host) !== undefined;

it.each([
  ['compose.yaml', 'compose.yaml', ['--compose']],
  ['kubernetes.yaml', 'kubernetes.yaml', ['--kubernetes']],
  ['kubernetes-etcd.yaml', 'kubernetes.yaml', ['--kubernetes', '--application', 'etcd']],
])('examples/deploy/%s is what config new generates', async (example, name, flags) => {
  await create('my-cluster', ...flags);
  const text = read(name)
    .replace(/^#.*/, `# An example of the output of: ironkeel config new my-cluster ${flags.join(' ')}`)
    .replace(/(?<=^name: .*-)\w{6}$/m, '4f9a1c')
    .replaceAll(/user: .*/g, 'user: "1000:1000"')
    .replace(/# The configuration and the certificates.*/s, '# The generated file ends with the ConfigMap.\n');
  await expect(text).toMatchFileSnapshot(`../../examples/deploy/${example}`);
});

it.each([
  ['compose', compose, 'd', ['d-cert.pem', 'd-key.pem', 'd.key']],
  ['kubernetes', kubernetes, 'ironkeel-3', ['node.key', 'tls-key.pem']],
] as const)('with %s, an added node and the tools each get only their own secrets', async (platform, of, id, own) => {
  await create('shop', `--${platform}`, '--tls-name', 'redis.example.com.');
  expect(await config('add', id)).toMatchObject({ code: 0, stderr: '' });
  const { secrets } = of(at(''));
  expect([id, 'admin', 'backup'].map((name) => fs.readdirSync(secrets(name)))).toEqual([
    own,
    ['admin.key'],
    ['backup.key'],
  ]);
  const certificate = `${platform === 'compose' ? 'secrets/d/' : ''}${id}-cert.pem`;
  expect(covers(certificate, 'redis.example.com')).toBe(true);
  expect(await config('generate')).toMatchObject({ code: 0, stdout: expect.stringContaining('up to date') });
});

it('two clusters of one name get different Compose projects, which mount only directories', async () => {
  await create('shop', '--compose', '--application', 'etcd');
  const { name, services } = parse(read('compose.yaml'));
  const sources = Object.values<{ volumes: string[] }>(services).flatMap(({ volumes }) =>
    volumes.map((one) => one.split(':')[0] ?? ''),
  );
  expect(sources.filter((source) => source.startsWith('.') && !fs.statSync(at(source)).isDirectory())).toEqual([]);
  expect(read('config/ca.pem')).toBe(read('ca.pem'));
  fs.rmSync(at(''), { recursive: true });
  await create('shop', '--compose');
  expect(parse(read('compose.yaml')).name).not.toBe(name);
});

it('the manifest declares nothing whose deletion removes a volume, and its pods are restricted', async () => {
  await create('no', '--kubernetes');
  expect(objects().filter(({ kind }) => /Namespace|PersistentVolume/.test(kind))).toEqual([]);
  expect(read('kubernetes.yaml')).toContain('namespace: "no"');
  const pods = objects().flatMap(({ spec }) => (spec?.jobTemplate?.spec ?? spec)?.template?.spec ?? []);
  const restricted = {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [{ securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } }],
  };
  expect(pods).toMatchObject([restricted, restricted, restricted]);
});

describe('config generate', () => {
  it('applies the record, and drops the secrets of a node that it no longer lists', async () => {
    await create('shop', '--kubernetes');
    await config('add', 'ironkeel-3');
    edit(record, /.*ironkeel-0.*\n/, '');
    edit(record, 'everyHours: 24', 'everyHours: 6');
    expect(await config('generate')).toMatchObject({ code: 0, stderr: '' });
    expect(objects().find(({ kind }) => kind === 'StatefulSet').spec).toMatchObject({
      replicas: 3,
      ordinals: { start: 1 },
    });
    expect(objects().find(({ kind }) => kind === 'CronJob').spec.schedule).toBe('0 */6 * * *');
    expect(read('kubernetes-secrets.yaml')).not.toContain('ironkeel-0');
  });

  it('keeps a file that was edited', async () => {
    await create('shop', '--compose');
    edit('compose.yaml', 'unless-stopped', 'always');
    const edited = read('compose.yaml');
    expect(await config('generate')).toMatchObject({ code: 0, stderr: '' });
    expect(await config('add', 'd')).toMatchObject({ code: 0, stderr: expect.stringContaining('compose.yaml.new') });
    expect(read('compose.yaml')).toBe(edited);
    expect(parse(read('compose.yaml.new')).services.d.ports[0]).toBe('127.0.0.1:6382:6379');
  });

  it.each([
    ['keep: 7', 'keep: 0', /yaml:\d+: backup.keep must be a whole number/],
    ['memory:', 'memry:', /memry is not a setting/],
    ['version: 1', 'version: 2', /newer Ironkeel/],
    ['platform: kubernetes', 'platform: [', /not YAML/],
    ['  - { id: ironkeel-1 }\n', '', /without gaps/],
    ['ironkeel-2', 'ironkeel-7', /lacks it/],
  ])('refuses a record in which %j became %j, and changes nothing', async (from, to, words) => {
    await create('shop', '--kubernetes');
    edit(record, from, to);
    const before = contents();
    expect(await config('generate')).toMatchObject({ code: 2, stderr: expect.stringMatching(words) });
    expect(contents()).toEqual(before);
  });
});

describe('config add', () => {
  it.each(['utf-8', 'utf-16le', 'utf-16be'] as const)(
    'keeps a linked, long %s file as it was saved',
    async (encoding) => {
      await create('shop', 'a=db1');
      const style = { encoding, hasBom: true, lineEnding: '\r\n' };
      fs.writeFileSync(at('real.yaml'), encodeText(`${read('cluster.yaml')}${'#\n'.repeat(500)}`, style), {
        mode: 0o640,
      });
      fs.rmSync(at('cluster.yaml'));
      fs.symlinkSync('real.yaml', at('cluster.yaml'));
      expect(await config('add', 'b=db2')).toMatchObject({ code: 0 });
      const saved = decodeText(fs.readFileSync(at('real.yaml')));
      expect([saved.style, fs.statSync(at('real.yaml')).mode & 0o777]).toEqual([style, 0o640]);
      expect(parse(saved.text)).toMatchObject({
        administrators: ['db1:7100', 'db2:7100'],
        nodes: [{ id: 'a' }, { id: 'b' }],
      });
    },
  );

  it('finds the shared names in a certificate if there is no record', async () => {
    await create('shop', 'a=db1', '--tls-name', 'redis.example.com');
    fs.rmSync(at(record));
    await config('add', 'b=db2');
    expect(new X509Certificate(read('b-cert.pem')).subjectAltName).toMatch(
      /^DNS:db2, DNS:redis.example.com, DNS:localhost, IP[^,]*, IP[^,]*$/,
    );
  });
});

it('a change that fails halfway, or meets another change, leaves the files as they were', () => {
  fs.mkdirSync(at(''));
  fs.writeFileSync(at('.gitignore'), 'old');
  fs.symlinkSync('missing', at('link'));
  const before = fs.readdirSync(at(''));
  const failing = new FileChanges(at(''));
  failing.replace('.gitignore', 'new', 'public');
  failing.add('one/two/key', 'secret', 'secret');
  failing.add('link/key', 'secret', 'secret');
  expect(() => failing.write()).toThrow('Nothing was written');
  expect([fs.readdirSync(at('')), read('.gitignore')]).toEqual([before, 'old']);
  const late = new FileChanges(at(''));
  late.replace('.gitignore', 'new', 'public');
  fs.writeFileSync(at('.gitignore'), 'other');
  expect(() => late.write()).toThrow('another program changed');
});

describe('config adopt', () => {
  /** The directory of a cluster whose containers mount single files, and share a Secret. */
  const withoutRecord = async (nodes: readonly string[], name: string, text: string): Promise<void> => {
    await create('shop', ...nodes);
    for (const file of [record, 'backup.key']) fs.rmSync(at(file));
    edit('cluster.yaml', /, backup: \{[^}]*\}/, '');
    fs.writeFileSync(at(name), text);
  };

  it("keeps the keys, and the project that has Compose's volumes", async () => {
    const services =
      'x-node: &node { image: "mine:1", user: "7:7", mem_limit: 3g }\nservices:\n  a: { <<: *node, ports: ["127.0.0.1:7379:6379"] }\n';
    await withoutRecord(['a=a'], 'compose.yaml', services);
    const key = read('a.key');
    expect(await config('adopt')).toMatchObject({ code: 0, stderr: '' });
    const a = { image: 'mine:1', user: '7:7', mem_limit: '3g', ports: ['127.0.0.1:7379:6379', expect.anything()] };
    expect(parse(read('compose.yaml'))).toMatchObject({ name: 'myshop', services: { a }, volumes: { 'data-a': {} } });
    expect([read('secrets/a/a.key'), read('compose.yaml.old')]).toEqual([key, services]);
    expect(parse(read('config/cluster.yaml')).administrators).toEqual(['a:7100', 'admin:7100']);
    const adopted = contents();
    expect((await config('adopt')).code).toBe(0);
    expect(contents()).toEqual(adopted);
  });

  it("keeps a StatefulSet's data directory and the size of its volumes", async () => {
    const template = { spec: { containers: [{ image: 'mine:1', args: ['serve', '--data-dir=/data/restored'] }] } };
    const volumeClaimTemplates = [{ spec: { resources: { requests: { storage: '50Gi' } } } }];
    const set = {
      kind: 'StatefulSet',
      metadata: { namespace: 'prod' },
      spec: { replicas: 1, template, volumeClaimTemplates },
    };
    await withoutRecord(['ironkeel-0=ironkeel-0.peers.prod.svc.cluster.local'], 'kubernetes.yaml', JSON.stringify(set));
    expect(await config('adopt')).toMatchObject({ code: 0, stderr: '' });
    expect(objects().find(({ kind }) => kind === 'StatefulSet')).toMatchObject({
      metadata: set.metadata,
      spec: { volumeClaimTemplates },
    });
    expect(read('kubernetes.yaml')).toContain('--data-dir=/data/restored');
    expect(covers('ironkeel-0-cert.pem', 'redis.prod')).toBe(true);
  });
});
