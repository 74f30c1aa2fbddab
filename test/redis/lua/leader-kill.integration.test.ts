/** Scripts on three IronRSM processes, with the default limits. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { Mutex, RedlockMutex } from 'redis-semaphore';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { askStatus } from '../../../src/replication/client/client.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { newHistory } from '../../../src/tools/history.js';
import { judgeHistory } from '../../../src/tools/service.js';
import { isCampaign, sized } from '../../campaign-size.js';
import { Bench, logLines, type Running } from '../../cli/command-line.js';
import { command, RawClient } from '../raw-client.js';

const bench = new Bench();
let nodes: readonly Running[] = [];
let ports: readonly number[] = [];

const readyLines = () => nodes.map((node) => logLines(node.stderr).find(({ event }) => event === 'ready'));

const findLeader = (): Promise<number> =>
  vi.waitFor(
    async () => {
      const replicas = readyLines().map((line) => endPoint(String(line?.address)));
      const asked = await askStatus({ cluster: 'test', replicas }, 5000);
      const leader = E.isLeft(asked) ? -1 : asked.right.findIndex(({ status }) => status?.leading === true);
      expect(leader).toBeGreaterThanOrEqual(0);
      return leader;
    },
    { timeout: 60_000 },
  );

/** A client of the node with this index, modulo 3. */
const redisAt = (node: number): Redis => {
  const redis = new Redis(ports[node % 3] as number, { retryStrategy: () => null });
  redis.on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
};

beforeAll(async () => {
  nodes = await bench.serveAll(await bench.cluster(3), ['a', 'b', 'c'], '--resp', '0');
  ports = readyLines().map((line) => Number(line?.resp));
});

afterAll(async () => {
  const alive = nodes.filter(({ child }) => !child.killed);
  for (const { child } of alive) child.kill('SIGTERM');
  for (const { ended } of alive) expect(logLines((await ended).stderr).at(-1)).toMatchObject({ violations: 0 });
  await bench.clean();
});

it.runIf(isCampaign)('the locks of redis-semaphore exclude each other across gateways', async () => {
  const options = { lockTimeout: 120_000, acquireTimeout: 120_000, refreshInterval: 5, retryInterval: 20 };
  const counting = [0, 1, 2].map(async (node) => {
    const redis = redisAt(node);
    for (let round = 0; round < 5; round++) {
      const lock = node === 0 ? new RedlockMutex([redis], 'job', options) : new Mutex(redis, 'job', options);
      await lock.acquire();
      await redis.set('counted', Number(await redis.get('counted')) + 1);
      await lock.release();
    }
  });
  await Promise.all(counting);
  const redis = redisAt(0);
  expect(await redis.mget('counted', 'mutex:job')).toEqual(['15', null]);

  // Taking over a lock refreshes it with a script, and only its holder's script releases it.
  await redis.set('mutex:job', 'holder', 'PX', 60_000);
  await new Mutex(redis, 'job', { identifier: 'other', acquiredExternally: true }).release();
  const held = new Mutex(redis, 'job', { ...options, identifier: 'holder', acquiredExternally: true });
  await held.acquire();
  expect(await redis.pttl('mutex:job')).toBeGreaterThan(60_000);
  await held.release();
  expect(await redis.exists('mutex:job')).toBe(0);
});

it.runIf(isCampaign)(
  'the leader replicates while its scripts loop and allocate without end, and they change nothing',
  async () => {
    const leader = await findLeader();
    const [looping, allocating, follower] = [redisAt(leader), redisAt(leader), redisAt(leader + 1)];
    const neighbor = redisAt(leader);
    const write = "redis.call('set', KEYS[1], 1)";
    let isRunning = true;
    const errors = Promise.all([
      looping.eval(`${write} while true do end`, 1, 'looped').catch(String),
      allocating.eval(`${write} local s = 'x' while true do s = s .. s end`, 1, 'allocated').catch(String),
    ]).finally(() => {
      isRunning = false;
    });
    // A loop on the leader's main thread would prevent these commits or, if it lasted, cause an election.
    let commits = 0;
    while (isRunning) {
      commits = await follower.incr('meanwhile');
      expect(await neighbor.get('meanwhile')).toBe(String(commits));
      await sleep(20);
    }
    expect(await errors).toEqual([
      'ReplyError: ERR the script exceeded the time limit of 5000 ms; nothing was written',
      'ReplyError: ERR the script exceeded the memory limit of 128 MiB; nothing was written',
    ]);
    expect(commits).toBeGreaterThan(1);
    expect(await follower.exists('looped', 'allocated')).toBe(0);
    expect(await looping.eval('return 1', 0)).toBe(1);
  },
);

/** Reads the list, writes it back with one more entry, and returns the entry's offset. */
const addEntry = `
  local list = redis.call('get', KEYS[1]) or ''
  redis.call('set', KEYS[1], list .. ARGV[1] .. ' ')
  return #list`;

/** Fifty connections send lone commands, which share requests, until each has had replies after the kill. */
const recordPlainCommands = async (leader: number, isKilled: () => boolean) => {
  const history = newHistory();
  const run = async (client: number): Promise<void> => {
    let node = client % 3;
    let redis = redisAt(node);
    for (let n = client, afterKill = 0; afterKill < sized(4, 200); n++) {
      const [key, value] = [`plain${(client + 7 * n) % 25}`, String(1e6 * n + 1e3 * client)];
      const [op, args, send] = (
        [
          ['increment', [1], () => redis.incr(key)],
          ['get', [], () => redis.get(key)],
          ['set', [value], async () => (await redis.set(key, value)) === 'OK'],
        ] as const
      )[(n % 3) as 0 | 1 | 2];
      // The pause leaves CPU time to the scripts, which decide when the leader is killed.
      await sleep(sized(100, 0));
      if (isKilled()) afterKill++;
      const id = history.call(`client ${client}`, { op, key, args });
      try {
        history.returned(id, await send());
      } catch (error) {
        expect(node, String(error)).toBe(leader);
        history.gaveUp(id, Infinity);
        node = (leader + 1) % 3;
        redis = redisAt(node);
      }
    }
  };
  await Promise.all(Array.from({ length: 50 }, (_, client) => run(client)));
  return history;
};

it('through a leader kill, fifty scripted updates of one key execute once, and plain commands stay linearizable', async () => {
  const leader = await findLeader();
  const offsets = new Map<string, number>();
  const unknown = new Set<string>();
  const acknowledgedAt = [0, 0, 0];
  let isKilled = false;

  const update = async (client: number): Promise<void> => {
    let node = client % 3;
    let raw = new RawClient(ports[node] as number);
    for (let n = 0, afterKill = 0; afterKill < 3; n++) {
      const entry = `${client}.${n}`;
      const wasKilled = isKilled;
      raw.socket.write(command('EVAL', addEntry, '1', 'list', entry));
      const reply = await raw.line();
      if (reply.startsWith(':')) {
        offsets.set(entry, Number(reply.slice(1)));
        acknowledgedAt[node] = (acknowledgedAt[node] as number) + 1;
        if (wasKilled) afterKill++;
        continue;
      }
      // On a slow machine, a gateway can lose conflicts for longer than a script may wait. The list must lack the
      // entry.
      if (/could not commit within .* nothing was written$/.test(reply)) continue;
      // Only the killed node's clients may be left in doubt. The other gateways resend their commits.
      expect({ node, reply }).toEqual({ node: leader, reply: '' });
      unknown.add(entry);
      node = (leader + 1 + (client % 2)) % 3;
      raw = new RawClient(ports[node] as number);
    }
    raw.socket.destroy();
  };
  const kill = async (): Promise<void> => {
    // This also shows that no gateway starves the others.
    await vi.waitFor(() => expect(Math.min(...acknowledgedAt)).toBeGreaterThan(50), { timeout: 120_000 });
    nodes[leader]?.child.kill('SIGKILL');
    await nodes[leader]?.ended;
    isKilled = true;
  };
  const updates = Array.from({ length: 50 }, (_, client) => update(client));
  const [history] = await Promise.all([recordPlainCommands(leader, () => isKilled), kill(), ...updates]);
  expect(judgeHistory('table', history)).toBe('linearizable');

  const list = (await redisAt(leader + 1).get('list')) ?? '';
  const entries = [...list.matchAll(/\S+/g)].map(({ 0: entry, index }) => [entry, index] as const);
  expect(new Map(entries).size).toBe(entries.length);
  expect(new Map(entries.filter(([entry]) => !unknown.has(entry)))).toEqual(offsets);
  expect(unknown.size).toBeGreaterThan(0);
});
