/** Keys on the command line: made, checked, and what is said where they are missing or wrong. */
import { chmodSync, existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { askStatus } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { KvClient, RsmClient } from '../../systems/ironrsm/index.js';
import { isCampaign } from '../campaign-size.js';
import { keyPair } from '../network/encryption/keys.js';
import { Bench, lastJson, logLines } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const newKey = async (name: string): Promise<string> => {
  const { stdout, code } = await bench.run('keys', 'new', join(bench.folder, `${name}.key`));
  expect(code).toBe(0);
  return /^key: (\S{44})\n$/.exec(stdout)?.[1] ?? '';
};

/** The file of a cluster of one replica with a key; `more` is what else stands in it. */
const clusterOf = async (key: string, more = ''): Promise<string> => {
  const [port] = await bench.ports(1);
  const node = `{ id: a, address: "127.0.0.1:${port}", key: ${key} }`;
  return bench.file('cluster.yaml', `cluster: test\nsystem: ironrsm\napplication: kv\nnodes: [${node}]\n${more}`);
};

describe('ironkeel keys', () => {
  it('creates a key that only its owner can read, and never overwrites a key', async () => {
    const key = await newKey('a');
    const file = join(bench.folder, 'a.key');
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const again = await bench.run('keys', 'new', file);
    expect(again).toMatchObject({ code: 2, stderr: expect.stringContaining('never overwritten') });
    const config = await clusterOf(key);
    expect(await bench.run('config', 'check', config)).toMatchObject({ code: 0, stderr: '' });
    chmodSync(file, 0o644);
    const { code, stderr } = await bench.run('config', 'check', config);
    expect([code, stderr]).toEqual([
      0,
      `ironkeel: ${file} contains a secret key, and other users of this machine can read it: run chmod 600 ${file}.\n`,
    ]);
  });

  it('generates a password, and its hash for the configuration', async () => {
    const { password, hash } = lastJson((await bench.run('keys', 'password', '--json')).stdout);
    expect(password).toMatch(/^[\w-]{22}$/);
    const config = await clusterOf(await newKey('a'), `users: { web: ${hash} }\n`);
    expect(await bench.run('config', 'check', config)).toMatchObject({ code: 0, stderr: '' });
  });
});

describe('a node with keys', () => {
  it('accepts the configured clients, and gives others the reason for refusing them', async () => {
    const [node, web, stranger] = [await newKey('a'), await newKey('web'), await newKey('stranger')];
    const config = await clusterOf(node, `keys: { clients: { web: ${web} } }\n`);
    const served = await bench.serve(config, 'a');
    const ask = (...flags: readonly string[]) =>
      bench.run('client', '--config', config, '--timeout', '3000', ...flags, 'incr', 'n');
    const keyOf = (name: string) => ['--key', join(bench.folder, `${name}.key`)];
    expect(await ask(...keyOf('web'))).toMatchObject({ code: 0, stdout: '1\n', stderr: '' });
    const unnamed = await ask(...keyOf('stranger'));
    expect(unnamed.code).toBe(4);
    expect(unnamed.stderr).toContain("rejected this program's key");
    expect(await ask()).toMatchObject({ code: 2, stderr: expect.stringContaining('--key') });
    expect(await ask(...keyOf('web'))).toMatchObject({ code: 0, stdout: '2\n' });
    // An old program, which knows nothing of keys.
    const text = `cluster: test\nsystem: ironrsm\napplication: kv\nnodes: [{ id: a, address: "${addressIn(served.stderr)}" }]\n`;
    const old = bench.file('old.yaml', text);
    expect((await bench.run('client', '--config', old, '--timeout', '1000', 'incr', 'n')).code).toBe(4);
    expect(await ask(...keyOf('web'))).toMatchObject({ code: 0, stdout: '3\n' });
    const told = logLines(served.stderr).filter(({ event }) => event === 'key');
    expect(told.map(({ what, message }) => [what, message])).toEqual([
      ['wrongKey', expect.stringContaining(stranger)],
      ['unsealed', expect.stringContaining('sends unencrypted datagrams')],
    ]);
  });

  it('admits only nodes and administrators unless its file has keys.clients, and says so to both sides', async () => {
    const [node, ops] = [await newKey('a'), await newKey('ops'), await newKey('stranger')];
    const config = await clusterOf(node, `keys: { administrators: { ops: ${ops} } }\n`);
    const served = await bench.serve(config, 'a');
    const ask = (...flags: readonly string[]) => bench.run('client', '--config', config, ...flags, 'incr', 'n');
    const keyOf = (name: string) => ['--key', join(bench.folder, `${name}.key`)];
    expect(logLines(served.stderr).find(({ event }) => event === 'access')).toMatchObject({
      level: 'warn',
      message: expect.stringMatching(/admits the nodes, 1 administrator key and 0 client keys.*clients: any/),
    });
    expect(await ask()).toMatchObject({ code: 2, stderr: expect.stringContaining('clients: any') });
    expect((await ask(...keyOf('stranger'), '--timeout', '1000')).stderr).toContain('keys.clients');
    const address = endPoint(addressIn(served.stderr));
    const keys = { members: new Map([[address, node]]) };
    const opened = await RsmClient.open({ cluster: 'test', replicas: [address], keys });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const refused = await new KvClient(opened.right).incr(Buffer.from('n'), { timeoutMs: 1000 });
    await opened.right.close();
    expect(E.isLeft(refused) && refused.left.message).toContain("rejected this program's key");
    expect(await ask(...keyOf('ops'))).toMatchObject({ code: 0, stdout: '1\n' });

    bench.file('cluster.yaml', readFileSync(config, 'utf8').replace('keys: {', 'keys: { clients: any,'));
    served.child.kill('SIGHUP');
    await served.printed('Changed: keys.clients.');
    expect(await ask()).toMatchObject({ code: 0, stdout: '2\n' });
    served.child.kill('SIGHUP');
    await served.printed('None of them has changed.');
  });

  it('does not start with a key that every user can read, and creates no data directory', async () => {
    const config = await clusterOf(await newKey('a'));
    const [key, dataDir] = [join(bench.folder, 'a.key'), join(bench.folder, 'data')];
    chmodSync(key, 0o644);
    chmodSync(bench.folder, 0o755);
    const refused = await bench.run('serve', '--config', config, '--node', 'a', '--data-dir', dataDir);
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(`chmod 600 ${key}`) });
    expect(existsSync(dataDir)).toBe(false);
  });

  it("does not start without its secret key, or with another node's", async () => {
    const config = await clusterOf(await newKey('b'));
    const serve = (...flags: readonly string[]) =>
      bench.run('serve', '--config', config, '--node', 'a', '--in-memory', ...flags);
    expect(await serve()).toMatchObject({ code: 2, stderr: expect.stringContaining('a.key: there is no such file') });
    await newKey('a');
    expect(await serve()).toMatchObject({ code: 2, stderr: expect.stringContaining('does not match the public key') });
    const wrong = await serve('--key', config);
    expect(wrong).toMatchObject({ code: 2, stderr: expect.stringContaining('does not contain a secret key') });
  });
});

it('a client at its session quota evicts its own session, and loses and repeats nothing', async () => {
  const name = 'share';
  const options = { name, nodes: 1, application: 'kv', check: 'inline', keys: true } as const;
  const cluster = await ProcessCluster.start({ system: 'ironrsm', ...options, parameters: { sessionShare: 1 } });
  try {
    const [own, other] = [keyPair('own'), keyPair('other')];
    const clients = await Promise.all(
      [own, own, other].map(async (key) => {
        const keys = cluster.keys && { ...cluster.keys, own: key };
        const opened = await RsmClient.open({ cluster: name, replicas: cluster.replicas, keys });
        if (E.isLeft(opened)) throw new Error(opened.left);
        return opened.right;
      }),
    );
    const counts: unknown[] = [];
    for (let i = 0; i < 9; i++) {
      counts.push(await new KvClient(clients[i % 3] as RsmClient).incr(Buffer.from('n'), { timeoutMs: 20_000 }));
    }
    expect(counts).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9].map((count) => E.right(count)));
    const statuses = await askStatus({ cluster: name, replicas: cluster.replicas, keys: cluster.keys }, 20_000);
    expect(E.isRight(statuses) && statuses.right[0]?.status?.sessions).toBe(2);
    await Promise.all(clients.map((client) => client.close()));
  } finally {
    await cluster.stop();
  }
});

it.runIf(isCampaign)("an IronKV host moves ranges only for a client with an administrator's key", async () => {
  const [a, b, ops] = [await newKey('a'), await newKey('b'), await newKey('ops')];
  const [order, ...ports] = await bench.ports(3);
  const nodes = ports.map((port, i) => `  - { id: ${'ab'[i]}, address: "127.0.0.1:${port}", key: ${[a, b][i]} }\n`);
  const rights = `administrators: ["127.0.0.1:${order}"]\nkeys: { administrators: { ops: ${ops} }, clients: { web: ${await newKey('web')} } }\n`;
  const config = bench.file('kv.yaml', `cluster: kv\nsystem: ironkv\n${rights}nodes:\n${nodes.join('')}`);
  await bench.serveAll(config, ['a', 'b']);
  const shard = (...flags: readonly string[]) =>
    bench.run('client', '--config', config, '--timeout', '2000', ...flags, 'shard', 'a', 'z', 'b');
  const refused = await shard('--json', '--key', join(bench.folder, 'web.key'));
  expect(refused).toMatchObject({ code: 4, stderr: expect.stringContaining('keys.administrators') });
  expect(lastJson(refused.stdout)).toMatchObject({ ok: false, operation: 'shard', error: 'TIMEOUT' });
  expect(await shard('--key', join(bench.folder, 'ops.key'))).toMatchObject({ code: 0, stderr: '' });
});

describe("if sodium's binary does not load", () => {
  const hidden = `
    import { Module } from 'node:module';
    const load = Module._load;
    Module._load = (name, ...rest) => {
      if (name.includes('sodium')) throw new Error('no binary');
      return load(name, ...rest);
    };`;
  const execArgv = ['--import', `data:text/javascript,${encodeURIComponent(hidden)}`];

  it.runIf(isCampaign)('a cluster without keys still runs, and a cluster with keys reports why it cannot', async () => {
    const config = await bench.cluster(1);
    const node = bench.startWith({ execArgv }, ['serve', '--config', config, '--node', 'a', '--in-memory']);
    await node.printed('"event":"ready"');
    const { code, stderr } = await bench.startWith({ execArgv }, ['keys', 'new', join(bench.folder, 'x.key')]).ended;
    expect([code, stderr]).toEqual([2, expect.stringContaining('failed to load on this machine (no binary)')]);
  });
});

describe('a node that trusts its network', () => {
  const serve = (config: string, ...flags: readonly string[]) =>
    bench.run('serve', '--config', config, '--node', 'a', '--in-memory', ...flags);

  it('logs that, and runs without keys on non-loopback addresses only if allowed', async () => {
    const nodes = 'nodes: [{ id: a, address: "192.0.2.1:7001" }]\n';
    const config = bench.file('open.yaml', `cluster: test\nsystem: ironrsm\napplication: kv\n${nodes}`);
    const refused = await serve(config);
    expect(refused.code).toBe(2);
    expect(refused.stderr).toContain('192.0.2.1 is not a loopback address');
    // No address of this machine: what it means is said before.
    const trusting = await serve(config, '--trust-network', '--resp', '0.0.0.0:0');
    expect(trusting.stderr).toContain('anyone who can reach the Redis port can read and write');
    expect(trusting.stderr).toContain('and stop the cluster');
    expect(trusting.stderr).toContain('is not an address of this machine');
  });

  it('serves a gateway on non-loopback addresses only with authentication, or if allowed', async () => {
    const config = await clusterOf(await newKey('a'));
    const refused = await serve(config, '--resp', '0.0.0.0:0');
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('has no users') });
  });
});

const addressIn = (log: string): string => /127\.0\.0\.1:\d+/.exec(log)?.[0] ?? '';
