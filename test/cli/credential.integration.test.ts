/** `ironkeel credential` on a deployment's files. */
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { withEntry, withoutEntry } from '../../src/cli/commands/config/yaml-edits.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const at = (name: string): string => join(bench.folder, name);
const read = (name: string): string => fs.readFileSync(at(name), 'utf8');
const generate = (...words: readonly string[]) => bench.run('config', 'new', 'shop', '--dir', bench.folder, ...words);
const run = (words: string) => {
  const config = fs.existsSync(at('config')) ? 'config/cluster.yaml' : 'cluster.yaml';
  return bench.run('credential', ...words.split(' '), '--config', at(config));
};
const must = async (words: string): Promise<string> => {
  const { code, stdout, stderr } = await run(words);
  expect({ words, code, stderr }).toEqual({ words, code: 0, stderr: '' });
  return stdout;
};
const allFiles = (): Record<string, string> =>
  Object.fromEntries(
    fs
      .readdirSync(bench.folder, { recursive: true, encoding: 'utf8' })
      .flatMap((name) => (fs.statSync(at(name)).isFile() ? [[name, read(name)]] : [])),
  );
const listed = async () =>
  lastJson(await must('list --json')).credentials as readonly Record<
    'kind' | 'name' | 'rights' | 'expires' | 'next',
    string
  >[];
const daysOf = (node: string): number => {
  const { validFromDate, validToDate } = new X509Certificate(read(`${node}-cert.pem`));
  return Math.ceil((Number(validToDate) - Number(validFromDate)) / 86_400_000);
};

it.each([
  ['machines', ['a=db1', 'b=db2'], 'a'],
  ['compose', ['--compose', '--application', 'etcd'], 'a'],
  ['kubernetes', ['--kubernetes', '--application', 'etcd'], 'ironkeel-0'],
  ['kubernetes', ['--kubernetes'], 'ironkeel-0'],
])('every secret of a deployment on %s can be changed: %j', async (_, flags, node) => {
  await generate(...flags);
  const isEtcd = flags.includes('etcd');
  await must(isEtcd ? 'add certificate reports --only read' : 'add password reports --only read');
  const before = { files: allFiles(), listed: await listed() };
  const nodes = before.listed.filter(({ kind, rights }) => kind === 'key' && rights === 'node').map(({ name }) => name);
  const twoSteps = ['key admin backup client', isEtcd ? 'certificate client reports' : 'password default reports'];
  for (const subject of twoSteps) for (const verb of ['renew', 'retire']) await must(`${verb} ${subject}`);
  await must(`renew certificate ${node}`);
  for (const subject of [`key ${nodes.join(' ')}`, 'authority']) {
    expect(await must(`renew ${subject}`)).toContain(`ironkeel credential switch ${subject} --config`);
    expect((await listed()).map(({ next }) => next)).toContain('switch');
    for (const verb of ['switch', 'retire']) await must(`${verb} ${subject}`);
  }
  expect(await listed()).toMatchObject(
    before.listed.map(({ kind, name, rights }) => ({ kind, name, rights, next: null })),
  );
  const current = Object.entries(allFiles()).filter(([name]) => !name.startsWith('previous'));
  for (const [name, text] of Object.entries(before.files).filter(([file]) => /\.(key|pem|password)$/.test(file))) {
    const telltale = text.split('\n').findLast((line) => line.length >= 44) as string;
    expect(current.flatMap(([other, now]) => (now.includes(telltale) ? [`${name} in ${other}`] : []))).toEqual([]);
  }
  expect(read('previous/.gitignore')).toBe('*\n');
  for (const name of Object.keys(allFiles()).filter((file) => /(\.key|-key\.pem|\.password)$/.test(file)))
    expect([name, fs.statSync(at(name)).mode & 0o077]).toEqual([name, 0]);
});

it("a node's certificate lasts at most 825 days, and a renewal keeps its names", async () => {
  await generate('a=db1');
  await bench.run('config', 'add', 'd=db4', '--tls-name', 'extra.example', '--config', at('cluster.yaml'));
  await must('renew certificate d');
  const [old, fresh] = ['previous/d-cert.pem', 'd-cert.pem'].map((name) => new X509Certificate(read(name)));
  expect(fresh?.subjectAltName).toBe(old?.subjectAltName);
  expect(fresh?.subjectAltName).toContain('extra.example');
  expect([daysOf('a'), daysOf('d')]).toEqual([825, 795]);
});

it.each([
  [['a=db1', 'b=db2', 'c=db3'], 'a b c'],
  [['--compose'], 'a b c'],
  [['--kubernetes'], 'ironkeel-0 ironkeel-1 ironkeel-2'],
])('the certificates of %j end a month apart, also after each kind of renewal', async (flags, nodes) => {
  const expectStaggered = async (): Promise<void> => {
    const ends = (await listed())
      .filter(({ kind }) => kind === 'certificate')
      .map(({ expires }) => Date.parse(expires));
    const [first, second, third] = ends.toSorted().map((ms) => ms / 86_400_000);
    // A renewal across midnight can cost a day.
    expect(Math.min(second - first, third - second)).toBeGreaterThanOrEqual(29);
  };
  await generate(...flags);
  await expectStaggered();
  for (const words of [`renew certificate ${nodes}`, 'renew authority', 'switch authority']) await must(words);
  await expectStaggered();
});

/** Runs printed commands with `script` in place of `program`. Returns the exit code, and what the script has logged. */
const withStandIn = (program: string, script: string, commands: readonly string[]) => {
  fs.mkdirSync(at('bin'), { recursive: true });
  fs.writeFileSync(at(`bin/${program}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  fs.writeFileSync(at('bin/sleep'), '#!/bin/sh\n', { mode: 0o755 });
  fs.writeFileSync(at('calls'), '');
  const env = { PATH: `${at('bin')}:${process.env.PATH}` };
  const { status } = spawnSync('sh', ['-c', commands.join('\n')], { cwd: bench.folder, env, timeout: 60_000 });
  return [status, ...read('calls').split('\n').filter(Boolean)];
};

it.each([
  ['CRLF', (text: string) => Buffer.from(text.replaceAll('\n', '\r\n')), 'none'],
  ['a byte order mark', (text: string) => Buffer.from(`\ufeff${text}`), 'none'],
  ['UTF-16, and a pod that never gets it', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'), 'ironkeel-1'],
])('a revocation reaches the pods from a configuration with %s', async (_, saved, stale) => {
  await generate('--kubernetes');
  await must('add password reports');
  bench.file('stale.yaml', read('cluster.yaml'));
  fs.writeFileSync(at('cluster.yaml'), saved(read('cluster.yaml')));
  const commands = lastJson(await must('revoke password reports --json')).commands as string[];
  const objects = parseAllDocuments(read('kubernetes.yaml')).map((one) => one.toJS());
  bench.file('mounted.yaml', objects.find(({ kind }) => kind === 'ConfigMap').data['cluster.yaml']);
  const kubectl = `case "$*" in *kill*) echo $4 >>calls;; *"${stale} --"*) $6 stale.yaml;; *exec*) $6 mounted.yaml;; esac`;
  const reloaded = ['ironkeel-0', 'ironkeel-1', 'ironkeel-2'].filter((pod) => pod !== stale);
  expect(withStandIn('kubectl', kubectl, commands)).toEqual([Number(stale !== 'none'), ...reloaded]);
});

it('config generate updates one container at a time, and stops at a node that does not become ready', async () => {
  await generate('--compose');
  bench.file('ironkeel-deployment.yaml', read('ironkeel-deployment.yaml').replace(/^image: .*/m, 'image: shop:2'));
  const { stdout } = await bench.run('config', 'generate', '--config', at('config/cluster.yaml'), '--json');
  const update = (lastJson(stdout).commands as string[]).slice(0, 1);
  const docker = (unready: string): string => `shift 3; echo "$*" >>calls; [ "$2" != ${unready} ]`;
  const all = ['--wait a', '--wait b', '--wait c', '--remove-orphans'];
  expect(withStandIn('docker', docker('none'), update)).toEqual([0, ...all]);
  expect(withStandIn('docker', docker('b'), update)).toEqual([1, '--wait a', '--wait b']);
});

it('a mistake changes no file, and says what to do', async () => {
  await generate('a=db1', 'b=db2');
  for (const words of ['renew key client a', 'renew authority']) await must(words);
  bench.file('mine.key', 'my secret');
  const before = allFiles();
  for (const [words, why] of [
    ['add key client', 'exists'],
    ['add key a', 'exists'],
    ['add key fine mine', 'mine.key exists'],
    ['add key ../out', 'must have 1 to 64'],
    ['add key till --requests pay', 'needs a service'],
    ['add password default', 'exists'],
    ['add password web --only backup', 'only the limit'],
    ['add certificate web --only read', 'only the etcd port'],
    ['add certificate ca', 'is taken'],
    ['add authority', 'one authority'],
    ['renew password', 'Name the password'],
    ['renew password default nobody', 'no user nobody'],
    ['renew key client', 'credential retire key client'],
    ['renew key a', 'credential switch key a'],
    ['renew authority', 'credential switch authority'],
    ['switch key b', 'not being changed'],
    ['switch key client', "only a node's key"],
    ['retire key a', 'credential switch key a'],
    ['retire authority', 'credential switch authority'],
    ['retire password default', 'not being changed'],
    ['retire certificate a', 'renew authority'],
    ['revoke key a', 'member remove'],
    ['revoke key admin', 'no key may send admin commands'],
  ] as const)
    expect({ words, ...(await run(words)) }).toMatchObject({ words, code: 2, stderr: expect.stringContaining(why) });
  expect(allFiles()).toEqual(before);
});

it.each([
  [['previous/ca-key.pem', 'previous/client-cert.pem', 'ca.pem']],
  [['previous/ca-key.pem', 'ca.pem', 'ca-key.pem']],
])('a switch of the authority that was interrupted after writing %j can be repeated', async (written) => {
  await generate('a=db1', '--application', 'etcd');
  await must('renew authority');
  const before = allFiles();
  await must('switch authority');
  const after = allFiles();
  for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const text = (written.includes(name) ? after : before)[name];
    if (text === undefined) fs.rmSync(at(name));
    else fs.writeFileSync(at(name), text);
  }
  expect((await run('retire certificate client')).stderr).toContain('not being changed');
  for (const verb of ['switch', 'retire']) await must(`${verb} authority`);
  const { publicKey } = new X509Certificate(read('ca.pem'));
  for (const name of ['a-cert.pem', 'client-cert.pem'])
    expect(new X509Certificate(read(name)).verify(publicKey)).toBe(true);
  expect([read('ca-key.pem'), read('previous/ca-key.pem')]).toEqual([before['next-ca-key.pem'], before['ca-key.pem']]);
});

it('Git ignores the backups in a directory that already had a .gitignore', async () => {
  bench.file('.gitignore', 'node_modules\n');
  await generate('a=db1');
  expect(read('.gitignore').split('\n')).toContain('/backups');
});

it('retire keeps the secret that is in the file, whatever the order of the list', async () => {
  await generate('a=db1');
  await must('renew password default');
  const [fresh, old] = parse(read('cluster.yaml')).users.default;
  bench.file('cluster.yaml', withEntry(read('cluster.yaml'), ['users', 'default'], `["${old}", "${fresh}"]`));
  await must('retire password default');
  expect(parse(read('cluster.yaml')).users).toEqual({ default: fresh });
});

it.each([
  [/clients: \{ client: ("[^"]*")/, 'clients: { client: $1, again: { key: $1, only: read }', 'listed twice'],
  [/client: ("[^"]*")/, 'client: { key: $1, only: reed }', 'must be read, or a list'],
  [/client: ("[^"]*")/, 'client: { key: $1, onyl: read }', 'did you mean "only"'],
  [/client: ("[^"]*")/, 'client: { key: $1, only: [] }', 'one or more requests'],
  [/default: ("[^"]*")/, 'default: []', 'must list 1 to 16'],
  [/$/, 'certificates: { revoked: [xyz] }', 'serial number'],
  [/$/, 'certificates: { readOnlyAuthorities: [AAAA] }', "an authority's certificate"],
])('a configuration is refused with %s as %s', async (pattern, replacement, why) => {
  await generate('a=db1');
  const path = bench.file('cluster.yaml', read('cluster.yaml').replace(pattern, replacement));
  expect(await bench.run('config', 'check', path)).toMatchObject({ code: 2, stderr: expect.stringContaining(why) });
});

it('an entry can be set and deleted in any layout, and nothing else changes', async () => {
  const name = fc.constantFrom('web', 'a-b', '007', 'x.y');
  const text = fc.constantFrom('one', 'two words');
  const value = fc.oneof(text, fc.array(text, { minLength: 1, maxLength: 2 }), fc.record({ key: text, only: text }));
  const layout = fc.record({
    collectionStyle: fc.constantFrom('block' as const, 'flow' as const),
    indentSeq: fc.boolean(),
    lineWidth: fc.constantFrom(0, 20),
  });
  const users = fc.option(fc.dictionary(name, value), { nil: undefined });
  await fc.assert(
    fc.property(users, name, layout, (before, key, options) => {
      const source = `# mine\n${stringify({ first: 1, users: before, last: [2] }, options)}`;
      const set = withEntry(source, ['users', key], '["new"]');
      expect(parse(set)).toEqual({ first: 1, users: { ...before, [key]: ['new'] }, last: [2] });
      const { [key]: _, ...others } = before ?? {};
      for (const from of key in (before ?? {}) ? [source, set] : [set]) {
        const { users: left, ...rest } = parse(withoutEntry(from, ['users', key]));
        expect([left ?? {}, rest]).toEqual([others, { first: 1, last: [2] }]);
      }
    }),
    { seed: 1, numRuns: 300 },
  );
});
