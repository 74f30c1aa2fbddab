/** What has changed since Redis 7.0. The expected replies are those of Redis 8.8, which `REDIS_SERVER` can name. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { commandTable } from '../../src/redis/dispatch.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { engineGateways } from './engine-gateways.js';
import { PipelinedClient, type Value, type Words } from './pipelined-client.js';
import { redisServerVersion, startRedisServer } from './redis-server.js';

const digestOfOne = '65cd25028f98f158';
const nil = 'null $';
const syntaxError = '-ERR syntax error';
const badDigest = '-ERR must be exactly 16 hexadecimal characters';

/** Commands and their replies, from an absent key `k` on. */
const comparisons: readonly (readonly [string, string])[] = [
  ['SET k 1 IFEQ 1', nil],
  [`SET k 1 IFDEQ ${digestOfOne}`, nil],
  ['DELEX k IFNE 1', ':0'],
  ['DELEX k OTHER 1', ':0'],
  ['DIGEST k', nil],
  ['SET k 1 IFNE 1 EX 1000', '+OK'],
  ['SET k 2 IFNE 1', nil],
  ['SET k 2 IFEQ 2 GET', '$1'],
  ['SET k 2 IFEQ 1 NX', nil],
  ['SET k 2 IFEQ 3 IFEQ 1 KEEPTTL', '+OK'],
  ['PERSIST k', ':1'],
  ['SET k 1 ifeq 2 GET PX 1000000', '$2'],
  ['DIGEST k', `$${digestOfOne}`],
  [`SET k 2 IFDNE ${digestOfOne}`, nil],
  [`SET k 1 IFDEQ ${digestOfOne.toUpperCase()}`, '+OK'],
  ['TTL k', ':-1'],
  ['SET k 2 IFDEQ 1', badDigest],
  ['SET k 2 IFEQ 1 IFNE 2', syntaxError],
  ['SET k 2 XX IFEQ 1', syntaxError],
  ['SET k 2 IFEQ', syntaxError],
  ['SET k 2 IFEQ 1 EX 0', "-ERR invalid expire time in 'set' command"],
  ['GETEX k IFEQ 1', syntaxError],
  ['DELEX k IFEQ', "-ERR wrong number of arguments for 'delex' command"],
  ['DELEX k OTHER 1', '-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE'],
  ['DELEX k IFDNE 1', badDigest],
  ...['IFEQ 2', 'IFNE 1', `IFDEQ ${'f'.repeat(16)}`, `IFDNE ${digestOfOne}`].map(
    (c) => [`DELEX k ${c}`, ':0'] as const,
  ),
  ...[' IFEQ 1', ' IFNE 2', ` IFDEQ ${digestOfOne}`, ` IFDNE ${'f'.repeat(16)}`, ''].flatMap((condition) => [
    [`DELEX k${condition}`, ':1'] as const,
    ['SET k 1 IFDNE 1', '+OK'] as const,
  ]),
  ['SET k 2 IFEQ 1 PXAT 1', '+OK'],
  ['EXISTS k', ':0'],
];

/** One length at each end of each of XXH3's ranges. */
const digests: Readonly<Record<number, string>> = {
  0: '2d06800538d394c2',
  1: 'e12ef9d2eb86ceeb',
  3: '974a8c6fa70c32a8',
  4: '0495cdcd90b79c3a',
  8: '3b3de57025bcabe0',
  9: 'f665700ddf25b7cb',
  16: '7d92c6d3e2a9b7e4',
  17: '7d33163b8af0179c',
  128: '9a2f37300d60586c',
  129: '5c497ae69dc9ecd0',
  240: '63bd9190a703c0f4',
  241: '6e9e6dd7460d02b1',
  1024: 'bd7c43cd9a89cb69',
  1025: '69045aa580e304da',
};

const sample = (length: number): string =>
  Buffer.from(Array.from({ length }, (_, i) => 131 * i + length)).toString('latin1');

const numbers: readonly (readonly [string, string])[] = [
  ['0.1', '0.1'],
  ['-1/3', '-0.3333333333333333'],
  ['0.23314', '0.23313999999999999'],
  ['1e-6', '0.000001'],
  ['1.5e-7', '1.5e-7'],
  ['123456.1234567', '1.234561234567e+5'],
  ['1e17', '100000000000000000'],
  ['2^62', '4611686018427387904'],
  ['2^63', '9223372036854776000'],
  ['1e21', '1e+21'],
  ['5e-324', '5e-324'],
  ['-1/0', '-inf'],
];

const open = (address: number | string): PipelinedClient => {
  const client = new PipelinedClient(address);
  onTestFinished(() => client.close());
  return client;
};

const redisServer = async (): Promise<string> => {
  const server = await startRedisServer();
  onTestFinished(server.stop);
  return server.socket;
};

const itemsOf = (value: Value | undefined): readonly Value[] => (typeof value === 'object' ? value.items : []);

const expectCurrentReplies = async (client: PipelinedClient): Promise<void> => {
  const commands: readonly Words[] = comparisons.map(([line]) => line.split(' '));
  const expectReplies = (replies: readonly Value[], where: string): void =>
    expect(
      replies.map((reply, i) => [comparisons[i]?.[0], reply]),
      where,
    ).toEqual(comparisons);
  expectReplies(await client.send(commands), 'in a pipeline');
  expectReplies(itemsOf((await client.send([['MULTI'], ...commands, ['EXEC']])).at(-1)), 'in a transaction');
  const script = 'return redis.pcall(unpack(ARGV))';
  expectReplies(await client.send(commands.map((words) => ['EVAL', script, '1', 'k', ...words])), 'in scripts');

  for (const [length, digest] of Object.entries(digests))
    expect(
      await client.send([
        ['SET', 'k', sample(Number(length))],
        ['DIGEST', 'k'],
      ]),
    ).toEqual(['+OK', `$${digest}`]);

  await client.ask('HELLO', '3');
  for (const [expression, text] of numbers) {
    const stores = `redis.call('set', 'k', ${expression}) return {redis.call('get', 'k'), {double=${expression}}}`;
    expect(itemsOf(await client.ask('EVAL', stores, '1', 'k'))).toEqual([`$${text}`, `,${text}`]);
  }
};

describe.each(Object.entries(engineGateways))('a gateway on %s', (_, start) => {
  it('compares, hashes and writes numbers as Redis 8.8 does', async () => {
    await expectCurrentReplies(open(await start(2)));
  });
});

it('lets exactly one of several clients replace a value', async () => {
  const port = await engineGateways.ironrsm(2);
  const clients = Array.from({ length: 8 }, () => open(port));
  for (const condition of [
    ['IFEQ', '1'],
    ['IFDEQ', digestOfOne],
  ]) {
    await clients[0]?.ask('SET', 'k', '1');
    const replies = await Promise.all(clients.map((client, i) => client.ask('SET', 'k', `of ${i}`, ...condition)));
    expect(replies.filter((reply) => reply !== nil)).toEqual(['+OK']);
    expect(await clients[0]?.ask('GET', 'k')).toBe(`$of ${replies.indexOf('+OK')}`);
  }
});

it("charges digests to the request's budget", async () => {
  const client = open(await engineGateways.ironrsm(2));
  await client.ask('SETRANGE', 'k', '500000', 'x');
  const hashes: readonly Words[] = Array(100).fill(['DELEX', 'k', 'IFDEQ', digestOfOne]);
  const replies = await client.send([['MULTI'], ['SET', 'other', '1'], ...hashes, ['EXEC']]);
  expect(replies.at(-1)).toMatch(/^-ERR .*nothing was executed/);
  const script = "redis.call('set', 'other', 1) for i = 1, 100 do redis.call('digest', 'k') end";
  expect(await client.ask('EVAL', script, '2', 'k', 'other')).toMatch(/^-ERR .*32 MiB/);
  expect(await client.ask('EXISTS', 'other')).toBe(':0');
});

it('describes every command and subcommand with ten fields', async () => {
  const client = open(await engineGateways.ironkv(2));
  const entries = itemsOf(await client.ask('COMMAND')).map(itemsOf);
  expect(entries.map(([name]) => name)).toEqual([...commandTable.keys()].map((name) => `$${name}`));
  const subcommands = entries.flatMap((entry) => itemsOf(entry[9]).map(itemsOf));
  expect(subcommands.map(([name]) => name)).toContain('$config|get');
  expect([...entries, ...subcommands].filter(({ length }) => length !== 10)).toEqual([]);
  expect(itemsOf(await client.ask('COMMAND', 'LIST', 'FILTERBY', 'ACLCAT', 'TRANSACTION')).toSorted()).toEqual(
    ['discard', 'exec', 'multi', 'unwatch', 'watch'].map((name) => `$${name}`),
  );
  expect(await client.ask('COMMAND', 'INFO', ...Array(1025).fill('get'))).toMatch(/^-ERR .* at most 1024 names/);
});

describe.runIf(redisServerVersion >= 8.8)('redis-server', () => {
  it('gives the expected replies', async () => {
    await expectCurrentReplies(open(await redisServer()));
  });

  it('describes commands as a gateway does, apart from notes, tips and subcommands', async () => {
    const names = [...commandTable.keys()].filter((name) => name !== 'sentinel');
    const withoutNotes = (spec: Value): readonly Value[] => itemsOf(spec).slice(-6);
    const describedBy = async (client: PipelinedClient): Promise<unknown> => {
      await client.ask('HELLO', '3');
      const entries = itemsOf(await client.ask('COMMAND', 'INFO', ...names)).map(itemsOf);
      return entries.map((entry) => [...entry.slice(0, 7), itemsOf(entry[8]).map(withoutNotes)]);
    };
    expect(await describedBy(open(await engineGateways.ironkv(2)))).toEqual(
      await describedBy(open(await redisServer())),
    );
  });
});

it.each([
  { system: 'ironrsm', application: 'kv', nodes: 1, hasLocalCounts: true },
  { system: 'ironkv', nodes: 1 },
  { system: 'ironkv-replicated', nodes: 2, groups: ['g', 'g'] },
])('INFO on $system counts the keys, and those with a TTL', async ({ hasLocalCounts = false, ...settings }) => {
  const cluster = await ProcessCluster.start({ name: 'test', resp: true, keys: true, check: 'inline', ...settings });
  onTestFinished(async () => void (await cluster.stop(0)));
  const client = open(cluster.nodes[0].respPort);
  await client.send([
    ['MSET', 'a', '1', 'b', '2', 'c', '3'],
    ['EXPIRE', 'b', '1000'],
  ]);
  const line = '# Keyspace\r\ndb0:keys=3,expires=1,avg_ttl=0\r\n';
  await expect.poll(() => client.ask('INFO', 'keyspace'), { timeout: 30_000 }).toBe(`$${line}`);
  const plain = String(await client.ask('INFO'));
  expect(plain.includes(line)).toBe(hasLocalCounts);
  expect(plain).toMatch(/used_memory_rss_human:\d+\.\d\dM\r\n.*# CPU\r\nused_cpu_sys:\d.*cluster_enabled:0/s);
});
