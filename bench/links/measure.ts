/** Runs one row of the benchmark on one system. */
import { randomBytes } from 'node:crypto';
import { EtcdClient, type Library, libraryClient, redisClient, type StoreClient } from './clients.js';
import { type ClusterOptions, LinkedCluster } from './cluster.js';
import { medianMs, OpenLoad } from './load.js';
import { type LinkedNode, until } from './node.js';
import type { Row, Stage } from './scenarios.js';

type Target = Omit<ClusterOptions, 'link'>;

/** By name. Without a gateway, clients use the library. */
export const targets: Readonly<Record<string, Target>> = {
  etcd: { system: 'etcd', gateway: 'etcd' },
  ironrsm: { system: 'ironrsm', application: 'etcd', gateway: 'etcd' },
  raft: { system: 'raft', application: 'etcd', gateway: 'etcd' },
  'ironrsm-redis': { system: 'ironrsm', application: 'kv', gateway: 'resp' },
  'raft-redis': { system: 'raft', application: 'kv', gateway: 'resp' },
  'groups-redis': { system: 'ironkv', groups: ['g', 'g', 'g'], gateway: 'resp' },
  'ironrsm-library': { system: 'ironrsm', application: 'kv' },
  'raft-library': { system: 'raft', application: 'kv' },
};

/** Which builds take part. */
export interface Builds {
  /** The command line of a node that does not run this build. */
  readonly binOf: (id: string) => string | undefined;
  readonly library: () => Promise<Library>;
}

/** The outcome of one run. */
export interface Measurement {
  readonly figures: Readonly<Record<string, number>>;
  /** Why the scenario did not finish, or a violation. */
  readonly error: string | undefined;
  /** Calls of the background load. */
  readonly failedCalls: number;
  readonly elections: number;
  /** See `Traffic.latePackets`. */
  readonly latePercent: number;
}

const clientOf = async ({ options, configFile }: LinkedCluster, node: LinkedNode, builds: Builds) => {
  if (options.gateway === undefined) return libraryClient(await builds.library(), configFile);
  return options.gateway === 'etcd' ? new EtcdClient(node) : redisClient(node);
};

const runOn = async (cluster: LinkedCluster, { scenario }: Row, builds: Builds): Promise<Measurement> => {
  const clients: StoreClient[] = [];
  const loads: OpenLoad[] = [];
  const leader = await cluster.leader();
  const stage: Stage = {
    cluster,
    leader,
    follower: cluster.nodes.findLast((node) => node !== leader) as LinkedNode,
    connect: async (node, site = node.host) => {
      await cluster.network.move(0, site);
      const client = await clientOf(cluster, node, builds);
      clients.push(client);
      await medianMs(2, () => client.put('warm-up', randomBytes(1)));
      return client;
    },
    write: (client, perSecond, bytes) => {
      const load = new OpenLoad(perSecond, (i) => client.put(`load${i % 100}`, randomBytes(bytes)));
      loads.push(load);
      return load;
    },
  };
  const { views } = cluster;
  const { figures, error } = await scenario(stage).then(
    (found) => ({ figures: found, error: cluster.violations[0] }),
    (thrown: unknown) => ({ figures: {}, error: cluster.violations[0] ?? String(thrown) }),
  );
  const failedCalls = loads.reduce((sum, { errors }) => sum + errors.length, 0);
  await Promise.all([...loads.map((load) => load.stop()), ...clients.map((client) => client.close())]);
  const { packets, latePackets } = await cluster.network.traffic();
  return { figures, error, failedCalls, elections: cluster.views - views, latePercent: (100 * latePackets) / packets };
};

/** Rejects if the cluster does not start. */
export const measure = async (target: Target, row: Row, builds: Builds): Promise<Measurement> => {
  const cluster = await LinkedCluster.create({ ...target, link: row.link, syncMs: row.syncMs });
  try {
    for (const node of cluster.nodes) node.bin = builds.binOf(node.id) ?? node.bin;
    await cluster.start();
    // A new cluster first switches to its protocol version, and then sets its quota.
    if (target.system !== 'etcd')
      await until('the quota is set', () => cluster.nodes.every(({ log }) => log.includes('"event":"quota"')));
    return await runOn(cluster, row, builds);
  } finally {
    await cluster.close();
  }
};
