/** The stores of the drill, and clients that can read back what they wrote. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { rangeRequest, rangeResponse, txnRequest } from '../../src/etcd/api/messages.js';
import { connect } from '../../src/index.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { EtcdClient } from '../links/clients.js';
import type { ClusterOptions, LinkedCluster } from '../links/cluster.js';
import { type LinkedNode, ports } from '../links/node.js';

/** Writes batches of up to 100 values. A call rejects if it fails or times out. */
export interface BatchClient {
  /** Resolves to the position from which `read` gets the batch. */
  write(batch: number, values: readonly string[]): Promise<number>;
  read(position: number, count: number): Promise<readonly unknown[]>;
  close(): unknown;
}

/** A store, with the size of the full drill. */
export interface Store {
  readonly cluster: Omit<ClusterOptions, 'link'>;
  readonly values: number;
  readonly valueBytes: number;
  readonly connect: (cluster: LinkedCluster) => Promise<BatchClient>;
}

/** Half of the keys are from here on. */
export const upperHalf = '1';

const keyOf = (batch: number, i: number): string => `${batch % 2}/${batch}/${String(i).padStart(3, '0')}`;

const timeoutMs = 30_000;

/** Like etcd's clients, it calls only a node that has completed its handshake, which a starting node delays. */
const etcdClient = async ({ nodes }: LinkedCluster): Promise<BatchClient> => {
  const clients = nodes.map((node) => new EtcdClient(node));
  const firstReady = (from: number): Promise<number> =>
    Promise.any(
      clients.map(async (_, i) => {
        const index = (from + i) % clients.length;
        await (clients[index] as EtcdClient).ready();
        return index;
      }),
    );
  let current = 0;
  const call = async (name: string, request: Uint8Array): Promise<Uint8Array> => {
    const asked = await firstReady(current);
    current = asked;
    return (clients[asked] as EtcdClient).call(name, request).catch((error: unknown) => {
      current = asked + 1;
      throw error;
    });
  };
  return {
    write: async (batch, values) => {
      const success = values.map((value, i) => ({ put: { key: keyOf(batch, i), value: Buffer.from(value) } }));
      await call('KV/Txn', txnRequest.encode({ success }));
      return batch;
    },
    read: async (batch, count) => {
      const reply = await call(
        'KV/Range',
        rangeRequest.encode({ key: keyOf(batch, 0), rangeEnd: keyOf(batch, count) }),
      );
      return rangeResponse.decode(reply).kvs.map(({ value }) => Buffer.from(value).toString());
    },
    close: () => clients.map((client) => client.close()),
  };
};

/** It prefers the leader's gateway. Without a leader it uses another, because IronRSM elects only on a request. */
const redisClient = async ({ nodes }: LinkedCluster): Promise<BatchClient> => {
  const options = { commandTimeout: timeoutMs, retryStrategy: () => null };
  let isAtLeader = false;
  const open = async (): Promise<Redis> => {
    // A node that reads its data directory answers late, which must not count as a pause of the cluster.
    const leads = await Promise.all(nodes.map((node) => Promise.race([node.metric('ironkeel_leader'), sleep(300)])));
    isAtLeader = leads.includes(1);
    const { ip } = nodes[Math.max(0, leads.indexOf(Number(isAtLeader)))] as LinkedNode;
    return new Redis(ports.gateway, ip, options).on('error', () => undefined);
  };
  let current: Promise<Redis> | undefined;
  const call = async <A>(command: (redis: Redis) => Promise<A>): Promise<A> => {
    current ??= open();
    const asked = current;
    let staysOpen = false;
    try {
      const result = await command(await asked);
      staysOpen = isAtLeader;
      return result;
    } finally {
      if (!staysOpen && current === asked) {
        current = undefined;
        (await asked).disconnect();
      }
    }
  };
  return {
    write: (batch, values) =>
      call((redis) => redis.mset(values.flatMap((value, i) => [keyOf(batch, i), value]))).then(() => batch),
    read: (batch, length) => call((redis) => redis.mget(Array.from({ length }, (_, i) => keyOf(batch, i)))),
    close: async () => (await current)?.disconnect(),
  };
};

const keyValueClient = async ({ configFile }: LinkedCluster): Promise<BatchClient> => {
  const store = await connect(configFile, { timeoutMs });
  return {
    write: (batch, values) =>
      Promise.all(values.map((value, i) => store.call('set', keyOf(batch, i), value))).then(() => batch),
    read: (batch, length) => Promise.all(Array.from({ length }, (_, i) => store.call('get', keyOf(batch, i)))),
    close: () => store.close(),
  };
};

/** An IronKV client sends each value by itself, and falls back to one at a time on a busy machine. */
const manyKeyValueClients = async (cluster: LinkedCluster): Promise<BatchClient> => {
  const clients = await Promise.all(Array.from({ length: 16 }, () => keyValueClient(cluster)));
  const clientOf = (batch: number): BatchClient => clients[batch % clients.length] as BatchClient;
  return {
    write: (batch, values) => clientOf(batch).write(batch, values),
    read: (batch, count) => clientOf(batch).read(batch, count),
    close: () => Promise.all(clients.map((client) => client.close())),
  };
};

const jobsClient = async ({ configFile }: LinkedCluster): Promise<BatchClient> => {
  const queue = await connect(configFile, { timeoutMs });
  return {
    write: async (_, bodies) => (await queue.call('pushAll', bodies)) as number,
    read: async (from, count) =>
      ((await queue.call('list', from)) as { body: string }[]).slice(0, count).map(({ body }) => body),
    close: () => queue.close(),
  };
};

export const stores: Readonly<Record<string, Store>> = {
  etcd: {
    cluster: { system: 'ironrsm', application: 'etcd', gateway: 'etcd' },
    values: 1_000_000,
    valueBytes: 100,
    connect: etcdClient,
  },
  raft: {
    cluster: { system: 'raft', application: 'kv', gateway: 'resp' },
    values: 60_000,
    valueBytes: 10_000,
    connect: redisClient,
  },
  groups: {
    cluster: { system: 'ironkv-replicated', nodes: 6, groups: ['g1', 'g1', 'g1', 'g2', 'g2', 'g2'] },
    values: 20_000,
    valueBytes: 10_000,
    connect: manyKeyValueClients,
  },
  jobs: {
    cluster: { system: 'ironrsm', application: join(packageRoot, 'examples/jobs/jobs-v1.ts') },
    values: 100_000,
    valueBytes: 1000,
    connect: jobsClient,
  },
};
