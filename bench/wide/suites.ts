/** Starts each store, and measures the features of one of its interfaces. */

import type { Connection } from '../../src/cluster/connect/connection.js';
import { connect } from '../../src/index.js';
import { binFile } from '../../src/platform/package-root.js';
import { findLeader } from '../../src/replication/tools/leader.js';
import { diskOf } from '../../src/tools/bench/disk.js';
import type { NodeProcess } from '../../src/tools/processes/node-process.js';
import { graceMsDefault } from '../../src/tools/processes/node-process.js';
import { ProcessCluster, type ProcessClusterOptions } from '../../src/tools/processes/process-cluster.js';
import { EtcdCluster } from '../peers/etcd.js';
import { httpPortOf, usingCluster } from '../report/loads.js';
import { tracing } from '../report/recompilations.js';
import { awaitReply, redisServer, using } from '../report/resp-servers.js';
import { commandFeatures } from './commands.js';
import { etcdFeatures, usingEtcd } from './etcd.js';
import { type Cost, type Feature, measureAll, type Settings, type Target } from './measure.js';
import { type RedisClient, redisFeatures, usingRedis } from './redis.js';
import { serviceFeatures } from './service.js';
import { httpPlayers, libraryPlayers } from './service-clients.js';
import { lifecycleFeatures, PlayersModule } from './service-lifecycle.js';

/** The settings of a run, and of its nodes. */
export interface Options extends Settings {
  readonly nodes: Pick<ProcessClusterOptions, 'bin' | 'profileDir'>;
}

/** The features of one interface on one store. */
export interface Suite {
  readonly api: string;
  readonly store: string;
  readonly measure: (options: Options) => Promise<readonly Cost[]>;
}

type Use<C> = (target: Target<C>) => Promise<readonly Cost[]>;

const suite = <C>(
  api: string,
  store: string,
  features: readonly Feature<C>[],
  open: (options: Options, use: Use<C>) => Promise<readonly Cost[]>,
): Suite => ({
  api,
  store,
  measure: async (options) =>
    features.some(({ name }) => options.features.test(name))
      ? open(options, (target) => measureAll(features, target, options))
      : [],
});

type Store = Pick<ProcessClusterOptions, 'system'> & Partial<ProcessClusterOptions>;

/** Durable nodes with every check on; one unless `store` says otherwise. */
const usingNodes = async (
  { nodes }: Options,
  store: Store,
  use: (cluster: ProcessCluster, pids: Target<unknown>['pids']) => Promise<readonly Cost[]>,
): Promise<readonly Cost[]> => {
  const common = { name: 'wide', nodes: 1, check: 'inline', ...diskOf(true).cluster, ...tracing, ...nodes } as const;
  // A node writes its profile when it exits.
  const graceMs = nodes.profileDir === undefined ? 0 : graceMsDefault;
  let costs: readonly Cost[] = [];
  await usingCluster(
    ProcessCluster.start({ ...common, ...store }),
    async (cluster) => {
      costs = await use(
        cluster,
        cluster.nodes.map(({ pid }) => pid),
      );
    },
    graceMs,
  );
  return costs;
};

const usingGateway = (
  options: Options,
  store: Store,
  use: (target: Target<RedisClient>, cluster: ProcessCluster) => Promise<readonly Cost[]>,
): Promise<readonly Cost[]> =>
  usingNodes(options, { ...store, resp: true }, async (cluster, pids) => {
    const port = cluster.nodes[0]?.respPort ?? 0;
    await awaitReply({ port: () => port }, ['exists', 'key'], '0');
    return usingRedis(port, (client) => use({ client, pids }, cluster));
  });

const kv: Store = { system: 'ironrsm', application: 'kv' };

const redisSuite = (name: string, store: Store): Suite =>
  suite('Redis', name, redisFeatures, (options, use) => usingGateway(options, store, use));

const etcdStore: Store = { system: 'ironrsm', application: 'etcd', nodes: 3, serveFlags: () => ['--etcd', '0'] };

const usingPlayers = async (
  options: Options,
  use: (cluster: ProcessCluster, connection: Connection, module: PlayersModule) => Promise<readonly Cost[]>,
): Promise<readonly Cost[]> => {
  using module = new PlayersModule();
  const store: Store = { system: 'ironrsm', application: module.file, serveFlags: () => ['--http', '0'] };
  return await usingNodes(options, store, async (cluster) => {
    const connection = await connect(cluster.configFile, { timeoutMs: 60_000 });
    return use(cluster, connection, module).finally(() => connection.close());
  });
};

const targetOf = <C>(cluster: ProcessCluster, client: C): Target<C> => ({
  client,
  get pids() {
    return cluster.nodes.flatMap(({ gone, pid }) => (gone ? [] : pid));
  },
});

/** By the name that `--only` takes. */
export const suites: Readonly<Record<string, Suite>> = {
  redis: redisSuite('IronRSM', kv),
  ironkv: redisSuite('IronKV', { system: 'ironkv' }),
  group: redisSuite('Group', { system: 'ironkv-replicated', groups: ['g1'] }),
  etcd: suite('etcd', 'IronRSM', etcdFeatures, (options, use) =>
    usingNodes(options, etcdStore, async (cluster, pids) => {
      const port = (await findLeader(cluster)).log().findLast(({ event }) => event === 'ready')?.etcd;
      return usingEtcd(`http://127.0.0.1:${port}`, (client) => use({ client, pids }));
    }),
  ),
  service: suite('Service', 'IronRSM', serviceFeatures, (options, use) =>
    usingPlayers(options, (cluster, connection) => use(targetOf(cluster, libraryPlayers(connection)))),
  ),
  http: suite('HTTP', 'IronRSM', serviceFeatures, (options, use) =>
    usingPlayers(options, (cluster) =>
      use(targetOf(cluster, httpPlayers(httpPortOf(cluster.nodes[0] as NodeProcess)))),
    ),
  ),
  lifecycle: suite('Service', 'IronRSM', lifecycleFeatures, (options, use) =>
    usingPlayers(options, (cluster, connection, module) => {
      const bin = options.nodes.bin ?? binFile;
      return use(targetOf(cluster, { cluster, module, bin, players: libraryPlayers(connection) }));
    }),
  ),
  commands: suite('Command', 'IronRSM', commandFeatures, (options, use) =>
    usingGateway(options, kv, ({ client, pids }, { configFile }) =>
      use({ client: { ...client, configFile, bin: options.nodes.bin ?? binFile }, pids }),
    ),
  ),
};

/** The same features on Redis and on three nodes of etcd. */
export const peerSuites: Readonly<Record<string, Suite>> = {
  'redis-server': suite('Redis', 'Peer', redisFeatures, (_options, use) =>
    using(redisServer(true), (server) => usingRedis(server.port(), (client) => use({ client, pids: [server.pid()] }))),
  ),
  'etcd-server': suite('etcd', 'Peer', etcdFeatures, (_options, use) =>
    EtcdCluster.using(true, async (etcd) =>
      usingEtcd(etcd.urls[await etcd.findLeader()] as string, (client) => use({ client, pids: etcd.pids })),
    ),
  ),
};
