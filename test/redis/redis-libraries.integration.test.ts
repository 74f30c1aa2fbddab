/**
 * Libraries for Redis as programs use them, unchanged, while the leader of IronRSM is killed: a session store, a rate
 * limiter, locks and pipelines of redis-py; and clients that find the next gateway when theirs is gone.
 */
import { execFile, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { RedisStore } from 'connect-redis';
import { Redis } from 'ioredis';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient, createSentinel } from 'redis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { askStatus } from '../../src/replication/client/client.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';

const importsRedis = (program: string): Promise<boolean> =>
  new Promise((resolve) => execFile(program, ['-c', 'import redis'], (error) => resolve(error === null)));
/** The first that has redis-py: packages of the system are for its own interpreter. */
let python: string | undefined;
for (const program of [process.env['PYTHON'] ?? 'python3', '/usr/bin/python3'])
  if (python === undefined && (await importsRedis(program))) python = program;
const hasRedisPy = python !== undefined;
const script = fileURLToPath(new URL('./redis_py.py', import.meta.url));

/** What redis-py does with these ports, so many times; its output, with what went wrong. */
const runPython = (what: 'one' | 'any', ports: readonly number[], rounds: number): Promise<string> =>
  new Promise((resolve) => {
    const child = spawn(python ?? 'python3', [script, what, ports.join(','), String(rounds)]);
    let said = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (said += String(data)));
    child.once('close', () => resolve(said));
  });

const hosts = (ports: readonly number[]) => ports.map((port) => ({ host: '127.0.0.1', port }));

/** Does something so often that it lasts until the leader is gone, and for a while after that. */
const again = async (isGone: () => boolean, act: (n: number) => Promise<void>): Promise<number> => {
  let n = 0;
  for (let after = 0; after < 20; after += isGone() ? 1 : 0) await act(n++);
  return n;
};

describe('while the leader is killed', () => {
  const bench = new Bench();
  let nodes: readonly Running[] = [];
  let leader = -1;
  /** Of the gateways, that of the leader first. */
  let ports: readonly number[] = [];
  let isGone = false;

  beforeAll(async () => {
    const config = await bench.cluster(3, 'system: ironrsm\napplication: kv\n');
    nodes = await bench.serveAll(config, ['a', 'b', 'c'], '--resp', '0');
    const ready = nodes.map((node) => logLines(node.stderr).find(({ event }) => event === 'ready'));
    const replicas = ready.map((line) => endPoint(String(line?.address)));
    await vi.waitFor(
      async () => {
        const asked = await askStatus({ cluster: 'test', replicas }, 5000);
        leader = E.isLeft(asked) ? -1 : asked.right.findIndex(({ status }) => status?.leading === true);
        expect(leader).toBeGreaterThanOrEqual(0);
      },
      { timeout: 60_000 },
    );
    const all = ready.map((line) => Number(line?.resp));
    ports = [all[leader] as number, ...all.filter((_, i) => i !== leader)];
  });

  afterAll(async () => {
    const left = nodes.filter((_, i) => i !== leader);
    for (const { child } of left) child.kill('SIGTERM');
    for (const { ended } of left) expect(logLines((await ended).stderr).at(-1)).toMatchObject({ violations: 0 });
    await bench.clean();
  });

  it('each client continues, and no acknowledged write is lost or duplicated', { timeout: 300_000 }, async () => {
    const [, one = 0, other = 0] = ports;
    const redis = new Redis(one, { maxRetriesPerRequest: 20 });
    const sessions = await createClient({ url: `redis://127.0.0.1:${other}` }).connect();
    const store = new RedisStore({ client: sessions, ttl: 3600 });
    const limiter = new RateLimiterRedis({ storeClient: redis, points: 1_000_000, duration: 3600 });
    const moved = new Redis({ name: 'test', sentinels: hosts(ports), maxRetriesPerRequest: null });
    const sentinelClientOptions = { socket: { reconnectStrategy: false } } as const;
    const sentinels = { name: 'test', sentinelRootNodes: hosts(ports), sentinelClientOptions, scanInterval: 500 };
    const found = createSentinel({ ...sentinels, maxCommandRediscovers: 1000 });
    for (const client of [redis, sessions, moved, found]) client.on('error', () => undefined);
    await found.connect();

    const under = (): boolean => isGone;
    const pythons = hasRedisPy ? [runPython('one', [one], 60), runPython('any', ports, 300)] : [];
    const work = Promise.all([
      again(under, async () => void (await limiter.consume('user'))),
      again(under, async (n) => store.set(`sid${n}`, { cookie: { originalMaxAge: null }, n } as never)),
      again(under, async () => void (await moved.incr('io:moved'))),
      again(under, async () => void (await found.incr('nr:moved'))),
    ]);
    await vi.waitFor(async () => expect(Number(await redis.get('nr:moved'))).toBeGreaterThan(20), { timeout: 60_000 });
    nodes[leader]?.child.kill('SIGKILL');
    await nodes[leader]?.ended;
    isGone = true;
    const [consumed, stored, counted, sums] = await work;

    expect((await limiter.get('user'))?.consumedPoints).toBe(consumed);
    for (let n = 0; n < stored; n++) expect(await store.get(`sid${n}`)).toMatchObject({ n });
    expect(await sessions.ttl(`sess:sid0`)).toBeGreaterThan(3000);
    // What was under way when their gateway went may count twice, as these clients ask again.
    const [io, nr] = (await redis.mget('io:moved', 'nr:moved')).map(Number) as [number, number];
    expect(io - counted).toBeOneOf([0, 1]);
    expect(nr - sums).toBeOneOf([0, 1]);
    expect(await Promise.all(pythons)).toEqual(pythons.map(() => 'done\n'));
    if (hasRedisPy) expect(await redis.mget('py:count', 'py:a', 'py:b')).toEqual(['60', '60', '120']);
    for (const client of [redis, moved]) client.disconnect();
    for (const client of [sessions, found]) client.destroy();
  });

  if (!hasRedisPy) it('redis-py goes on too', ({ skip }) => skip('redis-py is not installed'));
});
