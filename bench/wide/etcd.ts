/** The features of the etcd gateway. */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { once } from 'node:events';
import { Etcd3, type IRequestOp } from 'etcd3';
import { type Feature, inParts, range, type Trial } from './measure.js';

/** A connection, and the address of its server. */
export interface EtcdClient {
  readonly etcd: Etcd3;
  readonly url: string;
}

/** The most that etcd takes in one transaction. */
const txnPutsMax = 128;

const smallValue = Buffer.alloc(300, 'pod ');

const keyOf = (prefix: string, i: number): string => `${prefix}${String(i).padStart(8, '0')}`;

const putAll = (etcd: Etcd3, prefix: string, numbers: readonly number[]): Promise<unknown> => {
  const put = (i: number): IRequestOp => ({ request_put: { key: Buffer.from(keyOf(prefix, i)), value: smallValue } });
  return etcd.kv.txn({ success: numbers.map(put) });
};

/** Stores `keys` keys under a prefix of their own, unless they are there, and returns the prefix. */
const holding = async (etcd: Etcd3, keys: number): Promise<string> => {
  const prefix = `/pods-${keys}/`;
  if ((await etcd.getAll().prefix(prefix).count()) !== keys)
    await inParts(keys, txnPutsMax, (part) => putAll(etcd, prefix, part));
  return prefix;
};

const amongKeys = (
  name: string,
  isInput: boolean,
  trial: (etcd: Etcd3, prefix: string, keys: number) => Trial,
): Feature<EtcdClient> => ({
  name,
  sizes: [1500, 20_000],
  unit: 'keys',
  isInput,
  prepare: async ({ etcd }, keys) => trial(etcd, await holding(etcd, keys), keys),
});

const onValue = (name: string, run: (client: EtcdClient, value: Buffer) => Promise<unknown>): Feature<EtcdClient> => ({
  name,
  sizes: [100_000, 1_000_000],
  unit: 'bytes',
  isInput: true,
  prepare: async (client, bytes) => {
    const value = Buffer.alloc(bytes, 'blob ');
    const { header } = await client.etcd.put('/blob').value(value);
    // The history of large values would soon fill the quota.
    await client.etcd.kv.compact({ revision: header.revision });
    return { run: () => run(client, value) };
  },
});

const leases = async ({ etcd }: EtcdClient, count: number): Promise<Trial> => {
  const ids: string[] = [];
  await inParts(count, 100, (part) =>
    Promise.all(part.map(async () => ids.push((await etcd.leaseClient.leaseGrant({ TTL: 3600 })).ID))),
  );
  return {
    run: async (n) => ok(Number((await etcd.leaseClient.leaseTimeToLive({ ID: ids[n % count] as string })).TTL) > 0),
    end: () =>
      inParts(count, 100, (part) =>
        Promise.all(part.map((i) => etcd.leaseClient.leaseRevoke({ ID: ids[i] as string }))),
      ),
  };
};

const watchers = async ({ etcd }: EtcdClient, count: number): Promise<Trial> => {
  const all = await Promise.all(range(count).map((i) => etcd.watch().key(keyOf('/nodes/', i)).create()));
  return {
    run: (n) =>
      Promise.all([
        once(all[n % count] as never, 'put'),
        etcd
          .put(keyOf('/nodes/', n % count))
          .value(n)
          .exec(),
      ]),
    end: () => Promise.all(all.map((watcher) => watcher.cancel())),
  };
};

/** Each leaves its data in the store. */
export const etcdFeatures: readonly Feature<EtcdClient>[] = [
  amongKeys('put and get', false, (etcd, prefix, keys) => ({
    run: async (n) => {
      await putAll(etcd, prefix, [n % keys]);
      deepStrictEqual(await etcd.get(keyOf(prefix, n % keys)).buffer(), smallValue);
    },
  })),
  amongKeys('range of a prefix', true, (etcd, prefix, keys) => ({
    run: async () => deepStrictEqual((await etcd.getAll().prefix(prefix).exec()).kvs.length, keys),
  })),
  amongKeys('delete of a prefix', true, (etcd, prefix, keys) => ({
    before: () => holding(etcd, keys),
    run: async () => {
      await etcd.delete().prefix(prefix);
      // Replicas remove many keys in several steps. A read of the range waits for the last.
      deepStrictEqual(await etcd.getAll().prefix(prefix).count(), 0);
    },
  })),
  {
    name: 'transaction',
    sizes: [8, txnPutsMax],
    unit: 'puts',
    isInput: true,
    prepare: async ({ etcd }, count) => ({ run: () => putAll(etcd, '/batch/', range(count)) }),
  },
  onValue('put', ({ etcd }, value) => etcd.put('/blob').value(value).exec()),
  onValue('get', async ({ etcd }, value) => deepStrictEqual(await etcd.get('/blob').buffer(), value)),
  onValue('get as JSON', async ({ url }, value) => {
    const response = await fetch(`${url}/v3/kv/range`, {
      method: 'POST',
      body: JSON.stringify({ key: btoa('/blob') }),
    });
    ok((await response.text()).length > value.length);
  }),
  { name: 'TimeToLive', sizes: [100, 2000], unit: 'leases', isInput: false, prepare: leases },
  { name: 'put to a watcher', sizes: [20, 1000], unit: 'watchers', isInput: false, prepare: watchers },
];

/** Calls `use` with a client of the server at `url`. */
export const usingEtcd = async <A>(url: string, use: (client: EtcdClient) => Promise<A>): Promise<A> => {
  const grpcOptions = { 'grpc.max_receive_message_length': -1, 'grpc.enable_http_proxy': 0 };
  const etcd = new Etcd3({ hosts: url, grpcOptions });
  try {
    return await use({ etcd, url });
  } finally {
    etcd.close();
  }
};
