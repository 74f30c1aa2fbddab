/** Connections share requests to real, judged nodes, and the trouble of one does not reach the others. */
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Command } from '../../src/key-value/commands.js';
import type { RespStore } from '../../src/redis/store.js';
import { RsmClient } from '../../src/replication/client/client.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { encodeCommand } from '../../systems/ironrsm/index.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clusterName, type StartedReplica } from '../ironrsm/loopback-replicas.js';
import { openStore } from './kv-gateway.js';
import { command } from './raw-client.js';
import { client, openGateway, startGateways, stopGateways } from './rsm-gateways.js';

const get = (key: string): Command => ({ tag: 'get', key: Buffer.from(key) });
const set = (key: string, value = key): Command => ({
  tag: 'set',
  key: Buffer.from(key),
  value: Buffer.from(value),
  when: 'always',
});
const increment: Command = { tag: 'increment', key: Buffer.from('n'), by: 1 };

/** Sends a command on a new connection. The result is its value, its number, its kind of outcome, or its error. */
const ask = (store: RespStore, asked: Command): Promise<string | number> =>
  new Promise((resolve) =>
    store.session().request(asked, (ended) => {
      if (ended.tag === 'failed') return resolve(ended.error.message);
      const { outcome } = ended;
      if (outcome.tag === 'value') return resolve(Buffer.from(outcome.value ?? []).toString());
      resolve(outcome.tag === 'number' ? outcome.number : outcome.tag);
    }),
  );

const inOneTurn = (store: RespStore, ...commands: Command[]) => Promise.all(commands.map((one) => ask(store, one)));

/** Lets the gateway choose the batch of the commands that `send` makes, and holds it back until `meanwhile` is done. */
const heldBack = async <A>(send: () => Promise<A>, meanwhile: () => Promise<unknown>): Promise<A> => {
  await new Promise(setImmediate);
  const idle = setImmediate(() => undefined);
  const endOfTurn = vi.spyOn(globalThis, 'setImmediate').mockReturnValue(idle);
  const sending = send();
  await new Promise(process.nextTick);
  const calls = [...endOfTurn.mock.calls];
  endOfTurn.mockRestore();
  expect(calls).toHaveLength(1);
  await meanwhile();
  calls[0]?.[0]();
  return sending;
};

describe('connections to a replicated store', () => {
  afterEach(stopGateways);

  const start = async (parameters: Readonly<Record<string, number>> = {}) => {
    const { cluster } = await startGateways(1, parameters);
    const replica = cluster.started[0] as StartedReplica;
    const capture = vi.fn((store: RespStore) => store);
    const port = await openGateway(cluster, replica, capture);
    return { replica, port, store: capture.mock.lastCall?.[0] as RespStore };
  };

  it('write in one request, and get their own replies', async () => {
    const { store, replica } = await start();
    expect(await inOneTurn(store, set('a'), increment, set('b'), increment)).toEqual(['done', 1, 'done', 2]);
    expect([...replica.host.executor.sessions.live.values()]).toMatchObject([{ high: 1 }]);
    expect(await inOneTurn(store, get('b'), get('n'), get('a'))).toEqual(['b', '2', 'a']);
  });

  it('are all answered if a value grows until their replies exceed one message', async () => {
    const { store } = await start();
    await ask(store, set('small'));
    const reading = heldBack(
      () => inOneTurn(store, get('small'), ...Array<Command>(20).fill(get('large'))),
      () => ask(store, set('large', 'x'.repeat(1 << 20))),
    );
    expect((await reading).map((value) => String(value).length)).toEqual([5, ...Array(20).fill(1 << 20)]);
  });

  it('do not notice that the replicas evicted and forgot the idle session', async () => {
    const { store, replica } = await start({ sessionsMax: 1, sessionIdleMs: 0 });
    expect(await inOneTurn(store, increment, increment)).toEqual([1, 2]);
    for (let n = 0; n < 3; n++) {
      const other = await RsmClient.open({ cluster: clusterName, replicas: [replica.node.me] });
      if (E.isLeft(other)) throw new Error(other.left);
      onTestFinished(() => other.right.close());
      await other.right.request(encodeCommand(increment));
    }
    expect(await inOneTurn(store, increment, increment)).toEqual([6, 7]);
  });

  it('keep their order around scripts, one of which fails', async () => {
    const { port, store } = await start();
    const [good, bad] = [client(port), client(port)];
    const append = "redis.call('append', KEYS[1], 'b')";
    bad.socket.write(command('EVAL', `${append} error('broken')`, '1', 'other'));
    const pipeline = command('SET', 'k', 'a') + command('EVAL', `return ${append}`, '1', 'k') + command('GET', 'k');
    let isRunning = true;
    const scripts = Promise.all([bad.line(), good.says(pipeline, '+OK\r\n:2\r\n$2\r\nab\r\n')]).finally(() => {
      isRunning = false;
    });
    for (let n = 0; isRunning; n += 2) expect(await inOneTurn(store, increment, increment)).toEqual([n + 1, n + 2]);
    expect((await scripts)[0]).toMatch(/^-ERR .*broken/);
  });
});

describe('connections to IronKV', () => {
  const start = async (hosts: number, parameters: Readonly<Record<string, number>> = {}) => {
    const cluster = await LoopbackCluster.start(hosts, parameters);
    const store = await openStore(cluster, 0, 600_000);
    onTestFinished(async () => {
      await store.close();
      await cluster.stop();
      expect(cluster.violations).toEqual([]);
    });
    return { cluster, store };
  };

  it('read and write in one request, and get their own replies', async () => {
    const { cluster, store } = await start(1);
    expect(await inOneTurn(store, set('a'), get('b'), set('b'), get('a'))).toEqual(['done', '', 'done', 'a']);
    expect(cluster.hostAt(0).stamp).toBe(1);
    const large = 'x'.repeat(100_000);
    await ask(store, set('large', large));
    expect(await inOneTurn(store, get('a'), get('large'), get('b'))).toEqual(['a', large, 'b']);
  });

  it('do not wait for a range whose host is down, even if it moved after they were batched', async () => {
    const { cluster, store } = await start(2);
    const order = { lo: Buffer.from('x'), hi: null, recipient: cluster.configuration.hosts[1] as EndPoint };
    const onSlowReply = vi.fn();
    const send = () => {
      void ask(store, set('x')).then(onSlowReply);
      return inOneTurn(store, set('a'), set('b'));
    };
    const moveAndStop = async (): Promise<void> => {
      expect(E.isRight(await (await cluster.administrator()).shard(order, 60_000))).toBe(true);
      await cluster.started[1]?.node.close();
    };
    expect(await heldBack(send, moveAndStop)).toEqual(['done', 'done']);
    expect(await send()).toEqual(['done', 'done']);
    expect(onSlowReply).not.toHaveBeenCalled();
  });

  it('do not notice that the host expired the session', async () => {
    const { cluster, store } = await start(1, { sessionsMax: 8 });
    await inOneTurn(store, set('a'), set('b'));
    for (let n = 0; n < 16; n++) await (await cluster.client()).set(Buffer.from('c'), Buffer.from('c'));
    expect(await inOneTurn(store, set('d'), get('c'))).toEqual(['done', 'c']);
  });
});
