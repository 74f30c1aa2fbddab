/** The gateway of the Redis protocol before real, judged replicas of IronRSM's key-value application, over TCP. */
import { afterEach, describe, expect, it } from 'vitest';
import type { StepEvent } from '../../src/host/step/step-io.js';
import type { ClusterConfig } from '../../src/operations/config/cluster-file.js';
import { decodeReply, type KvState } from '../../src/replication/shared/applications/kv.js';
import { E } from '../../src/spec/prelude.js';
import { parted, type RsmMessage, rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { ironrsm } from '../../systems/ironrsm/system.js';
import type { StartedReplica } from '../ironrsm/loopback-replicas.js';
import { command } from './raw-client.js';
import { client, openGateway, startGateways, stopGateways } from './rsm-gateways.js';

afterEach(stopGateways);

const received = (events: readonly StepEvent[]): readonly RsmMessage[] =>
  events.flatMap((event) => {
    const message = event.tag === 'receive' ? rsmCodec.decode(event.bytes) : E.left('sent');
    return E.isRight(message) ? [message.right] : [];
  });

/** The figures of INFO, by name. */
const infoOf = async (port: number): Promise<ReadonlyMap<string, string>> => {
  const raw = client(port);
  raw.socket.write(command('INFO', 'everything'));
  const text = await raw.read(Number((await raw.line()).slice(1)));
  raw.socket.destroy();
  return new Map(text.split('\r\n').map((line) => line.split(':', 2) as [string, string]));
};

describe('unusual client behavior', () => {
  it('SCAN continues from a cursor that was never issued, as in Redis', async () => {
    const { ports } = await startGateways(1);
    const raw = client(ports[0] as number);
    await raw.says(command('SET', 'k', 'v'), '+OK\r\n');
    for (const cursor of ['12345', '18446744073709551615']) {
      raw.socket.write(command('SCAN', cursor));
      expect([await raw.line(), await raw.line(), await raw.line()]).toEqual(['*2', '$1', '0']);
      // The key may lie before that place, or behind it.
      const keys = Number((await raw.line()).slice(1));
      expect(keys).toBeLessThanOrEqual(1);
      for (let i = 0; i < keys; i++) expect([await raw.line(), await raw.line()]).toEqual(['$1', 'k']);
    }
    await raw.says(command('SCAN', 'nonsense'), '-ERR invalid cursor\r\n');
  });

  it('MULTI left open by a client that vanishes has executed nothing, and an expiry in the past removes', async () => {
    const { ports } = await startGateways(1);
    const [gone, raw] = [client(ports[0] as number), client(ports[0] as number)];
    await gone.says(command('MULTI') + command('SET', 'k', 'v'), '+OK\r\n+QUEUED\r\n');
    gone.socket.destroy();
    await gone.rest();
    await raw.says(command('SET', 'k', '1', 'NX'), '+OK\r\n');
    await raw.says(command('EXPIREAT', 'k', '1'), ':1\r\n');
    await raw.says(command('EXISTS', 'k'), ':0\r\n');
  });
});

describe('INFO', () => {
  it('reports the actual clients, connections, commands, keys and memory', async () => {
    const { ports } = await startGateways(1);
    const port = ports[0] as number;
    const before = await infoOf(port);
    const raw = client(port);
    for (const key of ['a', 'b', 'c']) await raw.says(command('SET', key, 'v'), '+OK\r\n');
    const after = await infoOf(port);
    const grown = (name: string): number => Number(after.get(name)) - Number(before.get(name));
    expect(before.get('db0')).toBeUndefined();
    expect(after.get('db0')).toBe('keys=3,expires=0,avg_ttl=0');
    expect(grown('total_connections_received')).toBe(2);
    // Three, and INFO itself.
    expect(grown('total_commands_processed')).toBe(4);
    expect(Number(after.get('connected_clients'))).toBeGreaterThanOrEqual(2);
    const rss = process.memoryUsage.rss();
    expect(Math.abs(Number(after.get('used_memory_rss')) - rss) / rss).toBeLessThan(0.5);
    expect([after.get('loading'), after.get('process_id')]).toEqual(['0', String(process.pid)]);
  });
});

describe('the IronRSM gateway', () => {
  it('answers each command as Redis does, at every replica', async () => {
    const { ports } = await startGateways(3);
    for (const [i, port] of ports.entries()) {
      const raw = client(port);
      const [k, a, b] = [`k${i}`, `a${i}`, `b${i}`];
      await raw.says(command('SET', k, 'v'), '+OK\r\n');
      await raw.says(command('GET', k), '$1\r\nv\r\n');
      await raw.says(command('GET', 'none'), '$-1\r\n');
      await raw.says(command('SET', k, 'w', 'NX'), '$-1\r\n');
      await raw.says(command('SET', 'none', 'w', 'XX'), '$-1\r\n');
      await raw.says(command('SET', k, 'w', 'XX'), '+OK\r\n');
      await raw.says(command('SETNX', k, 'w'), ':0\r\n');
      await raw.says(command('APPEND', k, 'xyz'), ':4\r\n');
      await raw.says(command('STRLEN', k), ':4\r\n');
      await raw.says(command('STRLEN', 'none'), ':0\r\n');
      await raw.says(command('EXISTS', k, k, 'none'), ':2\r\n');
      await raw.says(command('EXISTS', 'none'), ':0\r\n');
      await raw.says(command('MSET', a, '1', b, '2'), '+OK\r\n');
      await raw.says(command('MGET', a, 'none', b), '*3\r\n$1\r\n1\r\n$-1\r\n$1\r\n2\r\n');
      await raw.says(command('INCR', a), ':2\r\n');
      await raw.says(command('DECR', b), ':1\r\n');
      await raw.says(command('INCR', k), '-ERR value is not an integer or out of range\r\n');
      await raw.says(command('GETSET', a, 'x'), '$1\r\n2\r\n');
      await raw.says(command('GETSET', 'new', 'x'), '$-1\r\n');
      await raw.says(command('DEL', a, b, 'none', 'new'), ':3\r\n');
      await raw.says(command('DBSIZE'), `:${i + 1}\r\n`);
    }
  });

  it('expires a key while the cluster is idle, and removes expired keys that are never read', async () => {
    const { cluster: replicas, ports } = await startGateways(3);
    const raw = client(ports[1] ?? 0);
    await raw.says(command('SET', 'k', 'v', 'PX', '300') + command('GET', 'k'), '+OK\r\n$1\r\nv\r\n');
    for (let n = 0; n < 100; n++) await raw.says(command('SET', `gone${n}`, 'v', 'PX', '1'), '+OK\r\n');
    const isGone = async (): Promise<string> => {
      raw.socket.write(command('EXISTS', 'k'));
      return raw.line();
    };
    await expect.poll(isGone, { interval: 200 }).toBe(':0');
    for (let n = 0; n < 60; n++) await raw.says(command('SET', 'stays', 'v'), '+OK\r\n');
    await raw.says(command('DBSIZE'), ':1\r\n');
    for (const { host } of replicas.started)
      await expect.poll(() => (host.executor.app as KvState).values.size).toBe(1);
  });

  it('submits commands through ordered sessions, and batches simultaneous commands in one request', async () => {
    const { cluster: replicas, ports } = await startGateways(1);
    const raw = client(ports[0] ?? 0);
    await raw.says(command('INCR', 'n').repeat(10), Array.from({ length: 10 }, (_, i) => `:${i + 1}\r\n`).join(''));
    const { host, node } = replicas.leader();
    const messages = node.journal.window().flatMap(({ events }) => received(events));
    const requests = messages.filter((m) => m.tag === 'request');
    expect(new Set(requests.map(({ session, seqno }) => `${session}.${seqno}`)).size).toBe(1);
    expect(parted(requests[0]?.value ?? new Uint8Array())).toHaveLength(10);
    expect([...host.executor.sessions.live.values()]).toMatchObject([{ ordered: true, high: 1 }]);
    const reply = [...host.executor.sessions.done.values()][0]?.reply ?? new Uint8Array();
    expect(decodeReply(parted(reply)[9] ?? new Uint8Array())).toEqual(E.right({ tag: 'sum', sum: '10' }));
  });

  it('keeps the order of pipelines, and executes each command once, while packets enter at all replicas', async () => {
    const { ports } = await startGateways(3);
    const rounds = 40;
    await Promise.all(
      ports.map(async (port, i) => {
        const raw = client(port);
        for (let round = 1; round <= rounds; round++) {
          raw.socket.write(command('INCR', `own${i}`) + command('GET', `own${i}`) + command('INCR', 'shared'));
          expect(await raw.line()).toBe(`:${round}`);
          expect(await raw.line()).toBe(`$${String(round).length}`);
          expect(await raw.line()).toBe(String(round));
          expect(await raw.line()).toMatch(/^:\d+$/);
        }
      }),
    );
    await client(ports[0] ?? 0).says(command('GET', 'shared'), `$3\r\n${rounds * ports.length}\r\n`);
  });

  it('applies MSET atomically, and GETSET returns each old value to only one client', async () => {
    const { ports } = await startGateways(3);
    const [one = 0, two = 0, three = 0] = ports;
    let writing = true;
    let reads = 0;
    const writer = (async () => {
      const raw = client(one);
      for (let n = 0; n < 100 || reads <= 5; n++) {
        await raw.says(command('MSET', 'x', String(n), 'y', String(n)), '+OK\r\n');
      }
      writing = false;
    })();
    const reader = client(two);
    while (writing) {
      reader.socket.write(command('MGET', 'x', 'y'));
      await reader.line();
      const values: string[] = [];
      for (const _ of 'xy') values.push((await reader.line()) === '$-1' ? 'none' : await reader.line());
      expect(values[0]).toBe(values[1]);
      reads++;
    }
    await writer;
    expect(reads).toBeGreaterThan(5);
    const got: string[] = [];
    await Promise.all(
      [two, three].map(async (port, i) => {
        const raw = client(port);
        raw.socket.write(Array.from({ length: 30 }, (_, n) => command('GETSET', 'swapped', `${i}.${n}`)).join(''));
        for (let n = 0; n < 30; n++) if ((await raw.line()) !== '$-1') got.push(await raw.line());
      }),
    );
    expect(got).toHaveLength(59);
    expect(new Set(got).size).toBe(59);
  });

  it('reuses the sessions of closed connections', async () => {
    const { cluster: replicas, ports } = await startGateways(1);
    const opened: number[] = [];
    for (let n = 0; n < 10; n++) {
      const raw = client(ports[0] ?? 0);
      await raw.says(command('INCR', 'n'), `:${n + 1}\r\n`);
      raw.socket.end();
      await raw.rest();
      opened.push(replicas.leader().host.executor.sessions.live.size);
    }
    // Where the first answer is slow the gateway asks for the first session twice, and two are opened.
    expect(opened[0]).toBeGreaterThan(0);
    expect(new Set(opened).size).toBe(1);
  });

  it('refuses oversized input with a specific error, and stores none of it', async () => {
    const { ports } = await startGateways(1, { requestBytesMax: 2000 });
    const raw = client(ports[0] ?? 0);
    const long = 'k'.repeat(4097);
    await raw.says(command('SET', long, ''), '-ERR KEY_TOO_LONG: the key is longer than the limit of 4096 bytes\r\n');
    await raw.says(
      command('MSET', 'a', '1', long, ''),
      '-ERR KEY_TOO_LONG: the key is longer than the limit of 4096 bytes\r\n',
    );
    await raw.says(
      command('GETSET', long, ''),
      '-ERR KEY_TOO_LONG: the key is longer than the limit of 4096 bytes\r\n',
    );
    for (const bytes of [2001, 5_000_000]) {
      await raw.says(
        command('SET', 'a', 'x'.repeat(bytes)),
        '-ERR VALUE_TOO_LARGE: the value is longer than the limit of 2000 bytes\r\n',
      );
    }
    raw.socket.write(command('MSET', 'a', 'x'.repeat(1000), 'b', 'y'.repeat(1000)) + command('PING'));
    expect(await raw.line()).toMatch(
      /^-ERR REQUEST_TOO_LARGE: the request has 20\d\d bytes, which exceeds the cluster's limit/,
    );
    expect(await raw.line()).toBe('+PONG');
    await raw.says(command('DBSIZE'), ':0\r\n');
    await raw.says(command('SET', 'a', 'x'.repeat(1900)), '+OK\r\n');
  });

  it('answers reads of values that the same pipeline enlarged, a few at a time', async () => {
    const { ports } = await startGateways(1);
    const raw = client(ports[0] ?? 0);
    const value = 'x'.repeat(1 << 20);
    // When the reads come nobody knows yet how large they are.
    raw.socket.write(command('SET', 'k', value) + command('GET', 'k').repeat(40) + command('PING'));
    expect(await raw.line()).toBe('+OK');
    for (let n = 0; n < 40; n++) {
      expect(await raw.line()).toBe(`$${value.length}`);
      await raw.read(value.length + 2);
    }
    expect(await raw.line()).toBe('+PONG');
  });

  it('bounds its buffers for a client that does not read, at every replica', async () => {
    const { cluster: replicas } = await startGateways(3);
    const value = 'x'.repeat(1 << 20);
    for (const [i, replica] of replicas.started.entries()) {
      let told = 0;
      let sizeOf = (_key: Uint8Array): number | undefined => undefined;
      const port = await openGateway(replicas, replica, (store) => ({
        ...store,
        session: () => {
          sizeOf = store.sizeOf;
          const session = store.session();
          return {
            ...session,
            request: (asked, settled) =>
              session.request(asked, (ended) => {
                if (ended.tag === 'outcome' && ended.outcome.tag === 'value') told += ended.outcome.value?.length ?? 0;
                settled(ended);
              }),
          };
        },
      }));
      await client(port).says(command('SET', `k${i}`, value), '+OK\r\n');
      const raw = client(port);
      await raw.says(command('PING'), '+PONG\r\n');
      await expect.poll(() => sizeOf(Buffer.from(`k${i}`)), { timeout: 30_000 }).toBe(value.length);
      raw.socket.pause();
      raw.socket.write(command('GET', `k${i}`).repeat(60));
      await expect.poll(() => told, { timeout: 30_000 }).toBeGreaterThan(0);
      // Each write of another connection passes through the log, which gives the stalled one a turn to read more.
      const other = client(port);
      for (let quietWrites = 0; quietWrites < 20; quietWrites++) {
        const before = told;
        await other.says(command('SET', 'other', 'x'), '+OK\r\n');
        if (told !== before) quietWrites = 0;
      }
      expect(told).toBeGreaterThan(0);
      // The system's own buffers take some megabytes.
      expect(told).toBeLessThan(20 * value.length);
    }
  });

  it('continues if the replies to a pipeline exceed one message', async () => {
    const { cluster: replicas } = await startGateways(1);
    // A replica that is behind does not know how large values have become.
    const port = await openGateway(replicas, replicas.started[0] as StartedReplica, (store) => ({
      ...store,
      sizeOf: () => 0,
    }));
    const raw = client(port);
    const value = 'x'.repeat(1 << 20);
    await raw.says(command('SET', 'k', value), '+OK\r\n');
    raw.socket.write(command('GET', 'k').repeat(40) + command('PING'));
    let refused = 0;
    for (let n = 0; n < 40; n++) {
      const line = await raw.line();
      if (line === `$${value.length}`) await raw.read(value.length + 2);
      else {
        expect(line).toMatch(/^-ERR REPLY_TOO_LARGE: .* none of them was executed$/);
        refused++;
      }
    }
    expect(await raw.line()).toBe('+PONG');
    expect(refused).toBeGreaterThan(0);
    await raw.says(command('APPEND', 'k', 'x'), '-ERR VALUE_TOO_LARGE: string exceeds maximum allowed size\r\n');
    const nine = command('MGET', ...Array.from({ length: 9 }, () => 'k'));
    await raw.says(
      nine,
      '-ERR the reply would be larger than the store allows (8 MiB of values); nothing was executed\r\n',
    );
    raw.socket.write(command('MGET', 'k', 'k'));
    expect(await raw.line()).toBe('*2');
  });

  it('answers a command with an error if the replicas do not answer in time', async () => {
    const { cluster: replicas } = await startGateways(2);
    const [alive, dead] = replicas.started as [StartedReplica, StartedReplica];
    const port = await openGateway(replicas, alive, undefined, 1500);
    const raw = client(port);
    await raw.says(command('SET', 'k', '1'), '+OK\r\n');
    await dead.node.close();
    raw.socket.write(command('INCR', 'k') + command('ECHO', 'still here'));
    expect(await raw.line()).toMatch(/^-ERR no answer within 1500 ms; .* unknown$/);
    await raw.says('', '$10\r\nstill here\r\n');
  });

  it('needs the application kv, and host code', () => {
    const counting = { application: 'counter' } as ClusterConfig;
    expect(ironrsm.gatewayProblem(counting, 'host')).toBe(
      'the application counter has no Redis gateway: --resp requires the application kv',
    );
    expect(ironrsm.gatewayProblem({ ...counting, application: 'kv' }, 'host')).toBeUndefined();
    expect(ironrsm.gatewayProblem({ ...counting, application: 'kv' }, 'protocol')).toBeUndefined();
  });
});
