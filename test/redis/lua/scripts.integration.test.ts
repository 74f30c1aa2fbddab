/** What scripts guarantee beyond Redis: isolation, limits, and commits that are atomic and happen at most once. */
import { Redis, type RedisOptions } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { isRead } from '../../../src/key-value/commands.js';
import { connectionLimits } from '../../../src/redis/connection.js';
import type { GatewayOptions } from '../../../src/redis/server.js';
import type { RespStore, StoreSession, StoreSettlements } from '../../../src/redis/store.js';
import { passwordHash } from '../../../src/redis/users.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { LoopbackCluster } from '../../ironkv/loopback-cluster.js';
import { listen, openStore } from '../kv-gateway.js';
import { command, RawClient } from '../raw-client.js';

let hosts: LoopbackCluster;

beforeAll(async () => {
  hosts = await LoopbackCluster.start(2);
  const order = { lo: Buffer.from('z'), hi: null, recipient: hosts.configuration.hosts[1] as EndPoint };
  expect(E.isRight(await (await hosts.administrator()).shard(order, 60_000))).toBe(true);
});

afterAll(async () => {
  await hosts.stop();
  expect(hosts.violations).toEqual([]);
});

/** Decides what happens to a commit with writes. `proceed` sends it to the store. */
type OnCommit = (proceed: () => Promise<StoreSettlements>) => Promise<StoreSettlements>;

const intercepted = (store: RespStore, onCommit: OnCommit): RespStore => ({
  ...store,
  session: (...args) => {
    const session = store.session(...args);
    const all = session.all.bind(session);
    const intercept: StoreSession['all'] = (commands, conditions, settled) => {
      if (commands.every(isRead)) all(commands, conditions, settled);
      else void onCommit(() => new Promise((resolve) => all(commands, conditions, resolve))).then(settled);
    };
    return Object.assign(session, { all: intercept });
  },
});

type Login = Pick<RedisOptions, 'username' | 'password'>;

/** Starts a gateway on an empty store for one test, and returns a function that connects a client. */
const start = async (
  options: GatewayOptions = {},
  onCommit?: OnCommit,
  cluster = hosts,
): Promise<(login?: Login) => Redis> => {
  const store = await openStore(cluster, 0);
  const cleaner = store.session();
  await cleaner.clear();
  cleaner.close();
  const gateway = await listen(onCommit ? intercepted(store, onCommit) : store, connectionLimits, options);
  onTestFinished(() => gateway.close());
  return (login) => {
    const redis = new Redis(gateway.port, { ...login, retryStrategy: () => null, enableReadyCheck: false });
    redis.on('error', () => undefined);
    onTestFinished(() => redis.disconnect());
    return redis;
  };
};

const write = "redis.call('set', 'a', 'written')";
const double = "local n = 2 * redis.call('get', KEYS[1]) redis.call('set', KEYS[1], n) return n";
const increment = "return redis.call('incr', KEYS[1])";
const noTimeLimit = { scriptLimits: { runMsMax: 600_000 } };

describe('the sandbox', () => {
  it('offers exactly these globals, none of which reaches files, the system or JavaScript', async () => {
    const redis = (await start())();
    const names =
      "local all = {} for name in pairs(_G) do all[#all + 1] = name end table.sort(all) return table.concat(all, ' ')";
    expect(await redis.eval(names, 0)).toBe(
      'ARGV KEYS _G _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ipairs load loadstring ' +
        'math next pairs pcall rawequal rawget rawset redis select setmetatable string table tonumber tostring type unpack xpcall',
    );
  });

  it('loads no bytecode', async () => {
    const redis = (await start())();
    for (const load of ['loadstring(code)', "load(function() local piece = code code = '' return piece end)"]) {
      const script = `local code = string.dump(function() return 1 end) local f, why = ${load} return {type(f), why}`;
      expect(await redis.eval(script, 0)).toEqual([
        'nil',
        expect.stringContaining("unexpected symbol near 'char(27)'"),
      ]);
    }
  });

  it('shows a script nothing of the scripts before it', async () => {
    const redis = (await start())();
    const look = `return {
      getmetatable('').left or 'none', ('a'):upper(), #ARGV, gcinfo(), type(redis.call('get', 'a')), (pcall(function() x = 1 end))}`;
    const fresh = await redis.eval(look, 0);
    const meddle = `
      getmetatable('').left = ARGV[1] redis.setresp(3)
      getmetatable('').__index = {} collectgarbage('stop')`;
    await redis.eval(meddle, 0, 'secret');
    expect(await redis.eval(look, 0)).toEqual(fresh);
    await expect(redis.eval(`${meddle} error('stop')`, 0, 'secret')).rejects.toThrow('stop');
    expect(await redis.eval(look, 0)).toEqual(fresh);
    const draws = new Set<unknown>();
    for (let i = 0; i < 3; i++)
      draws.add(await redis.eval('local r = math.random(2^30) math.randomseed(1) return r', 0));
    expect(draws.size).toBe(3);
  });

  it('gives a script no rights that its user lacks', async () => {
    const connect = await start({
      users: new Map([['web', { passwords: [passwordHash(Buffer.from('secret'))], isReadOnly: false }]]),
    });
    const redis = connect({ username: 'web', password: 'secret' });
    const anonymous = new RawClient(redis.options.port as number);
    onTestFinished(() => void anonymous.socket.destroy());
    const refused = '-NOAUTH Authentication required.\r\n';
    await anonymous.says(command('EVAL', write, '0') + command('SCRIPT', 'LOAD', write), refused + refused);
    await redis.set('a', 'kept');
    await expect(redis.eval("redis.call('flushall')", 0)).rejects.toThrow('FLUSHALL is not allowed from scripts');
    await expect(redis.eval_ro(write, 0)).rejects.toThrow('Write commands are not allowed from read-only scripts');
    expect(await redis.get('a')).toBe('kept');
  });
});

describe('a script that exceeds a limit gets an error and writes nothing', () => {
  const expectStopped = async (redis: Redis, script: string, message: string): Promise<void> => {
    await expect(redis.eval(`${write} ${script}`, 1, 'a'), script).rejects.toThrow(message);
    expect(await redis.eval("return redis.call('get', KEYS[1])", 1, 'a')).toBeNull();
  };

  it('time', async () => {
    const connect = await start({ scriptLimits: { runMsMax: 300 } });
    const redis = connect();
    const endless = [
      'while true do pcall(function() while true do end end) end',
      "while true do redis.call('incr', 'n') end",
      "string.rep('a', 60):find(string.rep('a*', 60) .. 'b')",
    ];
    for (const script of endless) {
      await expect(redis.eval(`${write} ${script}`, 2, 'a', 'n'), script).rejects.toThrow('time limit of 300 ms');
      expect(await redis.exists('a', 'n')).toBe(0);
    }
  });

  it('memory', async () => {
    const redis = (await start({ scriptLimits: { runMsMax: 600_000, memoryBytesMax: 20 * 2 ** 20 } }))();
    const greedy = [
      'local t = {} while true do pcall(function() t[#t + 1] = {} end) end',
      "local t = {string.rep('x', 10000)} for i = 1, 100 do t = {t, t} end cjson.encode(t)",
      "local s, t = string.rep('x', 2^20), {} for i = 1, 5000 do t[i] = s end redis.call('del', unpack(t))",
      "local s = string.rep('x', 2^20) load(function() return s end)",
    ];
    for (const script of greedy) await expectStopped(redis, script, 'exceeded the memory limit of 20 MiB');
    const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
    const writesMuch = "for _, key in ipairs(KEYS) do redis.call('setrange', key, 1000000, 'x') end";
    await expect(redis.eval(writesMuch, keys.length, ...keys)).rejects.toThrow('exceeded the memory limit');
    expect(await redis.exists(...keys)).toBe(0);
  });

  it('the size of the reply, the depth of the stack, and undeclared keys', async () => {
    const redis = (await start(noTimeLimit))();
    const manyCopies = "local t = {string.rep('x', 2^20)} for i = 1, 100 do t = {t, t} end return t";
    await expectStopped(redis, manyCopies, 'returned more than 64 MiB');
    await expectStopped(
      redis,
      "string.rep('a', 2^20):find(string.rep('a?', 2^20))",
      'exceeded a limit of the interpreter',
    );
    await expectStopped(redis, "for i = 1, 200 do redis.call('get', i) end", 'must pass them in KEYS');
    await expectStopped(redis, "redis.call('get', string.rep('k', 70000))", 'KEY_TOO_LONG');
    await expectStopped(redis, "redis.call('set', 'a', string.rep('v', 2^24 + 1))", 'VALUE_TOO_LARGE');
  });
});

it('other commands and scripts proceed while a script loops, until SCRIPT KILL stops it', async () => {
  const connect = await start(noTimeLimit);
  const [looping, other] = [connect(), connect()];
  const ended = looping.eval(`${write} while true do end`, 1, 'a').catch(String);
  for (let n = 1; n <= 20; n++) expect(await other.eval(increment, 1, 'b')).toBe(n);
  expect(await other.get('a')).toBeNull();
  await vi.waitFor(() => other.script('KILL'), { timeout: 60_000 });
  expect(await ended).toContain('Script killed by user');
  expect(await looping.get('a')).toBeNull();
});

describe('a commit', () => {
  it('does not happen if the script fails, even if it shares a round with others', async () => {
    const connect = await start();
    const failing = "redis.call('incrby', KEYS[1], 1000) redis.call('nope')";
    const replies = Array.from({ length: 20 }, (_, i) => connect().eval(i % 2 ? failing : increment, 1, 'a'));
    const settled = await Promise.allSettled(replies);
    const values = settled.flatMap((one) => (one.status === 'fulfilled' ? [Number(one.value)] : []));
    expect(values.sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(await connect().get('a')).toBe('10');
  });

  it.each([
    ['a declared key', (redis: Redis) => redis.eval(double, 1, 'a')],
    ['an undeclared key', (redis: Redis) => redis.eval(double.replaceAll('KEYS[1]', "'a'"), 0)],
    ['a key of a transaction', async (redis: Redis) => (await redis.multi().eval(double, 1, 'a').exec())?.[0]?.[1]],
  ])('is retried if %s has changed', async (_, run) => {
    let commits = 0;
    const connect = await start({}, async (proceed) => {
      if (++commits === 1) await other.set('a', 5);
      return proceed();
    });
    const [redis, other] = [connect(), connect()];
    await redis.set('a', 1);
    await redis.watch('b');
    expect(await run(redis)).toBe(10);
    expect([await redis.get('a'), commits]).toEqual(['10', 2]);
  });

  it('is retried if only the TTL of a key has changed', async () => {
    let commits = 0;
    const connect = await start({}, async (proceed) => {
      if (++commits === 1) await other.expire('a', 100_000);
      return proceed();
    });
    const [redis, other] = [connect(), connect()];
    await redis.set('a', 1);
    expect(await redis.eval("redis.call('incr', 'a') return redis.call('ttl', 'a')", 1, 'a')).toBeGreaterThan(0);
    expect([await redis.get('a'), commits]).toEqual(['2', 2]);
  });

  it('compares values before the cluster has key versions', async () => {
    const old = await LoopbackCluster.start(1, {}, 1);
    onTestFinished(() => old.stop());
    let commits = 0;
    const interfere: OnCommit = async (proceed) => {
      await (++commits === 1 ? other.set('a', 5) : other.expire('a', 100_000));
      return proceed();
    };
    const connect = await start({}, interfere, old);
    const [redis, other] = [connect(), connect()];
    expect(await redis.eval(increment, 1, 'a')).toBe(6);
    // The new TTL goes unnoticed, but it is not overwritten.
    expect(commits).toBe(2);
    expect(await redis.ttl('a')).toBeGreaterThan(0);
  });

  it('is never retried if its outcome is unknown', async () => {
    let commits = 0;
    const connect = await start({}, async (proceed) => {
      const ended = await proceed();
      return ++commits === 1 ? { tag: 'failed', error: { message: 'no answer; the outcome is unknown' } } : ended;
    });
    const redis = connect();
    await expect(redis.eval(increment, 1, 'a')).rejects.toThrow('ERR no answer; the outcome is unknown');
    expect([await redis.get('a'), commits]).toEqual(['1', 1]);
    expect(await redis.eval(increment, 1, 'a')).toBe(2);
  });

  it('is given up if the keys never stop changing', async () => {
    const connect = await start({ scriptLimits: { waitMsMax: 2000 } }, async (proceed) => {
      await other.incr('a');
      return proceed();
    });
    const [redis, other] = [connect(), connect()];
    await expect(redis.eval(`redis.call('set', 'b', 1) ${increment}`, 2, 'a', 'b')).rejects.toThrow('could not commit');
    expect(await redis.exists('b')).toBe(0);
  });

  it('releases its keys although its client has disconnected, and serves the scripts that waited in one round', async () => {
    let commits = 0;
    let resume = (): void => undefined;
    const connect = await start({}, async (proceed) => {
      if (++commits === 1) await new Promise<void>((resolve) => (resume = resolve));
      return proceed();
    });
    const leaving = connect();
    void leaving.eval(increment, 1, 'a').catch(() => undefined);
    await vi.waitFor(() => expect(commits).toBe(1), { timeout: 60_000 });
    leaving.stream.resetAndDestroy();
    const waiting = Array.from({ length: 30 }, () => connect());
    await Promise.all(waiting.map((redis) => redis.ping()));
    const replies = Promise.all(waiting.map((redis) => redis.eval(increment, 1, 'a')));
    await connect().ping();
    resume();
    expect(Math.max(...(await replies).map(Number))).toBe(31);
    expect(commits).toBeLessThan(31);
  });

  it('needs all keys on one host of IronKV, unless it only reads', async () => {
    const redis = (await start())();
    const both = "return redis.call('mset', KEYS[1], 1, KEYS[2], 1)";
    await expect(redis.eval(both, 2, 'a', 'z')).rejects.toThrow(/^ERR KEYS_APART/);
    expect(await redis.eval("return redis.call('mget', 'a', 'z')", 0)).toEqual([null, null]);
    expect(await redis.exists('a', 'z')).toBe(0);
    expect(await redis.eval(both, 2, 'z', 'zz')).toBe('OK');
  });
});

describe('pipelined scripts', () => {
  const pipelined = async (redis: Redis, commands: readonly (readonly unknown[])[]): Promise<unknown[]> =>
    ((await redis.pipeline(commands as unknown[][]).exec()) ?? []).map(([error, value]) => error?.message ?? value);
  const increments = (keys: Iterable<string>): unknown[][] => Array.from(keys, (key) => ['eval', increment, 1, key]);

  it.each([1, 200])('on %i keys share commits', async (keyCount) => {
    let commits = 0;
    const connect = await start({}, (proceed) => {
      commits++;
      return proceed();
    });
    const keys = Array.from({ length: 200 }, (_, i) => `k${i % keyCount}`);
    expect(await pipelined(connect(), increments(keys))).toEqual(keys.map((_, i) => Math.floor(i / keyCount) + 1));
    // A batch also ends after a time, so the exact number depends on the machine.
    expect(commits).toBeLessThan(keys.length);
  });

  it('keep their order and their own errors, across hosts, undeclared keys and plain commands', async () => {
    const replies = await pipelined((await start())(), [
      ['set', 'a', 10],
      ...increments('az'),
      ['eval', `${write} error('stop')`, 1, 'a'],
      ['eval', "return redis.call('incrby', 'b', redis.call('get', 'a'))", 0],
      ['eval', "return redis.call('mset', 'a', 0, 'z', 0)", 2, 'a', 'z'],
      ...increments('ab'),
      ['incr', 'a'],
      ...increments('az'),
    ]);
    const [raised, apart] = [expect.stringContaining('stop'), expect.stringContaining('KEYS_APART')];
    expect(replies).toEqual(['OK', 11, 1, raised, 11, apart, 12, 12, 13, 14, 2]);
  });

  it.each(['no answer', 'a later request was not executed'])(
    'are not repeated after the error "%s"',
    async (message) => {
      const connect = await start({}, async (proceed) => {
        await proceed();
        return { tag: 'failed', error: { message } };
      });
      expect(await pipelined(connect(), increments('aab'))).toEqual(Array(3).fill(`ERR ${message}`));
      expect(await connect().mget('a', 'b')).toEqual(['2', '1']);
    },
  );

  it('are repeated after a commit that is known to have had no effect', async () => {
    let commits = 0;
    const connect = await start({}, async (proceed) =>
      ++commits === 1 ? { tag: 'failed', error: { message: 'no room', known: 'not executed' } } : proceed(),
    );
    expect(await pipelined(connect(), increments('aab'))).toEqual([1, 2, 1]);
  });

  it('do not wait for a later script whose key keeps changing', async () => {
    const connect = await start({}, async (proceed) => {
      if ((await other.exists('a')) === 0) await other.set('b', 5);
      return proceed();
    });
    const other = connect();
    expect(await pipelined(connect(), increments('ab'))).toEqual([1, 6]);
  });
});
