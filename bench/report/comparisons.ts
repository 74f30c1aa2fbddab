/** What the report compares. Each comparison starts its servers once, warms them up, and loads them in turn. */
import { join } from 'node:path';
import type { RedisLoad } from '../../src/cli/commands/bench/redis-programs.js';
import type { CheckLevel } from '../../src/operations/real-node/serve.js';
import { packageRoot } from '../../src/platform/package-root.js';
import { findLeader } from '../../src/replication/tools/leader.js';
import { diskOf } from '../../src/tools/bench/disk.js';
import { ProcessCluster } from '../../src/tools/processes/process-cluster.js';
import { EtcdCluster, type EtcdServers } from '../peers/etcd.js';
import { etcdFailover, ironkeelFailover } from './failover.js';
import { etcdFigure, type Load, usingCluster, usingEngine } from './loads.js';
import { tracing } from './recompilations.js';
import { ironkeelServer, measureCommands, redisServer, using } from './resp-servers.js';
import { measureClientGet } from './start-up.js';
import type { Figure, Pair, Row } from './table.js';

/** Receives the results. */
export interface Report {
  /** Multiplies every duration and count. */
  readonly scale: number;
  readonly rounds: number;
  /** Adds one round to a row. */
  record(row: Row, pair: Pair): void;
}

type Comparison = (report: Report) => Promise<void>;

const addRow = async ({ rounds, record }: Report, row: Row, measure: () => Promise<Pair>): Promise<void> => {
  for (let round = 0; round < rounds; round++) record(row, await measure());
};

type Measure = (load: Load) => Promise<Figure>;

const warmUpSeconds = 14;

/** A round of writes is long enough to include checkpoints. */
const roundSeconds = { set: 15, get: 5 } as const;

const loadOf = ({ scale }: Report, change: Partial<Load>): Load => {
  const load: Load = {
    op: 'set',
    clients: 64,
    connections: 64,
    warmUpSeconds: 0.4,
    seconds: roundSeconds.set,
    ...change,
  };
  return { ...load, warmUpSeconds: scale * load.warmUpSeconds, seconds: scale * load.seconds };
};

/** Both sides get the same load. */
const besideEtcd = (report: Report, ours: Measure, etcd: EtcdServers) => {
  const add = (title: string, change: Partial<Load>): Promise<void> => {
    const load = loadOf(report, change);
    const measure = async (): Promise<Pair> => ({ ours: await ours(load), peer: await etcdFigure(etcd, load) });
    return addRow(report, { title, peer: 'etcd', unit: '/s' }, measure);
  };
  const addWarm = async (title: string, op: 'set' | 'get', warmUp: number): Promise<void> => {
    await ours(loadOf(report, { op, seconds: warmUp }));
    await add(title, { op, seconds: roundSeconds[op] });
  };
  return { add, addWarm };
};

const redisLoads: Readonly<Record<string, Pick<RedisLoad, 'pipeline' | 'requests'> & { op: 'set' | 'get' }>> = {
  SET: { op: 'set', pipeline: 1, requests: 15_000 },
  GET: { op: 'get', pipeline: 1, requests: 20_000 },
  'SET in pipelines of 16': { op: 'set', pipeline: 16, requests: 32_000 },
};

const besideRedis = (
  report: Report,
  title: string,
  port: number,
  pids: readonly (number | undefined)[],
): Promise<void> =>
  using(redisServer(true), async (redis) => {
    for (const [name, { op, pipeline, requests }] of Object.entries(redisLoads)) {
      const load = { op, pipeline, requests: Math.ceil(report.scale * requests) };
      await measureCommands(port, pids, { ...load, requests: (name === 'SET' ? 3 : 1) * load.requests });
      await addRow(report, { title: `${title}, ${name}`, peer: 'Redis', unit: '/s' }, async () => ({
        ours: await measureCommands(port, pids, load, report.scale * roundSeconds[op]),
        peer: await measureCommands(redis.port(), [redis.pid()], load, report.scale * roundSeconds[op]),
      }));
    }
  });

const pidsOf = ({ nodes }: ProcessCluster): (number | undefined)[] => nodes.map(({ pid }) => pid);

const ironrsm: Comparison = (report) =>
  EtcdCluster.using(true, (etcd) =>
    usingEngine('ironrsm', { resp: true }, async (measure, cluster) => {
      const { add, addWarm } = besideEtcd(report, measure, etcd);
      await addWarm('IronRSM, writes', 'set', warmUpSeconds);
      await add('IronRSM, writes, one client', { clients: 1, connections: 1 });
      await addWarm('IronRSM, reads', 'get', 3);
      await besideRedis(report, 'IronRSM, Redis gateway', (await findLeader(cluster)).respPort ?? 0, pidsOf(cluster));
      await addRow(report, { title: '`ironkeel client get`', peer: '`node -e 0`', unit: 'ms' }, () =>
        measureClientGet(cluster),
      );
      await addRow(report, { title: 'IronRSM, leader failover', peer: 'etcd', unit: 'ms' }, async () => ({
        ours: await ironkeelFailover(cluster),
        peer: await etcdFailover(etcd),
      }));
    }),
  );

/** Each round starts both clusters anew. */
const cold: Comparison = (report) => {
  const load = loadOf(report, { warmUpSeconds: 0, seconds: 5 });
  return addRow(report, { title: 'IronRSM, writes in the first 5 s', peer: 'etcd', unit: '/s' }, async () => ({
    ours: await usingEngine('ironrsm', {}, (measure) => measure(load)),
    peer: await EtcdCluster.using(true, (etcd) => etcdFigure(etcd, load)),
  }));
};

const writesBesideEtcd = (report: Report, title: string, measure: Measure): Promise<void> =>
  EtcdCluster.using(true, (etcd) =>
    besideEtcd(report, measure, etcd).addWarm(`${title}, writes`, 'set', warmUpSeconds),
  );

const engine =
  (title: string, system: string, check: CheckLevel = 'inline'): Comparison =>
  (report) =>
    usingEngine(system, { check }, (measure) => writesBesideEtcd(report, title, measure));

const etcdGateway: Comparison = (report) => {
  const options = { name: 'report', system: 'ironrsm', application: 'etcd', nodes: 3, check: 'inline' } as const;
  const starting = ProcessCluster.start({
    ...options,
    serveFlags: () => ['--etcd', '0'],
    ...diskOf(true).cluster,
    ...tracing,
  });
  return usingCluster(starting, (cluster) => {
    const ports = cluster.nodes.map((node) => node.log().findLast(({ event }) => event === 'ready')?.etcd);
    const servers = { urls: ports.map((port) => `http://127.0.0.1:${port}`), pids: pidsOf(cluster) };
    return writesBesideEtcd(report, 'IronRSM, etcd gateway', (load) => etcdFigure(servers, load));
  });
};

/** These run only if `--only` names them. */
export const furtherComparisons: readonly string[] = ['unjudged', 'groups', 'raftkvs', 'ironkv'];

/** By the name that `--only` takes. */
export const comparisons: Readonly<Record<string, Comparison>> = {
  ironrsm,
  cold,
  etcd: etcdGateway,
  unjudged: engine('IronRSM, `--check off`', 'ironrsm', 'off'),
  raft: engine('Raft', 'raft'),
  wormpaxos: engine('WormPaxos', 'wormpaxos'),
  groups: engine('Replicated IronKV, one group', 'ironkv-replicated'),
  raftkvs: engine('raftkvs', join(packageRoot, 'examples/mpcal/raftkvs/cluster.yaml')),
  ironkv: (report) =>
    using(ironkeelServer('ironkv', true), (host) => besideRedis(report, 'IronKV, one host', host.port(), [host.pid()])),
};
