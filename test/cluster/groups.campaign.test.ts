/**
 * The life of a replicated IronKV cluster with keys, through the command line. The cases run in order on one cluster,
 * because starting its processes is most of their cost.
 */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { newKeyFile, readKeyFile } from '../../src/operations/config/key-file.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { KvStoreClient } from '../../systems/ironkv/index.js';
import { Bench, type Ended, lastJson, logLines, type Running } from '../cli/command-line.js';
import { DurableClusters, ironkv } from './durable-clusters.js';

const bench = new Bench();
const clusters = new DurableClusters(bench);
const config = clusters.configOf('shop');
const nodes = new Map<string, Running>();
const addresses = new Map<string, EndPoint>();
const publicKeys = new Map<string, string>();
let snapshots: readonly string[] = [];
/** A program that was started when the cluster had only its first three nodes. */
let client: KvStoreClient;

/** With the defaults, an overloaded machine would keep electing leaders, and have too little load to rebalance. */
const slowTimers = 'parameters: { electionTimeoutMs: 2000, heartbeatPeriodMs: 500, loadPeriodMs: 3000 }';

const patiently = { timeout: 120_000, interval: 200 };

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

/** Rewrites the configuration. Running nodes keep the one that they have read. */
const describeNodes = (groups: Readonly<Record<string, string>>): void => {
  const lines = Object.entries(groups).flatMap(([group, ids]) =>
    [...ids].map((id) => {
      const fields = `address: "${addresses.get(id)}", key: "${publicKeys.get(id)}", group: ${group}`;
      return `  - { id: ${id}, ${fields}, joined: ${!'abc'.includes(id)} }`;
    }),
  );
  const keys = `keys: { administrators: { ops: "${publicKeys.get('ops')}" }, clients: { app: "${publicKeys.get('app')}" } }`;
  const head = ['cluster: shop', 'system: ironkv', `administrators: ["${addresses.get('ops')}"]`, keys];
  bench.file('shop.yaml', [...head, slowTimers, 'nodes:', ...lines].join('\n'));
};

const start = (id: string, ...flags: readonly string[]): Running => {
  const place = ['--data-dir', clusters.folderOf('shop', id), '--trace-dir', bench.folder];
  const node = bench.start('serve', '--config', config, '--node', id, ...place, ...flags);
  nodes.set(id, node);
  return node;
};

const startJoining = async (ids: string): Promise<void> => {
  await clusters.restoreAll('shop', ids, snapshots);
  await Promise.all([...ids].map((id) => start(id, '--join').printed('"event":"waiting"')));
};

const run = (...words: readonly string[]): Promise<Ended> =>
  bench.run(...words, '--config', config, '--key', `${bench.folder}/ops.key`);

/** Repeats a command until it ends as expected, because a slow machine can make a node seem down for a moment. */
const eventually = (words: string, expected: Partial<Record<keyof Ended, unknown>>): Promise<Ended> =>
  vi.waitFor(async () => {
    const ended = await run(...words.split(' ').map((word) => (word === '""' ? '' : word)));
    expect(ended).toMatchObject(expected);
    return ended;
  }, patiently);

const refusal = (sentence: string) => ({ code: 2, stderr: `ironkeel: ${sentence}\n` });

const valueAt = async (key: string): Promise<string> =>
  Buffer.from(right(await client.get(Buffer.from(key), { timeoutMs: patiently.timeout })) ?? []).toString();

const expectData = async (): Promise<void> =>
  expect([await valueAt('apple'), await valueAt('pear')]).toEqual(['red', 'green']);

const expectStatus = (expected: object): Promise<void> =>
  vi.waitFor(async () => expect(lastJson((await run('status', '--json')).stdout)).toMatchObject(expected), patiently);

beforeAll(async () => {
  const ids = [...'abcdef', 'ops', 'app'];
  for (const [i, port] of (await bench.ports(ids.length)).entries()) {
    addresses.set(ids[i] as string, endPoint(`127.0.0.1:${port}`));
    publicKeys.set(ids[i] as string, right(newKeyFile(`${bench.folder}/${ids[i]}.key`)));
  }
});

afterAll(async () => {
  await client?.close();
  await bench.clean();
});

it('takes over the keys of an unreplicated cluster through its snapshots', async () => {
  await clusters.add('old', 2, ironkv);
  const old = await clusters.serve('old', 'ab');
  for (const words of ['set apple red', 'set pear green', 'shard m z b']) {
    const flags = ['--config', clusters.configOf('old'), '--timeout', '120000'];
    expect(await bench.run('client', ...flags, ...words.split(' '))).toMatchObject({ code: 0 });
  }
  expect(await bench.run('group', 'list', '--config', clusters.configOf('old'))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('have no groups'),
  });
  for (const { child } of old) child.kill('SIGTERM');
  await Promise.all(old.map(({ ended }) => ended));
  snapshots = await save('old', 'ab');

  describeNodes({ g1: 'abc' });
  await clusters.restoreAll('shop', 'abc', snapshots);
  await Promise.all([...'abc'].map((id) => start(id, '--metrics', '0').printed('"event":"ready"')));
  const first = [...'abc'].map((id) => [addresses.get(id) as EndPoint, publicKeys.get(id) as string] as const);
  const keys = { members: new Map(first), own: right(readKeyFile(`${bench.folder}/app.key`)) };
  client = right(await KvStoreClient.open({ cluster: 'shop', groups: { g1: [...keys.members.keys()] }, keys }));
  await expectData();
  await eventually('client get pear', { code: 0, stdout: 'green\n' });
});

const save = async (cluster: string, ids: string): Promise<readonly string[]> => {
  const files = [...ids].map((id) => `${clusters.folderOf(cluster, id)}.snapshot`);
  for (const [i, file] of files.entries()) {
    const directory = clusters.folderOf(cluster, ids.charAt(i));
    expect(await bench.run('snapshot', 'save', '--data-dir', directory, file)).toMatchObject({ code: 0 });
  }
  return files;
};

it('labels the metrics of a node with its group', async () => {
  const port = logLines(nodes.get('a')?.stderr ?? '').find(({ event }) => event === 'metrics')?.port;
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(text).toMatch(/^ironkeel_info\{.*node="a",group="g1"\} 1$/m);
  expect(text).toMatch(/^ironkeel_raft_term \d+$/m);
  expect(text).toMatch(/^ironkeel_keys \d$/m);
});

it('adds a group whose nodes the running ones have never heard of, and warns that it has only two', async () => {
  describeNodes({ g1: 'abc', g2: 'de' });
  await eventually(
    'group add g2',
    refusal('Nothing was changed: d, e did not answer; start every node of group g2 with ironkeel serve --join.'),
  );
  await startJoining('de');
  const warning = 'group g2 has two nodes, so it stops if either one fails; use three to tolerate a failure';
  expect(await bench.run('config', 'check', config)).toMatchObject({ code: 0, stderr: `ironkeel: ${warning}.\n` });
  expect(logLines(nodes.get('d')?.stderr ?? '')).toContainEqual(expect.objectContaining({ message: warning }));
  await eventually('group add g2 --timeout 120000', { code: 0, stderr: expect.stringContaining(warning) });
  await eventually('client shard m z d', refusal('"d" is a node, but ranges belong to groups: use its group, g2.'));
  await eventually('client shard m z g2', { code: 0, stdout: 'done\n' });
  await expectData();
  await expectStatus({
    ok: true,
    rows: [...'abcde'].map((id) => ({ id, group: id < 'd' ? 'g1' : 'g2', state: 'up', answered: true })),
    groups: ['abc', 'de'].map((ids) => ({ state: 'healthy', members: [...ids], keys: 1 })),
    ranges: ['g1', 'g2', 'g1'].map((host) => ({ host })),
  });
});

it('rebalances a load between the groups', async () => {
  const keys = Array.from({ length: 128 }, (_, i) => Buffer.from(`b${String(i).padStart(2, '0')}`));
  let isLoading = true;
  const loading = (async () => {
    for (; isLoading; await new Promise((resolve) => setTimeout(resolve, 300)))
      await Promise.all(keys.map((key) => client.get(key)));
  })();
  try {
    const moved = expect.stringMatching(/\sg1 +g2 +\d+ .* load\nCompleted ([1-9]) of \1 moves/);
    await eventually('rebalance --periods 1 --apply', { code: 0, stdout: moved });
  } finally {
    isLoading = false;
    await loading;
  }
  await expectData();
  await eventually('client shard "" m g1', { code: 0 });
});

it('refuses a move to a group without a quorum, and the removal of a group that owns keys', async () => {
  nodes.get('e')?.child.kill('SIGKILL');
  await nodes.get('e')?.ended;
  await eventually('client shard a b g2 --timeout 1000', {
    code: 4,
    stderr:
      'ironkeel: RECIPIENT_SILENT: group g2 has no quorum, so nothing was moved; start a majority of its nodes and retry\n',
  });
  expect(await valueAt('apple')).toBe('red');
  await eventually('status', {
    code: 4,
    stdout: expect.stringMatching(/^g2 +unavailable +d, e +1 of 2/m),
    stderr: expect.stringContaining('group g2: no quorum: 1 of 2 members are serving, and 2 are needed.'),
  });
  await start('e').printed('"event":"ready"');
  await eventually(
    'group remove g2',
    refusal(
      'Nothing was changed: group g2 still owns 1 key; pass --move-keys to move its keys to the other groups first.',
    ),
  );
  await expectData();
});

it('replaces a lost member, which can then lead its group', async () => {
  nodes.get('c')?.child.kill('SIGKILL');
  describeNodes({ g1: 'abcf', g2: 'de' });
  await startJoining('f');
  await eventually(
    'member replace d f',
    refusal('d is in group g2 and f is in group g1: a node can replace only a member of its own group.'),
  );
  await eventually('member replace c f --timeout 120000', { code: 0 });
  await eventually('member list', {
    stdout: expect.stringMatching(/^group .*\n(g1 +[abf] .*\n){3}(g2 +[de] .*\n){2}$/),
  });
  await eventually('group transfer-leadership f', {
    code: 0,
    stdout: expect.stringMatching(/^g1 +healthy +a, b, f +3 of 3 +f +0% of /m),
  });
  await expectData();
});

it('restores the snapshots of a majority of each group, and names a group that is missing', async () => {
  expect(await client.set(Buffer.from('plum'), Buffer.from('blue'), { timeoutMs: patiently.timeout })).toEqual(
    E.right(true),
  );
  const files = await save('shop', 'bfde');
  const [port] = await bench.ports(1);
  bench.file('copy.yaml', `cluster: copy\n${ironkv}nodes:\n  - { id: a, address: "127.0.0.1:${port}", group: only }\n`);
  expect(await clusters.restore('copy', 'a', files.slice(0, 2))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('the snapshots of g2 are needed too'),
  });
  expect(await clusters.restore('copy', 'a', files)).toMatchObject({
    code: 0,
    stdout: expect.not.stringContaining('missing'),
  });
  const [copy] = await clusters.serve('copy', 'a');
  const listed = await bench.run('client', 'keys', '--config', clusters.configOf('copy'), '--timeout', '120000');
  expect(listed.stdout).toBe('apple\npear\nplum\n');
  copy?.child.kill('SIGKILL');
});

it('removes a group after moving its keys, and its nodes exit', async () => {
  await eventually('group remove g2 --move-keys --timeout 120000', { code: 0 });
  for (const id of 'de') expect(await nodes.get(id)?.ended).toMatchObject({ code: 0 });
  await expectData();
  await expectStatus({ ok: true, groups: [{ state: 'healthy', keys: 3 }, { state: 'removed' }] });
  await eventually('group remove g1 --move-keys', refusal('Nothing was changed: g1 is the last group of the cluster.'));
  for (const [id, { stderr }] of nodes) expect(stderr, id).not.toContain('"event":"violation"');
});
