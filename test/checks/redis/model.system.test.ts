/** The Redis and key-value models against the real gateway and application, without a cluster. */
import { afterEach, expect, test, vi } from 'vitest';
import { RedisCommands } from '../../../src/checks/redis/commands.js';
import type { Operation } from '../../../src/checks/redis/history.js';
import { explain } from '../../../src/checks/redis/search.js';
import { nullArray, nullBulk, type Resp } from '../../../src/checks/redis/wire.js';
import { ClientMemory } from '../../../src/network/ports/memory/client-memory.js';
import { Random } from '../../../src/platform/random.js';
import { RespConnection } from '../../../src/redis/connection.js';
import { commandTable } from '../../../src/redis/dispatch.js';
import { ReplyWriter } from '../../../src/redis/resp-reply.js';
import { Transaction } from '../../../src/redis/transaction.js';
import { KvModelCheck } from '../../../src/replication/checks/simulation/kv-model.js';
import { runLocalRedis } from '../../../src/replication/checks/simulation/local-redis.js';
import { sized } from '../../campaign-size.js';

afterEach(() => void vi.restoreAllMocks());

const firstViolation = async (seeds: number): Promise<object | undefined> => {
  for (let seed = 1; seed <= seeds; seed++) {
    const model = new KvModelCheck();
    const violation = (await runLocalRedis(new Random(seed), model, seed % 2 === 1)).judge() ?? model.judge();
    if (violation !== undefined) return { seed, ...violation };
  }
  return undefined;
};

test('the gateway and the application agree with their models', async () => {
  expect(await firstViolation(sized(8, 1000))).toBeUndefined();
});

const limits = { keyBytesMax: 9, valueBytesMax: 9 };
const setting = { ...limits, slackMs: 0, isSharded: false, hasUsers: false };

test('clients draw every command, subcommand and option that the gateway serves', () => {
  const scope = {
    ...setting,
    prefix: '',
    keys: ['k'],
    isAlone: true,
    isContended: false,
    hasVersions: () => true,
    dateMs: () => 1,
  };
  const commands = new RedisCommands(new Random(1), { ...scope, hasDumps: true }, '');
  // A client sends QUIT itself, as one way to hang up.
  const drawn = new Set(['quit']);
  for (let i = 0; i < 5000; i++)
    for (const [name = '', ...args] of commands.next())
      for (const text of [name, ...args.map((arg) => `${name} ${arg}`)]) drawn.add(text.toLowerCase());
  const options: Record<string, string> = {
    ...{
      set: 'nx xx get keepttl ex px exat pxat ifeq ifne ifdeq ifdne',
      getex: 'persist ex px exat pxat',
      expire: 'nx xx gt lt',
    },
    ...{ copy: 'replace db', scan: 'match count type', flushall: 'async sync', hello: '2 3 auth setname' },
    restore: 'replace absttl',
    delex: 'ifeq ifne ifdeq ifdne',
  };
  const served = [...commandTable].flatMap(([name, command]) => {
    const words = ('run' in command && command.subcommands?.keys()) || (options[name]?.split(' ') ?? []);
    return [name, ...Array.from(words, (word) => `${name} ${word}`)];
  });
  expect(served.filter((text) => !drawn.has(text))).toEqual([]);
});

const fault = (): never => {
  throw new Error('planted');
};

function closeAtOnce(this: RespConnection): number {
  this.evict();
  return 0;
}

test.each([
  ['gives every reply', () => vi.spyOn(Transaction.prototype, 'watch').mockReturnValue()],
  ['gets a reply', () => vi.spyOn(ReplyWriter.prototype, 'write').mockReturnValue()],
  ['one reply for each', () => vi.spyOn(ReplyWriter.prototype, 'take').mockReturnValue(['+OK\r\n'.repeat(99)])],
  ['only on request', () => vi.spyOn(RespConnection.prototype, 'heldBytes', 'get').mockImplementation(closeAtOnce)],
  ['no exception', () => vi.spyOn(Transaction.prototype, 'begin').mockImplementation(fault)],
  ['hold no memory', () => vi.spyOn(ClientMemory.prototype, 'bytes', 'get').mockReturnValue(1)],
])('a faulty gateway breaks the rule "%s"', async (rule, plant) => {
  plant();
  expect(await firstViolation(30)).toMatchObject({ rule: expect.stringContaining(rule) });
});

const op = (line: string, reply: Resp, sent: number, answered = sent + 1): Operation => ({
  ...{ words: line.split(' '), reply, sent, answered, dateMs: 0 },
});
const unknown = op('set k 1', '-ERR whether the request was executed is unknown', 0);
const watching = (reply: Resp): Operation[] => [op('watch k', '+OK', 0), op('multi', '+OK', 4), op('exec', reply, 6)];

test.each<[string, string, Operation[][]]>([
  ['a read that overlaps a write', 'explained', [[op('set k 1', '+OK', 0, 5)], [op('get k', nullBulk, 2)]]],
  ['a stale read', 'wrong', [[op('set k 1', '+OK', 0)], [op('get k', nullBulk, 2)]]],
  ['a reordered pipeline', 'wrong', [[op('set k 1', '+OK', 0, 5), op('get k', nullBulk, 2, 6)]]],
  ['a visible write with an unknown outcome', 'explained', [[unknown, op('get k', '$1', 2)]]],
  ['such a write after a later command', 'wrong', [[unknown, op('get k', nullBulk, 2), op('get k', '$1', 4)]]],
  ['a visible write that was "not executed"', 'wrong', [[op('set k 1', '-ERR was not sent', 0), op('get k', '$1', 2)]]],
  ['an abort after a change', 'explained', [watching(nullArray), [op('set k 1', '+OK', 2)]]],
  ['a commit after a change', 'wrong', [watching(['*']), [op('set k 1', '+OK', 2)]]],
  ['an abort without a change', 'wrong', [watching(nullArray)]],
])('%s is %s', (_, tag, connections) => {
  expect(explain(connections, setting).tag).toBe(tag);
});

/** All commands are sent before the first reply. */
const pipelined = (...lines: readonly (readonly [string, Resp])[]): Operation[] =>
  lines.map(([line, reply], i) => op(line, reply, i, 100 + i));
const [setA, setB] = [
  ['set a 1', '+OK'],
  ['set b 1', '+OK'],
] as const;
const multi = (...lines: readonly string[]): (readonly [string, Resp])[] => [
  ['multi', '+OK'],
  ...lines.map((line) => [line, '+QUEUED'] as const),
  ['exec', ['*', ...lines.map(() => '+OK')]],
];

test.each<[string, string, Operation[]]>([
  ['a write that overtakes one of another key', 'reordered', pipelined(setA, ['ping', '+PONG'], setB)],
  ['a transaction that overtakes one on other keys', 'reordered', pipelined(...multi('set a 1'), ...multi('set b 1'))],
  ['a read that overtakes a write of its key', 'wrong', pipelined(setA, setB, ['get a', nullBulk])],
  ['a write that overtakes a transaction on its key', 'wrong', pipelined(...multi('set a 1', 'set b 2'), setB)],
  ['half of a transaction', 'wrong', pipelined(...multi('set a 1', 'set b 1'))],
  ['a write that overtakes an answered one', 'wrong', [op(...setA, 0), op(...setB, 2)]],
  ['a visible write after CLUSTERDOWN', 'wrong', pipelined(['set b 1', '-CLUSTERDOWN'])],
  ['an invisible write after CLUSTERDOWN', 'explained', pipelined(['set a 1', '-CLUSTERDOWN'], setB)],
])('in key order, %s is %s', (_, tag, writer) => {
  const connections = [writer, [op('get b', '$1', 50), op('get a', nullBulk, 52)]];
  const sharded = { ...setting, isSharded: true };
  expect(explain(connections, sharded, { connections: new Set([0]), keys: ['a', 'b'] }).tag).toBe(tag);
  expect(explain(connections, sharded).tag).toBe(tag === 'explained' ? tag : 'wrong');
});
