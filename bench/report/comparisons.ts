/** What the report compares. Each comparison runs Ironkeel and then its peer. */
import { type BenchRun, benchedSystem, runBenchmark } from '../../src/cli/commands/bench/run-bench.js';
import type { MeasuredTime } from '../../src/system/tools/bench.js';
import { type EtcdRun, measureEtcd } from '../peers/etcd.js';
import { type Measurement, measure as measureRaftkvs, type Run } from '../raftkvs/measure.js';
import { type LargeStore, measureLargeStore } from './large-store.js';
import { ironkeelServer, measureSets, type RespServer, redisServer, using } from './resp-servers.js';
import { measureClientGet, measureVersion } from './start-up.js';
import type { Figure, Pair, Row } from './table.js';

/** Rows that are measured together, and one round of them. */
export type Comparison = () => Promise<readonly (readonly [Row, Pair])[]>;

const single =
  (row: Row, measure: () => Promise<Pair>): Comparison =>
  async () => [[row, await measure()]];

const figureOf = ({ requestsPerSecond, cpuMicros }: Pick<Measurement, 'requestsPerSecond' | 'cpuMicros'>): Figure => ({
  value: requestsPerSecond,
  cpuMicros,
});

const writes = { nodes: 3, clients: 64, records: 1000, valueBytes: 128 } as const;
const firstSeconds: MeasuredTime = { warmUpSeconds: 1, seconds: 5 };
const warm: MeasuredTime = { warmUpSeconds: 10, seconds: 5 };

/** etcd is compiled ahead of time, and is at its full rate after this long. */
const etcdWarmUpSecondsMax = 2;

const etcdFigure = async (run: EtcdRun): Promise<Figure> =>
  figureOf(await measureEtcd({ ...run, warmUpSeconds: Math.min(run.warmUpSeconds, etcdWarmUpSecondsMax) }));

/** etcd gets the same clients, times and storage. Its clients do not batch, so it keeps 64 of them if Ironkeel's do. */
const besideEtcd = (system: string, change: Partial<BenchRun>) => async (): Promise<Pair> => {
  const benched = await benchedSystem(system);
  const run: BenchRun = {
    ...writes,
    ...warm,
    application: benched.store?.application,
    check: 'inline',
    run: 'host',
    op: 'set',
    bundle: 1,
    rate: undefined,
    timeoutMs: undefined,
    workload: undefined,
    ...change,
  };
  const result = await runBenchmark(benched, run);
  if (result.violations > 0) throw new Error(`${system} reported a violation`);
  const clients = run.bundle > 1 ? writes.clients : run.clients;
  return {
    ours: figureOf({ ...result, cpuMicros: result.replicaCpuMicrosPerRequest }),
    peer: await etcdFigure({ ...run, clients, durable: run.durable === true, connections: 8 }),
  };
};

const etcdRow = (title: string): Row => ({ title, peer: 'etcd', unit: '/s' });

const storeKeys = 300_000;
const storeRows: readonly (readonly [keyof LargeStore, Row])[] = [
  ['load', { title: 'IronRSM, loading 300,000 keys', peer: 'Redis', unit: 's' }],
  ['memory', { title: 'IronRSM, memory after the load', peer: 'Redis', unit: 'MB' }],
  ['restart', { title: 'IronRSM, restart after SIGKILL', peer: 'Redis', unit: 's' }],
  ['memoryAfterRestart', { title: 'IronRSM, memory after the restart', peer: 'Redis', unit: 'MB' }],
];

const largeStore: Comparison = async () => {
  const measure = (server: RespServer): Promise<LargeStore> => measureLargeStore(server, storeKeys);
  const ours = await using(ironkeelServer('ironrsm', true), measure);
  const peer = await using(redisServer(true), measure);
  return storeRows.map(([name, row]) => [row, { ours: ours[name], peer: peer[name] }]);
};

const ironkvSets = async (): Promise<Pair> => {
  const measure = (server: RespServer): Promise<Figure> => measureSets(server, { requests: 100_000 });
  return {
    ours: await using(ironkeelServer('ironkv', false), measure),
    peer: await using(redisServer(false), measure),
  };
};

const raftkvsYcsb = async (): Promise<Pair> => {
  const run: Run = { ...writes, ...warm, workload: 'a', valueBytes: 1000, connections: 8, durable: false };
  return { ours: figureOf(await measureRaftkvs(run)), peer: await etcdFigure(run) };
};

/** By the name that `--only` takes. */
export const comparisons: Readonly<Record<string, Comparison>> = {
  version: single({ title: '`ironkeel --version`', peer: '`node -e 0`', unit: 'ms' }, measureVersion),
  client: single({ title: '`ironkeel client get`', peer: '`node -e 0`', unit: 'ms' }, measureClientGet),
  first: single(etcdRow('IronRSM, first 5 s'), besideEtcd('ironrsm', firstSeconds)),
  warm: single(etcdRow('IronRSM, warm'), besideEtcd('ironrsm', {})),
  durable: single(etcdRow('IronRSM, warm and durable'), besideEtcd('ironrsm', { durable: true })),
  unjudged: single(etcdRow('IronRSM, warm, `--check off`'), besideEtcd('ironrsm', { check: 'off' })),
  batching: single(
    etcdRow('IronRSM, warm, `--clients 8 --bundle 128`'),
    besideEtcd('ironrsm', { clients: 8, bundle: 128 }),
  ),
  one: single(etcdRow('IronRSM, warm, `--clients 1`'), besideEtcd('ironrsm', { clients: 1 })),
  store: largeStore,
  raft: single(etcdRow('Raft, warm'), besideEtcd('raft', {})),
  wormpaxos: single(etcdRow('WormPaxos, warm'), besideEtcd('wormpaxos', {})),
  groups: single(etcdRow('Replicated IronKV, one group, warm'), besideEtcd('ironkv-replicated', {})),
  raftkvs: single(etcdRow('raftkvs, YCSB A, warm'), raftkvsYcsb),
  ironkv: single({ title: 'IronKV, one host, SET', peer: 'Redis', unit: '/s' }, ironkvSets),
};
