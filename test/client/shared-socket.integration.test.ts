/** Clients that share a socket. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SharedSocket } from '../../src/client/shared-socket.js';
import type { Transport } from '../../src/network/transport.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { LoopbackCluster } from '../ironkv/loopback-cluster.js';
import { clusterName, LoopbackReplicas } from '../ironrsm/loopback-replicas.js';

const [server, newcomer, stranger] = [1, 2, 3].map((n) => endPoint(`10.0.0.${n}:7000`)) as [
  EndPoint,
  EndPoint,
  EndPoint,
];

const endOfTurn = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

/** A socket whose messages are names, or news; and clients that note what they hear. */
const world = () => {
  type M = number | string;
  const transport = { onMessages: vi.fn(), onBirth: vi.fn(), flush: vi.fn(), close: vi.fn() };
  const socket = new SharedSocket(transport as unknown as Transport<M>, {
    nameOf: (m) => (typeof m === 'number' ? m : undefined),
    newsOf: (m) => (typeof m === 'string' ? m : undefined),
  });
  const client = (servers: readonly EndPoint[] = [server]) => {
    const heard: M[] = [];
    const seat = socket.seat({
      onPacket: (_, message) => heard.push(message),
      flush: () => heard.push('flush'),
      onBirth: (source, birth) => servers.includes(source) && heard.push(`birth ${birth}`) > 0,
    });
    return { heard, ...seat };
  };
  const come = (...messages: readonly M[]): void => {
    for (const message of messages) socket.receive(server, message, 0);
  };
  const speaks = transport.onBirth.mock.calls[0]?.[0] as (source: EndPoint, birth: number) => boolean;
  return { socket, transport, client, come, speaks };
};

describe('a shared socket', () => {
  it('routes each message to its client, and notifies all clients once per turn', async () => {
    const { client, come } = world();
    const [a, b] = [client(), client()];
    a.claim(1);
    b.claim(2);
    come(2, 'news', 1, 3, 'news');
    await endOfTurn();
    expect([a.heard, b.heard]).toEqual([
      [1, 'news'],
      [2, 'news'],
    ]);
  });

  it('keeps a name with its latest user, even if the previous user leaves', () => {
    const { client, come } = world();
    const [a, b] = [client(), client(), client()];
    a.claim(1);
    b.claim(1);
    a.leave();
    come(1);
    expect([a.heard, b.heard]).toEqual([[], [1]]);
  });

  it('sends once for all clients of a turn, and calls none that has left', async () => {
    const { client, transport } = world();
    const all = [client(), client(), client()];
    for (const one of [...all, ...all]) one.defer();
    all[2]?.leave();
    await endOfTurn();
    expect(all.map(({ heard }) => heard)).toEqual([['flush'], ['flush'], []]);
    expect(transport.flush).toHaveBeenCalledOnce();
  });

  it('calls a client again that defers while it is called', async () => {
    const { socket } = world();
    const flush = vi.fn().mockImplementationOnce(() => seat.defer());
    const seat = socket.seat({ onPacket: vi.fn(), flush });
    seat.defer();
    await endOfTurn();
    expect(flush).toHaveBeenCalledTimes(2);
  });

  it('reports each cluster ID to every client, including late clients and those that do not know the sender', () => {
    const { client, speaks } = world();
    const early = client([server, newcomer]);
    expect([speaks(stranger, 6), speaks(server, 7)]).toEqual([false, true]);
    const late = client();
    expect(speaks(newcomer, 8)).toBe(true);
    for (const { heard } of [early, late]) expect(heard).toEqual(['birth 7', 'birth 8']);
  });
});

type Add = (key: Uint8Array, by: number, options: { readonly timeoutMs: number }) => Promise<unknown>;

describe('clients on one socket', () => {
  const keyOf = (n: number): Uint8Array => Buffer.from(`key ${n}`);
  const options = { timeoutMs: 30_000 };

  /** Each counts its own key up by its own step, so that an answer in the wrong hands shows. */
  const count = async (adds: readonly Add[], rounds: number): Promise<void> => {
    const counting = adds.map(async (add, n) => {
      for (let i = 1; i <= rounds; i++) expect(await add(keyOf(n), n + 1, options)).toEqual(E.right(i * (n + 1)));
    });
    await Promise.all(counting);
  };

  it('have separate IronRSM sessions, share datagrams, and close independently', async () => {
    const cluster = await LoopbackReplicas.start(3);
    onTestFinished(() => cluster.stop());
    const opened = await RsmClient.open({ cluster: clusterName, replicas: cluster.configuration.replicas });
    if (E.isLeft(opened)) throw new Error(opened.left);
    const first = opened.right;
    const others = Array.from({ length: 15 }, (_, n) => first.another({ ordered: n % 2 === 0 }));
    await count(
      [first, ...others].map(
        (client): Add =>
          (...asked) =>
            new KvClient(client).add(...asked),
      ),
      20,
    );
    const { host, node } = cluster.leader();
    expect(host.executor.sessions.live.size).toBe(16);
    expect(node.counters.datagramsReceived).toBeLessThan(node.counters.messagesReceived - 16 * 10);
    await first.close();
    const last = first.another();
    await Promise.all(others.map((client) => client.close()));
    expect(await new KvClient(last).get(keyOf(0), options)).toEqual(E.right(new Uint8Array(Buffer.from('20'))));
    await last.close();
    expect(() => last.another()).toThrow('the shared socket closed with its last client');
    expect(cluster.violations).toEqual([]);
  });

  it('each find the owners of their keys in IronKV', async () => {
    const cluster = await LoopbackCluster.start(2);
    onTestFinished(() => cluster.stop());
    const order = { lo: keyOf(4), hi: null, recipient: cluster.configuration.hosts[1] as EndPoint };
    expect(E.isRight(await (await cluster.administrator()).shard(order, 10_000))).toBe(true);
    const first = await cluster.client();
    const others = Array.from({ length: 7 }, () => first.another());
    await count(
      [first, ...others].map(
        (client): Add =>
          (...asked) =>
            client.increment(...asked),
      ),
      10,
    );
    await Promise.all(others.map((client) => client.close()));
    expect(cluster.started.map(({ host }) => host.table.size)).toEqual([4, 4]);
    expect(cluster.violations).toEqual([]);
  });
});
