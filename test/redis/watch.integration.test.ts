/** WATCH notices what Redis notices, on both systems. Before the switch to key versions it compares values. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { RespGateway } from '../../src/redis/server.js';
import { E } from '../../src/spec/prelude.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { openGateway } from './kv-gateway.js';
import { PipelinedClient } from './pipelined-client.js';
import { redisServerVersion, startRedisServer } from './redis-server.js';
import { startGateways, stopGateways } from './rsm-gateways.js';

/** `before` runs before WATCH of `k`, and `between` on another connection before EXEC. */
type Case = readonly [name: string, before: string, between: string];

const unnoticedByValue: readonly Case[] = [
  ['the same value is written', 'SET k 1', 'SET k 1'],
  ['the value changes and changes back', 'SET k 1', 'INCR k|DECR k'],
  ['zero is added', 'SET k 1', 'INCRBY k 0'],
  ['nothing is appended', 'SET k 1', 'APPEND k '],
  ['a part is overwritten with itself', 'SET k 12', 'SETRANGE k 0 1'],
  ['a transaction writes the same value', 'SET k 1', 'MULTI|SET k 1|EXEC'],
  ['the key gets a TTL', 'SET k 1', 'EXPIRE k 1000'],
  ['the key gets another TTL', 'SET k 1 EX 1000', 'EXPIRE k 2000'],
  ['the key loses its TTL', 'SET k 1 EX 1000', 'PERSIST k'],
  ['an absent key is set and deleted', '', 'SET k 1|DEL k'],
  ['the key is renamed and renamed back', 'SET k 1', 'RENAME k other|RENAME other k'],
  ['all keys are flushed and the key is set again', 'SET k 1', 'FLUSHALL|SET k 1'],
];

const changes: readonly Case[] = [
  ['another value is written', 'SET k 1', 'SET k 2'],
  ['the key is deleted', 'SET k 1', 'DEL k'],
  ['an absent key is set', '', 'SET k 1'],
  ['all keys are flushed', 'SET k 1', 'FLUSHALL'],
];

const noChanges: readonly Case[] = [
  ['the key is read', 'SET k 1 EX 1000', 'GET k|TTL k|STRLEN k|MULTI|GET k|EXEC'],
  ['other keys change', 'SET k 1', 'SET other 1|DEL other'],
  ['another client watches the key', 'SET k 1', 'WATCH k|UNWATCH'],
  ['conditional writes do not apply', 'SET k 1', 'SET k 2 NX|EXPIRE k 10 XX|PERSIST k|SETRANGE k 0 '],
  ['a write fails', 'SET k text', 'INCR k'],
  ['an absent key is deleted', '', 'DEL k|EXPIRE k 10|SET k 1 XX'],
  ['all keys are flushed while the key is absent', 'SET other 1', 'FLUSHALL'],
];

const commandsIn = (text: string): string[][] => (text === '' ? [] : text.split('|').map((line) => line.split(' ')));

const connected = (address: number | string): PipelinedClient => {
  const client = new PipelinedClient(address);
  onTestFinished(() => client.close());
  return client;
};

/** Whether EXEC commits. The reply and the effect must agree. */
const commits = async (address: number | string, before: string, between: (other: PipelinedClient) => unknown) => {
  const [watcher, other] = [connected(address), connected(address)];
  await watcher.send([['FLUSHALL'], ...commandsIn(before), ['WATCH', 'k']]);
  await between(other);
  const [, , reply, written] = await watcher.send(commandsIn('MULTI|SET l 1|EXEC|EXISTS l'));
  expect([reply, written]).toBeOneOf([
    ['null *', ':0'],
    [{ type: '*', items: ['+OK'] }, ':1'],
  ]);
  return written === ':1';
};

interface Server {
  readonly address: number | string;
  stop(): Promise<void>;
}

const ironkv = async (version: number, hosts = 1) => {
  const cluster = await LoopbackCluster.start(hosts, {}, version);
  const gateway: RespGateway = await openGateway(cluster, 0);
  const stop = async (): Promise<void> => {
    await gateway.close();
    await cluster.stop();
    expect(cluster.violations).toEqual([]);
  };
  return { cluster, address: gateway.port, stop };
};

const ironrsm = async (version: number): Promise<Server> => {
  const { ports } = await startGateways(3, {}, version);
  return { address: ports[1] as number, stop: stopGateways };
};

const redis = async (): Promise<Server> => {
  const { socket, stop } = await startRedisServer();
  return { address: socket, stop };
};

describe.each([
  { name: 'IronRSM', hasVersions: true, start: () => ironrsm(2) },
  { name: 'IronKV', hasVersions: true, start: () => ironkv(2) },
  { name: 'IronRSM at protocol version 1', hasVersions: false, start: () => ironrsm(1) },
  { name: 'IronKV at protocol version 1', hasVersions: false, start: () => ironkv(1) },
  ...(redisServerVersion >= 7 ? [{ name: 'redis-server', hasVersions: true, start: redis }] : []),
])('EXEC on $name', ({ hasVersions, start }) => {
  let server: Server;
  beforeAll(async () => {
    server = await start();
  });
  afterAll(() => server.stop());

  const outcomeOf = (before: string, between: string): Promise<boolean> =>
    commits(server.address, before, (other) => other.send(commandsIn(between)));

  it.each(changes)('aborts if %s', async (_, before, between) => {
    expect(await outcomeOf(before, between)).toBe(false);
  });

  it.each(noChanges)('commits if %s', async (_, before, between) => {
    expect(await outcomeOf(before, between)).toBe(true);
  });

  it.each(unnoticedByValue)(`${hasVersions ? 'aborts' : 'commits'} if %s`, async (_, before, between) => {
    expect(await outcomeOf(before, between)).toBe(!hasVersions);
  });

  it('aborts if the key expires', async () => {
    // On a slow machine the key may be gone before WATCH. That attempt shows nothing, and the next has a longer TTL.
    for (let ttlMs = 300, wasThere = false; !wasThere; ttlMs *= 2) {
      const committed = await commits(server.address, `SET k 1 PX ${ttlMs}`, async (other) => {
        wasThere = (await other.ask('EXISTS', 'k')) === ':1';
        await vi.waitUntil(async () => (await other.ask('EXISTS', 'k')) === ':0', 60_000);
      });
      if (wasThere) expect(committed).toBe(false);
    }
  });

  it('loses no update of clients that retry on a conflict', async () => {
    await connected(server.address).ask('SET', 'n', '0');
    const increment = async (client: PipelinedClient): Promise<void> => {
      for (let done = 0; done < 5;) {
        const [, value] = await client.send(commandsIn('WATCH n|GET n'));
        const replies = await client.send(commandsIn(`MULTI|SET n ${Number(String(value).slice(1)) + 1}|EXEC`));
        if (replies[2] !== 'null *') done++;
      }
    };
    await Promise.all(Array.from({ length: 4 }, () => increment(connected(server.address))));
    expect(await connected(server.address).ask('GET', 'n')).toBe('$20');
  });
});

describe('EXEC on IronKV with two hosts', () => {
  it('aborts if an absent watched key was set and deleted on another host, and works there afterwards', async () => {
    const { cluster, address, stop } = await ironkv(2, 2);
    onTestFinished(stop);
    const administrator = await cluster.administrator();
    const moveTo = async (host: number): Promise<void> => {
      const recipient = cluster.configuration.hosts[host] as (typeof cluster.configuration.hosts)[number];
      expect(
        E.isRight(await administrator.shard({ lo: Buffer.from('k'), hi: Buffer.from('m'), recipient }, 60_000)),
      ).toBe(true);
    };
    const thereAndBack = async (other: PipelinedClient): Promise<void> => {
      await moveTo(1);
      await other.send(commandsIn('SET k 1|DEL k'));
      await moveTo(0);
      await other.ask('WATCH', 'k');
    };
    expect(await commits(address, '', thereAndBack)).toBe(false);
    await moveTo(1);
    expect(await commits(address, 'SET k 1', (other) => other.ask('GET', 'k'))).toBe(true);
    expect(await commits(address, 'SET k 1', (other) => other.ask('SET', 'k', '1'))).toBe(false);
  });
});
